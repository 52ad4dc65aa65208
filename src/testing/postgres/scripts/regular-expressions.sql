-- P5: regular expressions have PostgreSQL's syntax and choose its matches.
SELECT 'abc' ~ '^(a|x)bc$' AS a, 'ABC' ~* 'b' AS b, 'abc' !~ 'd' AS c, 'abc' !~* 'B' AS d, NULL ~ 'a' AS e, '' ~ '' AS f;
--> a boolean | b boolean | c boolean | d boolean | e boolean | f boolean
--> t | t | t | f | NULL | t
SELECT E'a\nb' ~ 'a.b' AS a, E'a\nb' ~ '^b' AS b, E'a\nb' ~ '(?n)^b' AS c, E'a\n' ~ 'a$' AS d, E'a\nb' ~ '(?n)a[^x]b' AS e;
--> a boolean | b boolean | c boolean | d boolean | e boolean
--> t | f | t | f | f
SELECT 'a b' ~ '\ma\M' AS a, 'ab' ~ '\ya\y' AS b, 'a b' ~ 'a\b' AS c, 'a.b' ~ '***=a.b' AS d, 'ab' ~ '(?x) a b # both' AS e;
--> a boolean | b boolean | c boolean | d boolean | e boolean
--> t | f | f | t | t
SELECT ']' ~ '[]a]' AS a, '-' ~ '[a-]' AS b, '5' ~ '[\d]' AS c, 'x' ~ '[^[:digit:]]' AS d, '{' ~ '{' AS e, 'A' ~ '\x41' AS f;
--> a boolean | b boolean | c boolean | d boolean | e boolean | f boolean
--> t | t | t | t | t | t
SELECT regexp_match('abcd', 'a|ab|abc') AS longest, regexp_match('foobarbequebaz', '(bar)(x)?(beque)') AS groups, regexp_match('a', 'b') AS none;
--> longest text[] | groups text[] | none text[]
--> {abc} | {bar,NULL,beque} | NULL
SELECT regexp_match('abc01234xyz', '(.*)(\d+)(.*)') AS a, regexp_match('abc01234xyz', '(.*?)(\d+)(.*)') AS b, regexp_match('abc01234xyz', '(?:(.*?)(\d+)(.*)){1,1}') AS c;
--> a text[] | b text[] | c text[]
--> {abc0123,4,xyz} | {abc,0,""} | {abc,01234,xyz}
SELECT substring('XY1234Z', 'Y*([0-9]{1,3})') AS a, substring('XY1234Z', 'Y*?([0-9]{1,3})') AS b, substring('abc', '.*?(?:abc|b)') AS c;
--> a text | b text | c text
--> 123 | 1 | ab
SELECT substring('foobar' FROM 'o.b') AS a, substring('foobar' FROM 'o(.)b') AS b, substring('foobar' FROM '%#"o_b#"%' FOR '#') AS c;
--> a text | b text | c text
--> oob | o | oob
SELECT regexp_match('price: 42', '(?<=: )\d+') AS behind, regexp_match('a12', '^(.*?)(\d+)(\d*)$') AS mixed;
--> behind text[] | mixed text[]
--> {42} | {a,12,""}
SELECT regexp_replace('foobarbaz', 'b(..)', 'X\1Y\&\\', 'g') AS a, regexp_replace('abc', 'x*', '-', 'g') AS b, regexp_replace('aAa', 'A', '', 'i') AS c;
--> a text | b text | c text
--> fooXarYbar\XazYbaz\ | -a-b-c- | Aa
SELECT regexp_replace('A PostgreSQL function', 'a|e|i|o|u', 'X', 1, 0, 'i') AS a, regexp_replace('banana', 'a', 'X', 3, 2) AS b, regexp_replace('baac', 'a*', 'X', 'g') AS c;
--> a text | b text | c text
--> X PXstgrXSQL fXnctXXn | bananX | XbXXcX
SELECT regexp_replace('<b>x</b> <i>😀</i>', '<(b|i)>(.*?)</.>', '[\2]', 'g') AS a, regexp_replace('<b>x</b>', '<.*?>', '', 'g') AS b;
--> a text | b text
--> [x</b> <i>😀] | x
SELECT regexp_split_to_array('the quick  fox', '\s+') AS a, regexp_split_to_array('a b😀', '\s*') AS b, regexp_split_to_array(',a,', ',') AS c, regexp_split_to_array('', ',') AS d;
--> a text[] | b text[] | c text[] | d text[]
--> {the,quick,fox} | {a,b,😀} | {"",a,""} | {""}
SELECT regexp_split_to_table('a1b22c', '\d+');
--> regexp_split_to_table text
--> a
--> b
--> c
SELECT regexp_matches('foobarbequebazilbarfbonk', '(b[^b]+)(b[^b]+)', 'g');
--> regexp_matches text[]
--> {bar,beque}
--> {bazil,barf}
SELECT * FROM regexp_matches('a1b2', '\d');
--> regexp_matches text[]
--> {1}
SELECT regexp_like('Hello', 'h', 'i') AS a, regexp_count('ABCABCAXYaxy', 'A.', 2, 'i') AS b, regexp_count('abc', '', 9) AS c;
--> a boolean | b integer | c integer
--> t | 3 | 0
SELECT regexp_instr('é number of your street', '[^ ]+', 1, 2) AS a, regexp_instr('ABCDEFGHI', '(c..)(...)', 1, 1, 1, 'i', 2) AS b, regexp_substr('ABCDEFGHI', '(c..)(...)', 1, 1, 'i', 2) AS c;
--> a integer | b integer | c text
--> 3 | 9 | FGH
SELECT 'a' ~ '(';
--> error 2201B
SELECT 'a' ~ '[a';
--> error 2201B
SELECT 'a' ~ 'a**';
--> error 2201B
SELECT 'a' ~ 'a{2,1}';
--> error 2201B
SELECT 'a' ~ '\q';
--> error 2201B
SELECT regexp_match('a', 'a', 'g');
--> error 22023
SELECT regexp_replace('a', 'a', 'b', 'z');
--> error 22023
SELECT 'aa' ~ '(a)\1';
--> refused
SELECT 'ab' ~ 'a(?=b)';
--> refused
SELECT regexp_match('xxyz', '^(x*){1,1}?(.*)$'), substring('xxyz' SIMILAR 'x+!"%!"z' ESCAPE '!');
--> regexp_match text[] | substring text
--> {"",xxyz} | xy
