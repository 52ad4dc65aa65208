-- Settings of PostgreSQL's storage, which are kept but have no effect, and CREATE SCHEMA with elements.
CREATE UNLOGGED TABLE item (id int PRIMARY KEY WITH (fillfactor = 80), code text COMPRESSION lz4 NOT NULL UNIQUE WITH (fillfactor = 60) USING INDEX TABLESPACE pg_default, n int) WITH (fillfactor = 70, autovacuum_enabled = false, toast.autovacuum_enabled = off) TABLESPACE pg_default;
CREATE INDEX by_n ON item (n) WITH (fillfactor = 70, deduplicate_items = off) TABLESPACE pg_default WHERE n > 0;
CREATE INDEX hashed ON item USING hash (n) WITH (fillfactor = 50);
CREATE MATERIALIZED VIEW total WITH (autovacuum_vacuum_scale_factor = 0.01) AS SELECT count(*) FROM item;
CREATE TABLE copied WITH (parallel_workers = 2) AS SELECT * FROM item;
CREATE VIEW shown AS SELECT relname, relpersistence, relreplident, reloptions FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind <> 'v';
TABLE shown;
--> relname name | relpersistence "char" | relreplident "char" | reloptions text[]
--> by_n | u | n | {fillfactor=70,deduplicate_items=off}
--> copied | p | d | {parallel_workers=2}
--> hashed | u | n | {fillfactor=50}
--> item | u | d | {fillfactor=70,autovacuum_enabled=false}
--> item_code_key | u | n | {fillfactor=60}
--> item_pkey | u | n | {fillfactor=80}
--> total | p | d | {autovacuum_vacuum_scale_factor=0.01}
SELECT indexdef FROM pg_indexes WHERE tablename = 'item';
--> indexdef text
--> CREATE INDEX by_n ON public.item USING btree (n) WITH (fillfactor='70', deduplicate_items=off) WHERE (n > 0)
--> CREATE INDEX hashed ON public.item USING hash (n) WITH (fillfactor='50')
--> CREATE UNIQUE INDEX item_code_key ON public.item USING btree (code) WITH (fillfactor='60')
--> CREATE UNIQUE INDEX item_pkey ON public.item USING btree (id) WITH (fillfactor='80')
INSERT INTO item VALUES (1, 'a', 1);
--> INSERT 0 1
ALTER TABLE item SET LOGGED;
ALTER TABLE item SET (fillfactor = 90), RESET (autovacuum_enabled), SET TABLESPACE pg_default, CLUSTER ON item_pkey, REPLICA IDENTITY USING INDEX item_code_key;
ALTER INDEX by_n RESET (fillfactor);
ALTER INDEX by_n SET TABLESPACE pg_default;
ALTER INDEX item_pkey SET (fillfactor = 85);
ALTER TABLE hashed SET (fillfactor = 55);
ALTER TABLE copied REPLICA IDENTITY FULL, SET UNLOGGED;
ALTER TABLE item ALTER n SET STATISTICS 500, ALTER code SET STORAGE EXTERNAL, ALTER n SET (n_distinct = -0.5);
TABLE shown;
--> relname name | relpersistence "char" | relreplident "char" | reloptions text[]
--> by_n | p | n | {deduplicate_items=off}
--> copied | u | f | {parallel_workers=2}
--> hashed | p | n | {fillfactor=55}
--> item | p | i | {fillfactor=90}
--> item_code_key | p | n | {fillfactor=60}
--> item_pkey | p | n | {fillfactor=85}
--> total | p | d | {autovacuum_vacuum_scale_factor=0.01}
SELECT indexrelid::regclass, indisclustered, indisreplident FROM pg_index WHERE indrelid = 'item'::regclass;
--> indexrelid regclass | indisclustered boolean | indisreplident boolean
--> by_n | f | f
--> hashed | f | f
--> item_code_key | f | t
--> item_pkey | t | f
SELECT attname, attstattarget, attstorage, attcompression, attoptions FROM pg_attribute WHERE attrelid = 'item'::regclass AND attnum > 0;
--> attname name | attstattarget integer | attstorage "char" | attcompression "char" | attoptions text[]
--> code | -1 | e | l | NULL
--> id | -1 | p | '' | NULL
--> n | 500 | p | '' | {n_distinct=-0.5}
ALTER TABLE item CLUSTER ON item_code_key, REPLICA IDENTITY DEFAULT, ALTER n SET STATISTICS -1, ALTER n RESET (n_distinct), ALTER code SET COMPRESSION default;
ALTER TABLE item DROP CONSTRAINT item_pkey;
ALTER TABLE item ADD PRIMARY KEY (id);
SELECT indexrelid::regclass, indisclustered, indisreplident, pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid = 'item'::regclass;
--> indexrelid regclass | indisclustered boolean | indisreplident boolean | pg_get_indexdef text
--> by_n | f | f | CREATE INDEX by_n ON public.item USING btree (n) WITH (deduplicate_items=off) WHERE (n > 0)
--> hashed | f | f | CREATE INDEX hashed ON public.item USING hash (n) WITH (fillfactor='55')
--> item_code_key | t | f | CREATE UNIQUE INDEX item_code_key ON public.item USING btree (code) WITH (fillfactor='60')
--> item_pkey | f | f | CREATE UNIQUE INDEX item_pkey ON public.item USING btree (id)
SELECT attname, attstattarget, attstorage, attcompression, attoptions FROM pg_attribute WHERE attrelid = 'item'::regclass AND attnum > 0;
--> attname name | attstattarget integer | attstorage "char" | attcompression "char" | attoptions text[]
--> code | -1 | e | '' | NULL
--> id | -1 | p | '' | NULL
--> n | -1 | p | '' | NULL
ALTER TABLE item SET (fillfactor = 5);
--> error 22023
ALTER TABLE item SET (autovacuum_enabled = maybe);
--> error 22023
ALTER TABLE item CLUSTER ON missing;
--> error 42704
ALTER TABLE item REPLICA IDENTITY USING INDEX hashed;
--> error 42809
ALTER TABLE item ALTER missing SET STATISTICS 1;
--> error 42703
CREATE INDEX ON item (n) WITH (fastupdate = on);
--> error 22023
ALTER VIEW shown SET (fillfactor = 50);
--> error 22023
CREATE TABLE fast (n int) TABLESPACE fast;
--> refused

