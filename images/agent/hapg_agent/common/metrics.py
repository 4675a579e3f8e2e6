"""What members and repositories tell Prometheus beside what Patroni has for it. What cannot be read is left out, and never 0."""
import http.server
import json
import os
import shutil
import threading

from hapg_agent.common import tls

_reading = threading.Lock()


def series(name, meaning, values):
    """The lines of one metric. values: by their labels, such as 'kind="full"'; None for what is not known."""
    known = [f'{name}{{{labels}}} {value}' for labels, value in values.items() if value is not None]
    return [f'# HELP {name} {meaning}', f'# TYPE {name} gauge', *known] if known else []


def disks(**paths):
    """Room of the file systems that these paths are on. One that holds several goes by the first of their names."""
    found = {}
    for name, path in paths.items():
        try:
            found.setdefault(os.stat(path).st_dev, (f'disk="{name}"', shutil.disk_usage(path)))
        except OSError:
            continue
    return [
        *series('hapostgres_disk_free_bytes', 'Available disk space in bytes.', {label: disk.free for label, disk in found.values()}),
        *series('hapostgres_disk_size_bytes', 'Total disk size in bytes.', {label: disk.total for label, disk in found.values()}),
    ]


def member(data: str) -> list[str]:
    """A hung disk must not occupy every thread of the REST API, which also answers health checks and the leader's failsafe requests."""
    if not _reading.acquire(timeout=1):
        return []
    try:
        return disks(data=data, wal=f'{data}/pg_wal') + upgrade(f'{os.path.dirname(data)}/upgrade')
    finally:
        _reading.release()


def upgrade(work: str) -> list[str]:
    """Reads the files of upgrade/member.py, which exist until the upgrade is finished or rolled back."""
    try:
        with open(f'{work}/settings.json', encoding='utf-8') as file:
            kept = json.load(file)['kept']
        converted = int(os.path.getmtime(f'{work}/done'))
    except (OSError, ValueError, KeyError):
        return []
    return series('hapostgres_upgrade_time_seconds', 'Time of a major upgrade that is not finished.', {f'kept="{kept}"': converted})


class Handler(http.server.BaseHTTPRequestHandler):
    timeout = 10

    def do_GET(self):
        text = '\n'.join(self.server.lines()).encode() + b'\n'
        self.send_response(200)
        self.send_header('Content-Type', 'text/plain')
        self.send_header('Content-Length', str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    """Answers whoever has a certificate of the cluster's authority with what `lines` returns then."""
    daemon_threads = True

    def __init__(self, port, lines):
        super().__init__(('', port), Handler)
        self.lines = lines
        context = tls.server('backup.crt', 'backup.key', verifies_clients=True)
        # The handshake comes with the first read, which has a thread and a time limit of its own.
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    def handle_error(self, request, client_address):
        """Somebody without a certificate, or who went away: no stack trace in the log of backups."""

    def start(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
