"""Which images a host deletes. The scenario OldImagesDeleted tests the deletion with a real engine."""
import unittest

from hapg_agent.host.images import select

LOCAL = '127.0.0.1:1/hapostgres/patroni'
PULLED = 'registry.example:5000/hapostgres/etcd'


def image(id, created, *names):
    return {'Id': id, 'Created': created, 'RepoTags': [n for n in names if '@' not in n], 'RepoDigests': [n for n in names if '@' in n]}


class Selection(unittest.TestCase):
    def test_only_older_or_retired_images_of_the_cluster_are_selected(self):
        current = [f'{LOCAL}:now-pg17', f'{PULLED}:now@sha256:1']
        images = [
            image('current', 5, f'{LOCAL}:now-pg17', f'{LOCAL}:alias-pg17', f'{LOCAL}:next-pg17'),
            image('old', 1, f'{LOCAL}:old-pg15', 'hapostgres/patroni:old-pg15', 'mine/patroni:kept'),
            image('rollback', 2, 'hapostgres/patroni:previous-pg17'), image('upgrade', 3, f'{LOCAL}:now-pg18'),
            image('staged', 6, f'{LOCAL}:new-pg17'), image('rolled back', 7, f'{LOCAL}:bad-pg17'), image('foreign', 1, 'postgres:17'),
            image('pinned', 5, f'{PULLED}@sha256:1'), image('old digest', 1, f'{PULLED}@sha256:0'), image('dangling', 1),
            image('by ID', 1, f'{PULLED}:job'),
        ]
        self.assertEqual(
            select(images, [*current, f'{LOCAL}:previous-pg17', 'by ID'], current, [*current, f'{LOCAL}:alias-pg17', f'{LOCAL}:bad-pg17']),
            {
                'current': [f'{LOCAL}:alias-pg17'], 'old': [f'{LOCAL}:old-pg15', 'hapostgres/patroni:old-pg15'],
                'rolled back': [f'{LOCAL}:bad-pg17'], 'old digest': [f'{PULLED}@sha256:0'],
            },
        )
