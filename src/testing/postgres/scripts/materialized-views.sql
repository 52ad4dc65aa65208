-- Materialized views (F12).
CREATE TYPE region AS ENUM ('north', 'south');
CREATE TABLE sale (id int PRIMARY KEY, region region, shop varchar(8), price numeric(6, 2));
INSERT INTO sale VALUES (1, 'north', 'a', 1.5), (2, 'north', 'b', 2), (3, 'south', 'c', 4);
--> INSERT 0 3
CREATE MATERIALIZED VIEW total (place) AS SELECT region, sum(price), max(shop) FROM sale GROUP BY region;
CREATE MATERIALIZED VIEW latest WITH (fillfactor = 70) AS SELECT * FROM sale ORDER BY id DESC LIMIT 2;
INSERT INTO sale VALUES (4, 'south', 'd', 8);
--> INSERT 0 1
TABLE total;
--> place user-defined | sum numeric | max text
--> north | 3.50 | b
--> south | 4.00 | c
REFRESH MATERIALIZED VIEW total;
TABLE total;
--> place user-defined | sum numeric | max text
--> north | 3.50 | b
--> south | 12.00 | d
SELECT array_agg(id) FROM latest;
--> array_agg integer[]
--> {3,2}
CREATE MATERIALIZED VIEW total AS SELECT 1;
--> error 42P07
CREATE MATERIALIZED VIEW IF NOT EXISTS total AS SELECT 1 / 0;
CREATE MATERIALIZED VIEW few (a, b) AS SELECT 1;
--> error 42601
CREATE MATERIALIZED VIEW twice AS SELECT id, id FROM sale;
--> error 42701
CREATE MATERIALIZED VIEW failing AS SELECT 1 / (id - 4) FROM sale;
--> error 22012
SELECT to_regclass('failing');
--> to_regclass regclass
--> NULL
CREATE MATERIALIZED VIEW untyped AS SELECT 'text' AS a, NULL AS b, 1.5 AS c;
TABLE untyped;
--> a text | b text | c numeric
--> text | NULL | 1.5

-- A view without data cannot be read, but definitions can use it.
CREATE MATERIALIZED VIEW later AS SELECT place, sum * 2 AS doubled FROM total WITH NO DATA;
CREATE VIEW over_later AS TABLE later;
CREATE MATERIALIZED VIEW even_later AS TABLE over_later WITH NO DATA;
TABLE later;
--> error 55000
TABLE over_later;
--> error 55000
INSERT INTO sale (id) SELECT 9 FROM later;
--> error 55000
REFRESH MATERIALIZED VIEW even_later;
--> error 55000
REFRESH MATERIALIZED VIEW CONCURRENTLY later;
--> error 0A000
REFRESH MATERIALIZED VIEW later;
REFRESH MATERIALIZED VIEW even_later WITH DATA;
TABLE even_later;
--> place user-defined | doubled numeric
--> north | 7.00
--> south | 24.00
REFRESH MATERIALIZED VIEW even_later WITH NO DATA;
TABLE even_later;
--> error 55000

-- Indexes.
REFRESH MATERIALIZED VIEW CONCURRENTLY latest;
--> error 55000
CREATE UNIQUE INDEX ON latest (region);
CREATE INDEX ON latest ((shop ~ '^[cd]'));
REFRESH MATERIALIZED VIEW CONCURRENTLY latest;
--> error 23505
SELECT id FROM latest;
--> id integer
--> 2
--> 3
DROP INDEX latest_region_idx;
CREATE UNIQUE INDEX ON latest (id);
REFRESH MATERIALIZED VIEW CONCURRENTLY latest;
SELECT id FROM latest WHERE shop ~ '^[cd]';
--> id integer
--> 3
--> 4
REFRESH MATERIALIZED VIEW CONCURRENTLY latest WITH NO DATA;
--> error 42601

-- A refresh is part of its transaction.
BEGIN;
DELETE FROM sale WHERE id > 1;
--> DELETE 3
REFRESH MATERIALIZED VIEW total;
TABLE total;
--> place user-defined | sum numeric | max text
--> north | 1.50 | a
ROLLBACK;
TABLE total;
--> place user-defined | sum numeric | max text
--> north | 3.50 | b
--> south | 12.00 | d
CREATE FUNCTION refreshed() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN REFRESH MATERIALIZED VIEW latest; RETURN NULL; END';
CREATE TRIGGER refreshes AFTER INSERT ON sale EXECUTE FUNCTION refreshed();
INSERT INTO sale VALUES (5, 'north', 'e', 16);
--> INSERT 0 1
SELECT id FROM latest;
--> id integer
--> 4
--> 5
DROP TRIGGER refreshes ON sale;
BEGIN READ ONLY;
REFRESH MATERIALIZED VIEW total;
--> error 25006
ROLLBACK;

