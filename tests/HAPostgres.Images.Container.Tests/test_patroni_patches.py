"""Tests for each patch in images/patroni/patches. Each calls Patroni's own code, and fails on unpatched Patroni."""
import itertools
import json
import os
import socket
import tempfile
import threading
import time
import unittest
from pathlib import Path
from unittest.mock import MagicMock, patch

from hapg_agent.common.etcd import encode
from hapg_agent.election.record import RELEASED
from hapg_agent.patches import hapostgres_handover
import patroni.postgresql  # Must precede the other modules because of circular imports.
import yaml
from patroni import api, global_config, ha, thread_pool, utils
from patroni.__main__ import Patroni, main
from patroni.dcs import Member, RemoteMember, SyncState, etcd
from patroni.postgresql import validator
from patroni.postgresql.config import ConfigHandler
from patroni.postgresql.postmaster import PostmasterProcess
from patroni.postgresql.rewind import Rewind
from patroni.postgresql.slots import SlotsHandler


def is_candidate(own: tuple[int, int], other: tuple[int, int]) -> bool:
    """Runs an election on timeline 2 with check_timeline enabled. Each argument is a timeline and a WAL position."""
    node = MagicMock()
    for method in 'is_standby_cluster', 'is_lagging', 'sync_mode_is_active', 'quorum_commit_mode_is_active', 'is_synchronous_mode':
        getattr(node, method).return_value = False
    node.check_timeline.return_value = True
    node.cluster.timeline = 2
    node.state_handler.replica_cached_timeline.return_value, node.state_handler.last_operation.return_value = own
    member = Member.from_node(0, 'other', None, '{"api_url": "http://other"}')
    status = {'role': 'replica', 'timeline': other[0], 'xlog': {'received_location': other[1], 'replayed_location': other[1]}}
    node.fetch_nodes_statuses.return_value = [ha._MemberStatus.from_api_response(member, status)]
    return bool(ha.Ha._is_healthiest_node(node, [member]))


