"""Copies rows through a pipe, so that neither memory nor a disk limits the size of a table."""
import os
from collections.abc import Callable
from concurrent.futures import Future
from typing import BinaryIO

from hapg_agent.common.session import Error, Session
from hapg_agent.common.system import background
from hapg_agent.copying.catalog import Table

JOBS = min(4, max(2, os.cpu_count() or 2))
BLOCK = 256 << 10

# Writes the output of a COPY TO to the file.
Sender = Callable[[BinaryIO], object]
# Receives the size of each block.
Observer = Callable[[int], None] | None


class Blocks:
    """The file of a COPY FROM. If the sender fails, the COPY fails too, so a part of the rows is never committed."""

    def __init__(self, file: BinaryIO, sent: Future[None], observe: Observer) -> None:
        self._file, self._sent, self._observe = file, sent, observe
        # psycopg2 replaces an exception of read() with its own.
        self.failure: Exception | None = None

    def read(self, size: int) -> bytes:
        try:
            if len(block := self._file.read(size)) < size:
                self._sent.result()
            if self._observe:
                self._observe(len(block))
            return block
        except Exception as error:
            self.failure = error
            raise


def transfer(send: Sender, destination: Session, statement: str, observe: Observer = None) -> None:
    reading, writing = os.pipe()

    def write() -> None:
        with open(writing, 'wb', BLOCK) as file:
            send(file)

    sent = background(write)
    try:
        with open(reading, 'rb') as file:
            destination.copy(statement, blocks := Blocks(file, sent, observe), BLOCK)
    except Error as error:
        # The closed pipe ends the sender. Its session is usable again after that.
        sent.exception()
        raise blocks.failure or error from None


def fill(table: Table, form: str = 'text') -> str:
    """The statement for a table that has no foreign keys yet. FREEZE saves a later rewrite of all pages."""
    return f'TRUNCATE ONLY {table.name}; COPY {table.with_columns} FROM STDIN (FORMAT {form}, FREEZE)'
