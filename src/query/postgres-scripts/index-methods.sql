-- GIN, GiST and BRIN indexes: their definitions, operator classes and catalogs.
CREATE TABLE item (id int PRIMARY KEY, tags text[], body jsonb, title varchar(40), seen timestamp, host inet, raw json);
INSERT INTO item VALUES (1, '{a,b,NULL}', '{"a": [1, {"b": 2}]}', 'First', '2020-01-01', '10.0.0.1'), (2, NULL, '[]', '', NULL, NULL);
CREATE INDEX ON item USING gin (tags array_ops) WITH (fastupdate = off, gin_pending_list_limit = 128);
CREATE INDEX ON item USING gin (body pg_catalog.jsonb_path_ops, tags) WITH (fastupdate) WHERE id > 0;
CREATE INDEX ON item USING gin ((body -> 'a'));
CREATE INDEX ON item USING brin (seen, id int4_bloom_ops) WITH (pages_per_range = 16);
CREATE INDEX ON item USING gist (host inet_ops) INCLUDE (id);

-- Invalid definitions.
CREATE UNIQUE INDEX ON item USING gin (tags);
CREATE INDEX ON item USING gin (tags DESC);
CREATE INDEX ON item USING gin (tags) INCLUDE (id);
CREATE INDEX ON item USING gin (raw);
CREATE INDEX ON item USING gin (id);
CREATE INDEX ON item USING gist (id);
CREATE INDEX ON item USING brin (tags);
CREATE INDEX ON item USING gin (tags jsonb_ops);
CREATE INDEX ON item USING gin (body public.jsonb_ops);
CREATE INDEX ON item USING gin (title gin_trgm_ops);
CREATE INDEX ON item USING gin (tags) WITH (fillfactor = 50);
CREATE INDEX ON item USING gin (tags) WITH (fastupdate = maybe);
CREATE INDEX ON item USING brin (title);
--> refused

-- A class that is named must be on the search path, but a default class need not be.
CREATE SCHEMA tools;
CREATE EXTENSION pg_trgm SCHEMA tools;
CREATE EXTENSION btree_gin SCHEMA tools;
CREATE EXTENSION btree_gist;
CREATE INDEX ON item USING gin (title gin_trgm_ops);
CREATE INDEX ON item USING gin (id, title tools.gin_trgm_ops);
CREATE INDEX ON item USING gist (seen, lower(title) tools.gist_trgm_ops);
CREATE INDEX ON item USING gist (id);
ALTER INDEX item_tags_idx SET (fastupdate = on);
ALTER INDEX item_seen_id_idx RESET (pages_per_range);
SELECT pg_get_indexdef(indexrelid), amname, opcname, reloptions FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam JOIN pg_opclass o ON o.oid = indclass[0] WHERE indrelid = 'item'::regclass ORDER BY relname;

-- A change of type chooses the default classes again.
ALTER TABLE item ALTER id TYPE bigint;
ALTER TABLE item ALTER title TYPE text;
ALTER TABLE item ALTER tags TYPE json USING to_json(tags);
ALTER TABLE item ALTER tags TYPE jsonb USING to_jsonb(tags);
SELECT id FROM item WHERE tags ? 'b';

-- An index depends on the extensions of its classes.
DROP EXTENSION btree_gin;
DROP EXTENSION pg_trgm CASCADE;
DROP EXTENSION btree_gin;
SELECT indexname FROM pg_indexes WHERE tablename = 'item' ORDER BY 1;
