-- PostgreSQL 18
-- IS JSON, the SQL/JSON constructors and query functions, and JSON_TABLE.
CREATE TABLE docs (id int PRIMARY KEY, name text, body jsonb, raw text);
INSERT INTO docs VALUES
  (1, 'a', '{"n": 1.50, "s": "x", "b": true, "z": null, "list": [1, 2], "o": {"k": "v"}, "at": "2026-01-02 03:04:05"}', '{"a": 1, "a": 2}'),
  (2, 'b', '{"n": "7", "list": []}', ' [1] '),
  (3, NULL, NULL, 'no'),
  (4, 'd', '3', '"x"');
--> INSERT 0 4
SELECT id, raw IS JSON, raw IS NOT JSON VALUE, raw IS JSON OBJECT, raw IS JSON ARRAY, raw IS JSON SCALAR,
  raw IS JSON WITH UNIQUE KEYS, raw IS JSON WITHOUT UNIQUE, body IS JSON OBJECT FROM docs;
--> id integer | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> 1 | t | f | t | f | f | f | t | t
--> 2 | t | f | f | t | f | t | t | t
--> 3 | f | t | f | f | f | f | f | NULL
--> 4 | t | f | f | f | t | t | t | f
SELECT '[{"a": {"b": 1}, "b": ":"}, {"a": 1}]' IS JSON WITH UNIQUE, '[{"a": 1, "\u0061": 2}]'::json IS JSON WITH UNIQUE,
  '' IS JSON, NULL IS JSON, '\x7b7d'::bytea IS JSON OBJECT;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | f | NULL | t
SELECT 1 IS JSON;
--> error 42804
-- Constructors.
SELECT JSON_OBJECT(), JSON_OBJECT(RETURNING jsonb), JSON_ARRAY(), JSON_ARRAY(RETURNING text);
--> json_object json | json_object jsonb | json_array json | json_array text
--> {} | {} | [] | []
SELECT JSON_OBJECT('id': id, 'name' VALUE name, 1: true, 'q"': ARRAY[1, 2]) FROM docs;
--> json_object json
--> {"id" : 1, "name" : "a", "1" : true, "q\"" : [1,2]}
--> {"id" : 2, "name" : "b", "1" : true, "q\"" : [1,2]}
--> {"id" : 3, "name" : null, "1" : true, "q\"" : [1,2]}
--> {"id" : 4, "name" : "d", "1" : true, "q\"" : [1,2]}
SELECT JSON_OBJECT('id': id, 'name': name ABSENT ON NULL RETURNING jsonb), JSON_OBJECT('body': body) FROM docs;
--> json_object jsonb | json_object jsonb
--> {"id": 1, "name": "a"} | {"body": {"b": true, "n": 1.50, "o": {"k": "v"}, "s": "x", "z": null, "at": "2026-01-02 03:04:05", "list": [1, 2]}}
--> {"id": 2, "name": "b"} | {"body": {"n": "7", "list": []}}
--> {"id": 3} | {"body": null}
--> {"id": 4, "name": "d"} | {"body": 3}
SELECT JSON_OBJECT('b': '{"x":1}' FORMAT JSON, 'a': '{"x":1}'), JSON_OBJECT('b': '{"x":1}'::jsonb RETURNING json);
--> json_object json | json_object json
--> {"b" : {"x":1}, "a" : "{\"x\":1}"} | {"b" : {"x": 1}}
SELECT JSON_OBJECT('a': JSON_OBJECT('b': 1), 'c': JSON_ARRAY(1, 'x', NULL, ROW(1, 2)) RETURNING text);
--> json_object text
--> {"a" : {"b" : 1}, "c" : [1, "x", {"f1":1,"f2":2}]}
SELECT JSON_OBJECT('a': 1 RETURNING bytea), JSON_OBJECT('a': 1, 'a': 2), JSON_OBJECT('a': 1, 'a': 2 RETURNING jsonb);
--> json_object bytea | json_object json | json_object jsonb
--> \x7b226122203a20317d | {"a" : 1, "a" : 2} | {"a": 2}
SELECT JSON_OBJECT('a': 1 RETURNING varchar(3));
--> error 22001
SELECT JSON_OBJECT('a': 1, 'a': NULL ABSENT ON NULL WITH UNIQUE KEYS);
--> error 22030
SELECT JSON_OBJECT(name: 1) FROM docs WHERE id = 3;
--> error 22004
SELECT JSON_OBJECT(name: 1 RETURNING jsonb) FROM docs WHERE id = 3;
--> error 22023
SELECT JSON_OBJECT(ARRAY[1]: 1);
--> error 22023
SELECT JSON_OBJECT('a': 1, 'b');
--> error 42601
SELECT JSON_OBJECT('a': 'no' FORMAT JSON);
--> error 22P02
SELECT JSON_OBJECT('a': 1 FORMAT JSON);
--> error 42804
SELECT json_object('{a,1,b,2}'), json_object('{a,b}', '{1,2}'), json('{"a":  1}');
--> json_object json | json_object json | json json
--> {"a" : "1", "b" : "2"} | {"a" : "1", "b" : "2"} | {"a":  1}
SELECT JSON_ARRAY(1, NULL, 'x' NULL ON NULL), JSON_ARRAY(NULL, '{"b":1,"a":2}'::jsonb), JSON_ARRAY((SELECT 1), 2);
--> json_array json | json_array jsonb | json_array json
--> [1, null, "x"] | [{"a": 2, "b": 1}] | [1, 2]
SELECT JSON_ARRAY(SELECT name FROM docs ORDER BY id), JSON_ARRAY(SELECT body FROM docs WHERE id > 1 ORDER BY id),
  JSON_ARRAY(VALUES (1), (2) RETURNING jsonb), JSON_ARRAY(SELECT 1 WHERE false);
