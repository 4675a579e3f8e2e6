"""Splits the output of pg_dump into entries, so that each one can run with the privileges that it needs."""
import dataclasses
import os
import re

from hapg_agent.common.sql import Endpoint
from hapg_agent.common.system import run
from hapg_agent.copying.lexer import mask
from hapg_agent.database.workspace import ROOT

NAME = re.compile(r'(?:"[^"]*"|\w)+(\.(?:"[^"]*"|\w)+)?')
STATEMENT = re.compile(r'SET SESSION AUTHORIZATION.*?RESET SESSION AUTHORIZATION;|\S[^;]*;', re.DOTALL)

# The OIDs of the catalog and of the object, in the source.
Address = tuple[int, int]


@dataclasses.dataclass
class Entry:
    key: Address
    # Statements that select the tablespace and the access method.
    defaults: str
    lines: list[str] = dataclasses.field(default_factory=list)
    # The statement that sets the owner.
    owner: str = ''
    # Identifies an entry that has no address.
    title: str = ''

    @property
    def text(self) -> str:
        return '\n'.join(self.lines)

    @property
    def shown(self) -> str:
        """The options of a user mapping usually contain a password."""
        return f'{self.lines[0]} ...' if self.starts('CREATE USER MAPPING') else f'{self.text}\n{self.owner}'.strip()

    @property
    def statements(self) -> list[str]:
        text = self.text + self.owner
        return [text[match.start():match.end()] for match in STATEMENT.finditer(mask(text))]

    @property
    def names(self) -> list[str]:
        """The qualified names in the first line."""
        return [match[0] for match in NAME.finditer(self.lines[0]) if match[1]]

    def starts(self, keywords: str) -> bool:
        """pg_dump quotes every name that has a capital letter, so a name cannot match."""
        return bool(self.lines and re.match(f'({keywords}) ', self.lines[0]))


def parse(script: str) -> list[Entry]:
    entries: list[Entry] = []
    defaults: dict[str, str] = {}
    for match in re.finditer('.+', mask(script)):
        outline, line = match[0], script[match.start():match.end()]
        if header := re.fullmatch(r'-- TOC entry \d+ \(class (\d+) OID (\d+)\)', outline):
            entries.append(Entry((int(header[1]), int(header[2])), ''.join(defaults.values())))
        elif title := re.match(r'-- Name: (.*); Type: ([A-Z ]+); Schema: (.*); Owner', outline):
            kind = title[2].replace('ACL', 'privileges').lower()
            entries[-1].title = f'{kind} of {title[1]}' + f' in {title[3]}' * (title[3] != '-')
        elif outline.startswith('SET default_table'):
            defaults[outline.split()[1]] = line
        elif re.fullmatch(r'ALTER .* OWNER TO \S+;', outline):
            entries[-1].owner = line
        elif not re.match(r'--|\\|SET [a-z_]+ = |SELECT pg_catalog.set_config', outline):
            entries[-1].lines.append(line)
    return entries


def dump(source: Endpoint, codec: str) -> tuple[list[Entry], list[Entry]]:
    """Returns the entries that precede the rows, and those that follow them."""
    def section(*options: str) -> list[Entry]:
        return parse(os.fsencode(run('pg_restore', '--verbose', '--file=-', *options, archive)).decode(codec, 'surrogateescape'))

    archive, encoding = ROOT / 'schema', source.parameters['client_encoding']
    options = '--format=custom', '--schema-only', '--no-subscriptions', '--no-sync', f'--encoding={encoding}', f'--file={archive}'
    run('pg_dump', *options, environment=source.environment)
    return section('--section=pre-data', '--create'), section('--section=post-data')
