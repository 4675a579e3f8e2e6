"""File operations. Renames and writes are durable."""
import os
import shutil
from pathlib import Path


def read(path: Path) -> str:
    """Returns an empty string if the file does not exist."""
    try:
        return path.read_text(errors='surrogateescape')
    except FileNotFoundError:
        return ''


def fsync(*paths: Path) -> None:
    for path in paths:
        descriptor = os.open(path, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)


def rename(source: Path, target: Path) -> None:
    source.rename(target)
    fsync(source.parent, target.parent)


def write(path: Path, text: str | bytes = '') -> None:
    temporary = Path(f'{path}.tmp')
    temporary.write_bytes(os.fsencode(text))
    fsync(temporary)
    rename(temporary, path)


def remove(directory: Path) -> None:
    if directory.exists():
        shutil.rmtree(directory)


def files(directory: Path) -> list[Path]:
    return [Path(parent, name) for parent, _, names in os.walk(directory) for name in names]
