"""Merges xunit's CTRF reports into one table, and prints the slowest classes and tests.

Usage: test_durations.py REPORT_DIRECTORY TABLE
"""
import json
import sys
from collections import Counter
from pathlib import Path


def main(reports: Path, table: Path) -> None:
    tests: Counter[str] = Counter()
    classes: Counter[str] = Counter()
    for report in reports.glob('*.ctrf'):
        for test in json.loads(report.read_bytes())['results']['tests']:
            if test['status'] != 'skipped':
                tests[test['name']] += test['duration']
                classes[test['extra']['type']] += test['duration']

    rows = (f'{milliseconds / 1000:.3f}\t{name}\n' for name, milliseconds in tests.most_common())
    table.write_text(''.join(rows), encoding='utf-8', errors='replace')
    for title, durations in ('classes', classes), ('tests', tests):
        print(f'Slowest {title}:')
        for name, milliseconds in durations.most_common(15):
            print(f'{milliseconds / 1000:6.0f} s  {name[:180]}')


if __name__ == '__main__':
    main(Path(sys.argv[1]), Path(sys.argv[2]))
