-- Views whose tables change. The round trip of dumps restores what this script leaves behind.
CREATE TYPE size AS ENUM ('s', 'l');
CREATE TABLE item (id int PRIMARY KEY, qty int, spare int);
INSERT INTO item VALUES (1, 10, 0), (2, NULL, 0);
--> INSERT 0 2
CREATE TABLE part (id bigint, m int);
INSERT INTO part VALUES (1, 5), (3, 6);
--> INSERT 0 2
CREATE TABLE maker (m int, name text);
INSERT INTO maker VALUES (5, 'a'), (7, 'b');
--> INSERT 0 2

-- A whole row has the columns of today, and does not keep one from being dropped. An expanded row stays as it was.
CREATE VIEW whole AS SELECT to_json(item) AS j, item.*::text AS t, item IS NOT NULL AS complete FROM item;
CREATE VIEW nested AS SELECT to_json(s) AS j FROM (SELECT item AS r, ROW(item, 1) AS w FROM item) s;
CREATE VIEW outer_row AS SELECT (SELECT to_json(i)) AS j, 's'::size FROM part LEFT JOIN item i (n) ON n = part.id;
CREATE VIEW grouped AS SELECT to_json(item) AS j, count(*) FROM item GROUP BY id;
CREATE VIEW by_key AS SELECT (item).qty, to_json(item) FROM item GROUP BY id;
CREATE VIEW pairs AS SELECT (jsonb_each(to_jsonb(item))).* FROM item WHERE id = 1;
CREATE VIEW expanded AS SELECT ROW(part.*)::text AS old, part::text AS new FROM part;
CREATE VIEW base AS SELECT id FROM item;
CREATE VIEW of_view AS SELECT to_json(base) AS j FROM base;
CREATE VIEW field AS SELECT (r).name, (maker).m, 'l'::size FROM (SELECT k AS r FROM maker k) s, maker;

-- USING still finds one column on each side.
CREATE VIEW chain AS SELECT qty, name FROM item JOIN part USING (id) JOIN maker USING (m);
CREATE VIEW merged AS SELECT m, name, 's'::size FROM part NATURAL FULL JOIN maker;
CREATE VIEW merged_beside AS SELECT m, qty FROM part FULL JOIN maker USING (m), item;
CREATE VIEW aliased AS SELECT j.*, 's'::size FROM (part JOIN maker USING (m)) j (a, b);
CREATE VIEW aliased_row AS SELECT to_json(j), 's'::size FROM (maker a JOIN maker b USING (m, name)) j;

