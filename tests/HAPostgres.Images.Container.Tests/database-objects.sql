-- Adds objects that need a superuser, have several owners, or imitate the structure of a dump.
CREATE EXTENSION postgres_fdw;
CREATE EXTENSION file_fdw;
CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw;
CREATE SERVER files FOREIGN DATA WRAPPER file_fdw;
CREATE USER MAPPING FOR shop SERVER remote OPTIONS (user 'a\b', password 'it''s');
CREATE FOREIGN TABLE far (id int DEFAULT 1) SERVER remote;
CREATE FOREIGN TABLE lines (line text) SERVER files OPTIONS (filename '/dev/null');
CREATE TYPE code;
CREATE FUNCTION code_in(cstring) RETURNS code LANGUAGE internal IMMUTABLE STRICT AS 'int4in';
CREATE FUNCTION code_out(code) RETURNS cstring LANGUAGE internal IMMUTABLE STRICT AS 'int4out';
CREATE TYPE code (INPUT = code_in, OUTPUT = code_out, LIKE = int);
CREATE CAST (code AS int) WITHOUT FUNCTION;
CREATE OPERATOR CLASS reversed FOR TYPE int USING hash AS OPERATOR 1 =, FUNCTION 1 hashint4(int);
CREATE FUNCTION quiet(level int DEFAULT 1) RETURNS int LANGUAGE sql SET log_statement = none SET app.tenant = 'x' AS 'SELECT $1';
REVOKE ALL ON FUNCTION quiet, pg_sleep FROM PUBLIC;
GRANT ALL ON FUNCTION quiet TO clerk;
CREATE TABLE codes AS SELECT code '7';
CREATE MATERIALIZED VIEW of_superuser AS TABLE totals;
CREATE PUBLICATION inserts FOR ALL TABLES WITH (publish = insert);
CREATE SCHEMA office AUTHORIZATION clerk;
GRANT CONNECT ON DATABASE shop TO clerk WITH GRANT OPTION;
REVOKE ALL ON DATABASE shop FROM PUBLIC;
ALTER DATABASE shop CONNECTION LIMIT 17;
ALTER DATABASE shop SET search_path = public, "a, b";
ALTER DATABASE shop SET timezone = 'Asia/Tokyo';
ALTER ROLE clerk IN DATABASE shop SET work_mem = '7MB';
COMMENT ON DATABASE shop IS 'a comment';

SET ROLE clerk;
GRANT CONNECT ON DATABASE shop TO "Report readers";
CREATE TABLE office.notes AS SELECT unnest('{clerk,shop}'::name[]) AS author;
CREATE POLICY own ON office.notes USING (author = current_user);
ALTER TABLE office.notes ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
CREATE MATERIALIZED VIEW office.own_notes AS TABLE office.notes;
GRANT UPDATE (author) ON office.notes TO shop;

SET ROLE shop;
SET timezone = 'Asia/Tokyo';
CREATE EXTENSION hstore VERSION '1.7';
CREATE PUBLICATION filtered FOR TABLE deferred WHERE (id > 1);
CREATE TYPE span AS RANGE (subtype = float8);
CREATE DOMAIN positive AS int CHECK (value > 0);
CREATE TABLE hashed (mood mood, n positive CHECK (n < 9)) PARTITION BY HASH (mood);
CREATE TABLE hashed_0 PARTITION OF hashed FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE hashed_1 (n positive, mood mood, CONSTRAINT hashed_n_check CHECK (n < 9));
ALTER TABLE hashed ATTACH PARTITION hashed_1 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON hashed (n);
INSERT INTO hashed VALUES ('glad', 1), ('sad', 2);
ALTER TABLE parent ADD CHECK (id > 0);
COMMENT ON CONSTRAINT parent_id_check ON parent IS 'inherited';
CREATE FUNCTION hour(timestamptz) RETURNS int IMMUTABLE BEGIN ATOMIC SELECT 1; SELECT extract(hour FROM $1); END;
CREATE TABLE events (at timestamptz, hour int GENERATED ALWAYS AS (hour(at)) STORED);
INSERT INTO events VALUES ('2020-01-01 00:00+00');
CREATE STATISTICS hours ON at, hour FROM events;
CREATE RULE twice AS ON DELETE TO events DO ALSO (NOTIFY a; NOTIFY b);
CREATE TABLE "x
-- TOC entry 1 (class 0 OID 0)
GRANT $$" (text text DEFAULT '\
ALTER TABLE codes OWNER TO clerk;

SET default_tablespace = x;');
CREATE FUNCTION imitation() RETURNS text LANGUAGE sql AS $body$ SELECT $$'
-- TOC entry 2 (class 0 OID 0)
\connect postgres
$$ $body$;
SELECT lo_put(lo_create(7), 100000, 'sparse'), lo_truncate(lo_open(lo_create(8), 131072), 4096), lo_create(9);
COMMENT ON LARGE OBJECT 7 IS 'it''s sparse';
TRUNCATE cache;

RESET ROLE;
CREATE FUNCTION no_ddl() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no DDL'; END $$;
CREATE EVENT TRIGGER no_ddl ON ddl_command_start EXECUTE FUNCTION no_ddl();
ALTER EVENT TRIGGER no_ddl ENABLE ALWAYS;
COMMENT ON EVENT TRIGGER no_ddl IS 'last';
