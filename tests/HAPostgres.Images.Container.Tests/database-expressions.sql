-- Objects whose meaning depends on the search path, on settings, on other tables or on privileges.
CREATE EXTENSION citext;
CREATE EXTENSION ltree;
CREATE EXTENSION unaccent;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION file_fdw;
CREATE EXTENSION amcheck;
SET ROLE shop;

CREATE TABLE users (email citext, state varchar(9));
INSERT INTO users VALUES ('ann@x');
CREATE UNIQUE INDEX ON users (nullif(email, ''));
CREATE POLICY others ON users USING (email IS DISTINCT FROM 'ANN@X');
ALTER TABLE users ENABLE ROW LEVEL SECURITY;
GRANT SELECT ON users TO clerk;
CREATE VIEW matches AS SELECT CASE email WHEN 'ANN@X' THEN 1 END, (email, email) < ('B', 'B') AS less,
    email IN (SELECT citext 'Ann@x') AS among
  FROM users JOIN (SELECT citext 'ANN@x') other (email) USING (email);
CREATE FUNCTION is_ann(citext) RETURNS bool RETURN $1 IS NOT DISTINCT FROM 'ann@x';
CREATE TABLE sites AS SELECT ltree 'a.b' AS path;
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN old; END';
CREATE TRIGGER keep BEFORE UPDATE ON sites FOR EACH ROW WHEN (old.path IS DISTINCT FROM new.path) EXECUTE FUNCTION keep();

CREATE TABLE rates AS SELECT 1 AS id, 5 AS rate;
CREATE FUNCTION rate(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT rate FROM public.rates WHERE id = $1';
CREATE DOMAIN rated AS int CHECK (value IS NULL OR rate(value) IS NOT NULL);
CREATE TABLE priced (id rated, price int GENERATED ALWAYS AS (rate(id)) STORED, others rated[] DEFAULT '{1}');
INSERT INTO priced SELECT 1 FROM generate_series(1, 1000);
UPDATE rates SET rate = 6;
CREATE INDEX by_rate ON priced (rate(id));
COMMENT ON INDEX by_rate IS 'postponed';
CREATE TABLE totals (n int, total int GENERATED ALWAYS AS (n * rate(1)) STORED);
CREATE TABLE indexes AS SELECT regclass 'users_nullif_idx';
CREATE FUNCTION region(int) RETURNS text IMMUTABLE RETURN current_setting('app.region', true) || $1;
CREATE TABLE regions (id int, EXCLUDE (region(id) WITH =));
INSERT INTO regions VALUES (1);
CREATE MATERIALIZED VIEW regional AS SELECT region(1);

CREATE SCHEMA shared;
CREATE FUNCTION shared.two() RETURNS int IMMUTABLE RETURN 2;
CREATE FUNCTION doubled(int) RETURNS int IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN two() * $1; END';
CREATE FUNCTION plain(text) RETURNS text IMMUTABLE LANGUAGE sql AS $$ SELECT public.unaccent('public.unaccent', $1) $$;
CREATE TABLE words (word text, n int CHECK (doubled(n) > 0));
CREATE INDEX ON words (doubled(n));
INSERT INTO words VALUES ('é', 1);
CREATE INDEX ON words (plain(word));
CREATE INDEX ON words USING gin (plain(word) gin_trgm_ops);
CREATE TABLE logs (line text DEFAULT '' CHECK (line <> 'x'));

RESET ROLE;
ALTER FUNCTION unaccent(regdictionary, text) IMMUTABLE;
CREATE INDEX ON words (unaccent('unaccent', word));
CREATE FUNCTION similar_to(word citext DEFAULT 'a', ids rated[] DEFAULT '{1}') RETURNS bool
  SET pg_trgm.similarity_threshold = 0.5 RETURN word % 'a';
CREATE SERVER files FOREIGN DATA WRAPPER file_fdw;
CREATE FOREIGN TABLE archived () INHERITS (logs) SERVER files OPTIONS (filename '/dev/null');
CREATE TABLE of_clerk (id int CHECK (rate(id) > 0));
INSERT INTO of_clerk VALUES (1);
CREATE INDEX ON of_clerk (region(id));
ALTER TABLE of_clerk OWNER TO clerk;
CREATE TABLE of_superuser AS SELECT 1 AS id;
CREATE INDEX ON of_superuser (rate(id));
ALTER TABLE of_superuser ADD PRIMARY KEY (id);
CREATE TABLE parts (id int REFERENCES of_superuser, name citext) PARTITION BY LIST (id);
CREATE TABLE part PARTITION OF parts DEFAULT;
INSERT INTO parts VALUES (1);
CREATE INDEX ON parts (region(id), nullif(name, ''));
ALTER TABLE parts OWNER TO clerk;
REVOKE SELECT ON pg_depend FROM PUBLIC;
REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA public FROM PUBLIC;
GRANT EXECUTE ON FUNCTION citext_eq TO PUBLIC;
