"""What the service of a backup repository does with it. What is to be done is decided elsewhere."""
import contextlib
import fcntl
import glob
import os
import shutil
import subprocess
import time
from typing import Optional

from hapg_agent.common import pgbackrest, service
from hapg_agent.common.pgbackrest import HOME
from hapg_agent.common.system import Failure
from hapg_agent.repository import contents, findings, inventory, members, recorded_facts, verification
from hapg_agent.repository.contents import Holdings
from hapg_agent.repository.findings import RESERVE
from hapg_agent.repository.retention import Retention, Room, megabytes

# Seconds. The first backup waits for the services of other repositories, which start at the same time: none makes its stanza while another
# one's backup locks the members.
OTHERS_PAUSE = 60

# Seconds before a verification without a result is repeated, at least.
RETRY_PAUSE = 3600

RESERVE_BYTES = 4 << 20

# Seconds between two comparisons of an unchanged repository with its inventory, which a restore may have replaced.
INVENTORY_PAUSE = 300


class NotDone(Exception):
    """What was due and could not be done, and why."""


class Interrupted(Exception):
    """A backup failed while the leader changed or one of its members restarted. The text says which."""


def say(text):
    service.log('backup-schedule', text)


class Repository:
    """The one beside which this runs. What pgBackRest says of changes is the container's log."""

    publish = staticmethod(findings.publish)
    verified = staticmethod(findings.last_result)
    discard_copy = staticmethod(verification.discard_copy)
    histories = staticmethod(contents.histories)
    damaged_files = staticmethod(contents.damaged_files)
    now = staticmethod(time.time)

    def __init__(self, output=None):
        """If a file is given, pgBackRest writes the messages of a backup to it."""
        self._output = output
        self.stanza = pgbackrest.stanza()
        self.number = os.environ['HAPG_REPOSITORY_NUMBER']
        self._verification = None
        self._verification_started = 0
        self._compared = ([], 0.0)
        self._inventory_fault = ''

    @staticmethod
    def read() -> Holdings:
        return contents.existing(findings.read())

    def track(self, held: Holdings, retention: Retention):
        """Updates the inventory, and logs new losses. A failure does not prevent backups."""
        if held.backups == self._compared[0] and time.time() < self._compared[1] + INVENTORY_PAUSE:
            return
        try:
            recorded = inventory.load('primary')
            current = inventory.compare(recorded, held, retention, time.time())
            if current.invalidates(findings.last_result()):
                os.remove(findings.RESULT)
                self._verification_started = 0
            if current != recorded:
                inventory.store(current)
        except Failure as fault:
            if str(fault) != self._inventory_fault:
                say(f'could not check for lost backups: {fault}')
            self._inventory_fault = str(fault)
            return
        self._compared, self._inventory_fault = (held.backups, time.time()), ''
        known = recorded.lost if recorded else []
        if current.lost != known:
            recorded_facts.FILE.unlink(missing_ok=True)
        if new := [entry.label for entry in current.lost if entry not in known]:
            say(f"backups that had not expired are missing from the repository: {', '.join(new)}")

    def room(self) -> Optional[Room]:
        """None for a bucket or an SSH server, whose service has no backup here, and before the first start."""
        if not os.path.isdir(f'{HOME}/backup/{self.stanza}'):
            return None
        disk = shutil.disk_usage(HOME)
        return Room(disk.free, disk.total)

    def create(self):
        self._run('stanza-create')
        if int(os.environ['HAPG_OTHERS']):
            time.sleep(OTHERS_PAUSE)

    def backup(self, kind: str, options: list):
        """Takes a backup. Cancels it if it leaves no disk space for WAL."""
        before = members.observe()
        process = pgbackrest.start(f'--type={kind}', '--no-expire-auto', *options, 'backup', stdout=self._output, stderr=self._output)
        while process.returncode is None:
            try:
                process.wait(timeout=1)
            except subprocess.TimeoutExpired:
                room = self.room()
                if room and room.free < room.spare:
                    self.discard_copy()
                    room = self.room()
                if room and room.free < room.spare:
                    process.terminate()
                    process.wait()
                    raise NotDone(f'the {kind} backup was canceled: the remaining {megabytes(room.free)} are reserved for WAL') from None
        if process.returncode not in (0, pgbackrest.LOCKED) and (cause := members.interruption(before)):
            raise Interrupted(cause)
        if process.returncode:
            raise subprocess.CalledProcessError(process.returncode, process.args)

    def expire(self, label: str, remaining: int):
        """Deletes a full backup, what builds on it, and the WAL before the first of those that remain."""
        findings.release_reserve()
        try:
            inventory.mark_expired(label)
        except Failure as fault:
            # A full repository may accept no file before the backup is deleted.
            say(f'could not record the expiration of {label}: {fault}')
        self._run(f'--repo={self.number}', f'--repo{self.number}-retention-full={remaining}', f'--set={label}', 'expire')

    def reserve(self):
        if not os.path.exists(RESERVE):
            with open(RESERVE, 'wb') as file:
                try:
                    os.posix_fallocate(file.fileno(), 0, RESERVE_BYTES)
                except OSError as full:
                    findings.release_reserve()
                    say(f'could not reserve the disk space that deleting backups requires: {full.strerror}')

    def clear(self):
        """Deletes what a backup left that did not end; pgBackRest keeps it, to go on with."""
        manifests = glob.glob(f'{HOME}/backup/{self.stanza}/*/backup.manifest.copy')
        unfinished = [os.path.dirname(m) for m in manifests if not os.path.exists(m.removesuffix('.copy'))]
        if not unfinished:
            return
        # pgBackRest's own lock, whose file it deletes afterwards: with the repository's number or without, as its version names it.
        with contextlib.ExitStack() as locks:
            for suffix in (f'-{self.number}', ''):
                lock = locks.enter_context(open(f'{HOME}/lock/{self.stanza}-backup{suffix}.lock', 'a'))
                try:
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                except BlockingIOError:
                    return
            for path in unfinished:
                say(f'deleting the incomplete backup {os.path.basename(path)} to free disk space for WAL')
                shutil.rmtree(path)

    def verifying(self) -> bool:
        return (self._verification is not None and self._verification.poll() is None) or verification.running()

    def verify(self):
        """Starts a verification in the background."""
        last = findings.last_result()
        # If the previous process was killed before it stored a result, the next one would probably be killed as well.
        if time.time() < self._verification_started + RETRY_PAUSE and (not last or last['ended'] < self._verification_started):
            return
        self._verification_started = int(time.time())
        self._verification = verification.start()

    def _run(self, *arguments):
        process = pgbackrest.start(*arguments)
        if process.wait():
            raise subprocess.CalledProcessError(process.returncode, process.args)