--> json_array json | json_array jsonb | json_array jsonb | json_array json
--> ["a", "b", "d"] | [{"n": "7", "list": []}, 3] | [1, 2] | NULL
SELECT JSON_ARRAY(SELECT ARRAY[1, 2]), JSON_ARRAY(VALUES (ARRAY[1]), (NULL), (ARRAY[2, 3]) RETURNING jsonb);
--> json_array json | json_array jsonb
--> [[1,2]] | [[1], [2, 3]]
SELECT JSON_ARRAY(SELECT id, name FROM docs);
--> error 42601
SELECT JSON('{"a": 1, "b": 1}' WITH UNIQUE KEYS), JSON_SCALAR(1.50), JSON_SCALAR('x'), JSON_SCALAR(NULL::int), JSON_SCALAR(DATE '2026-01-02');
--> json json | json_scalar json | json_scalar json | json_scalar json | json_scalar json
--> {"a": 1, "b": 1} | 1.50 | "x" | NULL | "2026-01-02"
SELECT JSON('{"a": 1, "a": 1}' WITH UNIQUE KEYS);
--> error 22030
SELECT JSON_SERIALIZE('{"a" :1}'), JSON_SERIALIZE('[1]'::json RETURNING bytea), JSON_SERIALIZE('1' RETURNING varchar(5));
--> json_serialize text | json_serialize bytea | json_serialize character varying(5)
--> {"a" :1} | \x5b315d | 1
SELECT JSON_SERIALIZE('[1]' RETURNING int);
--> error 42804
SELECT JSON_ARRAYAGG(name ORDER BY id DESC), JSON_ARRAYAGG(name ORDER BY id NULL ON NULL RETURNING jsonb),
  JSON_ARRAYAGG(body ORDER BY id) FILTER (WHERE id > 1), JSON_ARRAYAGG('x'), JSON_ARRAYAGG(ROW(id) ORDER BY id) FROM docs;
--> json_arrayagg json | json_arrayagg jsonb | json_arrayagg jsonb | json_arrayagg json | json_arrayagg json
--> ["d", "b", "a"] | ["a", "b", null, "d"] | [{"n": "7", "list": []}, 3] | ["x", "x", "x", "x"] | '[{\"f1\":1}, \n {\"f1\":2}, \n {\"f1\":3}, \n {\"f1\":4}]'
SELECT JSON_OBJECTAGG(id: name), JSON_OBJECTAGG(id VALUE name ABSENT ON NULL RETURNING jsonb), JSON_OBJECTAGG(id: body) FILTER (WHERE id > 1),
  JSON_OBJECTAGG(id: raw FORMAT JSON RETURNING text) FILTER (WHERE id <> 3) FROM (SELECT * FROM docs ORDER BY id) d;
