-- The SQL/JSON path language.
SELECT p::jsonpath FROM unnest(ARRAY['LAX $.a.size.size()', 'strict $[1, 2 to last - 1].**{2 to last}.*', '1 - (2 - -.5e1) * -$x', '($.a + 1).abs()', '$ ? (!(@ <> 1) || exists(@.b) && (@ starts with "\u00e9") is unknown)', '$ like_regex "a" flag "qi"']) p;
--> p jsonpath
--> $."a"."size".size()
--> '$?(!(@ != 1) || exists (@.\"b\") && (@ starts with \"é\") is unknown)'
--> ($ like_regex "a" flag "iq")
--> ($."a" + 1).abs()
--> (1 - (2 - -5) * -$"x")
--> strict $[1,2 to last - 1].**{2 to last}.*
SELECT '$ ? (@)'::jsonpath;
--> error 42601
SELECT '@.a'::jsonpath;
--> error 42601
SELECT ''::jsonpath;
--> error 22P02
SELECT '$'::jsonpath = '$';
--> error 42883
CREATE TABLE cart (id int PRIMARY KEY, j jsonb CHECK (j @@ '$.items.size() < 4'), p jsonpath, cheap jsonb GENERATED ALWAYS AS (jsonb_path_query_array(j, '$.items ? (@.price < 5).name')) STORED);
INSERT INTO cart VALUES (1, '{"items": [{"name": "Tea", "price": 2.50}, {"name": "pot", "price": 19}, {"name": null, "price": "7"}]}', '$.items[0].name') RETURNING p, cheap, jsonb_path_query_first(j, p);
--> p jsonpath | cheap jsonb | jsonb_path_query_first jsonb
--> $."items"[0]."name" | ["Tea"] | "Tea"
INSERT INTO cart VALUES (2, '{"items": [1, 2, 3, 4]}');
--> error 23514
SELECT path, jsonb_path_query_array(j, path::jsonpath, '{"least": 3}', true) FROM cart, unnest(ARRAY[
  '$.items ? (@.price > $least).name', '$.items ? ((@.price > 3) is unknown).price.double()', '$.items.price > 3', 'strict $.items[*].price > 3',
  '$.items.name ? (@ like_regex "^t" flag "i" || @ starts with "p")', '$.items ? (@.name != null && !exists(@.x)).price.ceiling()',
  '(-$.items.price).floor()', '$.items[0].price / 3 + 7 % 4', '$.items[last, 0 to 1.9, 8].name.type()', 'strict $.**.name', '$.**{last}', '$.items[0].keyvalue().key']) path;
--> path text | jsonb_path_query_array jsonb
--> $.**{last} | ["Tea", 2.50, "pot", 19, null, "7"]
--> $.items ? ((@.price > 3) is unknown).price.double() | [7]
--> $.items ? (@.name != null && !exists(@.x)).price.ceiling() | [3, 19]
--> $.items ? (@.price > $least).name | ["pot"]
--> $.items.price > 3 | [true]
--> $.items[0].keyvalue().key | ["name", "price"]
--> $.items[0].price / 3 + 7 % 4 | [3.83333333333333333333]
--> $.items[last, 0 to 1.9, 8].name.type() | ["null", "string", "string"]
--> '$.items.name ? (@ like_regex \"^t\" flag \"i\" || @ starts with \"p\")' | ["Tea", "pot"]
--> (-$.items.price).floor() | [-3, -19]
--> strict $.**.name | ["Tea", "pot", null]
--> strict $.items[*].price > 3 | [null]
SELECT jsonb_path_query(j, 'strict $.items.name') FROM cart;
--> error 2203A
SELECT jsonb_path_query(j, 'strict $.items[3]') FROM cart;
--> error 22033
SELECT jsonb_path_query(j, '$.items.price + 1') FROM cart;
--> error 22038
SELECT jsonb_path_query(j, '$missing', '{}', true) FROM cart;
--> error 42704
SELECT jsonb_path_match(j, '$.items') FROM cart;
--> error 22038
SELECT jsonb_path_exists(j, '1 / 0') FROM cart;
--> error 22012
SELECT j @? '1 / 0', j @@ '$.items', j @? ANY (ARRAY['$.x', '$.items']::jsonpath[]) FROM cart;
--> ?column? boolean | ?column? boolean | ?column? boolean
--> NULL | NULL | t

-- One statement serves each kind of path.
UPDATE cart SET p = NULL WHERE j @? '$.items';
--> UPDATE 1
UPDATE cart SET p = NULL WHERE j @? '$.items ? (@.price > 20)';
--> UPDATE 0
UPDATE cart SET p = NULL WHERE j @? '$.items ? (@.name like_regex "o")';
--> UPDATE 1
CREATE UNIQUE INDEX one ON cart (cheap) WHERE j @? '$."items"'::jsonpath;
INSERT INTO cart SELECT 3, j FROM cart ON CONFLICT (cheap) WHERE j @? '$.items' DO NOTHING;
--> INSERT 0 0
SELECT pg_get_indexdef('one'::regclass), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'cart_j_check';
--> pg_get_indexdef text | pg_get_constraintdef text
--> CREATE UNIQUE INDEX one ON public.cart USING btree (cheap) WHERE (j @? '$."items"'::jsonpath) | CHECK ((j @@ '($."items".size() < 4)'::jsonpath))
CREATE TABLE rule AS SELECT '$.a'::text AS p;
ALTER TABLE rule ALTER p TYPE jsonpath USING p::jsonpath;
TABLE rule;
--> p jsonpath
--> $."a"
CREATE INDEX ON rule (p);
--> error 42704
ALTER TABLE cart ADD CHECK (j @@ '$.a like_regex "b"');
--> error 23514
SELECT jsonb_path_query('"2026-01-01"', '$.datetime()');
--> refused
SELECT jsonb_path_exists('1', 'strict $.a', silent => true), jsonb_path_query('1', vars => '{"n": 2}', path => '$ + $n');
--> jsonb_path_exists boolean | jsonb_path_query jsonb
--> NULL | 3
INSERT INTO cart (id, p) SELECT 9, '$.x' FROM cart RETURNING 'at ' || p;
--> ?column? text
--> at $."x"
SELECT jsonb_path_query('{"bb": [[], {}, 1.50], "é\"": {"z": null, "aa": "\n"}}', 'strict $.**{0 to 1}')::text;
--> jsonb_path_query text
--> [[], {}, 1.50]
--> {"bb": [[], {}, 1.50], "é\"": {"z": null, "aa": "\n"}}
--> {"z": null, "aa": "\n"}

-- Arguments can have names in FROM too, and a stored function with a similar name has its own.
SELECT * FROM jsonb_path_query('[1, 2, 3]', '$[*] ? (@ > $least)', vars => '{"least": 1}');
--> jsonb_path_query jsonb
--> 2
--> 3
CREATE FUNCTION jsonb_path_query_text(doc jsonb) RETURNS text RETURN doc ->> 0;
SELECT jsonb_path_query_text(doc => '["a"]');
--> jsonb_path_query_text text
--> a

-- No procedure is built in, so one with such a name has its own parameters too.
CREATE PROCEDURE make_interval(INOUT label text) BEGIN ATOMIC SELECT label || '!'; END;
CALL make_interval(label => 'a');
--> label text
--> a!
