"""The election's persistent connection to etcd, with a real TLS server."""
import http.server
import os
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest

from hapg_agent.common import etcd, tls

HOST = '127.0.0.1'


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def do_POST(self):
        self.rfile.read(int(self.headers['Content-Length']))
        # An earlier error of OpenSSL affects only a read that has to wait.
        time.sleep(0.2)
        self.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}')


class Server(http.server.ThreadingHTTPServer):
    def handle_error(self, *_):
        """The test breaks a connection."""


class Connection(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        options = f'-x509 -newkey ed25519 -nodes -keyout key -out certificate -subj /CN=test -addext subjectAltName=IP:{HOST}'
        subprocess.run(['openssl', 'req', *options.split()], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain('certificate', 'key')
        server = self.enterContext(Server((HOST, 0), Handler))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        self.connection = etcd.Connection(HOST, server.server_port, tls.client(authority='certificate'))
        self.addCleanup(lambda: self.connection.current.close())

    def test_a_write_succeeds_after_a_broken_pipe(self):
        self.connection.call('kv/range')
        # SSLSocket.shutdown would also end the use of TLS.
        socket.socket.shutdown(self.connection.current.sock, socket.SHUT_WR)
        self.assertRaisesRegex(OSError, 'Broken pipe', self.connection.call, 'kv/txn')

        self.connection.call('kv/range')

        self.assertEqual({}, self.connection.call('kv/txn'))


unittest.main()
