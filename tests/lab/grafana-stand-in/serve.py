"""Stands where Grafana would, and uses what it would be given: settings, certificate, login, data source and dashboards.

It shows that the stack has them where the files say, and that proxies and Prometheus are reached by them; not that Grafana takes them.
"""
import base64
import configparser
import glob
import http.server
import json
import pathlib
import re
import ssl
import urllib.request

import yaml


def expanded(value):
    return re.sub(r'\$__file\{(.*?)\}', lambda m: pathlib.Path(m[1]).read_text().strip(), value)


def login(user, password):
    return 'Basic ' + base64.b64encode(f'{user}:{expanded(password)}'.encode()).decode()


def provisioned(kind, key):
    return yaml.safe_load(pathlib.Path(f'/etc/grafana/provisioning/{kind}/{kind}.yml').read_text())[key][0]


settings = configparser.ConfigParser()
settings.read('/etc/grafana/grafana.ini')


class Handler(http.server.BaseHTTPRequestHandler):
    def answer(self, body):
        if self.path != '/api/health' and self.headers['Authorization'] != login(
                settings['security']['admin_user'], settings['security']['admin_password']):
            self.send_error(401)
            return
        self.send_response(200)
        self.send_header('Content-Length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        files = glob.glob(provisioned('dashboards', 'providers')['options']['path'] + '/*.json')
        self.answer(json.dumps([json.loads(pathlib.Path(f).read_text())['uid'] for f in files]).encode())

    def do_POST(self):
        source = provisioned('datasources', 'datasources')
        secrets = source['secureJsonData']
        request = urllib.request.Request(source['url'] + '/api/v1/query?query=up',
                                         headers={'Authorization': login(source['basicAuthUser'], secrets['basicAuthPassword'])})
        trust = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        trust.load_verify_locations(cadata=expanded(secrets['tlsCACert']))
        self.answer(urllib.request.urlopen(request, context=trust).read())


pathlib.Path('/var/lib/grafana/plugins').mkdir()
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(settings['server']['cert_file'], settings['server']['cert_key'])
server = http.server.ThreadingHTTPServer(('', int(settings['server']['http_port'])), Handler)
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
