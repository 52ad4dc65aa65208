-- GIN, GiST and BRIN indexes: their definitions, operator classes and catalogs.
CREATE TABLE item (id int PRIMARY KEY, tags text[], body jsonb, title varchar(40), seen timestamp, host inet, raw json);
INSERT INTO item VALUES (1, '{a,b,NULL}', '{"a": [1, {"b": 2}]}', 'First', '2020-01-01', '10.0.0.1'), (2, NULL, '[]', '', NULL, NULL);
--> INSERT 0 2
CREATE INDEX ON item USING gin (tags array_ops) WITH (fastupdate = off, gin_pending_list_limit = 128);
CREATE INDEX ON item USING gin (body pg_catalog.jsonb_path_ops, tags) WITH (fastupdate) WHERE id > 0;
CREATE INDEX ON item USING gin ((body -> 'a'));
CREATE INDEX ON item USING brin (seen, id int4_bloom_ops) WITH (pages_per_range = 16);
CREATE INDEX ON item USING gist (host inet_ops) INCLUDE (id);

-- Invalid definitions.
CREATE UNIQUE INDEX ON item USING gin (tags);
--> error 0A000
CREATE INDEX ON item USING gin (tags DESC);
--> error 0A000
CREATE INDEX ON item USING gin (tags) INCLUDE (id);
--> error 0A000
CREATE INDEX ON item USING gin (raw);
--> error 42704
CREATE INDEX ON item USING gin (id);
--> error 42704
CREATE INDEX ON item USING gist (id);
--> error 42704
CREATE INDEX ON item USING brin (tags);
--> error 42704
CREATE INDEX ON item USING gin (tags jsonb_ops);
--> error 42804
CREATE INDEX ON item USING gin (body public.jsonb_ops);
--> error 42704
CREATE INDEX ON item USING gin (title gin_trgm_ops);
--> error 42704
CREATE INDEX ON item USING gin (tags) WITH (fillfactor = 50);
--> error 22023
CREATE INDEX ON item USING gin (tags) WITH (fastupdate = maybe);
--> error 22023

-- A class that is named must be on the search path, but a default class need not be.
CREATE SCHEMA tools;
CREATE EXTENSION pg_trgm SCHEMA tools;
CREATE EXTENSION btree_gin SCHEMA tools;
CREATE EXTENSION btree_gist;
CREATE INDEX ON item USING gin (title gin_trgm_ops);
--> error 42704
CREATE INDEX ON item USING gin (id, title tools.gin_trgm_ops);
CREATE INDEX ON item USING gist (seen, lower(title) tools.gist_trgm_ops);
CREATE INDEX ON item USING gist (id);
ALTER INDEX item_tags_idx SET (fastupdate = on);
ALTER INDEX item_seen_id_idx RESET (pages_per_range);
SELECT pg_get_indexdef(indexrelid), amname, opcname, reloptions FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam JOIN pg_opclass o ON o.oid = indclass[0] WHERE indrelid = 'item'::regclass ORDER BY relname;
--> pg_get_indexdef text | amname name | opcname name | reloptions text[]
--> CREATE INDEX item_body_tags_idx ON public.item USING gin (body jsonb_path_ops, tags) WITH (fastupdate='true') WHERE (id > 0) | gin | jsonb_path_ops | {fastupdate=true}
--> CREATE INDEX item_expr_idx ON public.item USING gin (((body -> 'a'::text))) | gin | jsonb_ops | NULL
--> CREATE INDEX item_host_id_idx ON public.item USING gist (host inet_ops) INCLUDE (id) | gist | inet_ops | NULL
--> CREATE INDEX item_id_idx ON public.item USING gist (id) | gist | gist_int4_ops | NULL
--> CREATE INDEX item_id_title_idx ON public.item USING gin (id, title tools.gin_trgm_ops) | gin | int4_ops | NULL
--> CREATE UNIQUE INDEX item_pkey ON public.item USING btree (id) | btree | int4_ops | NULL
--> CREATE INDEX item_seen_id_idx ON public.item USING brin (seen, id int4_bloom_ops) | brin | timestamp_minmax_ops | NULL
--> CREATE INDEX item_seen_lower_idx ON public.item USING gist (seen, lower((title)::text) tools.gist_trgm_ops) | gist | gist_timestamp_ops | NULL
--> CREATE INDEX item_tags_idx ON public.item USING gin (tags) WITH (gin_pending_list_limit='128', fastupdate='on') | gin | array_ops | {gin_pending_list_limit=128,fastupdate=on}

