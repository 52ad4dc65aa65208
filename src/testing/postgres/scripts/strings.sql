-- Literals.
SELECT E'a\tb\x41\101\u00e9\'' AS a, $x$it's$x$ AS b, 'a'
  'b' AS c;
--> a text | b text | c text
--> a	bAAé' | it's | ab
SELECT E'\xC3\xA9\303\251\ud83d\ude00\v' AS a, U&'d\0061t\+000061\\' AS U&"\0061b";
--> a text | ab text
--> éé😀v | data\
SELECT E'\xC3';
--> error 22021
SELECT E'a\0';
--> error 22021
SELECT U&'\00';
--> error 42601

-- Operators and their precedence.
SELECT 'a' OPERATOR(pg_catalog.~) '^(a)$' COLLATE pg_catalog.default AS a, 2 * 3 OPERATOR(pg_catalog.+) 1 * 2 AS b, 'b' COLLATE pg_catalog."C" > 'a' AS c;
--> a boolean | b integer | c boolean
--> t | 8 | t
SELECT 'abc' ~~ 'a%' AS a, 'abc' !~~ 'a%' AS b, 'ABC' ~~* 'a_c' AS c, 'abc' !~~* ANY (ARRAY['A%', 'x']) AS d, 'abc' ^@ 'ab' AS e, 'a' || 'b' LIKE 'a' || '%' AS f;
--> a boolean | b boolean | c boolean | d boolean | e boolean | f boolean
--> t | f | t | t | t | t
SELECT '10%' LIKE '10!%' ESCAPE '!' AS a, 'a\b' LIKE 'a\b' ESCAPE '' AS b, 'a%' LIKE 'a%%' ESCAPE '%' AS c, 'ab' LIKE 'a%%' ESCAPE '%' AS d;
--> a boolean | b boolean | c boolean | d boolean
--> t | t | t | f
SELECT 'a'::char(3) LIKE 'a' AS a, 'a'::char(3) ~ 'a $' AS b, 'a'::char(3) ~ 'a  $' AS c, octet_length('a'::char(3)) AS d, length('a'::char(3)) AS e, 'a'::char(3) || 'b' AS f;
--> a boolean | b boolean | c boolean | d integer | e integer | f text
--> f | f | t | 3 | 1 | ab
SELECT 'a' LIKE 'a' ESCAPE 'xy';
--> error 22025
SELECT 'abc' SIMILAR TO '%(b|d)%' AS a, 'abc' SIMILAR TO '(b|c)%' AS b, 'a.c' NOT SIMILAR TO 'a.[a-c]+' AS c, 'a_' SIMILAR TO 'a#_' ESCAPE '#' AS d, substring('foobar' SIMILAR '%#"o_b#"%' ESCAPE '#') AS e;
--> a boolean | b boolean | c boolean | d boolean | e text
--> t | f | f | t | oob
SELECT 'a' || 1 AS a, 1.50 || 'a' AS b, true || 'a' AS c, 'a' || NULL AS d, 'a' || date '2026-01-02' AS e, '\x01'::bytea || '\x02' AS f, ARRAY['a'] || 'b'::text AS g, 'a'::varchar || 'b'::varchar AS h;
--> a text | b text | c text | d text | e text | f bytea | g text[] | h text
--> a1 | 1.50a | truea | NULL | a2026-01-02 | \x0102 | {a,b} | ab
SELECT 1 || 2;
--> error 42883

