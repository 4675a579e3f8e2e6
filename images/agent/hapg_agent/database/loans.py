"""Temporary privileges in the copy. Each one is revoked by name, because DROP OWNED would also wait for other tenants' databases."""
import contextlib
from collections.abc import Iterable, Iterator

from hapg_agent.common.session import Session
from hapg_agent.database.live import STAGING

# Functions that may do more than their caller could, and that the original does not offer to every role.
RESTRICTED = """
    SELECT p.oid FROM pg_proc p JOIN pg_language l ON l.oid = prolang
    WHERE NOT (has_function_privilege('public', p.oid, 'EXECUTE') AND has_schema_privilege('public', pronamespace, 'USAGE'))
        AND prorettype <> 'trigger'::regtype AND (prosecdef OR (provolatile <> 'i' AND NOT lanpltrusted AND p.oid NOT IN (
            SELECT objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid JOIN pg_proc m ON (m.tableoid, m.oid) = (classid, objid)
            WHERE deptype = 'e'
                AND (m.provolatile = 's' OR extname IN (SELECT name FROM pg_available_extension_versions WHERE trusted)))))"""


class Loans:
    """A privilege is a text such as "SELECT ON public.orders"."""

    def __init__(self, admin: Session) -> None:
        self._admin = admin
        self._lent: set[str] = set()
        self._withheld: set[str] = set()

    def replace(self, privileges: set[str]) -> None:
        """Leaves the loader with exactly these loans."""
        self._admin.run_all([f'REVOKE {privilege} FROM {STAGING}' for privilege in self._lent - privileges])
        self._admin.run_all([f'GRANT {privilege} TO {STAGING}' for privilege in privileges - self._lent])
        self._lent = privileges

    def lend(self, privileges: Iterable[str]) -> None:
        self.replace(self._lent.union(privileges))

    @contextlib.contextmanager
    def during(self, privileges: Iterable[str]) -> Iterator[None]:
        before = self._lent
        self.lend(privileges)
        yield
        self.replace(before)

    def withhold(self, privileges: set[str]) -> None:
        """Takes privileges from PUBLIC."""
        self._admin.run_all([f'REVOKE {privilege} FROM PUBLIC' for privilege in privileges])
        self._withheld |= privileges

    def settle(self) -> None:
        self.replace(set())
        self.release()

    def release(self) -> None:
        """Returns the withheld privileges to PUBLIC."""
        self._admin.run_all([f'GRANT {privilege} TO PUBLIC' for privilege in self._withheld])
        self._withheld = set()
