"""Stores what verifications have found: the result of the last verification, and which backups are bad.

A bad backup is marked with an annotation, which every reader of the repository sees. pgBackRest writes no annotation while a backup runs,
so a finding is stored in a local file first. `read` includes these pending findings, and retention therefore never acts without them.
"""
import contextlib
import json
import os
import re
import sys
from typing import Any

from hapg_agent.common import pgbackrest
from hapg_agent.common.pgbackrest import HOME, Unreadable
from hapg_agent.repository import contents
from hapg_agent.repository.contents import Holdings

Result = dict[str, Any]

RESULT = f'{HOME}/verified.json'
# Contains a file LABEL.KEY for each annotation that is not in the repository yet.
PENDING = f'{HOME}/findings'
# pgBackRest deletes nothing on a disk that is full to the last byte. This file makes room for that, and is written again afterwards.
RESERVE = f'{HOME}/reserve'

# Earlier releases recorded a verification that could not run as a failure. These are the beginnings of its messages.
NOT_RUN = ('skipped', 'the archive could not be read')


def release_reserve() -> None:
    with contextlib.suppress(FileNotFoundError):
        os.remove(RESERVE)


def store(path: str, text: str) -> None:
    """Replaces a file atomically. If the disk is full, the reserve makes room for it."""
    def write() -> None:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(f'{path}.new', 'w') as file:
            file.write(text)
            file.flush()
            os.fsync(file.fileno())
        os.replace(f'{path}.new', path)

    try:
        write()
    except OSError:
        release_reserve()
        write()


def last_result() -> Result | None:
    """The result of the last verification; None if there was none."""
    try:
        with open(RESULT) as file:
            result: Result = json.load(file)
    except FileNotFoundError:
        return None
    if 'conclusive' not in result:
        result['conclusive'] = not result['message'].startswith(NOT_RUN)
        # The record does not say which backup failed, so the verification has to be repeated.
        result['repeat'] = result['conclusive'] and not result['ok']
    return result


def conclusive(last: Result | None) -> Result | None:
    """The last result that passed or failed. A verification that could not run does not replace it."""
    return last if last is None or last.get('conclusive', True) else last.get('previous')


def note(label: str, key: str, reason: str) -> None:
    """Marks a backup as bad, or removes the mark if the reason is empty."""
    # Some versions of pgBackRest do not escape quotes in backup.info.
    store(f'{PENDING}/{label}.{key}', re.sub(r'[^ -~]|["\\]', ' ', reason)[:300].strip())


def pending() -> dict[str, dict[str, str]]:
    """The annotations that are not in the repository yet, by label."""
    found: dict[str, dict[str, str]] = {}
    for name in os.listdir(PENDING) if os.path.isdir(PENDING) else []:
        label, _, key = name.partition('.')
        if key in contents.FAULTS:
            with contextlib.suppress(FileNotFoundError), open(f'{PENDING}/{name}') as file:
                found.setdefault(label, {})[key] = file.read()
    return found


def read() -> Holdings:
    """The contents of the repository, with the pending findings."""
    # In this order a finding that is published in between is still seen.
    changes = pending()
    return contents.read().annotated(changes)


def publish(held: Holdings) -> None:
    """Writes the pending findings into the repository. Those that cannot be written remain pending."""
    if pgbackrest.is_stopped():
        return
    for label, changes in pending().items():
        if any(b.label == label for b in held.backups):
            release_reserve()
            try:
                pgbackrest.ask(f'--set={label}', *(f'--annotation={key}={reason}' for key, reason in changes.items()), 'annotate')
            except Unreadable as fault:
                print(f'could not store the verification result of {label} in the repository yet: {fault}', file=sys.stderr, flush=True)
                continue
        for key in changes:
            with contextlib.suppress(FileNotFoundError):
                os.remove(f'{PENDING}/{label}.{key}')
