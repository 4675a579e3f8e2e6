"""Extensions whose tables contain a user's rows, and a scheduler."""
from database_restores import RestoreCase, back_up, dump, restore, sql
from import_servers import run


class Extensions(RestoreCase):
    def test_their_rows_are_restored_and_pg_cron_is_reported(self):
        with open('/var/lib/postgresql/data/postgresql.conf', 'a') as file:
            file.write("shared_preload_libraries = pg_cron\ncron.database_name = shop\n")
        run('pg_ctl', '-D', '/var/lib/postgresql/data', '-l', '/tmp/postgres.log', 'restart')
        sql("""
            CREATE EXTENSION postgis_topology CASCADE; CREATE EXTENSION postgis_tiger_geocoder CASCADE; CREATE EXTENSION vector;
            CREATE EXTENSION pg_cron; SELECT cron.schedule('0 0 * * *', 'SELECT 1'); GRANT USAGE ON SCHEMA cron TO shop;
            INSERT INTO spatial_ref_sys (srid) VALUES (990000); SELECT topology.CreateTopology('roads', 4326);
            CREATE TABLE own_states () INHERITS (tiger.state_lookup); INSERT INTO own_states VALUES (99);
            CREATE TABLE maps (srid int REFERENCES spatial_ref_sys); INSERT INTO maps VALUES (990000);
            CREATE SCHEMA partman; GRANT ALL ON SCHEMA partman TO shop;
            SET ROLE shop;
            CREATE EXTENSION pg_partman SCHEMA partman;
            CREATE TABLE places (id int NOT NULL, at geography(point, 4326), v vector(2)) PARTITION BY RANGE (id);
            CREATE INDEX ON places USING gist (at); CREATE INDEX ON places USING hnsw (v vector_l2_ops);
            SELECT partman.create_parent('public.places', 'id', '10'); INSERT INTO places VALUES (1, 'POINT(1 2)', '[1,2]')""")
        back_up()
        self.assert_differences(restore(), 'pg_cron')
        sql('DROP EXTENSION pg_cron')
        self.assertEqual(dump('restored'), dump('shop'))
