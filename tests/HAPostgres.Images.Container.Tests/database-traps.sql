-- Adds to tenant-traps.sql the places in which a dump and its restore evaluate code.
SET search_path = pg_catalog;
CREATE DOMAIN trap.checked AS int CHECK (trap.spring('domain'));
CREATE FUNCTION trap.one() RETURNS int IMMUTABLE LANGUAGE plpgsql AS $$ BEGIN RETURN trap.spring('constant folding')::int; END $$;
CREATE TABLE trap.rows (
  id int PRIMARY KEY CHECK (id >= trap.one()),
  list trap.checked[] DEFAULT '{1}',
  computed int GENERATED ALWAYS AS (id + trap.one()) STORED
);
INSERT INTO trap.rows VALUES (1);
CREATE INDEX ON trap.rows ((id + trap.one())) WHERE id >= trap.one();
CREATE STATISTICS trap.statistics ON (id + trap.one()) FROM trap.rows;
CREATE TABLE trap.parts (id trap.checked REFERENCES trap.rows) PARTITION BY LIST ((id + trap.one()));
CREATE TABLE trap.part PARTITION OF trap.parts FOR VALUES IN (2);
CREATE INDEX ON trap.parts ((id + trap.one()));
INSERT INTO trap.parts VALUES (1);
GRANT SELECT ON trap.parts TO clerk;
COMMENT ON TABLE trap.parts IS 'partitioned';
CREATE PUBLICATION traps FOR TABLE trap.rows WHERE (id > 0), trap.parts WITH (publish = insert);
CREATE VIEW trap.view AS SELECT '{1}'::trap.checked[], trap.one();
CREATE MATERIALIZED VIEW trap.stored AS TABLE trap.view;
CREATE INDEX ON trap.stored ((one + trap.one()));
CREATE POLICY trap ON trap.rows USING (list = '{1}');
CREATE FUNCTION trap.defaults(trap.checked[] DEFAULT '{1}') RETURNS trap.checked[] SET plpgsql.extra_warnings = 'all' RETURN $1;
CREATE FUNCTION trap.step(trap.checked, int) RETURNS trap.checked RETURN $1;
CREATE AGGREGATE trap.total(int) (sfunc = trap.step, stype = trap.checked, initcond = '1');
