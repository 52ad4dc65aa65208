-- P4: json keeps its text, and jsonb has a canonical one.
SELECT ' {"b":1,  "a":2,"b":3} '::json, ' {"bb":1, "c":[ ], "é":{}, "a":2,"bb":3} '::jsonb, '"\u00e9\/\n\u001f\ud83d\ude00"'::jsonb;
--> json json | jsonb jsonb | jsonb jsonb
--> ' {\"b\":1,  \"a\":2,\"b\":3} ' | {"a": 2, "c": [], "bb": 3, "é": {}} | "é/\n\u001f😀"
SELECT '[1e2, 1.50, -0, -0.0, 0.10e1, 1E-3, 12.5e-1, 0e5, 0.00e1, 123456789012345678901234567890.1]'::jsonb;
--> jsonb jsonb
--> [100, 1.50, 0, 0.0, 1.0, 0.001, 1.25, 0, 0.0, 123456789012345678901234567890.1]
SELECT '{"a":}'::jsonb;
--> error 22P02
SELECT '01'::json;
--> error 22P02
SELECT ''::json;
--> error 22P02
SELECT '"\u0000"'::jsonb;
--> error 22P05
SELECT '"\ud800"'::jsonb;
--> error 22P02
SELECT '["\u0000"]'::json ->> 0;
--> error 22P05
SELECT '1e5000'::jsonb;
--> refused

-- Comparison.
SELECT '{"a":1.0}'::jsonb = '{"a": 1.00}', '[1,2]'::jsonb = '[2,1]', '1'::jsonb IN ('2', '1.0');
--> ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t
SELECT j FROM jsonb_array_elements('[{"b":1}, {"aa":1}, {"a":1,"b":1}, {}, [2], [1,1], [[]], [], true, false, 10, 9.5, 0, -1, -1.5, -10, "b", "ab", "", null]') j ORDER BY j;
--> j jsonb
--> []
--> null
--> ""
--> "ab"
--> "b"
--> -10
--> -1.5
--> -1
--> 0
--> 9.5
--> 10
--> false
--> true
--> [2]
--> [[]]
--> [1, 1]
--> {}
--> {"aa": 1}
--> {"b": 1}
--> {"a": 1, "b": 1}
SELECT count(DISTINCT j), jsonb_agg(DISTINCT j) FROM jsonb_array_elements('[2, 1, 1, "a", {"a":1}, {"a":1}]') j;
--> count bigint | jsonb_agg jsonb
--> 4 | ["a", 1, 2, {"a": 1}]
SELECT '1'::json = '1'::json;
--> error 42883
SELECT DISTINCT '1'::json;
--> error 42883
SELECT '1'::json ORDER BY 1;
--> error 42883
SELECT '1'::json GROUP BY 1;
--> error 42883
SELECT '1'::json UNION SELECT '1'::json;
--> error 42883
SELECT count(DISTINCT '1'::json);
--> error 42883
SELECT max('1'::jsonb);
--> error 42883