--> json_objectagg json | json_objectagg jsonb | json_objectagg jsonb | json_objectagg text
--> { "1" : "a", "2" : "b", "3" : null, "4" : "d" } | {"1": "a", "2": "b", "4": "d"} | {"2": {"n": "7", "list": []}, "3": null, "4": 3} | { "1" : {"a": 1, "a": 2}, "2" :  [1] , "4" : "x" }
SELECT JSON_ARRAYAGG(name), JSON_OBJECTAGG(id: name ABSENT ON NULL), json_agg_strict(name), jsonb_object_agg_strict(id, name) FROM docs WHERE id = 3;
--> json_arrayagg json | json_objectagg json | json_agg_strict json | jsonb_object_agg_strict jsonb
--> [] | {  } | [] | {}
SELECT JSON_ARRAYAGG(name), JSON_OBJECTAGG(id: name) FROM docs WHERE false;
--> json_arrayagg json | json_objectagg json
--> NULL | NULL
SELECT JSON_OBJECTAGG(id % 2: name WITH UNIQUE KEYS) FROM docs;
--> error 22030
SELECT JSON_OBJECTAGG(name: id) FROM docs;
--> error 22004
SELECT id, JSON_ARRAYAGG(name) OVER (ORDER BY id), JSON_OBJECTAGG(id: name ABSENT ON NULL) OVER (ORDER BY id ROWS 1 PRECEDING) FROM docs ORDER BY id;
--> id integer | json_arrayagg json | json_objectagg json
--> 1 | ["a"] | { "1" : "a" }
--> 2 | ["a", "b"] | { "1" : "a", "2" : "b" }
--> 3 | ["a", "b"] | { "2" : "b" }
--> 4 | ["a", "b", "d"] | { "4" : "d" }
SET TimeZone = 'Asia/Tokyo';
SELECT JSON_OBJECT('at': TIMESTAMPTZ '2026-01-01 00:00Z'), JSON_ARRAYAGG(TIMESTAMPTZ '2026-01-01 00:00Z'), JSON_ARRAY(SELECT TIMESTAMPTZ '2026-01-01 00:00Z');
--> json_object json | json_arrayagg json | json_array json
--> {"at" : "2026-01-01T09:00:00+09:00"} | ["2026-01-01T09:00:00+09:00"] | ["2026-01-01T09:00:00+09:00"]
SELECT JSON_VALUE(body, '$.at' RETURNING timestamptz) FROM docs WHERE id = 1;
--> json_value timestamp with time zone
--> 2026-01-02 03:04:05+09
RESET TimeZone;
-- Query functions.
SELECT id, JSON_EXISTS(body, '$.list[*] ? (@ > $min)' PASSING 1 AS min), JSON_EXISTS(body, 'strict $.s'),
  JSON_EXISTS(body, 'strict $.s' UNKNOWN ON ERROR), JSON_EXISTS(body, 'strict $.s' TRUE ON ERROR) FROM docs WHERE id <> 3;
--> id integer | json_exists boolean | json_exists boolean | json_exists boolean | json_exists boolean
--> 1 | t | t | t | t
--> 2 | f | f | NULL | t
--> 4 | f | f | NULL | t
SELECT JSON_EXISTS(body, 'strict $.s' ERROR ON ERROR) FROM docs WHERE id = 2;
--> error 2203A
SELECT JSON_EXISTS('{}', '$' NULL ON ERROR);
--> error 42601
SELECT JSON_EXISTS('1', '$x');
--> error 42704
SELECT JSON_EXISTS('no', '$');
--> error 22P02
SELECT id, JSON_VALUE(body, '$.n'), JSON_VALUE(body, '$.n' RETURNING int), JSON_VALUE(body, '$.n' RETURNING numeric(4, 1)),
  JSON_VALUE(body, '$.s' RETURNING jsonb), JSON_VALUE(body, '$.b'), JSON_VALUE(body, '$.b' RETURNING boolean),
  JSON_VALUE(body, '$.z' DEFAULT 'empty' ON EMPTY), JSON_VALUE(body, '$.list' DEFAULT 'e' ON EMPTY DEFAULT 'bad' ON ERROR),
  JSON_VALUE(body, '$.at' RETURNING date), JSON_VALUE(body, '$.at' RETURNING varchar(3) DEFAULT '-' ON ERROR) FROM docs WHERE id <> 3;
