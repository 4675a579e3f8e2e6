"""The agent's handling of engines, firewalls and encodings that the lab does not have."""
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from hapg_agent.common.session import Session
from hapg_agent.common.system import run
from hapg_agent.host import engine, networking

RULES = '-A PREROUTING -m addrtype --dst-type LOCAL -j DOCKER\n-A FORWARD -j DOCKER-USER\n'


class Hosts(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(engine, 'on_host', lambda path: self.root / path.replace('/', '_')))

    def test_a_digest_alone_does_not_show_a_pull_in_the_containerd_store(self):
        for fields, pulled in [
            ({}, True), ({'RepoDigests': []}, False), ({'Descriptor': {'annotations': {'io.containerd.image.name': 'a'}}}, False),
            ({'Identity': {'Build': [{}]}}, False), ({'Identity': {'Build': [{}], 'Pull': [{}]}}, True),
        ]:
            self.assertEqual(pulled, engine.may_be_pulled({'RepoDigests': ['a@sha256:0']} | fields), fields)

    def test_the_disks_of_both_image_stores_are_checked(self):
        info = {'DockerRootDir': '/srv/docker', 'DriverStatus': [['driver-type', 'io.containerd.snapshotter.v1']]}
        with mock.patch.multiple(engine, address=lambda: self.root, call=lambda *_: info):
            self.assertEqual(['/srv/docker', '/var/lib/containerd'], engine.directories())

    def test_rules_are_missing_only_if_they_were_read_and_docker_manages_them(self):
        engine.on_host('/run/docker.pid').write_text('7')
        for settings, status, rules, expected in [
            ('', 0, RULES, True), ('', 0, '', False), ('', 0, RULES.split('\n')[0], False), ('', 4, '', None), ('', 127, '', None),
            ('', 0, "# Table `nat' is incompatible", None), ('{"iptables": false}', 0, '', None),
        ]:
            engine.on_host('/etc/docker/daemon.json').write_text(settings)
            with mock.patch.object(networking, 'host_program', return_value=(status, rules, '')):
                self.assertIs(expected, networking.has_docker_rules(), (settings, status, rules))

    def test_the_gateway_has_the_default_mtu_unless_its_network_specifies_one(self) -> None:
        for network, mtu in [({'Options': {'com.docker.network.driver.mtu': '1400'}}, 1400), ({'Options': None}, 1500), (None, 1500)]:
            with mock.patch.object(engine, 'call', return_value=network):
                self.assertEqual(mtu, networking.gateway_mtu(), network)
        # The host has no Docker socket.
        self.assertIsNone(networking.gateway_mtu())

    def test_the_uplink_is_the_interface_of_the_default_route_with_the_lowest_metric(self) -> None:
        header, local = 'Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT', 'eth1 000200C0 0 1 0 0 0 00FFFFFF 0 0 0'
        defaults = ['eth2 00000000 010200C0 3 0 0 1000 00000000 0 0 0', 'eth0 00000000 010200C0 3 0 0 200 00000000 0 0 0']
        self.enterContext(mock.patch.object(networking, 'mtu_of', {'eth0': 1460, 'eth1': 9000, 'eth2': 1280}.get))
        for routes, mtu in [([local, *defaults], 1460), ([local], None)]:
            with mock.patch.object(networking.disk, 'read', return_value='\n'.join([header, *routes])):
                self.assertEqual(mtu, networking.default_route_mtu())

    def test_a_session_reads_text_that_python_cannot_decode(self):
        data = self.root / 'data'
        run('initdb', '--no-sync', '--encoding=UTF8', '--locale=C', '--username=postgres', data)
        run('pg_ctl', '-D', data, '-l', data / 'log', '-o', f"-k {data} -h ''", 'start')
        self.addCleanup(run, 'pg_ctl', '-D', data, '-m', 'immediate', 'stop')
        with Session(host=data, user='postgres') as session:
            session.run('CREATE DATABASE japanese TEMPLATE template0 ENCODING EUC_JP')
            with Session(host=data, user='postgres', dbname='japanese') as other:
                other.run(b'CREATE ROLE "r\xad\xa1"')
                query = 'SELECT rolname, ARRAY[rolname::text] FROM pg_roles ORDER BY oid DESC LIMIT 1'
                self.assertEqual([('r\udcad\udca1', ['r\udcad\udca1'])], session.run(query))
                other.run(f'DROP ROLE "{other.value(query)}"')
