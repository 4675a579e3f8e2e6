"""How a pooler divides its server connections among roles and pools."""
import random
import unittest

from hapg_agent.pooler.connection_shares import Budget, Pool, Role, pool_cap
from hapg_agent.pooler.pool_entries import Entries
from hapg_agent.pooler.share_connections import Configuration


def pool(active=0, idle=0, waiting=0, capacity=25):
    return Pool('db', capacity, active, idle, active + idle, waiting)


class Shares(unittest.TestCase):
    def test_declared_roles_start_with_equal_shares_up_to_their_ceilings(self):
        self.assertEqual({'a': 22, 'b': 22, 'c': 4}, Budget(48, {'a': 39, 'b': 39, 'c': 4}).divide([]))

    def test_one_busy_role_among_ten_gets_a_full_pool(self):
        budget = Budget(48, {f'role{i}': 39 for i in range(10)})
        limits = budget.divide([])
        for _ in range(2):
            limits = budget.decide([Role(n, 39, v, [pool(v, 0, 30)] if n == 'role0' else []) for n, v in limits.items()]).limits
        self.assertEqual(39, limits['role0'])

    def test_idle_connections_stay_open_if_no_client_needs_them(self):
        full = Role('a', 10, 10, [pool(active=10, waiting=5)])
        idle = Role('b', 30, 30, [pool(idle=20)])
        self.assertEqual(({'a': 10, 'b': 30}, False), Budget(40, {'a': 10, 'b': 30}).decide([full, idle]))

    def test_idle_connections_are_closed_if_another_pool_of_the_role_waits(self):
        role = Role('a', 10, 10, [pool(idle=10), pool(waiting=1)])
        self.assertEqual(({'a': 10}, True), Budget(10, {'a': 10}).decide([role]))

    def test_idle_connections_are_closed_if_a_role_without_a_share_holds_the_last_connection(self):
        monitor = Role('monitor', 150, 1, [pool(idle=1)])
        for first in (pool(idle=149), pool(active=149, capacity=149)):
            tenants = Role('a', 150, 149, [first, pool(waiting=1)])
            self.assertEqual(({'a': 149, 'monitor': 1}, True), Budget(150, {'a': 150}).decide([tenants, monitor]))

    def test_busy_pools_get_equal_sizes_and_small_pools_keep_theirs(self):
        role = Role('a', 20, 20, [pool(active=2), pool(active=18, waiting=9), pool(waiting=30), pool()])
        self.assertEqual([1, 9, None], [pool_cap(role, limit) for limit in (2, 20, 52)])

    def test_roles_that_use_their_whole_limit_never_exceed_the_total(self):
        for seed in range(200):
            chance = random.Random(seed)
            total = chance.randint(12, 150)
            ceilings = {f'role{i}': chance.randint(1, total) for i in range(chance.randint(1, 6))}
            budget = Budget(total, ceilings)
            limits, held = budget.divide([]), dict.fromkeys(ceilings, 0)
            for _ in range(50):
                roles = []
                for name, limit in limits.items():
                    clients = chance.choice([0, held[name], chance.randint(0, 200)])
                    held[name] = min(clients, max(limit, held[name]))
                    roles.append(Role(name, ceilings[name], limit, [pool(held[name], 0, clients - held[name], 200)]))
                limits = budget.decide(roles).limits
                self.assertLessEqual(sum(max(role.held, role.limit, limits[role.name]) for role in roles), total, f'seed {seed}')
                self.assertTrue(all(1 <= limits[name] <= ceilings[name] for name in limits), f'seed {seed}')


class DynamicEntries(unittest.TestCase):
    def configuration(self, routes, entries, earlier=()):
        text = f'[databases]\n* = host=leader\n{routes}\n[users]\njobs = pool_mode=session\n[pgbouncer]\nmax_user_connections = 9'
        return Configuration(text, entries, earlier)

    def test_each_database_extends_its_route_in_the_file(self):
        entries = Entries({'small': 'max_db_connections=3', 'old': 'max_db_connections=4', 'small_replicas': 'dbname=small'}, {})
        self.assertEqual(
            {
                'small': 'host=leader max_db_connections=3',
                'old': 'host=import max_db_connections=4',
                'small_replicas': 'host=/proxy dbname=monitor dbname=small',
            },
            self.configuration('old = host=import\nmonitor_replicas = host=/proxy dbname=monitor', entries).databases,
        )

    def test_a_read_pool_is_omitted_until_the_file_has_a_route_to_the_replicas(self):
        self.assertEqual({}, self.configuration('', Entries({'shop_replicas': 'dbname=shop'}, {})).databases)

    def test_a_database_whose_limit_is_removed_keeps_an_entry(self):
        self.assertEqual({'small': 'host=leader '}, self.configuration('', Entries({}, {}), ['small']).databases)

    def test_the_file_decides_about_a_role_with_its_own_pool_mode(self):
        entries = Entries({}, {'jobs': 'max_user_connections=1', 'reports': 'max_user_connections=2'})
        self.assertEqual({'jobs': 9, 'reports': 2}, self.configuration('', entries).ceilings)


if __name__ == '__main__':
    unittest.main()
