"""The result of an examination."""
import dataclasses
from collections.abc import Iterable

from hapg_agent.importer.settings import listed


@dataclasses.dataclass
class Findings:
    bytes: int = 0
    # For each database, a summary of its contents.
    contents: dict[str, str] = dataclasses.field(default_factory=dict)
    notes: list[str] = dataclasses.field(default_factory=list)
    obstacles: list[str] = dataclasses.field(default_factory=list)
    # Descriptions by ID. See differences.py.
    differences: dict[str, str] = dataclasses.field(default_factory=dict)
    # Why the import cannot be online.
    offline: list[str] = dataclasses.field(default_factory=list)
    routes: bool = False
    reversible: bool = False
    # See ownership.superusers.
    superusers: list[str] = dataclasses.field(default_factory=list)


def add(findings: list[str], text: str, names: Iterable[str], remedy: str = '') -> None:
    if found := listed(names):
        findings.append(f'{text}: {found}. {remedy}'.rstrip())
