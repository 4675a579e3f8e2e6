"""Logs many clients in by TLS and SCRAM, each with a query and a connection that stays, and says how long that took.

pgbench derives the key from the password for each login, and needs seven times the pooler's processor time. This derives it once.

Use: logins.py CLIENTS, with libpq's PGHOST, PGPORT, PGUSER, PGDATABASE and PGPASSWORD
"""
import base64
import functools
import hashlib
import hmac
import os
import resource
import socket
import ssl
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor

AT_ONCE = 50

TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


@functools.cache
def client_key(salt: bytes, rounds: int) -> bytes:
    salted = hashlib.pbkdf2_hmac('sha256', os.environ['PGPASSWORD'].encode(), base64.b64decode(salt), rounds)
    return hmac.digest(salted, b'Client Key', 'sha256')


def log_in(_: int) -> ssl.SSLSocket:
    plain = socket.create_connection((os.environ['PGHOST'], int(os.environ['PGPORT'])), timeout=120)
    plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    plain.sendall(struct.pack('!ii', 8, 80877103))
    if plain.recv(1) != b'S':
        raise ConnectionError('no TLS')
    connection = TLS.wrap_socket(plain)
    with connection.makefile('rb') as stream:
        def ask(kind: bytes, body: bytes, until: bytes) -> bytes:
            connection.sendall(kind + struct.pack('!i', len(body) + 4) + body)
            while True:
                got, length = struct.unpack('!ci', stream.read(5))
                answer = stream.read(length - 4)
                if got == b'E':
                    raise ConnectionError(answer.replace(b'\0', b' ').decode())
                if got == until:
                    return answer

        ask(b'', struct.pack('!i', 196608) + f"user\0{os.environ['PGUSER']}\0database\0{os.environ['PGDATABASE']}\0\0".encode(), b'R')
        first = b'n=,r=' + base64.b64encode(os.urandom(18))
        challenge = ask(b'p', b'SCRAM-SHA-256\0' + struct.pack('!i', len(first) + 3) + b'n,,' + first, b'R')[4:]
        nonce, salt, rounds = (field[2:] for field in challenge.split(b','))
        key, last = client_key(salt, int(rounds)), b'c=biws,r=' + nonce
        signature = hmac.digest(hashlib.sha256(key).digest(), b','.join((first, challenge, last)), 'sha256')
        ask(b'p', last + b',p=' + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature))), b'Z')
        ask(b'Q', b'SELECT 1\0', b'Z')
    return connection


if __name__ == '__main__':
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    start = time.monotonic()
    with ThreadPoolExecutor(AT_ONCE) as threads:
        clients = list(threads.map(log_in, range(int(sys.argv[1]))))
    print(f"{len(clients)} clients in {time.monotonic() - start:.1f} s, with {time.process_time():.1f} s of their CPU")
