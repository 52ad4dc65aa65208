-- Rare forms that Django, SQLAlchemy and Rails send.
CREATE TABLE post (id int PRIMARY KEY, kind text);
INSERT INTO post VALUES (1, 'b'), (2, 'a'), (3, 'b');
--> INSERT 0 3

-- A built-in function of a whole row can be written like a column.
SELECT kind, post.count FROM post GROUP BY kind ORDER BY post.count;
--> kind text | count bigint
--> a | 1
--> b | 2
SELECT p.to_jsonb, p.row_to_json FROM post p WHERE id = 1;
--> to_jsonb jsonb | row_to_json json
--> {"id": 1, "kind": "b"} | {"id":1,"kind":"b"}
SELECT p.jsonb_agg FROM post p WHERE id = 2;
--> jsonb_agg jsonb
--> [{"id": 2, "kind": "a"}]
SELECT other.count FROM post LEFT JOIN post other ON other.id = post.id + 2;
--> count bigint
--> 1
SELECT id FROM post WHERE post.count > 1;
--> error 42803
SELECT post.length FROM post;
--> error 42703
SELECT count FROM post;
--> error 42703
SELECT s.count FROM (SELECT 7 AS count) s;
--> count integer
--> 7
CREATE VIEW kinds AS SELECT kind, post.count FROM post GROUP BY kind;
--> refused

-- Rails resets this setting, and SQLAlchemy reflects this operator class.
SET debug_print_plan = off;
SHOW debug_print_plan;
--> debug_print_plan text
--> off
SET debug_print_plan = on;
--> refused
CREATE TABLE host (a inet, b inet);
CREATE INDEX host_a_b ON host (a cidr_ops, b inet_ops);
SELECT opcname, opcdefault FROM pg_index, unnest(indclass::oid[]) WITH ORDINALITY k(class, n) JOIN pg_opclass c ON c.oid = class WHERE indexrelid = 'host_a_b'::regclass ORDER BY n;
--> opcname name | opcdefault boolean
--> cidr_ops | f
--> inet_ops | t
SELECT pg_get_indexdef('host_a_b'::regclass);
--> pg_get_indexdef text
--> CREATE INDEX host_a_b ON public.host USING btree (a cidr_ops, b)

-- Django declares a foreign key to a column that ignores case.
CREATE COLLATION caseless (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE person (name text COLLATE caseless UNIQUE);
CREATE TABLE profile (name text COLLATE caseless REFERENCES person (name));
--> refused