-- Strings.
SELECT concat('a', 1, NULL, true, 'x'::char(2), ARRAY[1, 2], timestamptz '2026-01-01 00:00+00') AS a, concat_ws(', ', 'a', NULL, 2.50) AS b, concat_ws(NULL, 'a') AS c, concat(NULL) AS d;
--> a text | b text | c text | d text
--> a1tx {1,2}2026-01-01 00:00:00+00 | a, 2.50 | NULL | ''
SELECT format('%s and %I = %L, %L %%', true, 'Order', 'it''s', NULL) AS a, format('%2$s %1$s %s', 'a', 'b') AS b, format('|%5s|%-5s|%*s|', 'é', 'b', -3, 'c') AS c, format(NULL) AS d;
--> a text | b text | c text | d text
--> t and "Order" = 'it''s', NULL % | b a b | '|    é|b    |c  |' | NULL
SELECT format('%s');
--> error 22023
SELECT format('%d', 1);
--> error 22023
SELECT format('%I', NULL);
--> error 22004
SELECT length('é😀') AS a, char_length('') AS b, octet_length('é😀') AS c, bit_length('é') AS d, upper('abc') AS e, lower('ABC') AS f, initcap('hi THOMAS o''neil 1st') AS g;
--> a integer | b integer | c integer | d integer | e text | f text | g text
--> 2 | 0 | 6 | 16 | ABC | abc | Hi Thomas O'Neil 1st
SELECT substring('Thomas' FROM 2 FOR 3) AS a, substring('Thomas' FROM -1 FOR 3) AS b, substring('Thomas' FOR 2) AS c, substr('Thomas', 4) AS d, position('om' IN 'Thomas') AS e, strpos('a', '') AS f, overlay('Txxxxas' PLACING 'hom' FROM 2 FOR 4) AS g;
--> a text | b text | c text | d text | e integer | f integer | g text
--> hom | T | Th | mas | 3 | 1 | Thomas
SELECT "position"('Thomas', 'om');
--> position integer
--> 3
SELECT substr('a', 1, -1);
--> error 22011
SELECT trim(BOTH 'xy' FROM 'yxTomxx') AS a, ltrim('  a') AS b, rtrim('azz', 'z') AS c, lpad('hi', 5, 'xy') AS d, rpad('hello', 2) AS e, left('abc', -1) AS f, right('abc', 2) AS g;
--> a text | b text | c text | d text | e text | f text | g text
--> Tom | a | a | xyxhi | he | ab | bc
SELECT split_part('a,b,c', ',', -1) AS a, replace('aaa', 'aa', 'b') AS b, translate('12345', '143', 'ax') AS c, repeat('ab', 2) AS d, reverse('ab😀') AS e, starts_with('ab', 'a') AS f, chr(233) AS g, ascii('é') AS h;
--> a text | b text | c text | d text | e text | f boolean | g text | h integer
--> c | ba | a2x5 | abab | 😀ba | t | é | 233
SELECT chr(0);
--> error 54000
SELECT quote_ident('user') AS a, quote_ident('xmltable') AS b, quote_ident('name') AS c, quote_ident('a"B') AS d, quote_literal('a\''') AS e, quote_literal(4.5) AS f, quote_nullable(NULL) AS g, to_hex(-1) AS h;
--> a text | b text | c text | d text | e text | f text | g text | h text
--> "user" | "xmltable" | name | "a""B" | E'a\\''' | ''4.5'' | 'NULL' | ffffffff
SELECT string_agg(s, '-' ORDER BY s DESC) AS a, string_agg(s::bytea, '\x00' ORDER BY s) AS b FROM (VALUES ('a'), (NULL), ('é')) v(s);
--> a text | b bytea
--> é-a | \x6100c3a9

-- Bytes and UUIDs.
SELECT '\xDE ad'::bytea AS a, 'a\\b\001'::bytea AS b, length('\x0001'::bytea) AS c, substring('\x010203'::bytea FROM 2) AS d, position('\x02'::bytea IN '\x0102') AS e, btrim('\x000100'::bytea, '\x00') AS f, overlay('\x010203'::bytea PLACING '\xff' FROM 2) AS g;
--> a bytea | b bytea | c integer | d bytea | e integer | f bytea | g bytea
--> \xdead | \x615c6201 | 2 | \x0203 | 2 | \x01 | \x01ff03
SELECT '\x1'::bytea;
--> error 22023
SELECT 'a\b'::bytea;
--> error 22P02
SELECT encode('\x00ff5c41', 'escape') AS a, encode(repeat('a', 57)::bytea, 'base64') AS b, right(encode(repeat('a', 56)::bytea, 'base64'), 3) AS c, decode('YQ==', 'base64') AS d, decode('6162', 'HEX') AS e, decode('a\000', 'escape') AS f;
--> a text | b text | c text | d bytea | e bytea | f bytea
--> \000\377\\A | 'YWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh\n' | WE= | \x61 | \x6162 | \x6100
SELECT decode('Y', 'base64');
--> error 22023
SELECT convert_to('é', 'UTF8') AS a, convert_to('é', 'LATIN1') AS b, convert_from('\xc3a9', 'utf-8') AS c, get_byte('\x0102', 1) AS d, set_byte('\x0102', 0, 511) AS e, get_bit('\x02'::bytea, 1) AS f, set_bit('\x00'::bytea, 7, 1) AS g;
--> a bytea | b bytea | c text | d integer | e bytea | f integer | g bytea
--> \xc3a9 | \xe9 | é | 2 | \xff02 | 1 | \x80
SELECT convert_from('\xff', 'UTF8');
--> error 22021
SELECT convert_from('\x00', 'UTF8');
--> error 22021
SELECT get_byte('\x01', 1);
--> error 2202E
SELECT md5('abc') AS a, md5('\x61'::bytea) AS b, encode(sha256('abc'), 'hex') AS c, length(sha224('')) AS d, length(sha384('')) AS e, length(sha512('')) AS f;
--> a text | b text | c text | d integer | e integer | f integer
--> 900150983cd24fb0d6963f7d28e17f72 | 0cc175b9c0f1b6a831c399e269772661 | ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad | 28 | 48 | 64
SELECT '{A0EEBC99-9c0b4ef8-bb6d6bb9-bd380a11}'::uuid AS a, gen_random_uuid()::text ~ '^.{14}4.{4}[89ab]' AS b;
--> a uuid | b boolean
--> a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11 | t
SELECT 'a0eebc99'::uuid;
--> error 22P02

-- Keys of advisory locks.
SELECT n, hashtext(s), hashtextextended(s, 0) AS a, hashtextextended(s, -n * 3000000007::bigint) AS b
FROM unnest('{0,1,4,7,9,10,11,12,30}'::int[]) n, left('jobs:größe:0123456789abcdefghijk', n) s ORDER BY n;
--> n integer | hashtext integer | a bigint | b bigint
--> 0 | -1477818771 | -6939563903564495251 | -6939563903564495251
--> 1 | 321960353 | 7641444253875354017 | -4042857050951465206
--> 4 | -1679774495 | 7259640204928003297 | -4529394019416505730
--> 7 | -702212921 | 6354358222004229319 | -6143935185404860958
--> 9 | 1954933734 | -1596541420455990298 | 9146294656091890293
--> 10 | -83202298 | 8162650569338154758 | 1390433832735347262
--> 11 | -1948704868 | -2467965231878824036 | 594754881727013162
--> 12 | -1216019061 | -5676729890623912565 | -6031521090612545444
--> 30 | 2146373302 | -4462103034189640010 | 8992977339503625958
SELECT 'B' ~<~ 'a', 'a'::varchar ~<=~ 'a', 'é' ~>~ 'z', 'a'::char(3) ~>=~ 'a ', 'b' ~<~ ANY (ARRAY['a', 'c']);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | t | t | t
SELECT 'a'::char(3) ~<~ ANY (ARRAY['a ']), 'a'::char(3) ~>~ ALL ('{a}'), 'a'::char(3) ~ ANY (ARRAY['a $', 'a$']);
--> ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | f
SELECT 1 ~<~ 2;
--> error 42883
SELECT U&'#0041##\' UESCAPE '#' AS U&"*0062" uescape '*', '\132'::"char";
--> b text | char "char"
--> A#\ | Z
SELECT U&'a' UESCAPE 'f';
--> error 42601
