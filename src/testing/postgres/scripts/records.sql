-- Records: constructors, fields, text output and comparison.
SELECT ROW(1, 'a b', NULL, '', 'q"\'), (1, ROW(2, 'x y'), ARRAY[1, 2]), ROW(), ARRAY[ROW(1, 'a')], ROW(true)::text;
--> row record | row record | row record | array record[] | row text
--> (1,"a b",,"","q""\\") | (1,"(2,""x y"")","{1,2}") | () | {"(1,a)"} | (t)
SELECT (ROW(1, 'a'::text)).f2, (r).f1, (r).* FROM (SELECT ROW(1, 2.5) r) t;
--> f2 text | f1 integer | f1 integer | f2 numeric
--> a | 1 | 1 | 2.5
SELECT (ROW(1)).f2;
--> error 42703
SELECT (1).f1;
--> error 42809
SELECT a = b, a < b, a IS NULL, b IS NOT NULL, a IS DISTINCT FROM b FROM (VALUES (ROW(1, NULL::int), ROW(1, NULL::int)), (ROW(NULL::int, NULL::int), ROW(1, 2))) t (a, b);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> f | f | t | t | t
--> t | f | f | f | f
SELECT ROW(1, NULL) = ROW(1, NULL), (1, 2) < (1, 3), ROW(NULL, NULL) IS NULL, ROW(1, NULL) IS NOT NULL, (1, 2) IN ((1, 2), (3, 4));
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> NULL | t | t | f | t
SELECT a = b FROM (SELECT ROW(1) a, ROW('x'::text) b) t;
--> refused
SELECT ROW(1) UNION ALL SELECT ROW(1, 2);
--> refused
SELECT ROW(1) UNION SELECT ROW(1);
--> row record
--> (1)
SELECT count(DISTINCT (x, y)) FROM (VALUES (1, 1.0), (1, 1.00), (2, NULL)) t (x, y);
--> count bigint
--> 2
SELECT '(1)'::record;
--> error 0A000

-- Whole rows.
CREATE TABLE pets (id int PRIMARY KEY, "Name" text);
INSERT INTO pets VALUES (1, 'Rex'), (2, NULL);
--> INSERT 0 2
SELECT p::text, (p).id, (p.*)::text, ROW(p.*, 0), p IS NOT NULL, row_to_json(p), to_jsonb(p.*) FROM pets p;
--> p text | id integer | p text | row record | ?column? boolean | row_to_json json | to_jsonb jsonb
--> (1,Rex) | 1 | (1,Rex) | (1,Rex,0) | t | {"id":1,"Name":"Rex"} | {"id": 1, "Name": "Rex"}
--> (2,) | 2 | (2,) | (2,,0) | f | {"id":2,"Name":null} | {"id": 2, "Name": null}
SELECT g, to_json(p), p IS NULL, (p)."Name" FROM generate_series(2, 3) g LEFT JOIN pets p ON id = g;
--> g integer | to_json json | ?column? boolean | Name text
--> 2 | {"id":2,"Name":null} | f | NULL
--> 3 | NULL | t | NULL
SELECT count(p), count(p.*), json_agg(p ORDER BY g), jsonb_agg(p ORDER BY g) FROM generate_series(1, 3) g LEFT JOIN pets p ON id = g;
--> count bigint | count bigint | json_agg json | jsonb_agg jsonb
--> 2 | 2 | '[{\"id\":1,\"Name\":\"Rex\"}, \n {\"id\":2,\"Name\":null}, null]' | [{"id": 1, "Name": "Rex"}, {"id": 2, "Name": null}, null]
SELECT t FROM (SELECT 2 a UNION ALL SELECT 1) t ORDER BY t;
--> t record
--> (1)
--> (2)
SELECT (r).* FROM (SELECT unnest(array_agg(p)) r FROM pets p) t;
--> id integer | Name text
--> 1 | Rex
--> 2 | NULL
SELECT json_each('{"a":1}'), (jsonb_each_text('{"b":2}')).*;
--> json_each record | key text | value text
--> (a,1) | b | 2
UPDATE pets SET "Name" = 'Tom' WHERE id = 2 RETURNING to_jsonb(pets), row_to_json(pets.*);
--> to_jsonb jsonb | row_to_json json
--> {"id": 2, "Name": "Tom"} | {"id":2,"Name":"Tom"}
SELECT r, r::text, row_to_json(r), to_jsonb(ARRAY[r]), concat(r) FROM (SELECT 'pg_type'::regclass AS c, 23 AS n) r;
--> r record | r text | row_to_json json | to_jsonb jsonb | concat text
--> (pg_type,23) | (pg_type,23) | {"c":"pg_type","n":23} | [{"c": "pg_type", "n": 23}] | (pg_type,23)
CREATE VIEW named AS SELECT row_to_json(ROW(23::regtype)) AS j;
DO $$ BEGIN EXECUTE 'CREATE VIEW named_again AS ' || pg_get_viewdef('named'); END $$;
TABLE named_again;
--> j json
--> {"f1":"integer"}