--> id integer | json_value text | json_value integer | json_value numeric(4,1) | json_value jsonb | json_value text | json_value boolean | json_value text | json_value text | json_value date | json_value character varying(3)
--> 1 | 1.50 | NULL | 1.5 | "x" | t | t | NULL | bad | 2026-01-02 | -
--> 2 | 7 | 7 | 7.0 | NULL | NULL | NULL | empty | bad | NULL | NULL
--> 4 | NULL | NULL | NULL | NULL | NULL | NULL | empty | e | NULL | NULL
SELECT JSON_VALUE(body, '$.z' DEFAULT 'empty' ON EMPTY), JSON_EXISTS(body, '$') FROM docs WHERE id = 3;
--> json_value text | json_exists boolean
--> NULL | NULL
SELECT JSON_VALUE('{"a": [1, 2]}', '$.a' ERROR ON ERROR);
--> error 2203F
SELECT JSON_VALUE('{"a": [1, 2]}', '$.a[*]' ERROR ON ERROR);
--> error 22034
SELECT JSON_VALUE('{"a": "x"}', '$.a' RETURNING int ERROR ON ERROR);
--> error 22P02
SELECT JSON_VALUE('{}', '$.a' ERROR ON EMPTY);
--> error 22035
SELECT JSON_VALUE('{}', '$.a' ERROR ON ERROR), JSON_VALUE('{}', NULL), JSON_VALUE('1', '$ + $a' PASSING 1 AS a, 5 AS a RETURNING int);
--> json_value text | json_value text | json_value integer
--> NULL | NULL | 2
SELECT JSON_VALUE('{}', '$.a' EMPTY ON ERROR);
--> error 42601
SELECT JSON_VALUE(body, '$.a' DEFAULT name ON EMPTY) FROM docs;
--> error 42804
SELECT JSON_VALUE('{"a": 1, "b": 2}'::json, '$.' || name), JSON_VALUE(raw FORMAT JSON, '$[0]') FROM docs WHERE id < 3;
--> json_value text | json_value text
--> 1 | NULL
--> 2 | 1
SELECT id, JSON_QUERY(body, '$.o'), JSON_QUERY(body, '$.list[*]'), JSON_QUERY(body, '$.list[*]' WITH WRAPPER),
  JSON_QUERY(body, '$.n' WITH CONDITIONAL ARRAY WRAPPER), JSON_QUERY(body, '$.z' RETURNING text), JSON_QUERY(body, '$.s' RETURNING text),
  JSON_QUERY(body, '$.s' RETURNING text OMIT QUOTES), JSON_QUERY(body, '$.n' OMIT QUOTES ON SCALAR STRING),
  JSON_QUERY(body, '$.s' OMIT QUOTES EMPTY ARRAY ON EMPTY EMPTY OBJECT ON ERROR), JSON_QUERY(body, '$.list' RETURNING int[]),
  JSON_QUERY(body, '$.z' RETURNING json), JSON_QUERY(body, '$.n' RETURNING int) FROM docs;