class Patches(unittest.TestCase):
    def interrupted_rewind(self) -> MagicMock:
        postgresql = MagicMock(major_version=170000, data_dir=self.enterContext(tempfile.TemporaryDirectory()))
        postgresql.get_guc_value.return_value = ''
        # The election permits the rewind, and pg_rewind is then canceled.
        postgresql.cancellable.call.side_effect = lambda command, **_: 0 if 'hapg_agent.election' in command else None
        Rewind.pg_rewind(MagicMock(_postgresql=postgresql), {})
        return postgresql

    def test_01_addresses(self) -> None:
        resolver = etcd.DnsCachingResolver()
        for address in '127.0.0.2', '127.0.0.3':
            with patch('socket.getaddrinfo', return_value=socket.getaddrinfo(address, 2379)):
                self.assertEqual(address, resolver.resolve('etcd', 2379)[0][4][0])
            time.sleep(0.01)

    def test_02_slot_patterns(self) -> None:
        config = MagicMock(ignore_slots_matchers=[{'name': 'app_.*'}])
        with patch.object(patroni.postgresql.slots, 'global_config', config):
            ignored = [SlotsHandler.ignore_replication_slot(MagicMock(), MagicMock(), name) for name in ('app_1', 'other')]
        self.assertEqual([True, False], [result is True for result in ignored])

    def test_03_standby_name(self) -> None:
        config = MagicMock(replication={})
        config._postgresql.configure_mock(name='a', scope='standby', major_version=170000)
        data = {'conn_url': 'postgres://127.0.0.1:5432/postgres'}
        members = RemoteMember('remote_member:1', data), Member(0, 'b', None, data)
        self.assertEqual(['standby-a', 'a'], [ConfigHandler.primary_conninfo_params(config, m)['application_name'] for m in members])

    def test_04_handover(self) -> None:
        node = MagicMock()
        node.is_paused.return_value = node.is_healthiest_node.return_value = False
        node.dcs.get_cluster().is_unlocked.return_value = False
        with patch('time.sleep') as sleep, patch.object(ha.time, 'sleep', sleep), patch('time.monotonic', return_value=0):
            ha.Ha.process_unhealthy_cluster(node)
        sleep.assert_called_once_with(hapostgres_handover.LOCK_POLL)

    def test_04_handover_waits_briefly_only_for_a_former_leader_whose_lock_was_released_early(self) -> None:
        def connect_timeout(released_lock, other=None):
            node = MagicMock()
            node.old_cluster.leader.version, node.dcs.client_path = '7', str
            node.dcs._client._kv_cache = {encode(RELEASED): {'value': encode(released_lock)}} if released_lock else {}
            ha.Ha.fetch_node_status(node, other or node.old_cluster.leader)
            timeout = node.patroni.request.call_args.kwargs['timeout']
            return getattr(timeout, 'connect_timeout', timeout)

        self.assertEqual([0.05, 1, 1], [connect_timeout(lock) for lock in ('7', '3', None)])
        self.assertEqual(2, connect_timeout('7', other=MagicMock()))

    def test_04_handover_restarts_a_former_leader_early_only_if_commits_need_it(self) -> None:
        def pauses(*states):
            node = MagicMock()
            node.state_handler.name = 'm0'
            node.cluster.members = [Member(0, f'm{number}', 0, {'state': state}) for number, state in enumerate(states)]
            node.dcs.get_cluster().is_unlocked.return_value = False
            with patch('time.sleep') as sleep:
                ha.Ha.demote(node, 'immediate')
            return sum(call.args[0] for call in sleep.call_args_list)

        self.assertEqual(2, pauses('running', 'running', 'running'))
        self.assertEqual([hapostgres_handover.LOCK_POLL] * 2, [pauses('running', 'running'), pauses('running', 'running', 'stopped')])

    def test_05_tcp_nodelay(self) -> None:
        with socket.socket() as connection:
            utils.enable_keepalive(connection, 20, 10)
            self.assertTrue(connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY))

    def test_06_timelines(self) -> None:
        former_leader, replica = (1, 200), (2, 100)
        self.assertEqual((False, True), (is_candidate(former_leader, replica), is_candidate(replica, former_leader)))

    def test_07_shutdown(self) -> None:
        daemon = MagicMock()
        with patch.object(thread_pool, 'get_executor'):
            Patroni._shutdown(daemon)
        self.assertEqual(['ha.shutdown', 'api.shutdown'], [name for name, *_ in daemon.mock_calls if name.endswith('shutdown')])

    def test_08_monotonic_time(self) -> None:
        node = MagicMock(_leader_expiry_lock=threading.RLock(), dcs=MagicMock(ttl=3600))
        ha.Ha.set_is_leader(node, True)
        with patch('time.time', return_value=time.time() + 7200):
            self.assertTrue(ha.Ha.is_leader(node))

    def test_09_rewind(self) -> None:
        self.assertIn('--restore-target-wal', self.interrupted_rewind().cancellable.call.call_args.args[0])

    def test_10_disk_metrics(self) -> None:
        handler = MagicMock()
        handler.get_postgresql_status.return_value = {'state': 'running', 'role': 'replica'}
        handler.server.patroni.version = '4.0.0'
        home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in 'data', 'upgrade':
            (home / name).mkdir()
        (home / 'upgrade/settings.json').write_text('{"kept": "patroni-c"}')
        handler.server.patroni.postgresql.data_dir = str(home / 'data')
        api.RestApiHandler.do_GET_metrics(handler)
        self.assertIn('hapostgres_disk_free_bytes{disk="data"}', handler.write_response.call_args.args[1])
        self.assertNotIn('hapostgres_upgrade', handler.write_response.call_args.args[1])

        (home / 'upgrade/done').touch()
        os.utime(home / 'upgrade/done', (1000, 1000))
        api.RestApiHandler.do_GET_metrics(handler)
        self.assertIn('hapostgres_upgrade_time_seconds{kept="patroni-c"} 1000\n', handler.write_response.call_args.args[1])

    def test_11_interrupted_rewind(self) -> None:
        self.assertEqual(['hapostgres.rewinding'], os.listdir(self.interrupted_rewind().data_dir))

    def test_12_failing_etcd(self) -> None:
        failure, success = MagicMock(status=500, data=b'{"error":{"code":2}}'), MagicMock(status=200, data=b'{}')
        request = MagicMock(side_effect=[failure, success])
        etcd.AbstractEtcdClientWithFailover._do_http_request(MagicMock(), MagicMock(), ['a', 'b'], request, 'POST', '/')
        self.assertEqual(['a/', 'b/'], [call.args[1] for call in request.call_args_list])

    def test_13_synchronous(self) -> None:
        config = MagicMock(_server_parameters={})
        config._postgresql.configure_mock(role='primary', major_version=170000)
        config.CMDLINE_OPTIONS = ConfigHandler.CMDLINE_OPTIONS
        strict = {'synchronous_mode': True, 'synchronous_mode_strict': True}
        with patch.object(global_config, '_GlobalConfig__config', strict):
            parameters = ConfigHandler.get_server_parameters(config, {'parameters': {}, 'listen': '127.0.0.1'})
        self.assertEqual('hapostgres_no_replica', parameters['synchronous_standby_names'])

    def test_14_promotion(self) -> None:
        def may_lead(recorded_leader):
            node = MagicMock(_released_leader_key_timestamp=0)
            node.dcs.ttl = node.cluster.timeline = node.state_handler.get_primary_timeline.return_value = 1
            node.is_paused.return_value = node.state_handler.is_starting.return_value = False
            node.state_handler.name, node.cluster.sync = 'a', SyncState('7', recorded_leader, 'c', 0)
            return ha.Ha.is_healthiest_node(node)

        self.assertEqual([True, False], [may_lead('a'), may_lead('b')])

    def test_15_stale_reads(self) -> None:
        def status(after: float, evidence=None, config=None, **member) -> int:
            handler = MagicMock(path='/replica', path_query={})
            handler.get_postgresql_status.return_value = {'state': 'running', 'role': 'replica', **member}
            handler.server.patroni.configure_mock(noloadbalance=False, dcs=MagicMock(ttl=20, loop_wait=5, cluster=None))
            handler.server.patroni.ha.is_leader.return_value = False
            now[0] += 1000
            with patch('time.monotonic', lambda: now[0]), patch.object(api, 'global_config') as configs:
                configs.from_cluster.return_value = MagicMock(**{'is_paused': False, 'is_standby_cluster': False, **(config or {})})
                if evidence:
                    evidence()
                now[0] += after
                api.RestApiHandler.do_GET(handler, True)
            return handler._write_status_code_only.call_args.args[0]

        def loop(renewed: bool = True, locked: bool = True) -> None:
            node = MagicMock()
            node.dcs.touch_member.return_value, node.dcs.cluster.is_unlocked.return_value = renewed, not locked
            ha.Ha.touch_member(node)

        now = [0.0]
        self.assertEqual([200, 503], [status(29, loop), status(31, loop)])
        self.assertEqual([503, 503], [status(0, lambda: loop(renewed=False)), status(0, lambda: loop(locked=False))])
        self.assertEqual([200, 503], [status(after, lambda: ha.Ha.update_failsafe(MagicMock(), {})) for after in (29, 31)])
        self.assertEqual(503, status(0, replication_state='streaming'))
        for mode in {'is_paused': True}, {'is_standby_cluster': True}:
            self.assertEqual([200, 503], [status(0, config=mode, replication_state='streaming'), status(0, config=mode)], mode)

    def test_16_logical_slots(self) -> None:
        def creates(created: dict) -> bool:
            handler = MagicMock(_replication_slots={})
            config = {'slots': {'changes': slot}, 'hapostgres_created_slots': created}
            with patch.object(global_config, 'get', config.get):
                SlotsHandler._ensure_logical_slots_primary(handler, {'changes': dict(slot)})
            return handler.get_local_connection_cursor.called

        slot = {'type': 'logical', 'database': 'app', 'plugin': 'pgoutput'}
        self.assertEqual([True, False, True], [creates(c) for c in ({}, {'changes': slot}, {'changes': slot | {'plugin': 'other'}})])
        handler = MagicMock(_postgresql=MagicMock(major_version=170000))
        self.assertNotIn('failover', SlotsHandler.pg_replication_slots_query(handler))

    def test_16_logical_slots_of_a_standby_cluster_are_not_created_after_its_promotion(self) -> None:
        config = {'slots': {'changes': {'type': 'logical', 'database': 'app', 'plugin': 'pgoutput'}}, 'standby_cluster': {'host': 'a'}}
        node = MagicMock()
        node.cluster.config.data = config
        with patch.object(global_config, 'get', config.get):
            ha.Ha._sync_replication_slots(node, False)
        written = [json.loads(call.args[0]) for call in node.dcs.set_config_value.call_args_list]
        self.assertEqual([config | {'hapostgres_created_slots': config['slots']}], written)

    def test_17_lost_host(self) -> None:
        def order(name):
            """Returns the order in which a member tries the etcd members. It has started on that of the leader's host."""
            urls = [f'https://etcd-{host}.orders.internal:2379' for host in 'lab']
            node = MagicMock()
            node.state_handler.name, node.cluster.leader.name, node.dcs.ttl = name, 'l', 20
            node.cluster.is_unlocked.return_value = False
            node.cluster.config.data = {'hapostgres_etcd': {host: f'etcd-{host}' for host in 'lab'}}
            client = node.dcs._client
            client.configure_mock(base_uri=urls[0], machines_cache=urls, _machines_cache=urls, _base_uri=urls[0])
            client.set_base_uri = lambda url: setattr(client, '_base_uri', url)
            with patch('time.monotonic', return_value=next(clock)):
                for _ in range(2):
                    ha.Ha.watch(node, 5)
            return ''.join(url[13] for url in etcd.AbstractEtcdClientWithFailover.machines_cache.fget(client))

        clock = itertools.count(step=1000)
        self.assertEqual(['bal', 'abl', 'lab'], [order(name) for name in ('b', 'member without etcd', 'l')])

    def test_17_lost_host_repeats_an_election_sooner(self) -> None:
        def pause(now, is_unlocked, action=None):
            node = MagicMock()
            node._async_executor.scheduled_action = action
            node.cluster.leader, node.dcs.ttl = None, 20
            node.is_paused.return_value, node.cluster.is_unlocked.return_value = False, is_unlocked
            with patch('time.monotonic', return_value=now):
                ha.Ha.watch(node, 5)
            return node.dcs.watch.call_args.args[1]

        self.assertEqual([5, 0.5, 0.5, 5], [pause(1, False), pause(2, True), pause(21, True), pause(23, True)])
        self.assertEqual([5, 0.5], [pause(24, False, 'restart'), pause(25, False, hapostgres_handover.CRASH_RECOVERY)])

    def test_18_start(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        program = folder / 'post gres'
        program.write_text('#!/bin/sh\nexec sleep 30\n')
        program.chmod(0o700)
        with patch('multiprocessing.get_context', side_effect=AssertionError('a second interpreter starts')):
            postmaster = PostmasterProcess.start(str(program), str(folder), 'postgresql.conf', [])
        self.addCleanup(postmaster.kill)
        self.assertNotEqual(os.getsid(0), os.getsid(postmaster.pid))

    def test_18_start_awaits_the_election(self) -> None:
        reading, writing = os.pipe()
        started = self.enterContext(patch('patroni.__main__.patroni_main'))
        self.enterContext(patch('sys.argv', ['patroni']))
        # As process 1, Patroni would fork.
        self.enterContext(patch('os.getpid', return_value=2))
        self.enterContext(patch.dict(os.environ, HAPG_PERMISSION_DESCRIPTOR=str(reading)))
        process = threading.Thread(target=main, daemon=True)
        process.start()
        process.join(2)
        started.assert_not_called()
        os.write(writing, b'\n')
        process.join()
        started.assert_called_once()

    def test_18_start_is_noticed_sooner(self) -> None:
        postgresql = MagicMock()
        postgresql.cancellable.is_cancelled = False
        postgresql.check_startup_state_changed.side_effect, postgresql.time_in_state.side_effect = [False, False, True], [1, 6]
        with patch('patroni.postgresql.time.sleep') as sleep:
            patroni.postgresql.Postgresql.wait_for_startup(postgresql)
        self.assertEqual([0.25, 1], [call.args[0] for call in sleep.call_args_list])

    def test_18_start_notices_the_open_port_sooner(self) -> None:
        postgresql = MagicMock()
        postgresql.cancellable.is_cancelled = False
        postgresql.pg_isready.side_effect = [patroni.postgresql.PgIsReadyStatus.NO_RESPONSE, patroni.postgresql.PgIsReadyStatus.RUNNING]
        with patch('patroni.utils.time.sleep') as sleep:
            self.assertTrue(patroni.postgresql.Postgresql.wait_for_port_open(postgresql, MagicMock(), 60))
        sleep.assert_called_once_with(0.2)

    def test_18_start_delays_no_response(self) -> None:
        handler = MagicMock()
        postgresql = handler.server.patroni.postgresql
        postgresql.configure_mock(major_version=170000, POSTMASTER_START_TIME='', TL_LSN='')
        handler.query.side_effect = utils.RetryFailedError('')
        for postgresql.state in 'starting', 'restarting':
            with patch.object(api, 'global_config'):
                api.RestApiHandler.get_postgresql_status(handler, True)
        self.assertEqual([False, True], [call.kwargs['retry'] for call in handler.query.call_args_list])

    def test_18_start_reads_the_same_parameters_with_libyaml(self) -> None:
        files = list(validator.get_validator_files())
        with patch('yaml.SafeLoader', wraps=yaml.SafeLoader) as slow:
            read = [validator._read_postgres_gucs_validators_file(file) for file in files]
        slow.assert_not_called()
        self.assertEqual([yaml.safe_load(file.read_text()) for file in files], read)