-- Only a refresh changes it.
INSERT INTO latest (id) VALUES (1);
--> error 42809
UPDATE latest SET id = 1;
--> error 42809
MERGE INTO latest USING sale ON true WHEN MATCHED THEN DELETE;
--> error 0A000
WITH gone AS (DELETE FROM latest RETURNING id) TABLE gone;
--> error 42809
SELECT * FROM latest FOR SHARE;
--> error 42809
TRUNCATE latest;
--> error 42809
DROP TABLE latest;
--> error 42809
DROP VIEW latest;
--> error 42809
ALTER TABLE latest ADD n int;
--> error 42809
ALTER TABLE latest ADD CHECK (id > 0);
--> error 42809
CREATE TRIGGER refreshes AFTER INSERT ON latest EXECUTE FUNCTION refreshed();
--> error 42809
CREATE POLICY none ON latest USING (false);
--> error 42809
CREATE TABLE child (id int REFERENCES latest (id));
--> error 42809
REFRESH MATERIALIZED VIEW sale;
--> error 0A000
ALTER MATERIALIZED VIEW sale RENAME TO other;
--> error 42809
DROP MATERIALIZED VIEW sale;
--> error 42809
DROP MATERIALIZED VIEW IF EXISTS missing;

-- Renames, comments and catalogs.
ALTER TABLE sale RENAME price TO amount;
ALTER TABLE sale ADD note text;
ALTER MATERIALIZED VIEW total RENAME sum TO revenue;
ALTER MATERIALIZED VIEW total RENAME TO totals;
ALTER TYPE region RENAME VALUE 'south' TO 'coast';
REFRESH MATERIALIZED VIEW totals;
REFRESH MATERIALIZED VIEW latest;
TABLE totals;
--> place user-defined | revenue numeric | max text
--> coast | 12.00 | d
--> north | 19.50 | e
TABLE latest;
--> id integer | region user-defined | shop character varying(8) | price numeric(6,2)
--> 4 | coast | d | 8.00
--> 5 | north | e | 16.00
COMMENT ON MATERIALIZED VIEW totals IS 'by region';
COMMENT ON TABLE totals IS 'by region';
--> error 42809
SELECT matviewname, hasindexes, ispopulated, definition FROM pg_matviews WHERE matviewname <> 'untyped';
--> matviewname name | hasindexes boolean | ispopulated boolean | definition text
--> even_later | f | f | ' SELECT over_later.place,\n    over_later.doubled\n   FROM over_later;'
--> later | f | t | ' SELECT totals.place,\n    (totals.revenue * (2)::numeric) AS doubled\n   FROM totals;'
--> latest | t | t | ' SELECT sale.id,\n    sale.region,\n    sale.shop,\n    sale.amount AS price\n   FROM sale\n  ORDER BY sale.id DESC\n LIMIT 2;'
--> totals | f | t | ' SELECT sale.region AS place,\n    sum(sale.amount) AS revenue,\n    max((sale.shop)::text) AS max\n   FROM sale\n  GROUP BY sale.region;'
SELECT relkind, relispopulated, relhasrules, obj_description(oid, 'pg_class') FROM pg_class WHERE relname = 'totals';
--> relkind "char" | relispopulated boolean | relhasrules boolean | obj_description text
--> m | t | t | by region
SELECT tablename FROM pg_tables WHERE schemaname = 'public';
--> tablename name
--> sale
SELECT table_name FROM information_schema.tables WHERE table_schema = 'public';
--> table_name name
--> over_later
--> sale
SELECT indexdef FROM pg_indexes WHERE tablename = 'latest';
--> indexdef text
--> CREATE INDEX latest_expr_idx ON public.latest USING btree ((((shop)::text ~ '^[cd]'::text)))
--> CREATE UNIQUE INDEX latest_id_idx ON public.latest USING btree (id)

-- Dependencies.
ALTER TABLE sale ALTER amount TYPE numeric;
--> error 0A000
ALTER TABLE sale DROP shop;
--> error 2BP01
ALTER TABLE sale DROP note;
DROP TABLE sale;
--> error 2BP01
DROP MATERIALIZED VIEW later;
--> error 2BP01
DROP VIEW over_later;
--> error 2BP01
CREATE MATERIALIZED VIEW by_key AS SELECT shop, count(*) FROM sale GROUP BY id;
ALTER TABLE sale DROP CONSTRAINT sale_pkey;
--> error 2BP01
CREATE FUNCTION one() RETURNS int RETURN 1;
CREATE MATERIALIZED VIEW called AS SELECT one();
DROP FUNCTION one;
--> error 2BP01
DROP FUNCTION one CASCADE;
ALTER TABLE sale DROP amount CASCADE;
SELECT relname FROM pg_class WHERE relkind IN ('m', 'v') AND relnamespace = 'public'::regnamespace;
--> relname name
--> by_key
--> untyped
CREATE MATERIALIZED VIEW setter AS SELECT set_config('lock_timeout', '5s', false);
REFRESH MATERIALIZED VIEW setter;
SHOW lock_timeout;
--> lock_timeout text
--> 0
DROP TABLE sale CASCADE;
DROP MATERIALIZED VIEW untyped, setter;
SELECT count(*) FROM pg_matviews;
--> count bigint
--> 0