--> id integer | json_query jsonb | json_query jsonb | json_query jsonb | json_query jsonb | json_query text | json_query text | json_query text | json_query jsonb | json_query jsonb | json_query integer[] | json_query json | json_query integer
--> 1 | {"k": "v"} | NULL | [1, 2] | 1.50 | null | "x" | x | 1.50 | {} | {1,2} | null | NULL
--> 2 | NULL | NULL | NULL | "7" | NULL | NULL | NULL | 7 | [] | {} | NULL | NULL
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
--> 4 | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | [] | NULL | NULL | NULL
SELECT JSON_QUERY('[1, 2]', '$[*]' ERROR ON ERROR);
--> error 22034
SELECT JSON_QUERY('[1]', '$' WITH WRAPPER OMIT QUOTES);
--> error 42601
SELECT JSON_QUERY('"{1,2}"', '$' RETURNING int[] OMIT QUOTES), JSON_QUERY('"{1,2}"', '$' RETURNING int[]), JSON_QUERY('[1]', '$' RETURNING bytea);
--> json_query integer[] | json_query integer[] | json_query bytea
--> {1,2} | NULL | \x5b315d
CREATE TYPE pair AS (k text, n int);
CREATE DOMAIN positive AS int NOT NULL CHECK (VALUE > 0);
SELECT JSON_QUERY('{"k": "v", "n": 1}', '$' RETURNING pair), JSON_QUERY('{"n": "x"}', '$' RETURNING pair);
--> json_query user-defined | json_query user-defined
--> (v,1) | NULL
SELECT JSON_VALUE('1', '$' RETURNING positive), JSON_VALUE('0', '$' RETURNING positive DEFAULT 9 ON ERROR);
--> json_value integer | json_value integer
--> 1 | 9
SELECT JSON_VALUE('0', '$' RETURNING positive);
--> error 42804
SELECT JSON_VALUE(body, '$.n'), count(*) FROM docs GROUP BY JSON_VALUE(body, '$.n');
--> json_value text | count bigint
--> 1.50 | 1
--> 7 | 1
--> NULL | 2
-- JSON_TABLE.
SELECT id, t.* FROM docs, JSON_TABLE(body, '$' COLUMNS (n numeric, s text DEFAULT 'none' ON EMPTY, has boolean EXISTS PATH '$.o',
  one int EXISTS PATH '$.o', NESTED PATH '$.list[*]' COLUMNS (i FOR ORDINALITY, item int PATH '$'), o jsonb, list int[],
  quoted text FORMAT JSON PATH '$.s', wrapped json PATH '$.list[*]' WITH WRAPPER)) t;
--> id integer | n numeric | s text | has boolean | one integer | o jsonb | list integer[] | quoted text | wrapped json | i integer | item integer
--> 1 | 1.50 | x | t | 1 | {"k": "v"} | {1,2} | "x" | [1, 2] | 1 | 1
--> 1 | 1.50 | x | t | 1 | {"k": "v"} | {1,2} | "x" | [1, 2] | 2 | 2
--> 2 | 7 | none | f | 0 | NULL | {} | NULL | NULL | NULL | NULL
--> 4 | NULL | none | f | 0 | NULL | NULL | NULL | NULL | NULL | NULL
SELECT * FROM JSON_TABLE('[{"a": [1, 2], "b": [{"c": ["x", "y"]}, {}]}, {"a": [3]}, {}]', '$[*]' AS root COLUMNS (n FOR ORDINALITY,
  NESTED '$.a[*] ? (@ >= $min)' AS first COLUMNS (a int PATH '$'),
  NESTED '$.b[*]' COLUMNS (m FOR ORDINALITY, NESTED '$.c[*]' COLUMNS (c text PATH '$'))) ERROR ON ERROR);
--> error 42704
SELECT * FROM JSON_TABLE('[{"a": [1, 2], "b": [{"c": ["x", "y"]}, {}]}, {"a": [3]}, {}]', '$[*]' PASSING 2 AS min COLUMNS (n FOR ORDINALITY,
  NESTED '$.a[*] ? (@ >= $min)' AS first COLUMNS (a int PATH '$'),
  NESTED '$.b[*]' COLUMNS (m FOR ORDINALITY, NESTED '$.c[*]' COLUMNS (c text PATH '$'))));