ALTER TABLE item DROP spare;
ALTER TABLE item ADD m int DEFAULT 7;
ALTER TABLE item RENAME qty TO amount;
ALTER TABLE part ADD name text DEFAULT 'p';
ALTER TABLE maker RENAME m TO code;
ALTER TABLE maker RENAME name TO label;
ALTER TABLE item DROP amount;
--> error 2BP01
CREATE OR REPLACE VIEW base AS SELECT id, amount FROM item;
ALTER VIEW base RENAME id TO number;
SELECT * FROM whole;
--> j json | t text | complete boolean
--> {"id":1,"amount":10,"m":7} | (1,10,7) | t
--> {"id":2,"amount":null,"m":7} | (2,,7) | f
SELECT * FROM nested;
--> j json
--> {"r":{"id":1,"amount":10,"m":7},"w":{"f1":{"id":1,"amount":10,"m":7},"f2":1}}
--> {"r":{"id":2,"amount":null,"m":7},"w":{"f1":{"id":2,"amount":null,"m":7},"f2":1}}
SELECT * FROM outer_row;
--> j json | size user-defined
--> NULL | s
--> {"id":1,"amount":10,"m":7} | s
SELECT * FROM grouped;
--> j json | count bigint
--> {"id":1,"amount":10,"m":7} | 1
--> {"id":2,"amount":null,"m":7} | 1
SELECT * FROM by_key;
--> qty integer | to_json json
--> 10 | {"id":1,"amount":10,"m":7}
--> NULL | {"id":2,"amount":null,"m":7}
SELECT * FROM pairs;
--> key text | value jsonb
--> amount | 10
--> id | 1
--> m | 7
SELECT * FROM expanded;
--> old text | new text
--> (1,5) | (1,5,p)
--> (3,6) | (3,6,p)
SELECT * FROM of_view;
--> j json
--> {"number":1,"amount":10}
--> {"number":2,"amount":null}
SELECT * FROM field;
--> name text | m integer | size user-defined
--> a | 5 | l
--> a | 7 | l
--> b | 5 | l
--> b | 7 | l
SELECT pg_get_viewdef(name::regclass) FROM unnest('{nested,outer_row,pairs,expanded,chain,merged}'::text[]) name;
--> pg_get_viewdef text
--> ' SELECT ( SELECT to_json(i.*) AS to_json) AS j,\n    's'::size AS size\n   FROM (part\n     LEFT JOIN item i(n, amount, m) ON ((i.n = part.id)));'
--> ' SELECT (ROW(part.id, part.m))::text AS old,\n    (part.*)::text AS new\n   FROM part;'
--> ' SELECT (jsonb_each(to_jsonb(item.*))).key AS key,\n    (jsonb_each(to_jsonb(item.*))).value AS value\n   FROM item\n  WHERE (item.id = 1);'
--> ' SELECT item.amount AS qty,\n    maker.label AS name\n   FROM ((item item(id, amount, m_1)\n     JOIN part USING (id))\n     JOIN maker maker(m, label) USING (m));'
--> ' SELECT m,\n    maker.label AS name,\n    's'::size AS size\n   FROM (part\n     FULL JOIN maker maker(m, label) USING (m));'
--> ' SELECT to_json(s.*) AS j\n   FROM ( SELECT item.*::item AS r,\n            ROW(item.*::item, 1) AS w\n           FROM item) s;'
SELECT to_json(s) FROM (SELECT i.*::item AS a, q.*::record AS b FROM item i, (SELECT 1 AS n) q) s;
--> to_json json
--> {"a":{"id":1,"amount":10,"m":7},"b":{"n":1}}
--> {"a":{"id":2,"amount":null,"m":7},"b":{"n":1}}
CREATE VIEW copied AS SELECT 5 AS n INTO other;
--> error 0A000

-- Names that the printed text must keep apart, or must qualify.
CREATE VIEW listed (a, b) AS VALUES (1, 'x'), (2, 'y') ORDER BY column1 DESC LIMIT 1;
CREATE VIEW repeated (a, b) AS SELECT * FROM (SELECT 1 AS n, 2 AS n) s;
CREATE VIEW sorted AS SELECT *, 's'::size FROM maker UNION SELECT 1, 'z', 'l' ORDER BY label LIMIT 1;
CREATE VIEW shadowed AS SELECT -a AS a, a AS b FROM (VALUES (1)) x (a) FULL JOIN (VALUES (2)) y (a) USING (a) ORDER BY 2 LIMIT 1;
CREATE VIEW constants AS SELECT 'item'::regclass::text AS a, 'size'::regtype::text AS b, '{part}'::regclass[]::text AS c;
CREATE VIEW unnamed AS SELECT to_json(s), 's'::size FROM (SELECT 1, 2) s;
CREATE VIEW as_written (j, a, b) AS SELECT to_json(s), * FROM (SELECT 1, 2) s;
CREATE VIEW compared AS SELECT (id, m) < (SELECT 2, 1) AS is_less, (ROW(1, 'a')).f2::text FROM part;
CREATE VIEW framed AS SELECT sum(m) OVER (ORDER BY id RANGE '2' PRECEDING), count(*) OVER (ORDER BY 1 ROWS '1' PRECEDING) FROM part;
CREATE VIEW among AS SELECT 1 = ANY ((SELECT ARRAY[1, 2])::int[]) AS found;
CREATE VIEW hidden AS WITH item AS (SELECT 1) SELECT id FROM public.item;
SELECT pg_get_viewdef(name::regclass) FROM unnest('{repeated,sorted,constants,hidden,framed,among}'::text[]) name;
--> pg_get_viewdef text
--> ' SELECT ('item'::regclass)::text AS a,\n    ('size'::regtype)::text AS b,\n    ('{part}'::regclass[])::text AS c;'
--> ' SELECT (1 = ANY (( SELECT ARRAY[1, 2] AS \"array\")::integer[])) AS found;'
--> ' SELECT maker.code,\n    maker.label,\n    's'::size AS size\n   FROM maker\nUNION\n SELECT 1 AS code,\n    'z'::text AS label,\n    'l'::size AS size\n  ORDER BY 2\n LIMIT 1;'
--> ' SELECT s.n AS a,\n    s.n_1 AS b\n   FROM ( SELECT 1 AS n,\n            2 AS n) s(n, n_1);'
--> ' SELECT sum(part.m) OVER (ORDER BY part.id RANGE '2'::bigint PRECEDING) AS sum,\n    count(*) OVER (ORDER BY 1::integer ROWS '1'::bigint PRECEDING) AS count\n   FROM part;'
--> ' WITH item AS (\n         SELECT 1 AS \"?column?\"\n        )\n SELECT item.id\n   FROM public.item;'
SELECT pg_get_ruledef(oid, true) FROM pg_rewrite WHERE ev_class = 'base'::regclass;
--> pg_get_ruledef text
--> 'CREATE RULE \"_RETURN\" AS\n    ON SELECT TO base DO INSTEAD  SELECT item.id AS number,\n    item.amount\n   FROM item;'
CREATE VIEW span AS SELECT make_interval((1), (1 + 1), 3, hours => (4)) AS a, make_interval() AS b;
CREATE VIEW one_field AS SELECT ROW(ROW(1)) IN (SELECT ROW(1)) AS found;

