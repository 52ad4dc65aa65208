-- P5: each part of a regular expression takes the longest text that it can, whatever the order of its alternatives.
SELECT regexp_match('https://x.org', '^(http|https)(.*)$') AS a, regexp_match('abcd', '(a|ab)(c|bcd)(d*)') AS b, regexp_match('weeknights', '(week|wee)(night|knights)') AS c;
--> a text[] | b text[] | c text[]
--> {https,://x.org} | {ab,c,d} | {wee,knights}
SELECT regexp_replace('Mrs Smith, Mr Li', '(Mr|Mrs)(\w*)', '<\1>', 'g') AS a, regexp_replace('Mrs Smith, Mrs Li', '(Mr|Mrs)(\w*)', '<\1>', 2, 1) AS b;
--> a text | b text
--> <Mrs> Smith, <Mr> Li | Mrs Smith, <Mrs> Li
SELECT substring('12 min' FROM '\d+ (m|min).*') AS a, regexp_substr('12 min', '(m|min)(.*)', 1, 1, '', 1) AS b, regexp_instr('12 min', '(m|min)(.*)', 1, 1, 0, '', 2) AS c;
--> a text | b text | c integer
--> min | min | 7
SELECT substring('https:' SIMILAR '#"(http|https)#"%' ESCAPE '#') AS a, substring('abab' SIMILAR '%#"(a|ab)+#"%' ESCAPE '#') AS b;
--> a text | b text
--> https | abab
SELECT regexp_matches('1m 2min', '(\d)(m|min)(\w*)', 'g');
--> regexp_matches text[]
--> {1,m,""}
--> {2,min,""}
-- Repetitions, and parts that prefer the shortest text.
SELECT regexp_match('abab', '(a|ab|b)*') AS a, regexp_match('abab', '(a|ab|b)+') AS b, regexp_match('aaa', '(a*)+') AS c, regexp_match('b', '(a*)*') AS d, regexp_match('ab', '(?:(a)|(b))*') AS e;
--> a text[] | b text[] | c text[] | d text[] | e text[]
--> {ab} | {b} | {""} | {""} | {NULL,b}
SELECT regexp_match('aab', 'a?(?:ab|a)?(.*)') AS a, regexp_match('abcb', '(?:a)??(?:abc)??b') AS b, regexp_match('abc x', '.*?(?:abc|b)\w*?\y') AS c;
--> a text[] | b text[] | c text[]
--> {""} | {ab} | {abc}
SELECT regexp_count('abcbb', 'a??(?:abc)??b') AS a, regexp_split_to_array('xabcby', 'a??(?:abc)??b') AS b;
--> a integer | b text[]
--> 3 | {x,c,y}
SELECT regexp_match('😀E😀é', '^(.|..)(e|e.)(.*)$', 'i') AS a, regexp_match(E'ab\nab', '^(a|ab)(b?)$', 'n') AS b, regexp_match('x ab', '(?<=x )(a|ab)(b?)\M') AS c;
--> a text[] | b text[] | c text[]
--> {😀,E😀,é} | {ab,""} | {ab,""}
-- The pattern comes from a column or a parameter, or the text is a citext.
SELECT regexp_match('https', p) FROM (VALUES ('(http|https)(s?)'), ('(h)(t+)')) v (p);
--> regexp_match text[]
--> {h,tt}
--> {https,""}
PREPARE scheme (text) AS SELECT regexp_replace('https', $1, '\1');
EXECUTE scheme ('(h).*');
--> regexp_replace text
--> h
EXECUTE scheme ('(http|https).*');
--> regexp_replace text
--> https
CREATE EXTENSION citext;
SELECT regexp_match('HTTPS'::citext, '(http|https)(.*)'::citext)::text AS a, regexp_replace('HTTPS'::citext, '(http|https).*'::citext, '\1') AS b;
--> a text | b text
--> {HTTPS,""} | HTTPS
-- Definitions.
CREATE TABLE link (url text, scheme text GENERATED ALWAYS AS (substring(url FROM '^(http|https).*')) STORED);
CREATE UNIQUE INDEX link_rest ON link (regexp_replace(url, '^(http|https)(.*)', '\2'));
INSERT INTO link VALUES ('https://x') RETURNING scheme;
--> scheme text
--> https
INSERT INTO link VALUES ('http://x') ON CONFLICT (regexp_replace(url, '^(http|https)(.*)', '\2')) DO NOTHING;
--> INSERT 0 0
SELECT pg_get_indexdef('link_rest'::regclass);
--> pg_get_indexdef text
--> 'CREATE UNIQUE INDEX link_rest ON public.link USING btree (regexp_replace(url, '^(http|https)(.*)'::text, '\\2'::text))'
