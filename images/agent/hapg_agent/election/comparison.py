"""Selects a leader from the members' reports of their data. Patroni alone would promote whichever member starts first."""
import dataclasses

from hapg_agent.common.system import Json


@dataclasses.dataclass(frozen=True)
class Verdict:
    """The candidate has the newest history among those that may lead. It leads if there are no obstacles, which are listed by member."""
    candidate: str | None
    obstacles: dict[str, str]


def progress(report: Json) -> tuple[int, int]:
    return report['timeline'], report['position']


def eligible(reports: dict[str, Json]) -> list[str]:
    return sorted(name for name, report in reports.items() if report['timeline'] and report['priority'] > 0)


def obstacle(report: Json | None, best: Json | None) -> str:
    if report is None:
        return 'has not been examined'
    if report['error']:
        return f"has data that cannot be read ({report['error']})"
    if report['empty']:
        return 'has no data, so its disk may be unmounted'
    if not report['timeline']:
        return '' if best else 'has an incomplete copy'
    if report.get('diverged'):
        return 'has diverged from the previous leader'
    if best and report['system'] != best['system']:
        return 'has the data of another database cluster'
    if best and report['timeline'] == best['timeline'] and report['forks'] != best['forks']:
        return f"has a different timeline {report['timeline']}"
    return 'has the newest data, but is not allowed to lead' if not best or progress(report) > progress(best) else ''


def decide(members: list[str], reports: dict[str, Json]) -> Verdict:
    """A member's own list can be outdated, so the lists of all members with data count too."""
    used = {name: report for name, report in reports.items() if not report['empty']}
    expected = sorted({*members, *used, *(name for report in used.values() for name in report['members'])})
    candidates = [name for name in eligible(used) if not used[name].get('diverged')]
    best = max(candidates, key=lambda name: (progress(used[name]), used[name]['primary'], used[name]['priority']), default='')
    reasons = {name: obstacle(reports.get(name), used.get(best)) for name in expected if used or name not in reports}
    return Verdict(best or None, {name: reason for name, reason in reasons.items() if reason})
