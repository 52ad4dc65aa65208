-- bit and varbit: literals, casts, operators, functions and keys.
SELECT B'0110', x'a5F', b'' AS empty, bit '101', '101'::bit AS one, 'x3'::varbit, B'1'::bit(3) AS padded, B'1011'::varbit(2) AS cut;
--> ?column? bit | ?column? bit | empty bit | bit bit | one bit(1) | varbit bit varying | padded bit(3) | cut bit varying(2)
--> 0110 | 101001011111 | '' | 101 | 1 | 0011 | 100 | 10
SELECT B'012';
--> error 22P02
SELECT B'x1';
--> error 22P02
SELECT X'g';
--> error 22P02
SELECT 1::bit(0);
--> error 22023
SELECT 300::bit(7), (-6)::bit(70) AS wide, 5::bit AS one, X'fffffffe'::int, X'fffffffe'::bigint, ('x' || md5('job'))::bit(64)::bigint AS lock;
--> bit bit(7) | wide bit(70) | one bit(1) | int4 integer | int8 bigint | lock bigint
--> 0101100 | 1111111111111111111111111111111111111111111111111111111111111111111010 | 1 | -2 | 4294967294 | -7071260758707571268
SELECT X'100000000'::int;
--> error 22003
SELECT 1::varbit;
--> error 42846

CREATE TABLE masks (path varbit(12) PRIMARY KEY, flags bit(3) NOT NULL DEFAULT B'010' CHECK (flags <> B'111'), isset bit, list bit(2)[]);
CREATE INDEX ON masks (flags DESC);
INSERT INTO masks VALUES ('', '001', '1', '{10,NULL}'), (B'1', B'110', NULL, NULL), ('10', DEFAULT, B'0', ARRAY[B'11']), (X'0ff', '011', NULL, '{}');
--> INSERT 0 4
INSERT INTO masks (path, flags) VALUES ('0', B'10');
--> error 22026
INSERT INTO masks (path, list) VALUES ('0', '{1}');
--> error 22026
INSERT INTO masks (path) VALUES (X'ffff');
--> error 22001
INSERT INTO masks (path) VALUES (B'10');
--> error 23505
INSERT INTO masks (path) VALUES (1);
--> error 42804
UPDATE masks SET flags = flags | B'001';
--> error 23514
UPDATE masks SET flags = flags || B'1';
--> error 22026
SELECT * FROM masks WHERE path >= B'0' ORDER BY path;
--> path bit varying(12) | flags bit(3) | isset bit(1) | list bit(2)[]
--> 000011111111 | 011 | NULL | {}
--> 1 | 110 | NULL | NULL
--> 10 | 010 | 0 | {11}
SELECT path FROM masks WHERE flags = '11' OR flags IN (B'0100', '001') OR path = '1111111111111';
--> path bit varying(12)
--> ''
SELECT path FROM masks WHERE flags > B'01' ORDER BY flags DESC;
--> path bit varying(12)
--> 1
--> 000011111111
--> 10
SELECT flags & '011' AS a, flags # B'101' AS x, ~path AS n, path << 1 AS l, path >> 5 AS r, flags << -1 AS back, path || flags AS joined,
  coalesce(isset, flags), CASE WHEN isset = '1' THEN path ELSE flags END FROM masks;
--> a bit | x bit | n bit | l bit | r bit | back bit | joined bit varying | coalesce bit | flags bit
--> 001 | 100 | '' | '' | '' | 000 | 001 | 1 | ''
--> 010 | 011 | 0 | 0 | 0 | 011 | 1110 | 110 | 110
--> 010 | 111 | 01 | 00 | 00 | 001 | 10010 | 0 | 010
--> 011 | 110 | 111100000000 | 000111111110 | 000000000111 | 001 | 000011111111011 | 011 | 011
SELECT flags & path FROM masks;
--> error 22026
SELECT length(path), octet_length(path), bit_length(path), bit_count(path), position(B'01' IN path), substring(path FROM 0 FOR 7),
  overlay(flags PLACING path FROM 2 FOR 1), get_bit(flags, 0), set_bit(flags, 2, 0), to_json(path) FROM masks;
--> length integer | octet_length integer | bit_length integer | bit_count bigint | position integer | substring bit | overlay bit | get_bit integer | set_bit bit | to_json json
--> 0 | 0 | 0 | 0 | 0 | '' | 01 | 0 | 000 | ""
--> 1 | 1 | 1 | 1 | 0 | 1 | 110 | 1 | 110 | "1"
--> 12 | 2 | 12 | 8 | 4 | 000011 | 00000111111111 | 0 | 010 | "000011111111"
--> 2 | 1 | 2 | 1 | 0 | 10 | 0100 | 0 | 010 | "10"
SELECT get_bit(B'10', 2);
--> error 2202E
SELECT bit_and(flags), bit_or(flags), bit_xor(flags), bit_or(length(path)) AS lengths, bit_count('\xf1'::bytea) FROM masks;
--> bit_and bit | bit_or bit | bit_xor bit | lengths integer | bit_count bigint
--> 000 | 111 | 110 | 15 | 5
ALTER TABLE masks ALTER isset TYPE bit(2);
--> error 22026
ALTER TABLE masks ALTER isset TYPE varbit(4);
SELECT column_name::text, data_type::text, character_maximum_length::int, column_default::text FROM information_schema.columns WHERE table_name = 'masks';
--> column_name text | data_type text | character_maximum_length integer | column_default text
--> flags | bit | 3 | ''010'::\"bit\"'
--> isset | bit varying | 4 | NULL
--> list | ARRAY | NULL | NULL
--> path | bit varying | 12 | NULL
CREATE VIEW masked AS SELECT flags & X'a'::bit(3) AS a, path || B'1' AS b, flags::int, ~path AS n FROM masks WHERE path <> flags AND flags <> '000';
SELECT pg_get_viewdef('masked');
--> pg_get_viewdef text
--> ' SELECT (masks.flags & '1010'::bit(3)) AS a,\n    (masks.path || ('1'::\"bit\")::bit varying) AS b,\n    (masks.flags)::integer AS flags,\n    (~ (masks.path)::\"bit\") AS n\n   FROM masks\n  WHERE ((masks.path <> (masks.flags)::bit varying) AND (masks.flags <> '000'::\"bit\"));'
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid IN ('masks'::regclass, 'masked'::regclass) AND attnum > 0;
--> format_type text
--> "bit"
--> "bit"
--> bit varying
--> bit varying(12)
--> bit varying(4)
--> bit(2)[]
--> bit(3)
--> integer
CREATE FUNCTION doubled(b bit) RETURNS bit LANGUAGE sql AS 'SELECT b || b';
SELECT doubled(B'10');
--> doubled bit
--> 1010