--> n integer | a integer | m integer | c text
--> 1 | 2 | NULL | NULL
--> 1 | NULL | 1 | x
--> 1 | NULL | 1 | y
--> 1 | NULL | 2 | NULL
--> 2 | 3 | NULL | NULL
--> 3 | NULL | NULL | NULL
SELECT id, x FROM docs LEFT JOIN JSON_TABLE(body, 'strict $.list[*]' COLUMNS (v int PATH '$')) AS t(x) ON true;
--> id integer | x integer
--> 1 | 1
--> 1 | 2
--> 2 | NULL
--> 3 | NULL
--> 4 | NULL
SELECT json_table.a FROM JSON_TABLE('{"a": "x"}', '$' COLUMNS (a int) ERROR ON ERROR);
--> a integer
--> NULL
SELECT * FROM JSON_TABLE('{}', 'strict $.a' COLUMNS (a int) ERROR ON ERROR);
--> error 2203A
SELECT * FROM JSON_TABLE('{"a": "x"}', '$' COLUMNS (a int ERROR ON ERROR));
--> error 22P02
SELECT * FROM JSON_TABLE('{}', '$' COLUMNS (a int, NESTED '$' COLUMNS (a int)));
--> error 42712
SELECT * FROM JSON_TABLE('{}', '$' COLUMNS (a int EMPTY ON ERROR));
--> error 42601
SELECT * FROM JSON_TABLE('{}', '$' || '' COLUMNS (a int));
--> error 0A000
SELECT * FROM JSON_TABLE('{"k": "v"}', '$' COLUMNS (p pair PATH '$'));
--> p user-defined
--> (v,)
SELECT JSON_TABLE('{}', '$' COLUMNS (a int));
--> error 42601
-- In writes and definitions.
CREATE TYPE size AS ENUM ('s', 'm');
CREATE TABLE events (id int PRIMARY KEY, raw text CHECK (raw IS JSON OBJECT WITH UNIQUE KEYS), body jsonb DEFAULT JSON_OBJECT('v': 1 RETURNING jsonb),
  v int GENERATED ALWAYS AS (JSON_VALUE(body, '$.v' RETURNING int DEFAULT 0 ON EMPTY)) STORED,
  CONSTRAINT sized CHECK (JSON_VALUE(body, '$.size' RETURNING size DEFAULT 's' ON EMPTY) IS NOT NULL));
CREATE UNIQUE INDEX by_key ON events (JSON_VALUE(body, '$.key')) WHERE JSON_EXISTS(body, '$.key');
ALTER TYPE size RENAME TO fit;
ALTER TABLE events RENAME body TO payload;
INSERT INTO events (id, raw) VALUES (1, '{}') RETURNING v, JSON_OBJECT('id': id);
--> v integer | json_object json
--> 1 | {"id" : 1}
INSERT INTO events (id, raw) VALUES (2, '[]');
--> error 23514
INSERT INTO events (id, payload) VALUES (2, '{"size": "xl"}');
--> error 23514
INSERT INTO events (id, payload) VALUES (2, '{"key": "k"}');
--> INSERT 0 1
UPDATE events SET payload = JSON_OBJECT('key': 'k', 'v': id RETURNING jsonb) WHERE id = 1;
--> error 23505
SELECT id, v FROM events WHERE JSON_VALUE(payload, '$.key') = 'k' AND JSON_EXISTS(payload, '$.key');
--> id integer | v integer
--> 2 | 0
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'events'::regclass AND contype = 'c';
--> pg_get_constraintdef text
--> CHECK ((JSON_VALUE(payload, '$."size"' RETURNING fit DEFAULT 's'::fit ON EMPTY) IS NOT NULL))
--> CHECK ((raw IS JSON OBJECT WITH UNIQUE KEYS))
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'events'::regclass;
--> pg_get_expr text
--> JSON_OBJECT('v' : 1 RETURNING jsonb)
--> JSON_VALUE(payload, '$."v"' RETURNING integer DEFAULT 0 ON EMPTY)
SELECT pg_get_indexdef('by_key'::regclass);
--> pg_get_indexdef text
--> CREATE UNIQUE INDEX by_key ON public.events USING btree (JSON_VALUE(payload, '$."key"' RETURNING text)) WHERE JSON_EXISTS(payload, '$."key"')
CREATE VIEW built AS SELECT JSON_OBJECT('a': name, 'b': raw FORMAT JSON ABSENT ON NULL WITH UNIQUE KEYS) AS o, JSON_ARRAY(id, 'x' NULL ON NULL RETURNING text) AS a,
  raw IS NOT JSON ARRAY AS i, JSON_SCALAR(id) AS s, JSON_SERIALIZE(raw::json) AS t,
  JSON_QUERY(body, '$.list[$i]' PASSING id AS i WITH WRAPPER EMPTY ON EMPTY) AS q FROM docs WHERE id < 3;
