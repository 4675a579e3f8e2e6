"""No code runs with more privileges than its owner has, and a database whose code needs no more than that is restored completely."""
import re

from database_restores import RestoreCase, admin, back_up, differences, dump, load, now, publish, recover, restore, server_log, sql


class Privileges(RestoreCase):
    def test_access_that_was_revoked_after_the_target_does_not_return(self):
        sql('CREATE TABLE t AS SELECT 1; GRANT SELECT ON t TO clerk, "Report readers"; GRANT CONNECT ON DATABASE shop TO clerk')
        back_up()
        target = now()
        sql('REVOKE CONNECT ON DATABASE shop FROM PUBLIC, clerk')
        recover(kind='time', target=target)
        publish(copy := load(revocations=[{'database': 'shop', 'sql': 'REVOKE SELECT ON public.t FROM clerk'}]))
        self.assert_differences(differences(copy), 'warning: database shop lacks the privileges that have been revoked')
        self.assertEqual('f|f|t|t', sql("""
            SELECT has_database_privilege('clerk', 'restored', 'CONNECT'), has_table_privilege('clerk', 't', 'SELECT'),
                has_database_privilege('shop', 'restored', 'CONNECT'), has_table_privilege('Report readers', 't', 'SELECT')""", 'restored'))

    def test_an_object_that_would_lend_its_privileges_is_omitted_and_listed(self):
        sql(r'\i /tests/database-callers.sql')
        sql(r'\i /tests/database-indirect-callers.sql')
        back_up()
        recover()
        start = len(server_log())
        publish(copy := load())
        self.assertEqual(re.findall(r'LOG: +(leak.*)', server_log()[start:]), [])
        omitted = sql("SELECT relname FROM pg_class WHERE relname ~ '^omitted_'").split()
        self.assert_differences(
            differences(copy), 'warning: table public.planned has no planner statistics',
            *(rf'error: (index|materialized view) public.{name} .*(shop|DEFINER).*If you trust' for name in omitted))
        self.assert_equal_results('TABLE kept; TABLE private.kept; TABLE kept_of_clerk; TABLE kept_forms; TABLE kept_statements')
        sql('\n'.join(difference['sql'] for difference in copy['differences'] if not difference['is_warning']), 'restored')
        self.assertEqual(dump('restored'), dump('shop'))

    def test_a_polymorphic_function_does_not_lend_its_privileges_to_the_domain_of_its_caller(self):
        sql("""
            CREATE FUNCTION same(value anyelement) RETURNS anyelement SECURITY DEFINER LANGUAGE plpgsql AS $$ BEGIN RETURN 2; END $$;
            SET ROLE shop;
            CREATE FUNCTION who() RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RAISE LOG 'as %', current_user; RETURN true; END $$;
            CREATE DOMAIN logged AS int CHECK (who());
            CREATE MATERIALIZED VIEW passing AS SELECT same(1::logged)""")
        back_up()
        start = len(server_log())
        self.assert_differences(restore(), 'error: materialized view public.passing is not populated: a SECURITY DEFINER function')
        self.assertNotRegex(server_log()[start:], 'LOG: +as postgres')

    def test_the_objects_of_other_roles_use_the_code_of_an_application(self):
        sql(r'\i /tests/database-applications.sql')
        back_up()
        self.assert_differences(restore())
        self.assertEqual(dump('restored'), dump('shop'))

    def test_a_function_cannot_make_amcheck_evaluate_the_index_of_another_role(self):
        sql("""
            SET ROLE shop;
            CREATE FUNCTION who(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RAISE LOG 'as %', current_user; RETURN 1; END $$;
            CREATE FUNCTION check_others() RETURNS void LANGUAGE plpgsql AS $$ BEGIN
                EXECUTE coalesce((SELECT format('SELECT %s(''public.of_superuser'')', oid::regproc) FROM pg_proc
                    WHERE proname = 'check_index'), ''); END $$;
            CREATE MATERIALIZED VIEW checking AS SELECT check_others()::text;
            RESET ROLE;
            CREATE TABLE t AS SELECT 1 AS id; CREATE INDEX of_superuser ON t (who(id))""")
        back_up()
        start = len(server_log())
        self.assert_differences(restore())
        self.assertEqual(set(re.findall(r'LOG: +as (\w+)', server_log()[start:])), {'hapostgres_restore'})

    def test_the_objects_of_each_role_use_their_own_code_and_that_of_the_superuser(self):
        admin('CREATE ROLE migrator IN ROLE shop')
        own = """
            CREATE SCHEMA {0} AUTHORIZATION {0}; SET ROLE {0}; SET search_path = {0}, public;
            CREATE TABLE items (id serial PRIMARY KEY, name citext); INSERT INTO items (name) VALUES ('A');
            ALTER TABLE items ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON items USING (id IN (SELECT 1 FROM items));
            CREATE FUNCTION named(int) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT name::text FROM {0}.items WHERE id = $1';
            CREATE FUNCTION counted(name) RETURNS int LANGUAGE plpgsql AS $$
                DECLARE n int; BEGIN EXECUTE format('SELECT count(*) FROM {0}.%I', $1) INTO n; RETURN n; END $$;
            CREATE FUNCTION defined() RETURNS text SECURITY DEFINER LANGUAGE sql AS 'SELECT {0}.named(1)';
            CREATE TABLE lines (item int REFERENCES items) PARTITION BY LIST (item); CREATE TABLE all_lines PARTITION OF lines DEFAULT;
            INSERT INTO lines VALUES (1); CREATE INDEX ON lines (named(item));
            CREATE VIEW listed AS SELECT id, named(id), now() > '2000-01-01' AS is_late FROM items;
            CREATE MATERIALIZED VIEW report AS SELECT *, counted('items'), defined(), rate(), similarity(named, 'a') FROM listed;
            RESET ROLE; RESET search_path;"""
        sql("""
            CREATE EXTENSION citext; CREATE EXTENSION pg_trgm; CREATE TABLE rates AS SELECT 5 AS rate;
            CREATE FUNCTION slug(text) RETURNS text IMMUTABLE RETURN lower($1);
            CREATE FUNCTION rate() RETURNS int SECURITY DEFINER LANGUAGE sql AS 'SELECT rate FROM public.rates';
            CREATE FUNCTION dynamic_rate() RETURNS int SECURITY DEFINER LANGUAGE plpgsql AS $$
                DECLARE n int; BEGIN EXECUTE 'TABLE public.rates' INTO n; RETURN n; END $$;
            """ + ''.join(own.format(role) for role in ('shop', 'clerk', 'postgres')) + """
            CREATE MATERIALIZED VIEW of_all AS SELECT slug(s.name), c.id, r.rate, dynamic_rate() FROM shop.items s, clerk.items c, rates r;
            CREATE MATERIALIZED VIEW about_shop AS TABLE shop.listed; CREATE INDEX ON about_shop (shop.named(id));
            CREATE INDEX ON shop.items (slug(name));
            CREATE TABLE tags (item int REFERENCES postgres.items, tag text) PARTITION BY LIST (slug(tag));
            CREATE TABLE all_tags PARTITION OF tags DEFAULT; INSERT INTO tags VALUES (1, 'A');
            SET ROLE migrator; CREATE FUNCTION shop.first() RETURNS int LANGUAGE sql AS 'SELECT min(id) FROM shop.items';
            SET ROLE shop; CREATE MATERIALIZED VIEW shop.first AS SELECT shop.first();
            CREATE MATERIALIZED VIEW shop.rate AS SELECT dynamic_rate()""")
        back_up()
        self.assert_differences(restore())
        self.assertEqual(dump('restored'), dump('shop'))
        self.assert_equal_results('TABLE shop.report; TABLE clerk.report; TABLE postgres.report; TABLE of_all; TABLE about_shop')
