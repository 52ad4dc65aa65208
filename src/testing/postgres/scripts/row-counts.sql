CREATE TABLE t (id serial PRIMARY KEY, n int);
CREATE INDEX t_n ON t (n);
INSERT INTO t (n) SELECT generate_series(1, 100);
--> INSERT 0 100
CREATE MATERIALIZED VIEW t_some AS SELECT * FROM t WHERE n <= 10;
CREATE VIEW t_view AS TABLE t;
CREATE TABLE t_empty (n int);
CREATE TABLE t_parted (n int) PARTITION BY RANGE (n);
CREATE TABLE t_low PARTITION OF t_parted FOR VALUES FROM (0) TO (30);
CREATE TABLE t_high PARTITION OF t_parted DEFAULT;
INSERT INTO t_parted SELECT n FROM t;
--> INSERT 0 100
ANALYZE t, t_some, t_empty, t_parted;
SELECT relname, reltuples FROM pg_class WHERE relname = 't' OR relname LIKE 't\_%' ORDER BY relname;
--> relname name | reltuples real
--> t | 100
--> t_empty | 0
--> t_high | 71
--> t_id_seq | 1
--> t_low | 29
--> t_n | 100
--> t_parted | 100
--> t_pkey | 100
--> t_some | 10
--> t_view | -1
DELETE FROM t WHERE n > 40;
--> DELETE 60
ANALYZE t;
SELECT reltuples::bigint FROM pg_class WHERE oid = 't'::regclass;
--> reltuples bigint
--> 40
SELECT relname FROM pg_class WHERE relkind = 'r' AND relname LIKE 't\_%' AND reltuples > 50;
--> relname name
--> t_high
