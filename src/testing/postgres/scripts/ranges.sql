-- Ranges: literals, constructors, operators, functions and keys.
SELECT '[1,5]'::int4range, '(1,5)'::int8range, '(1.50,5]'::numrange, ' EmPtY '::daterange, '[,]'::tsrange, '[2024-01-01 10:00+02,)'::tstzrange;
--> int4range int4range | int8range int8range | numrange numrange | daterange daterange | tsrange tsrange | tstzrange tstzrange
--> [1,6) | [2,5) | (1.50,5] | empty | (,) | ["2024-01-01 08:00:00+00",)
SELECT r::int4range FROM unnest(ARRAY['(1,2)', '[3,3)', '(3,3)', '[3,3]', ' [ 1 , 2 ) ', '["1",\2]', '[1"0",2"0")', '(,-5]', '(2147483647,2147483647)']) AS r;
--> r int4range
--> (,-4)
--> [1,2)
--> [1,3)
--> [10,20)
--> [3,4)
--> empty
--> empty
--> empty
--> empty
SELECT r::daterange FROM unnest(ARRAY['[2024-02-28,2024-02-29]', '(-infinity,infinity]', '[infinity,)', '(infinity,)', '["0044-03-15 BC",)']) AS r;
--> r daterange
--> (-infinity,infinity]
--> (infinity,)
--> ["0044-03-15 BC",)
--> [2024-02-28,2024-03-01)
--> [infinity,)
SELECT '[5,1)'::int4range;
--> error 22000
SELECT '[1,2147483647]'::int4range;
--> error 22003
SELECT '(9223372036854775807,)'::int8range;
--> error 22003
SELECT ''::int4range;
--> error 22P02
SELECT '[1,2'::int4range;
--> error 22P02
SELECT '[1)'::int4range;
--> error 22P02
SELECT '[1,2,3)'::int4range;
--> error 22P02
SELECT '[1,2) x'::int4range;
--> error 22P02
SELECT 'empty x'::int4range;
--> error 22P02
SELECT '["",2)'::int4range;
--> error 22P02
SELECT '[x,)'::daterange;
--> error 22007
SELECT int4range(1, 5), int8range(1, 5, '(]'), numrange(1, 2.50, '[]'), daterange('2024-01-01', NULL), tsrange(NULL, NULL, '[]'), tstzrange('2024-01-01', '2024-01-01');
--> int4range int4range | int8range int8range | numrange numrange | daterange daterange | tsrange tsrange | tstzrange tstzrange
--> [1,5) | [2,6) | [1,2.50] | [2024-01-01,) | (,) | empty
SELECT int4range(2, 1);
--> error 22000
SELECT int4range(1, 2, NULL);
--> error 22000
SELECT int4range(1, 2, '[[');
--> error 42601
SELECT int4range(1, 2::bigint);
--> error 42883
SELECT int4range(1, 2)::int8range;
--> error 42846
SELECT int4range(1, 2)::text, '[1,2]'::text::int4range, int4range('[1,2]'), int4range(1, 2) || 'x' AS joined;
--> int4range text | int4range int4range | int4range int4range | joined text
--> [1,2) | [1,3) | [1,3) | [1,2)x

