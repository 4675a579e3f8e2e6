"""The settings with which sessions on two servers print and parse values in the same way, and the errors of those sessions."""
import re

from hapg_agent.common.session import Error, Session

OPTIONS = [
    'row_security=off', 'jit=off', 'client_min_messages=error', 'lock_timeout=5s', 'DateStyle=ISO,MDY', 'IntervalStyle=postgres',
    'TimeZone=GMT', 'extra_float_digits=3', 'bytea_output=hex', 'xmloption=content', 'array_nulls=on', 'quote_all_identifiers=off',
    'tcp_keepalives_idle=5', 'tcp_keepalives_interval=3', 'tcp_keepalives_count=5', 'tcp_user_timeout=0',
    # If a keepalive arrives in the middle of a transaction, psycopg2 can confirm earlier transactions that are not applied yet.
    'wal_sender_timeout=0',
]
TIMEOUTS = {'connect_timeout': '10', 'keepalives_idle': '5', 'keepalives_interval': '3', 'keepalives_count': '5'}
# The values of indexes, generated columns and constraints can depend on these parameters.
FORMATTING = [
    'TimeZone', 'timezone_abbreviations', 'DateStyle', 'IntervalStyle', 'extra_float_digits', 'bytea_output', 'xmlbinary', 'lc_monetary',
    'lc_numeric', 'lc_time', 'default_text_search_config',
]
# For a session that sends passwords.
NO_LOGGING = """
    SET log_statement = none; SET log_min_duration_statement = -1; SET log_min_duration_sample = -1; SET log_min_error_statement = panic;
    SET pg_stat_statements.track_utility = off; SET pgaudit.log = none"""


def as_option(name: str, value: str) -> str:
    return f' -c {name}=' + re.sub(r'([\s\\])', r'\\\1', value)


def is_transient(error: BaseException) -> bool:
    """Whether a restart, a failover or a concurrent session explains the error."""
    code = getattr(error, 'pgcode', None)
    return isinstance(error, Error) and (code is None or code[:2] in ('08', '40', '53', '57') or code in ('25006', '55006', '55P03'))


def canonical(session: Session, name: str, value: str) -> str | None:
    """Returns None if the server rejects the value."""
    try:
        return session.value('SELECT set_config(%s, %s, true)', name, value)
    except Error as error:
        if error.pgcode != '22023':
            raise
        return None
