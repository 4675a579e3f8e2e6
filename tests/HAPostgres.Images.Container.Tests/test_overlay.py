"""The overlay test, with loopback addresses as its targets."""
import itertools
import socket
import unittest
from unittest import mock

from hapg_agent.host import overlay


class Overlay(unittest.TestCase):
    def test_a_name_must_resolve_to_its_address_even_if_the_address_responds(self) -> None:
        self.enterContext(mock.patch.multiple(overlay, PATIENCE=0, measure=lambda _: (1450, 1450)))
        self.enterContext(mock.patch.object(overlay.network, 'addresses', lambda name: ['127.0.0.1'] if name == 'pooler' else []))

        found = overlay.probe({'127.0.0.1': 'pooler', '127.0.0.2': 'pooler', '127.0.0.3': 'member'}, ['127.0.0.3'])

        self.assertEqual({
            '127.0.0.1': {'mtu': 0, 'largest': 0, 'known': True},
            '127.0.0.2': {'mtu': 0, 'largest': 0, 'known': False},
            '127.0.0.3': {'mtu': 1450, 'largest': 1450, 'known': False},
        }, found)

    def test_a_name_is_unknown_only_if_every_lookup_times_out(self) -> None:
        found, failed = ('member', [], ['127.0.0.1']), socket.gaierror(socket.EAI_AGAIN, 'Temporary failure in name resolution')
        self.enterContext(mock.patch.object(overlay, 'wait_until', lambda condition, *_: any(condition() for _ in range(3))))
        for lookups, known in ([], None), ([TimeoutError(), found], True), ([failed], False), ([failed, found], True):
            results = itertools.chain(lookups, itertools.repeat(TimeoutError()))
            with self.subTest(lookups=lookups), mock.patch.object(socket, 'gethostbyname_ex', side_effect=results):
                self.assertIs(known, overlay.probe({'127.0.0.1': 'member'}, [])['127.0.0.1']['known'])
