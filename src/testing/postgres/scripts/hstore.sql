-- PostgreSQL 18
-- The extension hstore. An application's own objects keep their meaning until it is created.
CREATE FUNCTION each(jsonb) RETURNS int LANGUAGE sql RETURN 7;
SELECT each('{}');
--> each integer
--> 7
DROP FUNCTION each;
SELECT * FROM each('a=>1');
--> error 42883
SELECT 'a=>1'::hstore;
--> error 42704
CREATE EXTENSION hstore;
SELECT t.oid = 'hstore'::regtype AS own, typarray = 'hstore[]'::regtype AS list, nspname, typcategory, typtype
  FROM pg_type t JOIN pg_namespace n ON typnamespace = n.oid WHERE typname = 'hstore';
--> own boolean | list boolean | nspname name | typcategory "char" | typtype "char"
--> t | t | public | U | b

-- Input and output. The first of two equal keys wins, and keys are sorted by length.
SELECT ''::hstore, ' bb => 1 , a=>NuLl,"c d"=>"NULL", bb=>2,'::hstore, 'é=>"x\"y\\", x\ y=>=1, ""=>,'::hstore;
--> hstore user-defined | hstore user-defined | hstore user-defined
--> '' | "a"=>NULL, "bb"=>"1", "c d"=>"NULL" | ""=>",", "é"=>"x\"y\\", "x y"=>"=1"
SELECT 'a'::hstore;
--> error 42601
SELECT 'a=>b c'::hstore;
--> error 42601
SELECT 'a = > b'::hstore;
--> error 42601
SELECT '=a=>b'::hstore;
--> error 42601
SELECT 'a=>"b'::hstore;
--> error 42601
SELECT hstore('a=>1'), hstore('a', NULL), hstore(NULL, 'a'), hstore('{a,b}'::text[], NULL), hstore('{a,b}', '{1,NULL}'::text[]);
--> hstore user-defined | hstore user-defined | hstore user-defined | hstore user-defined | hstore user-defined
--> "a"=>"1" | "a"=>NULL | NULL | "a"=>NULL, "b"=>NULL | "a"=>"1", "b"=>NULL
SELECT hstore(ARRAY['a', '1', 'a', '2']), '{{a,1},{b,NULL}}'::text[]::hstore, '{}'::text[]::hstore, 'a=>1'::text::hstore;
--> hstore user-defined | hstore user-defined | hstore user-defined | hstore user-defined
--> "a"=>"1" | "a"=>"1", "b"=>NULL | '' | "a"=>"1"
SELECT hstore(ARRAY['a']);
--> error 2202E
SELECT hstore(ARRAY[NULL, 'a']);
--> error 22004
SELECT hstore('{{a,b,c}}'::text[]);
--> error 2202E
SELECT hstore('{a}'::text[], '{}'::text[]);
--> error 2202E
SELECT ARRAY[1, 2]::hstore;
--> error 42846
SELECT '{"a": "1"}'::json::hstore;
--> error 42846