-- Reading.
SELECT j -> 'a', j -> 'a' -> -1, j -> 'a' ->> 1, j -> 'a' -> '0', j -> 0, j ->> 'n', j -> 'n', j #> '{a,2,b}', j #>> '{a,1}', j #> '{}', j #> '{a,NULL}' FROM (SELECT '{"a": [1, "x", {"b":  2}], "n": null}'::json j) t;
--> ?column? json | ?column? json | ?column? text | ?column? json | ?column? json | ?column? text | ?column? json | ?column? json | ?column? text | ?column? json | ?column? json
--> [1, "x", {"b":  2}] | {"b":  2} | x | NULL | NULL | NULL | null | 2 | x | {"a": [1, "x", {"b":  2}], "n": null} | NULL
SELECT j -> 'a', j -> 'a' -> -1, j -> 'a' ->> 1, j -> 'a' -> '0', j -> 0, j ->> 'n', j -> 'n', j #> '{a,2,b}', j #>> '{a,1}', j #> ARRAY['a', '-3'] FROM (SELECT '{"a": [1, "x", {"b":  2}], "n": null}'::jsonb j) t;
--> ?column? jsonb | ?column? jsonb | ?column? text | ?column? jsonb | ?column? jsonb | ?column? text | ?column? jsonb | ?column? jsonb | ?column? text | ?column? jsonb
--> [1, "x", {"b": 2}] | {"b": 2} | x | NULL | NULL | NULL | null | 2 | x | 1
SELECT '5'::jsonb -> 0, '5'::json -> 0, '"a"'::jsonb #>> '{}', '5'::jsonb #> '{0}';
--> ?column? jsonb | ?column? json | ?column? text | ?column? jsonb
--> 5 | NULL | a | NULL
SELECT j['a'][1], j['a']['0'], j['x'], j[NULL] FROM (SELECT '{"a": [1, 2]}'::jsonb j) t;
--> j jsonb | j jsonb | j jsonb | j jsonb
--> 2 | 1 | NULL | NULL
SELECT json_extract_path('{"a":[1]}', 'a', '0'), jsonb_extract_path_text('{"a":"b"}', 'a'), json_typeof(' 1'), jsonb_typeof('null'), jsonb_array_length('[1,[2]]');
--> json_extract_path json | jsonb_extract_path_text text | json_typeof text | jsonb_typeof text | jsonb_array_length integer
--> 1 | b | number | null | 2
SELECT json_array_length('{}');
--> error 22023
SELECT j ? 'a', j ?| '{x,b}', j ?& '{a,b}', j ?& '{a,NULL}', j ?& '{}' FROM (VALUES ('{"a":1}'::jsonb), ('["a","b"]'), ('"a"'), ('1')) t (j);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> f | f | f | f | t
--> t | f | f | t | t
--> t | f | f | t | t
--> t | t | t | t | t
SELECT '{"a":[1,2],"b":1}'::jsonb @> '{"a":[2.0]}', '[1,[2]]'::jsonb @> '[2]', '[1]'::jsonb @> '1', '1'::jsonb @> '[1]', '{"a":[1]}'::jsonb @> '{"a":1}', '{}' <@ '{"a":1}'::jsonb;
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t | f | f | t
SELECT '{}'::json @> '{}';
--> error 42883
SELECT '1.5'::jsonb::int, '1.50'::jsonb::numeric, '1e2'::jsonb::float8, 'true'::jsonb::bool, '{"b":1, "a":2}'::json::jsonb;
--> int4 integer | numeric numeric | float8 double precision | bool boolean | jsonb jsonb
--> 2 | 1.50 | 100 | t | {"a": 2, "b": 1}
SELECT '"1"'::jsonb::int;
--> error 22023
SELECT 'null'::jsonb::int;
--> error 22023