CREATE ROLE shop_owner;
CREATE SCHEMA shop AUTHORIZATION shop_owner
  CREATE VIEW names AS SELECT name, 'it''s' AS create FROM item
  GRANT SELECT ON names TO PUBLIC
  CREATE UNIQUE INDEX ON item (name)
  CREATE TABLE item (id int DEFAULT nextval('ids'), name text)
  CREATE SEQUENCE shop.ids;
SELECT relname, relkind, relowner::regrole FROM pg_class WHERE relnamespace = 'shop'::regnamespace;
--> relname name | relkind "char" | relowner regrole
--> ids | S | shop_owner
--> item | r | shop_owner
--> item_name_idx | i | shop_owner
--> names | v | shop_owner
INSERT INTO shop.item (name) VALUES ('a') RETURNING id;
--> id integer
--> 1
TABLE shop.names;
--> name text | create text
--> a | it's
BEGIN;
CREATE SCHEMA other CREATE TABLE item (n int);
SHOW search_path;
--> search_path text
--> "$user", public
COMMIT;
CREATE SCHEMA broken CREATE TABLE a (n int) CREATE TABLE a (n int);
--> error 42P07
CREATE SCHEMA broken CREATE TABLE public.a (n int);
--> error 42P15
CREATE SCHEMA IF NOT EXISTS broken CREATE TABLE a (n int);
--> error 0A000
CREATE SCHEMA broken CREATE TYPE t AS (n int);
--> error 42601
SELECT nspname FROM pg_namespace WHERE nspname IN ('broken', 'other');
--> nspname name
--> other
DROP SCHEMA shop CASCADE;
DROP ROLE shop_owner;