CREATE TABLE spans (r numrange PRIMARY KEY);
INSERT INTO spans VALUES ('empty'), ('(,)'), ('(,2)'), ('(,2]'), ('[2,)'), ('(2,)'), ('[2,2]'), ('[-1.5,2.0)'), ('[-10,0]'), ('(0,3)'), ('[3,10]');
--> INSERT 0 11
INSERT INTO spans VALUES ('[2.00,2.0]');
--> error 23505
SELECT r, lower(r), upper(r), isempty(r), lower_inc(r), upper_inc(r), lower_inf(r), upper_inf(r), r @> 2.0 AS holds, 0.0 <@ r AS held FROM spans ORDER BY r;
--> r numrange | lower numeric | upper numeric | isempty boolean | lower_inc boolean | upper_inc boolean | lower_inf boolean | upper_inf boolean | holds boolean | held boolean
--> empty | NULL | NULL | t | f | f | f | f | f | f
--> (,2) | NULL | 2 | f | f | f | t | f | f | t
--> (,2] | NULL | 2 | f | f | t | t | f | t | t
--> (,) | NULL | NULL | f | f | f | t | t | t | t
--> [-10,0] | -10 | 0 | f | t | t | f | f | f | t
--> [-1.5,2.0) | -1.5 | 2.0 | f | t | f | f | f | f | t
--> (0,3) | 0 | 3 | f | f | f | f | f | t | f
--> [2,2] | 2 | 2 | f | t | t | f | f | t | f
--> [2,) | 2 | NULL | f | t | f | f | t | t | f
--> (2,) | 2 | NULL | f | f | f | f | t | f | f
--> [3,10] | 3 | 10 | f | t | t | f | f | f | f
-- Each digit is the result for one right operand.
SELECT a.r, string_agg((a.r && b.r)::int::text, '' ORDER BY b.r) AS "&&", string_agg((a.r @> b.r)::int::text, '' ORDER BY b.r) AS "@>",
  string_agg((a.r <@ b.r)::int::text, '' ORDER BY b.r) AS "<@", string_agg((a.r -|- b.r)::int::text, '' ORDER BY b.r) AS adjacent,
  string_agg((a.r << b.r)::int::text, '' ORDER BY b.r) AS "<<", string_agg((a.r >> b.r)::int::text, '' ORDER BY b.r) AS ">>",
  string_agg((a.r &< b.r)::int::text, '' ORDER BY b.r) AS "&<", string_agg((a.r &> b.r)::int::text, '' ORDER BY b.r) AS "&>"
  FROM spans a, spans b GROUP BY a.r ORDER BY a.r DESC;
--> r numrange | && text | @> text | <@ text | adjacent text | << text | >> text | &< text | &> text
--> [3,10] | 00010000111 | 10000000001 | 00010000111 | 00000010000 | 00000000000 | 01101111000 | 00010000111 | 01111111111
--> (2,) | 00010010111 | 10000000011 | 00010000110 | 00100001000 | 00000000000 | 01101101000 | 00010000110 | 01111111110
--> [2,) | 00110011111 | 10000001111 | 00010000100 | 01000100000 | 00000000000 | 01001100000 | 00010000110 | 01111111100
--> [2,2] | 00110011100 | 10000001000 | 00110011100 | 01000100010 | 00000000011 | 01001100000 | 00110011111 | 01111111100
--> (0,3) | 01110111110 | 10000011000 | 00010010000 | 00001000001 | 00000000001 | 00001000000 | 00010010111 | 01111110000
--> [-1.5,2.0) | 01111110000 | 10000100000 | 01110100000 | 00000001100 | 00000001111 | 00000000000 | 01110111111 | 01111100000
--> [-10,0] | 01111100000 | 10001000000 | 01111000000 | 00000010000 | 00000011111 | 00000000000 | 01111111111 | 01111000000
--> (,) | 01111111111 | 11111111111 | 00010000000 | 00000000000 | 00000000000 | 00000000000 | 00010000110 | 01110000000
--> (,2] | 01111111100 | 11101101000 | 00110000000 | 00000000010 | 00000000011 | 00000000000 | 00110011111 | 01110000000
--> (,2) | 01111110000 | 11001100000 | 01110000000 | 00000001100 | 00000001111 | 00000000000 | 01110111111 | 01110000000
--> empty | 00000000000 | 10000000000 | 11111111111 | 00000000000 | 00000000000 | 00000000000 | 00000000000 | 00000000000
SELECT r, r * '[2,3)' AS common, range_merge(r, '[2,3)'), CASE WHEN r <> '[-10,0]' THEN r + '[2,3)' END AS joined, r - '[2,)' AS rest FROM spans ORDER BY r;
--> r numrange | common numrange | range_merge numrange | joined numrange | rest numrange
--> empty | empty | [2,3) | [2,3) | empty
--> (,2) | empty | (,3) | (,3) | (,2)
--> (,2] | [2,2] | (,3) | (,3) | (,2)
--> (,) | [2,3) | (,) | (,) | (,2)
--> [-10,0] | empty | [-10,3) | NULL | [-10,0]
--> [-1.5,2.0) | empty | [-1.5,3) | [-1.5,3) | [-1.5,2.0)
--> (0,3) | [2,3) | (0,3) | (0,3) | (0,2)
--> [2,2] | [2,2] | [2,3) | [2,3) | empty
--> [2,) | [2,3) | [2,) | [2,) | empty
--> (2,) | (2,3) | [2,) | [2,) | empty
--> [3,10] | empty | [2,10] | [2,10] | empty
SELECT int4range(1, 2) + int4range(3, 4);
--> error 22000
SELECT int4range(1, 9) - int4range(3, 4);
--> error 22000
SELECT int4range(1, 2) -|- '(1,5)' AS a, '[2024-01-01,2024-01-02]' -|- daterange('2024-01-03', NULL) AS b, int4range(1, 2) && NULL AS c;
--> a boolean | b boolean | c boolean
--> t | t | NULL
SELECT r FROM spans WHERE r > '[2,2]' AND r <= '(2,)' ORDER BY r;
--> r numrange
--> [2,)
--> (2,)
SELECT r FROM spans WHERE r IN ('empty', '[-10.0,0]');
--> r numrange
--> [-10,0]
--> empty
SELECT count(DISTINCT r) FROM (VALUES ('[1,2)'::numrange), ('[1.0,2.00)'), ('[1,2]'), (NULL)) AS v (r);
--> count bigint
--> 2

