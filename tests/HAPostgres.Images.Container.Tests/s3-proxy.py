"""Stands between pgBackRest (port 9001) and the S3 server of the tests (port 9000), and answers 503 while /tmp/unavailable exists."""
import http.client
import http.server
import os
import ssl


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'

    def answer(self):
        body = self.rfile.read(int(self.headers.get('Content-Length', 0)))
        if os.path.exists('/tmp/unavailable'):
            self.reply(503, [], b'<Error><Code>SlowDown</Code></Error>')
            return
        server = http.client.HTTPSConnection('localhost', 9000, context=ssl._create_unverified_context())
        server.request(self.command, self.path, body, dict(self.headers))
        response = server.getresponse()
        self.reply(response.status, response.getheaders(), response.read())
        server.close()

    def reply(self, status, headers, body):
        self.send_response_only(status)
        lengths = [value for name, value in headers if name.lower() == 'content-length']
        for name, value in headers:
            if name.lower() not in ('connection', 'content-length', 'transfer-encoding'):
                self.send_header(name, value)
        self.send_header('Content-Length', lengths[0] if self.command == 'HEAD' and lengths else len(body))
        self.end_headers()
        if self.command != 'HEAD':
            self.wfile.write(body)

    do_DELETE = do_GET = do_HEAD = do_POST = do_PUT = answer


context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain('/tmp/secrets/backup.crt', '/tmp/secrets/backup.key')
listener = http.server.ThreadingHTTPServer(('127.0.0.1', 9001), Proxy)
listener.socket = context.wrap_socket(listener.socket, server_side=True)
listener.serve_forever()
