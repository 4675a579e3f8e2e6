"""Makes the PostgreSQL installation of one image available in a later image, through the member's directory.

PostgreSQL is relocatable, and glibc runs programs that were built for its earlier releases.
"""
import contextlib
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from hapg_agent.common.disk import files, remove
from hapg_agent.common.system import Failure, run
from hapg_agent.storage.directory import HOME

LENT = HOME / 'restore-programs'


def programs(version: int, root: Path = Path('/')) -> Path:
    return root / f'usr/lib/postgresql/{version}/bin'


def usable_space(directory: Path) -> int:
    """Returns the free bytes of a file system, which must be able to run the copied programs."""
    if os.statvfs(directory).f_flag & os.ST_NOEXEC:
        raise Failure("the member's disk is mounted with noexec, so the old version's programs cannot run from it. Remount it with exec")
    return shutil.disk_usage(directory).free


def export(version: int, root: Path) -> None:
    """Copies the programs, the extensions and their shared libraries, without the JIT compiler."""
    remove(root)
    ignored = shutil.ignore_patterns('bitcode', 'llvmjit*', 'man')
    for directory in (f'usr/lib/postgresql/{version}', f'usr/share/postgresql/{version}'):
        shutil.copytree(Path('/', directory), root / directory, ignore=ignored, ignore_dangling_symlinks=True)
    # ldd exits with 1 if any of the files is a script.
    linked = subprocess.run(['ldd', *map(str, files(root / 'usr/lib'))], capture_output=True, text=True).stdout
    (root / 'libraries').mkdir()
    for name, path in set(re.findall(r'^\t([^\s/]+) => (/\S+)', linked, re.MULTILINE)):
        shutil.copy(path, root / 'libraries' / name)


def activate(root: Path) -> None:
    """Keeps only the libraries that this image lacks, and lets child processes find them."""
    for name in re.findall(r'^\t(\S+) ', run('/sbin/ldconfig', '--print-cache'), re.MULTILINE):
        (root / 'libraries' / name).unlink(missing_ok=True)
    os.environ['LD_LIBRARY_PATH'] = str(root / 'libraries')


def lend(version: int) -> None:
    """Runs before each job that restores a backup from before an upgrade, because that job needs the later image's pgBackRest."""
    export(version, LENT)


@contextlib.contextmanager
def lent(version: int | None) -> Iterator[None]:
    if version:
        activate(LENT)
        os.environ['PATH'] = f"{programs(version, LENT)}:{os.environ['PATH']}"
    try:
        yield
    finally:
        if version:
            remove(LENT)