-- An untyped operand is a range of the same type, and an element must have exactly the subtype.
SELECT int4range(1, 5) @> '[2,3]' AS a, '[2,3]' <@ int4range(1, 5) AS b, int8range(1, 5) @> 2::bigint AS c, lower('AB'), upper(NULL);
--> a boolean | b boolean | c boolean | lower text | upper text
--> t | t | t | ab | NULL
SELECT int4range(1, 5) @> '3';
--> error 22P02
SELECT int8range(1, 5) @> 3;
--> error 42883
SELECT int4range(1, 5) && int8range(1, 5);
--> error 42883
PREPARE near AS SELECT r FROM spans WHERE r && $1 AND r @> $2 AND r <@ numrange($3, $4, $5);
EXECUTE near ('[0,1]', '[1,1]', -5, 5, '[]');
--> r numrange
--> (0,3)
--> [-1.5,2.0)

CREATE TABLE stays (id int PRIMARY KEY, during tstzrange NOT NULL DEFAULT '(,)' CHECK (NOT isempty(during)), nights daterange[], seats int4range UNIQUE);
CREATE INDEX ON stays (lower(during));
CREATE INDEX ON stays (during DESC);
INSERT INTO stays VALUES (1, '[2024-03-01 10:00,2024-07-01 10:00)', '{"[2024-01-01,2024-01-03]",empty,NULL}', '[1,2]'), (2, DEFAULT, NULL, NULL);
--> INSERT 0 2
INSERT INTO stays VALUES (3, 'empty');
--> error 23514
INSERT INTO stays (id, seats) VALUES (3, '(0,3)');
--> error 23505
UPDATE stays SET during = during * tstzrange('2024-04-01', NULL), seats = seats + int4range(id, 9) RETURNING *;
--> id integer | during tstzrange | nights daterange[] | seats int4range
--> 1 | ["2024-04-01 00:00:00+00","2024-07-01 10:00:00+00") | {"[2024-01-01,2024-01-04)",empty,NULL} | [1,9)
--> 2 | ["2024-04-01 00:00:00+00",) | NULL | NULL
SELECT id FROM stays WHERE during @> '2024-08-01'::timestamptz;
--> id integer
--> 2
SELECT to_jsonb(stays) FROM stays;
--> to_jsonb jsonb
--> {"id": 1, "seats": "[1,9)", "during": "[\"2024-04-01 00:00:00+00\",\"2024-07-01 10:00:00+00\")", "nights": ["[2024-01-01,2024-01-04)", "empty", null]}
--> {"id": 2, "seats": null, "during": "[\"2024-04-01 00:00:00+00\",)", "nights": null}