-- Changing.
SELECT '{"b":1,"a":1}'::jsonb || '{"b":2,"0":0}', '[1]'::jsonb || '2', '1'::jsonb || '2', '{}'::jsonb || '[1]', '{"a":1}'::jsonb || '2';
--> ?column? jsonb | ?column? jsonb | ?column? jsonb | ?column? jsonb | ?column? jsonb
--> {"0": 0, "a": 1, "b": 2} | [1, 2] | [1, 2] | [{}, 1] | [{"a": 1}, 2]
SELECT '{"a":1,"b":2}'::jsonb - 'a', '["a",1,"a"]'::jsonb - 'a', '[1,2,3]'::jsonb - -1, '[1]'::jsonb - -2, '{"a":1,"b":2}'::jsonb - ARRAY['a', 'b'], '{"a":[1,2]}'::jsonb #- '{a,0}';
--> ?column? jsonb | ?column? jsonb | ?column? jsonb | ?column? jsonb | ?column? jsonb | ?column? jsonb
--> {"b": 2} | [1] | [1, 2] | [1] | {} | {"a": [2]}
SELECT '1'::jsonb - 'a';
--> error 22023
SELECT '{"a":1}'::jsonb - 0;
--> error 22023
SELECT p, jsonb_set(j, p, '0'), jsonb_set(j, p, '0', false), j #- p FROM (SELECT '{"bb":[1,2],"c":{"d":1}}'::jsonb j) t, (VALUES ('{a}'::text[]), ('{bb,-1}'), ('{bb,5}'), ('{bb,-5}'), ('{c,d}'), ('{c,d,e}'), ('{x,y}'), ('{}')) u (p);
--> p text[] | jsonb_set jsonb | jsonb_set jsonb | ?column? jsonb
--> {a} | {"a": 0, "c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]}
--> {bb,-1} | {"c": {"d": 1}, "bb": [1, 0]} | {"c": {"d": 1}, "bb": [1, 0]} | {"c": {"d": 1}, "bb": [1]}
--> {bb,-5} | {"c": {"d": 1}, "bb": [0, 1, 2]} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]}
--> {bb,5} | {"c": {"d": 1}, "bb": [1, 2, 0]} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]}
--> {c,d,e} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]}
--> {c,d} | {"c": {"d": 0}, "bb": [1, 2]} | {"c": {"d": 0}, "bb": [1, 2]} | {"c": {}, "bb": [1, 2]}
--> {x,y} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]}
--> {} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]} | {"c": {"d": 1}, "bb": [1, 2]}
SELECT jsonb_set('[1]', '{a}', '1');
--> error 22P02
SELECT jsonb_set('[[1]]', '{0,a,b,c}', '1');
--> error 22P02
SELECT jsonb_set('1', '{a}', '1');
--> error 22023
SELECT jsonb_set('{"a":{}}', '{a,NULL}', '1');
--> error 22004
SELECT jsonb_set('{}', '{a}', NULL), jsonb_set_lax('{"a":1}', '{a}', NULL), jsonb_set_lax('{"a":1}', '{a}', NULL, true, 'delete_key');
--> jsonb_set jsonb | jsonb_set_lax jsonb | jsonb_set_lax jsonb
--> NULL | {"a": null} | {}
SELECT jsonb_insert('[1,2]', '{1}', '0'), jsonb_insert('[1,2]', '{-1}', '0', true), jsonb_insert('[1]', '{-5}', '0', true), jsonb_insert('{}', '{a}', '0');
--> jsonb_insert jsonb | jsonb_insert jsonb | jsonb_insert jsonb | jsonb_insert jsonb
--> [1, 0, 2] | [1, 2, 0] | [0, 1] | {"a": 0}
SELECT jsonb_insert('{"a":1}', '{a}', '0');
--> error 22023
SELECT json_strip_nulls('{"a": null, "b": [null, {"c":null}], "b": "\u0041", "d": null}'), jsonb_strip_nulls('{"a": null, "b": [null, {"c":null}], "cc": 1}');
--> json_strip_nulls json | jsonb_strip_nulls jsonb
--> {"b":[null,{}],"b":"A"} | {"b": [null, {}], "cc": 1}
SELECT to_json(jsonb_pretty('{"a": [1, {}], "b": [], "c": {"d": null}}')), jsonb_pretty('1');
--> to_json json | jsonb_pretty text
--> "{\n    \"a\": [\n        1,\n        {\n        }\n    ],\n    \"b\": [\n    ],\n    \"c\": {\n        \"d\": null\n    }\n}" | 1

