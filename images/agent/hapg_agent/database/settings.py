"""The settings under which the database's functions ran. Indexes, constraints and materialized views can depend on them."""
from hapg_agent.common.session import Session
from hapg_agent.copying.sessions import FORMATTING

# A later row overrides an earlier one.
STORED = """
    SELECT unnest(setconfig) FROM pg_db_role_setting, pg_database d
    WHERE datname = current_database() AND setdatabase IN (0, d.oid) AND setrole IN (0, datdba) ORDER BY setrole, setdatabase"""
# The options of the job's connections hide this value.
SERVER_PATH = """
    SELECT coalesce((SELECT setting FROM pg_file_settings WHERE applied AND lower(name) = s.name ORDER BY seqno DESC LIMIT 1), boot_val)
    FROM pg_settings s WHERE name = 'search_path'"""


class Settings:
    """Those of the database owner's sessions. The loader inherits the server's other settings."""

    def __init__(self, source: Session, cluster: Session) -> None:
        stored = dict(setting.split('=', 1) for setting in source.column(STORED))
        self.values = {name: value for name, value in stored.items() if name in FORMATTING or '.' in name}
        path = stored.get('search_path', cluster.value(SERVER_PATH).encode().decode(source.codec)) or 'pg_temp'
        owner = source.value('SELECT datdba::regrole::text FROM pg_database WHERE datname = current_database()')
        self.search_path = path.replace('"$user"', f'"$user", {owner}')