-- Operators and functions.
CREATE TABLE item (id int PRIMARY KEY, h hstore DEFAULT 'new=>t', list hstore[]);
INSERT INTO item VALUES (1, 'a=>1, b=>NULL, cc=>x', '{"a=>1",NULL}'), (2, '', '{}'), (3, NULL, NULL), (4, DEFAULT, NULL);
--> INSERT 0 4
SELECT id, h -> 'a' AS a, h -> ARRAY['cc', NULL, 'z'] AS several, h['cc'], h ? 'b' AS has, defined(h, 'b'), list FROM item;
--> id integer | a text | several text[] | h text | has boolean | defined boolean | list user-defined
--> 1 | 1 | {x,NULL,NULL} | x | t | f | {"\"a\"=>\"1\"",NULL}
--> 2 | NULL | {NULL,NULL,NULL} | NULL | f | f | {}
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL
--> 4 | NULL | {NULL,NULL,NULL} | NULL | f | f | NULL
SELECT id, h ?| '{z,b}' AS one, h ?& '{a,NULL}' AS every, h ?& '{}' AS none, h @> 'b=>NULL' AS has, h <@ 'new=>t, a=>1' AS within FROM item;
--> id integer | one boolean | every boolean | none boolean | has boolean | within boolean
--> 1 | t | t | t | t | f
--> 2 | f | f | t | f | t
--> 3 | NULL | NULL | NULL | NULL | NULL
--> 4 | f | f | t | f | t
SELECT id, h || 'a=>2' AS joined, h - 'a'::text AS key, h - '{a,b}'::text[] AS keys, h - 'a=>2, b=>NULL' AS pairs, slice(h, '{b,z}') FROM item;
--> id integer | joined user-defined | key user-defined | keys user-defined | pairs user-defined | slice user-defined
--> 1 | "a"=>"2", "b"=>NULL, "cc"=>"x" | "b"=>NULL, "cc"=>"x" | "cc"=>"x" | "a"=>"1", "cc"=>"x" | "b"=>NULL
--> 2 | "a"=>"2" | '' | '' | '' | ''
--> 3 | NULL | NULL | NULL | NULL | NULL
--> 4 | "a"=>"2", "new"=>"t" | "new"=>"t" | "new"=>"t" | "new"=>"t" | ''
SELECT id, akeys(h), avals(h), %% h AS flat, %# h AS matrix, delete(h, 'a'), exist(h, 'a') FROM item;
--> id integer | akeys text[] | avals text[] | flat text[] | matrix text[] | delete user-defined | exist boolean
--> 1 | {a,b,cc} | {1,NULL,x} | {a,1,b,NULL,cc,x} | {{a,1},{b,NULL},{cc,x}} | "b"=>NULL, "cc"=>"x" | t
--> 2 | {} | {} | {} | {} | '' | f
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL
--> 4 | {new} | {t} | {new,t} | {{new,t}} | "new"=>"t" | f
SELECT id, e.*, skeys(h), svals(h) FROM item, each(h) e WHERE e.key < 'c';
--> id integer | key text | value text | skeys text | svals text
--> 1 | a | 1 | a | 1
--> 1 | a | 1 | b | NULL
--> 1 | a | 1 | cc | x
--> 1 | b | NULL | a | 1
--> 1 | b | NULL | b | NULL
--> 1 | b | NULL | cc | x
SELECT (each(h)).key, public.skeys(h) FROM item WHERE id = 1;
--> key text | skeys text
--> a | a
--> b | b
--> cc | cc
SELECT h::json, h::jsonb, to_json(h), to_jsonb(list), row_to_json(item), json_build_object('h', h) FROM item WHERE id = 1;
--> h json | h jsonb | to_json json | to_jsonb jsonb | row_to_json json | json_build_object json
--> {"a": "1", "b": null, "cc": "x"} | {"a": "1", "b": null, "cc": "x"} | {"a": "1", "b": null, "cc": "x"} | [{"a": "1"}, null] | {"id":1,"h":{"a": "1", "b": null, "cc": "x"},"list":[{"a": "1"},null]} | {"h" : {"a": "1", "b": null, "cc": "x"}}
SELECT hstore_to_json_loose(h), hstore_to_jsonb_loose(h) FROM hstore('a=>t, b=>01, c=>1e3, d=>-0.50, e=>true, f=>NULL') h;
--> hstore_to_json_loose json | hstore_to_jsonb_loose jsonb
--> {"a": true, "b": "01", "c": 1e3, "d": -0.50, "e": "true", "f": null} | {"a": true, "b": "01", "c": 1000, "d": -0.50, "e": "true", "f": null}
SELECT json_build_object(h, 1) FROM item WHERE id = 1;
--> error 22023

