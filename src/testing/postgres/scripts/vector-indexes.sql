-- F21: hnsw and ivfflat indexes. It needs pgvector.
SELECT amname FROM pg_am WHERE amname IN ('hnsw', 'ivfflat');
--> amname name
CREATE EXTENSION vector;
SELECT amname, opcname, opcdefault, opcintype::regtype::text FROM pg_opclass c JOIN pg_am a ON a.oid = opcmethod WHERE amname IN ('hnsw', 'ivfflat') AND opcname LIKE 'vector%';
--> amname name | opcname name | opcdefault boolean | opcintype text
--> hnsw | vector_cosine_ops | f | vector
--> hnsw | vector_ip_ops | f | vector
--> hnsw | vector_l1_ops | f | vector
--> hnsw | vector_l2_ops | f | vector
--> ivfflat | vector_cosine_ops | f | vector
--> ivfflat | vector_ip_ops | f | vector
--> ivfflat | vector_l2_ops | t | vector
SELECT count(*) FROM pg_depend d JOIN pg_am a ON a.oid = objid WHERE classid = 'pg_am'::regclass AND deptype = 'e';
--> count bigint
--> 2
CREATE TABLE items (id int PRIMARY KEY, v vector(3), free vector, wide vector(2001), label text);
INSERT INTO items (id, v, free) VALUES (1, '[1,2,3]', '[1,2]'), (2, '[4,5,6]', '[3,4]'), (3, NULL, NULL);
--> INSERT 0 3
CREATE INDEX ON items USING hnsw (v vector_l2_ops);
CREATE INDEX tuned ON items USING hnsw (v public.vector_cosine_ops) WITH (m = 8, ef_construction = 32) WHERE id > 1;
CREATE INDEX cells ON items USING ivfflat (v) WITH (lists = 1);
CREATE INDEX IF NOT EXISTS cells ON items USING ivfflat (v);
CREATE INDEX CONCURRENTLY plain ON items USING ivfflat (v vector_l2_ops) WITH (lists = 1);
BEGIN;
INSERT INTO items (id, v) VALUES (4, '[1,2,7]');
--> INSERT 0 1
CREATE INDEX casted ON items USING hnsw ((free::vector(2)) vector_ip_ops);
COMMIT;
SELECT indexdef FROM pg_indexes WHERE tablename = 'items';
--> indexdef text
--> CREATE INDEX casted ON public.items USING hnsw (((free)::vector(2)) vector_ip_ops)
--> CREATE INDEX cells ON public.items USING ivfflat (v) WITH (lists='1')
--> CREATE INDEX items_v_idx ON public.items USING hnsw (v vector_l2_ops)
--> CREATE INDEX plain ON public.items USING ivfflat (v) WITH (lists='1')
--> CREATE INDEX tuned ON public.items USING hnsw (v vector_cosine_ops) WITH (m='8', ef_construction='32') WHERE (id > 1)
--> CREATE UNIQUE INDEX items_pkey ON public.items USING btree (id)
SELECT relname, amname, reloptions, opcname, indisvalid FROM pg_index i JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam JOIN pg_opclass o ON o.oid = indclass[0] WHERE indrelid = 'items'::regclass;
--> relname name | amname name | reloptions text[] | opcname name | indisvalid boolean
--> casted | hnsw | NULL | vector_ip_ops | t
--> cells | ivfflat | {lists=1} | vector_l2_ops | t
--> items_pkey | btree | NULL | int4_ops | t
--> items_v_idx | hnsw | NULL | vector_l2_ops | t
--> plain | ivfflat | {lists=1} | vector_l2_ops | t
--> tuned | hnsw | {m=8,ef_construction=32} | vector_cosine_ops | t
INSERT INTO items (id, free) VALUES (5, '[1,2,3]');
--> error 22000
UPDATE items SET v = '[1,2,5]' WHERE id = 2;
--> UPDATE 1
DELETE FROM items WHERE id = 3;
--> DELETE 1
SELECT id FROM items ORDER BY v <-> '[1,2,4.5]' LIMIT 2;
--> id integer
--> 2
--> 1
SELECT id FROM items WHERE v = '[1,2,3]';
--> id integer
--> 1
ALTER INDEX tuned SET (m = 10);
ALTER INDEX cells RESET (lists);
ALTER INDEX plain RENAME TO simple;
REINDEX INDEX tuned;
CREATE TABLE copied (LIKE items INCLUDING INDEXES);
SELECT indexdef FROM pg_indexes WHERE tablename = 'copied';
--> indexdef text
--> CREATE INDEX copied_free_idx ON public.copied USING hnsw (((free)::vector(2)) vector_ip_ops)
--> CREATE INDEX copied_v_idx ON public.copied USING hnsw (v vector_l2_ops)
--> CREATE INDEX copied_v_idx1 ON public.copied USING hnsw (v vector_cosine_ops) WITH (ef_construction='32', m='10') WHERE (id > 1)
--> CREATE INDEX copied_v_idx2 ON public.copied USING ivfflat (v)
--> CREATE INDEX copied_v_idx3 ON public.copied USING ivfflat (v) WITH (lists='1')
--> CREATE UNIQUE INDEX copied_pkey ON public.copied USING btree (id)
ALTER TABLE copied ALTER v TYPE vector(4);
ALTER TABLE copied ALTER v TYPE vector;
--> error 22023
ALTER TABLE copied ALTER v TYPE text;
--> error 42804
ALTER TABLE copied DROP v;
SELECT indexname FROM pg_indexes WHERE tablename = 'copied';
--> indexname name
--> copied_free_idx
--> copied_pkey
CREATE TABLE parts (id int, v vector(2)) PARTITION BY RANGE (id);
CREATE INDEX ON parts USING hnsw (v vector_l1_ops);
CREATE TABLE part PARTITION OF parts FOR VALUES FROM (0) TO (10);
INSERT INTO parts VALUES (1, '[1,1]');
--> INSERT 0 1
SELECT indexdef FROM pg_indexes WHERE tablename LIKE 'part%';
--> indexdef text
--> CREATE INDEX part_v_idx ON public.part USING hnsw (v vector_l1_ops)
--> CREATE INDEX parts_v_idx ON ONLY public.parts USING hnsw (v vector_l1_ops)
-- What pgvector refuses.
CREATE INDEX ON items USING hnsw (v);
--> error 42704
CREATE INDEX ON items USING ivfflat (v vector_l1_ops);
--> error 42704
CREATE INDEX ON items USING hnsw (label vector_l2_ops);
--> error 42804
CREATE INDEX ON items USING hnsw (free vector_l2_ops);
--> error 22023
CREATE INDEX ON items USING hnsw (wide vector_l2_ops);
--> error 54000
CREATE UNIQUE INDEX ON items USING hnsw (v vector_l2_ops);
--> error 0A000
CREATE INDEX ON items USING hnsw (v vector_l2_ops, v vector_ip_ops);
--> error 0A000
CREATE INDEX ON items USING hnsw (v vector_l2_ops DESC);
--> error 0A000
CREATE INDEX ON items USING hnsw (v vector_l2_ops) INCLUDE (id);
--> error 0A000
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (m = 1);
--> error 22023
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (m = 40);
--> error 22023
CREATE INDEX ON items USING hnsw (v vector_l2_ops) WITH (lists = 4);
--> error 22023
CREATE INDEX ON items USING ivfflat (v) WITH (lists = 0);
--> error 22023
-- Settings.
SELECT current_setting('hnsw.ef_search') AS ef, current_setting('hnsw.iterative_scan') AS scan, current_setting('ivfflat.probes') AS probes;
--> ef text | scan text | probes text
--> 40 | off | 1
SET hnsw.ef_search = 100;
SET hnsw.ef_search = 0;
--> error 22023
SET ivfflat.iterative_scan = strict_order;
--> error 22023
SELECT name, setting, vartype, min_val, max_val, enumvals FROM pg_settings WHERE name ~ '^(hnsw|ivfflat)';
--> name text | setting text | vartype text | min_val text | max_val text | enumvals text[]
--> hnsw.ef_search | 100 | integer | 1 | 1000 | NULL
--> hnsw.iterative_scan | off | enum | NULL | NULL | {off,relaxed_order,strict_order}
--> hnsw.max_scan_tuples | 20000 | integer | 1 | 2147483647 | NULL
--> hnsw.scan_mem_multiplier | 1 | real | 1 | 1000 | NULL
--> ivfflat.iterative_scan | off | enum | NULL | NULL | {off,relaxed_order}
--> ivfflat.max_probes | 32768 | integer | 1 | 32768 | NULL
--> ivfflat.probes | 1 | integer | 1 | 32768 | NULL
DROP EXTENSION vector;
--> error 2BP01
DROP EXTENSION vector CASCADE;
SELECT indexname FROM pg_indexes WHERE tablename = 'items';
--> indexname name
--> items_pkey