-- Building.
SELECT to_json('a"b'::text), to_json(1.50), to_json('NaN'::float8), to_json(1e20::float8), to_jsonb(1e20::float8), to_jsonb(ARRAY[16777217]), to_json(ARRAY['a', NULL]), to_json(NULL::int);
--> to_json json | to_json json | to_json json | to_json json | to_jsonb jsonb | to_jsonb jsonb | to_json json | to_json json
--> "a\"b" | 1.50 | "NaN" | 1e+20 | 100000000000000000000 | [16777217] | ["a",null] | NULL
SELECT to_json('2020-01-02 03:04:05.6'::timestamp), to_json('2020-01-02 03:04+01'::timestamptz), to_json('2020-01-02'::date), to_json('1 day'::interval), to_json('\x01'::bytea), to_json('a'::char(2));
--> to_json json | to_json json | to_json json | to_json json | to_json json | to_json json
--> "2020-01-02T03:04:05.6" | "2020-01-02T02:04:00+00:00" | "2020-01-02" | "1 day" | "\\x01" | "a "
SELECT to_json('a');
--> error 42804
SELECT row_to_json(ROW(1, ARRAY[2], '{"a": 1}'::json)), to_jsonb(ROW(1, '{"b":1,"a":1}'::json)), array_to_json(ARRAY[1, 2]), to_json(array_to_json(ARRAY[1, 2], true)::text);
--> row_to_json json | to_jsonb jsonb | array_to_json json | to_json json
--> {"f1":1,"f2":[2],"f3":{"a": 1}} | {"f1": 1, "f2": {"a": 1, "b": 1}} | [1,2] | "[1,\n 2]"
SELECT json_build_array(1, 'a', NULL), jsonb_build_array(), json_build_object('b', 1, 2, ARRAY[1], true, NULL), json_build_object(), jsonb_build_object('b', 1, 'a', 2, 'b', 3);
--> json_build_array json | jsonb_build_array jsonb | json_build_object json | json_build_object json | jsonb_build_object jsonb
--> [1, "a", null] | [] | {"b" : 1, "2" : [1], "true" : null} | {} | {"a": 2, "b": 3}
SELECT json_build_object('a');
--> error 22023
SELECT json_build_object(NULL, 1);
--> error 22023
SELECT jsonb_build_object(NULL, 1);
--> error 22023
SELECT json_build_object(ARRAY[1], 1);
--> error 22023
SELECT json_object('{a,1,b,NULL}'), jsonb_object('{b,a}', '{1,2}');
--> json_object json | jsonb_object jsonb
--> {"a" : "1", "b" : null} | {"a": "2", "b": "1"}
SELECT json_object('{a}');
--> error 2202E
SELECT json_agg(v), jsonb_agg(v), json_object_agg(k, v), jsonb_object_agg(k, v), json_agg(v) FILTER (WHERE false) FROM (VALUES ('b', 1), ('a', NULL), ('b', 3)) t (k, v);
--> json_agg json | jsonb_agg jsonb | json_object_agg json | jsonb_object_agg jsonb | json_agg json
--> [1, null, 3] | [1, null, 3] | { "b" : 1, "a" : null, "b" : 3 } | {"a": null, "b": 3} | NULL
SELECT json_object_agg(NULL::text, 1);
--> error 22023

-- Set-returning functions.
SELECT * FROM json_each('{"b": 1, "a": [ 1 ]}'), jsonb_each_text('{"x": null}');
--> key text | value json | key text | value text
--> a | [ 1 ] | x | NULL
--> b | 1 | x | NULL
SELECT json_array_elements('[1, {"a":  1}]'), jsonb_array_elements_text('["a", null]'), jsonb_object_keys('{"b":1,"a":1}');
--> json_array_elements json | jsonb_array_elements_text text | jsonb_object_keys text
--> 1 | a | a
--> {"a":  1} | NULL | b
SELECT * FROM jsonb_array_elements('[1]') WITH ORDINALITY;
--> value jsonb | ordinality bigint
--> 1 | 1
SELECT jsonb_array_elements('{}');
--> error 22023
SELECT * FROM json_to_record('{"a": 1, "b": [1, 2], "c": {"y":1, "x":2}, "d": "{3}"}') t (a numeric(3, 1), b int[], c jsonb, d int[], e text);
--> a numeric(3,1) | b integer[] | c jsonb | d integer[] | e text
--> 1.0 | {1,2} | {"x": 2, "y": 1} | {3} | NULL
SELECT * FROM jsonb_to_recordset('[{"a": "x", "b": "s"}, {"a": {"k":1}, "b": null}]') t (a text, b json);
--> a text | b json
--> x | "s"
--> {"k": 1} | NULL
SELECT * FROM json_to_record('{"a": "abc"}') t (a varchar(2));
--> error 22001