-- Values have an order, but no operator < and no min().
SELECT h FROM unnest('{"",a=>1,a=>NULL,a=>\"\",b=>1,aa=>1,a=>11,"a=>1,b=>2",ab=>\"\"}'::hstore[]) h ORDER BY h;
--> h user-defined
--> ''
--> "a"=>""
--> "a"=>NULL
--> "a"=>"1"
--> "a"=>"11"
--> "a"=>"1", "b"=>"2"
--> "aa"=>"1"
--> "ab"=>""
--> "b"=>"1"
SELECT count(DISTINCT h), bool_or(h = 'new => t'), bool_or(h #># 'b=>1'), min(hstore_cmp(h, '')) FROM item;
--> count bigint | bool_or boolean | bool_or boolean | min integer
--> 3 | t | t | 0
SELECT h < h FROM item;
--> error 42883
SELECT min(h) FROM item;
--> error 42883

-- Subscripts.
UPDATE item SET h['a'] = 'é', h[2] = NULL WHERE id IN (1, 3) RETURNING h;
--> h user-defined
--> "2"=>NULL, "a"=>"é"
--> "2"=>NULL, "a"=>"é", "b"=>NULL, "cc"=>"x"
UPDATE item SET h[NULL] = '1';
--> error 22004
SELECT h['a']['b'] FROM item;
--> error 0A000

-- Records.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TYPE entry AS (n positive, ok bool, at timestamptz, code varchar(2), tags text[]);
SET TIME ZONE 'Europe/Berlin';
SELECT hstore(ROW(1, true, '2024-02-29 12:00Z', NULL, '{a}')::entry), hstore(NULL::entry), hstore(ROW(1, 'a'));
--> hstore user-defined | hstore user-defined | hstore user-defined
--> "n"=>"1", "at"=>"2024-02-29 13:00:00+01", "ok"=>"t", "code"=>NULL, "tags"=>"{a}" | "n"=>NULL, "at"=>NULL, "ok"=>NULL, "code"=>NULL, "tags"=>NULL | "f1"=>"1", "f2"=>"a"
SELECT * FROM populate_record(NULL::entry, 'n=>2, at=>"2024-02-29 12:00", tags=>"{a,b}", other=>1');
--> n integer | ok boolean | at timestamp with time zone | code character varying(2) | tags text[]
--> 2 | NULL | 2024-02-29 12:00:00+01 | NULL | {a,b}
SELECT item #= 'id=>9, h=>NULL' AS changed, item #= NULL AS same FROM item WHERE id = 4;
--> changed user-defined | same user-defined
--> (9,,) | (4,"""new""=>""t""",)
SELECT populate_record(NULL::entry, 'n=>0');
--> error 23514
SELECT populate_record(NULL::entry, 'code=>abc');
--> error 22001
SELECT populate_record(1, 'a=>1');
--> error 42804
RESET TIME ZONE;
CREATE TABLE audit (changes hstore);
CREATE FUNCTION log_change() RETURNS trigger LANGUAGE plpgsql AS $$ DECLARE changes hstore := hstore(NEW) - hstore(OLD); BEGIN
  changes['by'] := 'me'; INSERT INTO audit VALUES (changes); RETURN NEW #= 'list=>{}'; END $$;
CREATE TRIGGER logged BEFORE UPDATE ON item FOR EACH ROW EXECUTE FUNCTION log_change();
UPDATE item SET h = h || hstore('k', 'v') WHERE id = 4 RETURNING *;
--> id integer | h user-defined | list user-defined
--> 4 | "k"=>"v", "new"=>"t" | {}
SELECT * FROM audit;
--> changes user-defined
--> "h"=>"\"k\"=>\"v\", \"new\"=>\"t\"", "by"=>"me"

-- Indexes and stored expressions.
CREATE INDEX by_gin ON item USING gin (h);
CREATE INDEX by_gist ON item USING gist (h gist_hstore_ops);
CREATE UNIQUE INDEX by_tree ON item (h);
CREATE INDEX by_hash ON item USING hash (h);
CREATE INDEX by_key ON item ((h -> 'a')) WHERE h ? 'a';
INSERT INTO item VALUES (5, ' ');
--> error 23505
SELECT pg_get_indexdef(indexrelid), opcname FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0] WHERE indrelid = 'item'::regclass;
--> pg_get_indexdef text | opcname name
--> CREATE INDEX by_gin ON public.item USING gin (h) | gin_hstore_ops
--> CREATE INDEX by_gist ON public.item USING gist (h) | gist_hstore_ops
--> CREATE INDEX by_hash ON public.item USING hash (h) | hash_hstore_ops
--> CREATE INDEX by_key ON public.item USING btree (((h -> 'a'::text))) WHERE (h ? 'a'::text) | text_ops
--> CREATE UNIQUE INDEX by_tree ON public.item USING btree (h) | btree_hstore_ops
--> CREATE UNIQUE INDEX item_pkey ON public.item USING btree (id) | int4_ops
CREATE VIEW shown AS SELECT hstore(i.*) AS whole, hstore(ARRAY['a', 'b']) AS made, h['a'] AS a, %% h AS flat, e.key FROM item i, each(h) e;
SET search_path = '';
SELECT pg_get_viewdef('public.shown'), pg_get_indexdef('public.by_key'::regclass);
--> pg_get_viewdef text | pg_get_indexdef text
--> ' SELECT public.hstore(i.*) AS whole,\n    public.hstore(ARRAY['a'::text, 'b'::text]) AS made,\n    i.h['a'::text] AS a,\n    (OPERATOR(public.%%) i.h) AS flat,\n    e.key\n   FROM public.item i,\n    LATERAL public.each(i.h) e(key, value);' | CREATE INDEX by_key ON public.item USING btree (((h OPERATOR(public.->) 'a'::text))) WHERE (h OPERATOR(public.?) 'a'::text)
RESET search_path;
DROP EXTENSION hstore;
--> error 2BP01
DROP EXTENSION hstore CASCADE;
SELECT * FROM item;
--> id integer
--> 1
--> 2
--> 3
--> 4
