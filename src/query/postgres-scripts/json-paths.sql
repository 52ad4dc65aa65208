-- The SQL/JSON path language.
SELECT p::jsonpath FROM unnest(ARRAY['LAX $.a.size.size()', 'strict $[1, 2 to last - 1].**{2 to last}.*', '1 - (2 - -.5e1) * -$x', '($.a + 1).abs()', '$ ? (!(@ <> 1) || exists(@.b) && (@ starts with "\u00e9") is unknown)', '$ like_regex "a" flag "qi"']) p;
SELECT '$ ? (@)'::jsonpath;
SELECT '@.a'::jsonpath;
SELECT ''::jsonpath;
SELECT '$'::jsonpath = '$';
CREATE TABLE cart (id int PRIMARY KEY, j jsonb CHECK (j @@ '$.items.size() < 4'), p jsonpath, cheap jsonb GENERATED ALWAYS AS (jsonb_path_query_array(j, '$.items ? (@.price < 5).name')) STORED);
INSERT INTO cart VALUES (1, '{"items": [{"name": "Tea", "price": 2.50}, {"name": "pot", "price": 19}, {"name": null, "price": "7"}]}', '$.items[0].name') RETURNING p, cheap, jsonb_path_query_first(j, p);
INSERT INTO cart VALUES (2, '{"items": [1, 2, 3, 4]}');
SELECT path, jsonb_path_query_array(j, path::jsonpath, '{"least": 3}', true) FROM cart, unnest(ARRAY[
  '$.items ? (@.price > $least).name', '$.items ? ((@.price > 3) is unknown).price.double()', '$.items.price > 3', 'strict $.items[*].price > 3',
  '$.items.name ? (@ like_regex "^t" flag "i" || @ starts with "p")', '$.items ? (@.name != null && !exists(@.x)).price.ceiling()',
  '(-$.items.price).floor()', '$.items[0].price / 3 + 7 % 4', '$.items[last, 0 to 1.9, 8].name.type()', 'strict $.**.name', '$.**{last}', '$.items[0].keyvalue().key']) path;
SELECT jsonb_path_query(j, 'strict $.items.name') FROM cart;
SELECT jsonb_path_query(j, 'strict $.items[3]') FROM cart;
SELECT jsonb_path_query(j, '$.items.price + 1') FROM cart;
SELECT jsonb_path_query(j, '$missing', '{}', true) FROM cart;
SELECT jsonb_path_match(j, '$.items') FROM cart;
SELECT jsonb_path_exists(j, '1 / 0') FROM cart;
SELECT j @? '1 / 0', j @@ '$.items', j @? ANY (ARRAY['$.x', '$.items']::jsonpath[]) FROM cart;

-- One statement serves each kind of path.
UPDATE cart SET p = NULL WHERE j @? '$.items';
UPDATE cart SET p = NULL WHERE j @? '$.items ? (@.price > 20)';
UPDATE cart SET p = NULL WHERE j @? '$.items ? (@.name like_regex "o")';
CREATE UNIQUE INDEX one ON cart (cheap) WHERE j @? '$."items"'::jsonpath;
INSERT INTO cart SELECT 3, j FROM cart ON CONFLICT (cheap) WHERE j @? '$.items' DO NOTHING;
SELECT pg_get_indexdef('one'::regclass), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'cart_j_check';
CREATE TABLE rule AS SELECT '$.a'::text AS p;
ALTER TABLE rule ALTER p TYPE jsonpath USING p::jsonpath;
TABLE rule;
CREATE INDEX ON rule (p);
ALTER TABLE cart ADD CHECK (j @@ '$.a like_regex "b"');
--> refused
SELECT jsonb_path_query('"2026-01-01"', '$.datetime()');
--> refused