-- Strings can be longer than a B-tree allows.
CREATE TABLE note (id int PRIMARY KEY, code int, body text, title varchar(9), host inet);
INSERT INTO note VALUES (1, 1, repeat('long', 2000), 'a', '10.0.0.1'), (2, 2, NULL, NULL, NULL);
--> INSERT 0 2
CREATE INDEX ON note USING brin (body, code);
CREATE INDEX ON note USING brin (code);
CREATE INDEX ON note USING gist (title) INCLUDE (id);
CREATE INDEX ON note USING spgist (body) WITH (fillfactor = 80);
CREATE INDEX ON note USING spgist (host);
ALTER TABLE note ALTER code TYPE text;
INSERT INTO note VALUES (3, repeat('3', 5000), repeat('long', 2000) || 'er', 'c', '10.0.0.3');
--> INSERT 0 1
UPDATE note SET body = 'short', title = 'b' WHERE id = 2;
--> UPDATE 1
SELECT id FROM note WHERE body = repeat('long', 2000) OR code = '2';
--> id integer
--> 1
--> 2
SELECT id FROM note WHERE title = 'b' AND body = 'short';
--> id integer
--> 2
SELECT id FROM note WHERE body > 'm' OR host > '10.0.0.2';
--> id integer
--> 2
--> 3
SELECT pg_get_indexdef(indexrelid), opcname FROM pg_index JOIN pg_opclass o ON o.oid = indclass[0] WHERE indrelid = 'note'::regclass;
--> pg_get_indexdef text | opcname name
--> CREATE INDEX note_body_code_idx ON public.note USING brin (body, code) | text_minmax_ops
--> CREATE INDEX note_body_idx ON public.note USING spgist (body) WITH (fillfactor='80') | text_ops
--> CREATE INDEX note_code_idx ON public.note USING brin (code) | text_minmax_ops
--> CREATE INDEX note_host_idx ON public.note USING spgist (host) | inet_ops
--> CREATE INDEX note_title_id_idx ON public.note USING gist (title) INCLUDE (id) | gist_text_ops
--> CREATE UNIQUE INDEX note_pkey ON public.note USING btree (id) | int4_ops
DROP TABLE note;

-- A change of type chooses the default classes again.
ALTER TABLE item ALTER id TYPE bigint;
--> error 42804
ALTER TABLE item ALTER title TYPE text;
ALTER TABLE item ALTER tags TYPE json USING to_json(tags);
--> error 42704
ALTER TABLE item ALTER tags TYPE jsonb USING to_jsonb(tags);
SELECT id FROM item WHERE tags ? 'b';
--> id integer
--> 1

-- An index depends on the extensions of its classes.
DROP EXTENSION btree_gin;
--> error 2BP01
DROP EXTENSION pg_trgm CASCADE;
DROP EXTENSION btree_gin;
SELECT indexname FROM pg_indexes WHERE tablename = 'item' ORDER BY 1;
--> indexname name
--> item_body_tags_idx
--> item_expr_idx
--> item_host_id_idx
--> item_id_idx
--> item_pkey
--> item_seen_id_idx
--> item_tags_idx

-- LIKE copies indexes of every method, under new names.
CREATE EXTENSION pg_trgm;
CREATE TABLE page (gone int, id int PRIMARY KEY, title text, tags int[]);
ALTER TABLE page DROP gone;
CREATE INDEX by_title ON page USING gin (title gin_trgm_ops) WITH (fastupdate = off);
CREATE INDEX by_words ON page USING gin (to_tsvector('english', title));
CREATE INDEX by_tags ON page USING gin (tags) WHERE id > 7;
CREATE UNIQUE INDEX by_name ON page (title DESC);
CREATE TABLE page_copy (first int DEFAULT 3, LIKE page INCLUDING ALL, last int);
CREATE TABLE page_bare (LIKE page INCLUDING ALL EXCLUDING INDEXES);
SELECT indexdef FROM pg_indexes WHERE tablename IN ('page_copy', 'page_bare') ORDER BY indexname;
--> indexdef text
--> CREATE UNIQUE INDEX page_copy_pkey ON public.page_copy USING btree (id)
--> CREATE INDEX page_copy_tags_idx ON public.page_copy USING gin (tags) WHERE (id > 7)
--> CREATE INDEX page_copy_title_idx ON public.page_copy USING gin (title gin_trgm_ops) WITH (fastupdate=off)
--> CREATE UNIQUE INDEX page_copy_title_idx1 ON public.page_copy USING btree (title DESC)
--> CREATE INDEX page_copy_to_tsvector_idx ON public.page_copy USING gin (to_tsvector('english'::regconfig, title))
INSERT INTO page_copy VALUES (1, 8, 'Ripe lemons', '{4}', 2);
--> INSERT 0 1
SELECT * FROM page_copy WHERE to_tsvector('english', title) @@ 'lemon' AND tags @> '{4}' AND id > 7;
--> first integer | id integer | title text | tags integer[] | last integer
--> 1 | 8 | Ripe lemons | {4} | 2
INSERT INTO page_copy (id, title) VALUES (9, 'Ripe lemons');
--> error 23505

-- The constants of a copied index are its own, and not those of the new table's columns.
CREATE TABLE seat (number int, price int DEFAULT 100);
CREATE UNIQUE INDEX ON seat (number) WHERE price > 7;
CREATE TABLE seat_copy (LIKE seat INCLUDING ALL);
INSERT INTO seat_copy VALUES (1, 8), (1, 9);
--> error 23505
CREATE UNIQUE INDEX ON seat ((number / 10));
CREATE TABLE seat_bare (LIKE seat INCLUDING INDEXES);
INSERT INTO seat_bare VALUES (11, 0), (19, 0);
--> error 23505
INSERT INTO seat_bare VALUES (11, 0), (20, 0);
--> INSERT 0 2