CREATE VIEW grouped AS SELECT JSON_ARRAYAGG(name ORDER BY id DESC) FILTER (WHERE id > 1) AS a, JSON_OBJECTAGG(id: name ABSENT ON NULL RETURNING jsonb) AS o FROM docs;
SELECT * FROM built, grouped;
--> o json | a text | i boolean | s json | t text | q jsonb | a json | o jsonb
--> {"a" : "a", "b" : {"a": 1, "a": 2}} | [1, "x"] | t | 1 | {"a": 1, "a": 2} | [2] | ["d", "b"] | {"1": "a", "2": "b", "4": "d"}
--> {"a" : "b", "b" :  [1] } | [2, "x"] | f | 2 | ' [1] ' | [] | ["d", "b"] | {"1": "a", "2": "b", "4": "d"}
SELECT pg_get_viewdef('built'), pg_get_viewdef('grouped');
--> pg_get_viewdef text | pg_get_viewdef text
--> ' SELECT JSON_OBJECT('a' : name, 'b' : raw FORMAT JSON ABSENT ON NULL WITH UNIQUE KEYS RETURNING json) AS o,\n    JSON_ARRAY(id, 'x'::text NULL ON NULL RETURNING text) AS a,\n    (NOT (raw IS JSON ARRAY)) AS i,\n    JSON_SCALAR(id) AS s,\n    JSON_SERIALIZE((raw)::json RETURNING text) AS t,\n    JSON_QUERY(body, '$.\"list\"[$\"i\"]' PASSING id AS i RETURNING jsonb WITH UNCONDITIONAL WRAPPER KEEP QUOTES EMPTY ARRAY ON EMPTY) AS q\n   FROM docs\n  WHERE (id < 3);' | ' SELECT JSON_ARRAYAGG(name ORDER BY id DESC RETURNING json) FILTER (WHERE (id > 1)) AS a,\n    JSON_OBJECTAGG(id : name ABSENT ON NULL RETURNING jsonb) AS o\n   FROM docs;'
CREATE VIEW items AS SELECT id, item FROM docs, JSON_TABLE(body, '$.list[*]' COLUMNS (item positive PATH '$'));
ALTER TABLE docs RENAME body TO content;
SELECT * FROM items;
--> id integer | item integer
--> 1 | 1
--> 1 | 2
DROP DOMAIN positive;
--> error 2BP01
CREATE FUNCTION field_of(doc jsonb, key text) RETURNS text LANGUAGE plpgsql AS $$
BEGIN RETURN JSON_VALUE(JSON_OBJECT(key: doc), '$.*.a' DEFAULT 'none' ON EMPTY); END $$;
SELECT field_of('{"a": 1}', 'k'), field_of('{}', 'k');
--> field_of text | field_of text
--> 1 | none
-- Small functions.
SELECT uuid_extract_version(uuidv7()), uuid_extract_version(uuidv4()), uuid_extract_version('00000000-0000-0000-0000-000000000000'),
  uuid_extract_timestamp('017f22e2-79b0-7cc3-98c4-dc0c0c07398f'), uuid_extract_timestamp('c232ab00-9414-11ec-b3c8-9f6bdeced846'),
  uuid_extract_timestamp(uuidv4()), any_value(1);
--> uuid_extract_version smallint | uuid_extract_version smallint | uuid_extract_version smallint | uuid_extract_timestamp timestamp with time zone | uuid_extract_timestamp timestamp with time zone | uuid_extract_timestamp timestamp with time zone | any_value integer
--> 7 | 4 | NULL | 2022-02-22 19:22:22+00 | 2022-02-22 19:22:22+00 | NULL | 1
SELECT to_bin(5), to_bin(-1), to_oct(8::bigint), to_oct(-1::bigint), random(3, 3), random(3::bigint, 3);
--> to_bin text | to_bin text | to_oct text | to_oct text | random integer | random bigint
--> 101 | 11111111111111111111111111111111 | 10 | 1777777777777777777777 | 3 | 3
SELECT min(r), max(r) FROM (SELECT random(-1, 1) AS r FROM generate_series(1, 200)) t;
--> min integer | max integer
--> -1 | 1
SELECT random(2, 1);
--> error 22023