-- Times are read and printed in the session's zone, and a definition keeps its instants.
SET TimeZone = 'Europe/Berlin';
CREATE TABLE shifts (id int PRIMARY KEY, during tstzrange DEFAULT '[2024-01-01,2024-07-01)' CHECK (during <@ '[2024-01-01,)'));
CREATE VIEW winter AS SELECT id, during * '(,2024-03-01)' AS during FROM shifts;
INSERT INTO shifts VALUES (1, DEFAULT), (2, '[2024-02-01 08:00,"2024-02-01 16:00 America/New_York"]');
--> INSERT 0 2
INSERT INTO shifts SELECT id + 2, ('[2024-05-0' || id || ',)')::tstzrange FROM shifts;
--> INSERT 0 2
SELECT during, during::text AS text, to_json(during), json_build_array(ARRAY[during]), concat(during), multirange(during) FROM shifts ORDER BY id;
--> during tstzrange | text text | to_json json | json_build_array json | concat text | multirange tstzmultirange
--> ["2024-01-01 00:00:00+01","2024-07-01 00:00:00+02") | ["2024-01-01 00:00:00+01","2024-07-01 00:00:00+02") | "[\"2024-01-01 00:00:00+01\",\"2024-07-01 00:00:00+02\")" | [["[\"2024-01-01 00:00:00+01\",\"2024-07-01 00:00:00+02\")"]] | ["2024-01-01 00:00:00+01","2024-07-01 00:00:00+02") | {["2024-01-01 00:00:00+01","2024-07-01 00:00:00+02")}
--> ["2024-02-01 08:00:00+01","2024-02-01 22:00:00+01"] | ["2024-02-01 08:00:00+01","2024-02-01 22:00:00+01"] | "[\"2024-02-01 08:00:00+01\",\"2024-02-01 22:00:00+01\"]" | [["[\"2024-02-01 08:00:00+01\",\"2024-02-01 22:00:00+01\"]"]] | ["2024-02-01 08:00:00+01","2024-02-01 22:00:00+01"] | {["2024-02-01 08:00:00+01","2024-02-01 22:00:00+01"]}
--> ["2024-05-01 00:00:00+02",) | ["2024-05-01 00:00:00+02",) | "[\"2024-05-01 00:00:00+02\",)" | [["[\"2024-05-01 00:00:00+02\",)"]] | ["2024-05-01 00:00:00+02",) | {["2024-05-01 00:00:00+02",)}
--> ["2024-05-02 00:00:00+02",) | ["2024-05-02 00:00:00+02",) | "[\"2024-05-02 00:00:00+02\",)" | [["[\"2024-05-02 00:00:00+02\",)"]] | ["2024-05-02 00:00:00+02",) | {["2024-05-02 00:00:00+02",)}
SET TimeZone = 'Asia/Tokyo';
INSERT INTO shifts VALUES (5, DEFAULT), (6, '[2024-01-01 08:00,)');
--> INSERT 0 2
INSERT INTO shifts VALUES (7, '[2024-01-01 07:59,)');
--> error 23514
SELECT * FROM winter ORDER BY id;
--> id integer | during tstzrange
--> 1 | ["2024-01-01 08:00:00+09","2024-03-01 08:00:00+09")
--> 2 | ["2024-02-01 16:00:00+09","2024-02-02 06:00:00+09"]
--> 3 | empty
--> 4 | empty
--> 5 | ["2024-01-01 08:00:00+09","2024-03-01 08:00:00+09")
--> 6 | ["2024-01-01 08:00:00+09","2024-03-01 08:00:00+09")
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'shifts_during_check';
--> pg_get_constraintdef text
--> CHECK ((during <@ '["2024-01-01 08:00:00+09",)'::tstzrange))
RESET TimeZone;
SELECT pg_get_viewdef('winter'), pg_get_indexdef('stays_lower_idx'::regclass), pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'shifts'::regclass;
--> pg_get_viewdef text | pg_get_indexdef text | pg_get_expr text
--> ' SELECT shifts.id,\n    (shifts.during * '(,\"2024-02-29 23:00:00+00\")'::tstzrange) AS during\n   FROM shifts;' | CREATE INDEX stays_lower_idx ON public.stays USING btree (lower(during)) | ''[\"2023-12-31 23:00:00+00\",\"2024-06-30 22:00:00+00\")'::tstzrange'

CREATE DOMAIN period AS daterange CHECK (NOT upper_inf(VALUE));
SELECT upper('[2024-01-01,2024-01-05]'::period), '[2024-01-01,2024-01-05]'::period && '[2024-01-05,)' AS meets, pg_typeof('empty'::period * 'empty');
--> upper date | meets boolean | pg_typeof regtype
--> 2024-01-06 | t | daterange
SELECT '[2024-01-01,)'::period;
--> error 23514

CREATE FUNCTION width_of(anyrange) RETURNS anyelement LANGUAGE sql AS 'SELECT upper($1) - lower($1)';
CREATE FUNCTION both_of(a anyrange, b anyrange) RETURNS anymultirange LANGUAGE plpgsql AS 'BEGIN RETURN multirange(a) + multirange(b); END';
CREATE FUNCTION holds(anycompatiblerange, anycompatible) RETURNS boolean LANGUAGE sql AS 'SELECT $1 @> $2';
SELECT width_of(int4range(1, 5)), width_of(numrange(0.5, 2)), both_of(int8range(1, 2), '[5,6]'), holds(numrange(1, 5), 2);
--> width_of integer | width_of numeric | both_of int8multirange | holds boolean
--> 4 | 1.5 | {[1,2),[5,7)} | t
SELECT holds(int4range(1, 5), 2.5);
--> error 42883
SELECT width_of(1);
--> error 42883
CREATE FUNCTION around(anyelement) RETURNS anyrange LANGUAGE sql AS 'SELECT NULL';
--> error 42P13
CREATE AGGREGATE hull (anyrange) (SFUNC = range_merge, STYPE = anyrange);
SELECT hull(r) FROM spans WHERE NOT lower_inf(r);
--> hull numrange
--> [-10,)
CREATE TYPE floatrange AS RANGE (SUBTYPE = float8);
--> refused

SELECT t.typname, t.typtype, t.typcategory, t.typlen, t.typalign, t.typstorage, t.typarray, r.rngsubtype, r.rngmultitypid, r.rngcollation, c.opcname
  FROM pg_type t JOIN pg_range r ON t.oid IN (r.rngtypid, r.rngmultitypid) JOIN pg_opclass c ON c.oid = r.rngsubopc;
--> typname name | typtype "char" | typcategory "char" | typlen smallint | typalign "char" | typstorage "char" | typarray oid | rngsubtype oid | rngmultitypid oid | rngcollation oid | opcname name
--> datemultirange | m | R | -1 | i | x | 6155 | 1082 | 4535 | 0 | date_ops
--> daterange | r | R | -1 | i | x | 3913 | 1082 | 4535 | 0 | date_ops
--> int4multirange | m | R | -1 | i | x | 6150 | 23 | 4451 | 0 | int4_ops
--> int4range | r | R | -1 | i | x | 3905 | 23 | 4451 | 0 | int4_ops
--> int8multirange | m | R | -1 | d | x | 6157 | 20 | 4536 | 0 | int8_ops
--> int8range | r | R | -1 | d | x | 3927 | 20 | 4536 | 0 | int8_ops
--> nummultirange | m | R | -1 | i | x | 6151 | 1700 | 4532 | 0 | numeric_ops
--> numrange | r | R | -1 | i | x | 3907 | 1700 | 4532 | 0 | numeric_ops
--> tsmultirange | m | R | -1 | d | x | 6152 | 1114 | 4533 | 0 | timestamp_ops
--> tsrange | r | R | -1 | d | x | 3909 | 1114 | 4533 | 0 | timestamp_ops
--> tstzmultirange | m | R | -1 | d | x | 6153 | 1184 | 4534 | 0 | timestamptz_ops
--> tstzrange | r | R | -1 | d | x | 3911 | 1184 | 4534 | 0 | timestamptz_ops
SELECT opcname, opcintype::regtype, opcdefault FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0] WHERE indrelid = 'spans'::regclass;
--> opcname name | opcintype regtype | opcdefault boolean
--> range_ops | anyrange | t
SELECT data_type, udt_name FROM information_schema.columns WHERE table_name = 'stays';
--> data_type character varying | udt_name name
--> ARRAY | _daterange
--> int4range | int4range
--> integer | int4
--> tstzrange | tstzrange
