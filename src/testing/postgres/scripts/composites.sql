-- F10: composite types, and the row types of tables and views.
CREATE TYPE shade AS ENUM ('dark', 'light');
CREATE TYPE spot AS (x int, label varchar(4), price numeric(6,2));
CREATE TYPE route AS (start spot, stops spot[], tone shade, seen timestamptz, extra jsonb);
CREATE TYPE nothing AS ();
CREATE TABLE item (id int PRIMARY KEY, name text, added date);
INSERT INTO item VALUES (1, 'a "b"', '2020-01-02'), (2, NULL, NULL);
--> INSERT 0 2
CREATE TYPE spot AS (a int);
--> error 42710
CREATE TYPE item AS (a int);
--> error 42710
CREATE TYPE twice AS (a int, a text);
--> error 42701
CREATE TYPE vague AS (a record);
--> error 42P16
SELECT '(1,ab,2.5)'::spot, ' (,"",) '::spot, '(1,"a""\\",1)'::spot, '()'::nothing;
--> spot user-defined | spot user-defined | spot user-defined | nothing user-defined
--> (1,ab,2.50) | (,"",) | (1,"a""\\",1.00) | ()
SELECT '(1,abcde,1)'::spot;
--> error 22001
SELECT '(1,a)'::spot;
--> error 22P02
SELECT '(1,a,1,2)'::spot;
--> error 22P02
SELECT '(1,"a,1)'::spot;
--> error 22P02
SELECT '(1,a,1) x'::spot;
--> error 22P02
SELECT ROW(1.6, 'abcdef', '3')::spot, (ROW(NULL, NULL, NULL)::spot) IS NULL, (NULL::spot).x;
--> row user-defined | ?column? boolean | x integer
--> (2,abcd,3.00) | t | NULL
SELECT ROW(1, 'a')::spot;
--> error 42846
SELECT ROW(now(), 'a', 1)::spot;
--> error 42846
SELECT ROW(ROW(1, 'a', 2), ARRAY[ROW(2, 'b c', 3)::spot], 'dark', '2020-01-01 10:00+02', '{"a": 1}')::route;
--> row user-defined
--> ("(1,a,2.00)","{""(2,\\""b c\\"",3.00)""}",dark,"2020-01-01 08:00:00+00","{""a"": 1}")
SELECT ('("(1,a,2)","{""(2,b,3)""}",light,,)'::route).stops[1].price;
--> price numeric(6,2)
--> 3.00
SELECT '{"(1,a,1)",NULL}'::spot[], ARRAY[ROW(1, 'a', 1)]::spot[], '{dark}'::_shade, '{}'::_item;
--> spot user-defined | array user-defined | _shade user-defined | _item user-defined
--> {"(1,a,1.00)",NULL} | {"(1,a,1.00)"} | {dark} | {}
SELECT pg_typeof(i), pg_typeof(ARRAY[i]), pg_typeof(ROW(i.*)), pg_typeof(NULL::route) FROM item i WHERE id = 1;
--> pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype
--> item | item[] | record | route
SELECT i::text::item = i, to_json(s::item) FROM item i, LATERAL (SELECT i.id + 0.2, 'z'::text, i.added) s ORDER BY id;
--> ?column? boolean | to_json json
--> t | {"id":1,"name":"z","added":"2020-01-02"}
--> t | {"id":2,"name":"z","added":null}
SELECT id FROM item WHERE item = '(2,,)'::item;
--> id integer
--> 2
SELECT to_json(CASE WHEN id = 1 THEN item ELSE ROW(0, 'none', NULL)::item END) FROM item ORDER BY id;
--> to_json json
--> {"id":1,"name":"a \"b\"","added":"2020-01-02"}
--> {"id":0,"name":"none","added":null}
SELECT array_agg(item ORDER BY id DESC) || ROW(3, 'c', NULL)::item FROM item;
--> ?column? user-defined
--> {"(2,,)","(1,\"a \"\"b\"\"\",2020-01-02)","(3,c,)"}
SELECT * FROM unnest('{"(1,a,1)","(2,b,2)"}'::spot[]);
--> x integer | label character varying(4) | price numeric(6,2)
--> 1 | a | 1.00
--> 2 | b | 2.00
UPDATE item SET name = name WHERE id = 2 RETURNING item, pg_typeof(item);
--> item user-defined | pg_typeof regtype
--> (2,,) | item
PREPARE by_row(item) AS SELECT ($1).name;
EXECUTE by_row('(5,five,)');
--> name text
--> five
SELECT json_populate_record(NULL::item, '{"id": "7", "added": "2021-03-04", "other": 1}');
--> json_populate_record user-defined
--> (7,,2021-03-04)
SELECT jsonb_populate_record(item, '{"name": null}'), jsonb_populate_record(item, NULL) FROM item WHERE id = 1;
--> jsonb_populate_record user-defined | jsonb_populate_record user-defined
--> (1,,2020-01-02) | (1,"a ""b""",2020-01-02)
SELECT * FROM jsonb_populate_record(NULL::route, '{"start": {"x": 1, "price": 1}, "stops": [{"x": 2}, "(3,c,)"], "extra": "s"}');
--> start user-defined | stops user-defined | tone user-defined | seen timestamp with time zone | extra jsonb
--> (1,,1.00) | {"(2,,)","(3,c,)"} | NULL | NULL | "s"
SELECT * FROM json_populate_recordset(ROW(0, 'base', 1)::spot, '[{"x": 1}, {"label": "b"}]');
--> x integer | label character varying(4) | price numeric(6,2)
--> 0 | b | 1.00
--> 1 | base | 1.00
SELECT * FROM json_populate_record(NULL::record, '{"a": 1}') AS r (a int, b text);
--> a integer | b text
--> 1 | NULL
SELECT * FROM jsonb_populate_recordset(NULL::record, '[{"a": 1}]') AS r (a int, b text);
--> a integer | b text
--> 1 | NULL
SELECT * FROM json_to_record('{"s": {"x": 1}}') AS r (s spot);
--> s user-defined
--> (1,,)
SELECT json_populate_record(NULL::spot, '[1]');
--> error 22023
SELECT json_populate_record(NULL::spot, '{"label": "too long"}');
--> error 22001
CREATE VIEW whole AS SELECT item, ROW(id, 'p', 1.5)::spot AS spot FROM item;
ALTER TABLE item ADD COLUMN stock int DEFAULT 3;
CREATE VIEW typed AS SELECT NULL::item AS nothing, '(1,a,1)'::spot AS constant;
SELECT whole, (item).stock, pg_typeof(whole) FROM whole ORDER BY 1;
--> whole user-defined | stock integer | pg_typeof regtype
--> ("(1,""a """"b"""""",2020-01-02,3)","(1,p,1.50)") | 3 | whole
--> ("(2,,,3)","(2,p,1.50)") | 3 | whole
SELECT pg_get_viewdef('whole');
--> pg_get_viewdef text
--> ' SELECT item.*::item AS item,\n    ROW(item.id, 'p'::character varying(4), 1.5::numeric(6,2))::spot AS spot\n   FROM item;'
SELECT 'whole'::regtype, '_whole'::regtype, 'item[]'::regtype, 'spot[]'::regtype;
--> regtype regtype | regtype regtype | regtype regtype | regtype regtype
--> whole | whole[] | item[] | spot[]
DROP TYPE item;
--> error 2BP01
DROP TYPE spot;
--> error 2BP01
DROP VIEW whole, typed;
ALTER TYPE spot ADD ATTRIBUTE way route;
--> error 42P16
ALTER TYPE spot ADD ATTRIBUTE thing item, DROP ATTRIBUTE price, ALTER ATTRIBUTE x TYPE text;
ALTER TYPE spot RENAME ATTRIBUTE x TO y;
ALTER TYPE spot DROP ATTRIBUTE missing;
--> error 42703
ALTER TYPE spot RENAME TO place;
ALTER TYPE shade RENAME VALUE 'dark' TO 'black';
SELECT to_json(json_populate_record(NULL::route, '{"start": {"y": 1, "thing": {}}, "tone": "black"}'));
--> to_json json
--> {"start":{"y":"1","label":null,"thing":{"id":null,"name":null,"added":null,"stock":null}},"stops":null,"tone":"black","seen":null,"extra":null}
COMMENT ON TYPE route IS 'A way';
COMMENT ON COLUMN route.tone IS 'Its color';
SELECT attname, format_type(atttypid, atttypmod), col_description(attrelid, attnum), obj_description(t.oid, 'pg_type'), relkind FROM pg_type t JOIN pg_class c ON c.oid = typrelid AND reltype = t.oid JOIN pg_attribute ON attrelid = c.oid WHERE typname = 'route' ORDER BY attnum;
--> attname name | format_type text | col_description text | obj_description text | relkind "char"
--> start | place | NULL | A way | c
--> stops | place[] | NULL | A way | c
--> tone | shade | Its color | A way | c
--> seen | timestamp with time zone | NULL | A way | c
--> extra | jsonb | NULL | A way | c
SELECT attribute_name, data_type, attribute_udt_name FROM information_schema.attributes WHERE udt_name = 'route' ORDER BY ordinal_position;
--> attribute_name name | data_type character varying | attribute_udt_name name
--> start | USER-DEFINED | place
--> stops | ARRAY | _place
--> tone | USER-DEFINED | shade
--> seen | timestamp with time zone | timestamptz
--> extra | jsonb | jsonb
SELECT typname, typtype, typelem::regtype FROM pg_type WHERE oid = 'item[]'::regtype;
--> typname name | typtype "char" | typelem regtype
--> _item | b | item
DROP TABLE item;
--> error 2BP01
DROP TABLE item CASCADE;
SELECT to_json('(a,b)'::place);
--> to_json json
--> {"y":"a","label":"b"}
BEGIN;
CREATE TYPE brief AS (a int);
SELECT '(1)'::brief;
--> brief user-defined
--> (1)
ROLLBACK;
SELECT '(1)'::brief;
--> error 42704
CREATE VIEW fields AS SELECT (NULL::place).*;
ALTER TYPE place RENAME ATTRIBUTE y TO z;
CREATE TABLE part (id int);
CREATE VIEW no_part AS SELECT NULL::part AS nothing;
-- Newer minor versions refuse this, because the view has a constant of the row type.
ALTER TABLE part ADD COLUMN stock int DEFAULT 3;
CREATE TABLE checked (a int CHECK (checked IS NOT NULL));
--> refused