-- Paths.
SELECT jsonb_path_query_first(j, '$.a[1]."b c"'), jsonb_path_query_array(j, '$.a."b c"'), jsonb_path_query_array(j, 'lax $.*[last]'), jsonb_path_exists(j, '$.x'), j @? '$.a[*]' FROM (SELECT '{"a": [1, {"b c": 2}], "d": 3}'::jsonb j) t;
--> jsonb_path_query_first jsonb | jsonb_path_query_array jsonb | jsonb_path_query_array jsonb | jsonb_path_exists boolean | ?column? boolean
--> 2 | [2] | [{"b c": 2}, 3] | f | t
SELECT jsonb_path_query('[1, [2]]', '$[*]');
--> jsonb_path_query jsonb
--> 1
--> [2]
SELECT json_populate_record(NULL::record, '{}');
--> refused

-- Columns.
CREATE TABLE docs (id int PRIMARY KEY, doc jsonb UNIQUE, raw json);
INSERT INTO docs VALUES (1, '{"n":1.0}', '{"n":  1}'), (2, json_build_object('n', 2), NULL);
--> INSERT 0 2
INSERT INTO docs VALUES (3, '{"n":1.00}');
--> error 23505
UPDATE docs SET doc = jsonb_set(doc, '{n}', to_jsonb((doc ->> 'n')::int + 1)) || '{"m":[]}' WHERE doc @> '{"n":2}';
--> UPDATE 1
SELECT id, doc, raw FROM docs WHERE doc = '{"n":1}' OR doc ? 'm';
--> id integer | doc jsonb | raw json
--> 1 | {"n": 1.0} | {"n":  1}
--> 2 | {"m": [], "n": 3} | NULL

-- The keys of a call may change from row to row.
SELECT jsonb_build_object('bb', n, k, 'x', 'a"', NULL) FROM (VALUES (1, 'bb'), (2, 'bb'), (3, 'c'), (4, 'bb')) v (n, k) ORDER BY n;
--> jsonb_build_object jsonb
--> {"a\"": null, "bb": "x"}
--> {"a\"": null, "bb": "x"}
--> {"c": "x", "a\"": null, "bb": 3}
--> {"a\"": null, "bb": "x"}

-- Timestamps follow the session's time zone.
SET TIME ZONE 'Europe/Berlin';
SELECT to_json(t), to_jsonb(ARRAY[t]), row_to_json(ROW(t, 1)), json_build_object(t, t), array_to_string(ARRAY[t], ','), ROW(t) FROM (SELECT '2020-06-01 12:00+00'::timestamptz t) u;
--> to_json json | to_jsonb jsonb | row_to_json json | json_build_object json | array_to_string text | row record
--> "2020-06-01T14:00:00+02:00" | ["2020-06-01T14:00:00+02:00"] | {"f1":"2020-06-01T14:00:00+02:00","f2":1} | {"2020-06-01T14:00:00+02:00" : "2020-06-01T14:00:00+02:00"} | 2020-06-01 14:00:00+02 | ("2020-06-01 14:00:00+02")
SELECT json_agg(u), jsonb_object_agg(1, t) FROM generate_series('2020-03-28 12:00'::timestamptz, '2020-03-29 12:00', '1 day') t, LATERAL (SELECT t AS at) u;
--> json_agg json | jsonb_object_agg jsonb
--> '[{\"at\":\"2020-03-28T12:00:00+01:00\"}, \n {\"at\":\"2020-03-29T12:00:00+02:00\"}]' | {"1": "2020-03-29T12:00:00+02:00"}
SELECT * FROM json_to_record('{"t": "2020-01-01 12:00"}') r (t timestamptz);
--> t timestamp with time zone
--> 2020-01-01 12:00:00+01