-- A serial column that becomes an identity column owns two sequences.
CREATE TABLE ticket (id serial);
ALTER TABLE ticket ALTER id DROP DEFAULT;
ALTER TABLE ticket ALTER id ADD GENERATED ALWAYS AS IDENTITY (START 50);
SELECT objid::regclass::text, deptype FROM pg_depend WHERE refobjid = 'ticket'::regclass AND refobjsubid = 1;
--> objid text | deptype "char"
--> ticket_id_seq | a
--> ticket_id_seq1 | i

-- A regclass constant names what the creator's search path has found.
CREATE SCHEMA "Depot";
CREATE TABLE "Depot".crate (stored int PRIMARY KEY);
CREATE TABLE crate (shipped int);
SET search_path = "Depot";
CREATE VIEW public.crate_columns AS SELECT attname FROM pg_attribute WHERE attrelid = 'crate'::regclass AND attnum = 1;
RESET search_path;
SELECT * FROM crate_columns;
--> attname name
--> stored

-- It follows a rename, and keeps its table from being dropped. A view can name itself.
ALTER TABLE "Depot".crate RENAME TO "Tom's box";
CREATE TABLE "Depot".crate (other int);
SELECT *, pg_get_viewdef('crate_columns') FROM crate_columns;
--> attname name | pg_get_viewdef text
--> stored | ' SELECT pg_attribute.attname\n   FROM pg_attribute\n  WHERE ((pg_attribute.attrelid = ('\"Depot\".\"Tom''s box\"'::regclass)::oid) AND (pg_attribute.attnum = 1));'
DROP TABLE "Depot"."Tom's box";
--> error 2BP01
CREATE OR REPLACE VIEW crate_columns AS SELECT attname FROM pg_attribute WHERE attrelid = 'crate_columns'::regclass AND attnum = 1;
DROP TABLE "Depot"."Tom's box";
ALTER VIEW crate_columns RENAME TO own_columns;
SELECT * FROM own_columns;
--> attname name
--> attname
CREATE OR REPLACE VIEW own_columns AS SELECT attname FROM pg_attribute WHERE attname = 'shipped';
SELECT * FROM own_columns;
--> attname name
--> shipped

-- NULL as a row and as an offset.
INSERT INTO crate VALUES (1), (2);
--> INSERT 0 2
SELECT to_jsonb(CASE WHEN shipped > 1 THEN crate END), crate IS DISTINCT FROM NULL AS present FROM crate ORDER BY shipped;
--> to_jsonb jsonb | present boolean
--> NULL | t
--> {"shipped": 2} | t
SELECT shipped FROM crate ORDER BY 1 OFFSET NULL;
--> shipped integer
--> 1
--> 2
