"""Reads the members from a copy of an etcd database (a bbolt file), because they can differ from the list that the API returns."""
import base64
import hashlib
import json
import mmap
import os
import struct
import tempfile
from collections.abc import Iterator

from hapg_agent.common.etcd import Client
from hapg_agent.common.system import Failure, within

IN_MEMORY = 16 << 20


def entries(data: mmap.mmap, page: int) -> Iterator[tuple[bytes, int, int]]:
    """Yields each key under the page at this offset, with the offset and size of its value."""
    flags, count = struct.unpack_from('<HH', data, page + 8)
    for element in range(page + 16, page + 16 + 16 * count, 16):
        if flags & 1:
            yield from bucket(data, element + 8)
        else:
            offset, key, value = struct.unpack_from('<III', data, element + 4)
            yield data[element + offset:element + offset + key], element + offset + key, value


def bucket(data: mmap.mmap, reference: int) -> Iterator[tuple[bytes, int, int]]:
    """The reference is the offset of a page number. If that number is 0, the page is inline."""
    (number,), (page_size,) = struct.unpack_from('<Q', data, reference), struct.unpack_from('<I', data, 24)
    return entries(data, number * page_size or reference + 16)


def learners(endpoint: str, database_size: int) -> list[int]:
    def download() -> list[int]:
        # A database can have gigabytes. Only a job has a volume at /var/tmp.
        with open(os.memfd_create('etcd'), 'w+b') if database_size <= IN_MEMORY else tempfile.TemporaryFile(dir='/var/tmp') as file:
            digest, last = hashlib.sha256(), b''
            with Client([endpoint]).snapshot() as response:
                for line in response:
                    file.write(last)
                    digest.update(last)
                    last = base64.b64decode(json.loads(line).get('result', {}).get('blob', '')) if line.endswith(b'}\n') else b''
            # The last message contains the checksum.
            if last != digest.digest():
                raise Failure(f'the snapshot of {endpoint} is incomplete')
            file.flush()
            with mmap.mmap(file.fileno(), 0) as data:
                reference = next(start for key, start, _ in bucket(data, 32) if key == b'members')
                members = [json.loads(data[start:start + size]) for _, start, size in bucket(data, reference)]
        return [member['id'] for member in members if member.get('isLearner')]

    return within(60, download)