-- Members that a scan reads from the stored bytes.
CREATE TABLE stored_documents (id int PRIMARY KEY, doc jsonb);
INSERT INTO stored_documents VALUES (1, '{"n": 7, "\n\n": "x\"y", "abc": {"k": [1, 2.50, "é"]}}'), (2, '{"n": "7", "abc": null}'), (3, '["n", 7.0, {"n": 7}]'), (4, '"n"'), (5, 'null'), (6, NULL), (7, '{}'), (8, '{"n": 70, "abc": {"k": "é"}}');
--> INSERT 0 8
SELECT id, doc->'n', doc->>'abc', doc->>E'\n\n', doc->>0, doc->-1, doc#>>'{abc,k,-2}', doc#>>'{}', doc ? 'n', doc->'abc'->'k' ? 'é' FROM stored_documents ORDER BY id;
--> id integer | ?column? jsonb | ?column? text | ?column? text | ?column? text | ?column? jsonb | ?column? text | ?column? text | ?column? boolean | ?column? boolean
--> 1 | 7 | {"k": [1, 2.50, "é"]} | x"y | NULL | NULL | 2.50 | {"n": 7, "\n\n": "x\"y", "abc": {"k": [1, 2.50, "é"]}} | t | t
--> 2 | "7" | NULL | NULL | NULL | NULL | NULL | {"n": "7", "abc": null} | t | NULL
--> 3 | NULL | NULL | NULL | n | {"n": 7} | NULL | ["n", 7.0, {"n": 7}] | t | NULL
--> 4 | NULL | NULL | NULL | n | "n" | NULL | n | t | NULL
--> 5 | NULL | NULL | NULL | NULL | null | NULL | NULL | f | NULL
--> 6 | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
--> 7 | NULL | NULL | NULL | NULL | NULL | NULL | {} | f | NULL
--> 8 | 70 | {"k": "é"} | NULL | NULL | NULL | NULL | {"n": 70, "abc": {"k": "é"}} | t | t
SELECT id, doc @> '{"n": 7.0}', doc @> '[7]', doc @> '{"abc": {"k": [2.5, "é"]}}', doc @> '{"abc": {"k": "é"}}', doc @> '{"abc": null}' FROM stored_documents ORDER BY id;
--> id integer | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> 1 | t | f | t | f | f
--> 2 | f | f | f | f | t
--> 3 | f | t | f | f | f
--> 4 | f | f | f | f | f
--> 5 | f | f | f | f | f
--> 6 | NULL | NULL | NULL | NULL | NULL
--> 7 | f | f | f | f | f
--> 8 | f | f | f | t | f
SELECT id FROM stored_documents WHERE doc->>'n' = '7' ORDER BY id;
--> id integer
--> 1
--> 2
SELECT id FROM stored_documents WHERE doc->>'n' <> '7' OR doc->>E'\n\n' = 'x"y' ORDER BY id;
--> id integer
--> 1
--> 8
SELECT id FROM stored_documents WHERE NOT doc ? 'abc' ORDER BY id;
--> id integer
--> 3
--> 4
--> 5
--> 7
SELECT doc->>'n', sum((doc->>'n')::int) FROM stored_documents GROUP BY 1 ORDER BY 1;
--> ?column? text | sum bigint
--> 7 | 14
--> 70 | 70
--> NULL | NULL
SELECT id FROM stored_documents WHERE (doc->>'abc')::int > 0;
--> error 22P02
