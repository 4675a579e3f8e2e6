"""After an import, each role has the privileges, the rows and the results that it had at the source."""
import unittest

import psycopg2

import import_servers
from import_servers import CLUSTER, SOURCE, ImportCase

setUpModule = import_servers.create

# An administrator has created everything as the superuser.
TENANTS = """
    CREATE SCHEMA private;
    CREATE TABLE documents (id serial PRIMARY KEY, tenant name); INSERT INTO documents (tenant) VALUES ('shop'), ('report'), ('other');
    ALTER TABLE documents ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON documents USING (tenant = current_user);
    CREATE TABLE audit (id int PRIMARY KEY); CREATE TABLE private.salaries (id int PRIMARY KEY, amount int);
    INSERT INTO private.salaries VALUES (1, 100);
    CREATE TABLE people (id int PRIMARY KEY, secret text); INSERT INTO people VALUES (1, 'hidden');
    CREATE TABLE notes (id int PRIMARY KEY); INSERT INTO notes VALUES (1); ALTER TABLE notes OWNER TO report;
    CREATE VIEW totals AS SELECT count(*) AS documents, (SELECT count(*) FROM notes) AS notes FROM documents;
    CREATE FUNCTION payroll() RETURNS bigint SECURITY DEFINER LANGUAGE sql AS 'SELECT sum(amount) FROM private.salaries';
    REVOKE EXECUTE ON FUNCTION payroll FROM PUBLIC; GRANT EXECUTE ON FUNCTION payroll TO "Report readers";
    GRANT SELECT, INSERT, UPDATE ON documents TO shop; GRANT SELECT ON documents, totals TO "Report readers";
    GRANT INSERT ON audit TO shop; GRANT SELECT (id) ON people TO shop; GRANT USAGE ON documents_id_seq TO shop"""
ATTEMPTS = [
    *(
        attempt.format(table)
        for table in ('documents', 'audit', 'people', 'notes', 'private.salaries')
        for attempt in (
            'SELECT t::text FROM {} t ORDER BY 1', 'SELECT id FROM {} ORDER BY 1', 'INSERT INTO {} (id) VALUES (9)',
            'UPDATE {} SET id = id', 'DELETE FROM {}', 'TRUNCATE {}', 'ALTER TABLE {} DISABLE ROW LEVEL SECURITY', 'DROP TABLE {} CASCADE',
        )
    ),
    'TABLE totals', 'SELECT payroll()', 'DROP FUNCTION payroll', "SELECT setval('documents_id_seq', 3)", 'CREATE TABLE created ()',
    'CREATE TABLE private.created ()', 'CREATE SCHEMA created', 'CREATE TEMP TABLE created ()', 'ALTER DATABASE shop CONNECTION LIMIT 5',
]


def outcomes(server, attempts=ATTEMPTS):
    """The result of each attempt in a real login of each role, which is independent of the importer's comparison."""
    results = {}
    for role in 'shop', 'report', 'mover':
        with server.connect(user=role) as connection, connection.cursor() as cursor:
            for attempt in attempts:
                try:
                    cursor.execute(f'BEGIN; {attempt}')
                    results[role, attempt] = cursor.fetchall() if cursor.description else cursor.statusmessage
                except psycopg2.Error as error:
                    results[role, attempt] = error.pgcode
                cursor.execute('ROLLBACK')
    return results


class Access(ImportCase):
    schema = TENANTS

    def assert_imported_unchanged(self, attempts=ATTEMPTS):
        self.assertEqual({}, self.examine()['differences'])
        expected = outcomes(SOURCE, attempts)
        self.request('start')
        self.assertEqual({}, self.compare())
        self.request('promote', 'finish')
        self.assertEqual(expected, outcomes(CLUSTER, attempts))
        return expected

    def test_the_owner_of_the_database_does_not_get_the_tables_of_the_superuser(self):
        results = self.assert_imported_unchanged()
        self.assertEqual([(1,)], results['shop', 'SELECT id FROM documents ORDER BY 1'])
        self.assertEqual(([(3, 1)], [(100,)]), (results['report', 'TABLE totals'], results['report', 'SELECT payroll()']))

    def test_a_role_that_would_become_the_owner_needs_a_decision_and_the_advice_keeps_its_privileges(self):
        SOURCE.sql('ALTER DATABASE shop OWNER TO postgres')
        differences = self.examine()['differences']
        self.assertEqual(['access:shop:mover', 'access:shop:shop'], sorted(differences))
        self.assertRegex(
            differences['access:shop:shop'],
            r'(?s)gains .*ownership of the database.*"roles": \[{ "name": "shop_owner", "login": false }\].*"owner": "shop_owner"',
        )
        CLUSTER.sql('CREATE ROLE shop_owner', 'ALTER DATABASE shop OWNER TO shop_owner')
        self.database['owner'] = 'shop_owner'
        self.settings['declared_roles'].append('shop_owner')
        self.assertIn('see fewer rows or fail: public.payroll(), public.totals.', self.examine()['differences']['definers:shop'])
        SOURCE.sql("""
            CREATE ROLE auditor BYPASSRLS; GRANT USAGE ON SCHEMA private TO auditor; GRANT SELECT ON documents, notes, private.salaries
            TO auditor; ALTER VIEW totals OWNER TO auditor; ALTER FUNCTION payroll OWNER TO auditor""")
        self.assert_imported_unchanged()

    def test_access_that_the_manifest_or_the_cluster_adds_is_a_difference(self):
        grant = 'GRANT SELECT ON public.people TO report'
        predicted = self.examine(grants=[grant])['differences']
        self.assertEqual(['access:shop:report'], list(predicted))
        self.assertIn('the role report gains SELECT on public.people.', predicted['access:shop:report'])
        self.request('start')
        CLUSTER.sql(grant)
        self.assertEqual(predicted, self.compare())
        CLUSTER.sql('ALTER ROLE shop BYPASSRLS')
        self.assertIn('gains exemption from row security on public.documents', self.compare()['access:shop:shop'])

    def test_the_parameters_of_the_server_are_copied(self):
        self.configure(SOURCE, default_transaction_isolation='repeatable read', transform_null_equals='on')
        SOURCE.sql('ALTER SYSTEM SET search_path = private, "a, b", public', "ALTER ROLE ALL SET app.region = 'north'")
        self.addCleanup(SOURCE.sql, 'ALTER ROLE ALL RESET ALL', database='postgres')
        SOURCE.control('restart')
        results = self.assert_imported_unchanged(
            ['SHOW search_path', 'SHOW transaction_isolation', 'SELECT NULL = NULL', "SELECT current_setting('app.region')"]
        )
        self.assertEqual([('north',)], results['shop', "SELECT current_setting('app.region')"])

    def test_what_cannot_be_copied_is_a_difference(self):
        SOURCE.sql('CREATE ROLE admin LOGIN SUPERUSER')
        differences = self.examine(databases=[self.database | {'locale': 'C', 'options': "TEMPLATE template0 LOCALE 'C'"}])['differences']
        self.assertEqual(['locale:shop', 'superuser:admin'], sorted(differences))
        self.assertIn('{ "name": "shop", "locale": "C.UTF-8" }', differences['locale:shop'])


if __name__ == '__main__':
    unittest.main()
