-- A char(n) keeps its padding where its type loses the length, and is still compared without it.
CREATE TABLE t (id int PRIMARY KEY, code char(5), short char(3));
INSERT INTO t VALUES (1, 'ab', 'ab'), (2, NULL, 'ab'), (3, NULL, NULL);
--> INSERT 0 3
SELECT COALESCE(code, short, 'x'), CASE WHEN id = 1 THEN code ELSE 'y ' END, CASE id WHEN 2 THEN short ELSE code END AS c, code::bpchar FROM t ORDER BY id;
--> coalesce character | case character | c character | code character
--> 'ab   ' | 'ab   ' | 'ab   ' | 'ab   '
--> 'ab ' | 'y ' | 'ab ' | NULL
--> x | 'y ' | NULL | NULL
SELECT octet_length(COALESCE(code, 'x')), length(COALESCE(code, 'x')), format('%s|', COALESCE(code, short)), COALESCE(code, 'x') || '|' AS joined FROM t ORDER BY id;
--> octet_length integer | length integer | format text | joined text
--> 5 | 2 | 'ab   |' | 'ab|'
--> 1 | 1 | 'ab |' | 'x|'
--> 1 | 1 | '|' | 'x|'
SELECT to_json(COALESCE(code, 'x')), COALESCE(code, 'x') LIKE 'ab' AS a, COALESCE(code, 'x') ~ 'b $' AS b, COALESCE(code, short) = 'ab' AS c FROM t ORDER BY id;
--> to_json json | a boolean | b boolean | c boolean
--> "ab   " | f | f | t
--> "x" | f | f | t
--> "x" | f | f | NULL
SELECT count(*), count(DISTINCT COALESCE(code, short)) FROM (SELECT DISTINCT COALESCE(code, short), code, short FROM t) s;
--> count bigint | count bigint
--> 3 | 1
SELECT count(*) FROM t GROUP BY COALESCE(code, short);
--> count bigint
--> 1
--> 2
SELECT DISTINCT COALESCE(code, 'ab') FROM t WHERE id = 1 ORDER BY 1;
--> coalesce character
--> 'ab   '
PREPARE padded (int) AS SELECT COALESCE(code, 'x') FROM t WHERE id = $1;
EXECUTE padded (1);
--> coalesce character
--> 'ab   '
EXECUTE padded (2);
--> coalesce character
--> x
CREATE TABLE plain (v text);
INSERT INTO plain SELECT COALESCE(code, 'x') FROM t ORDER BY id;
--> INSERT 0 3
UPDATE t SET code = COALESCE(code, short) WHERE id = 2 RETURNING code;
--> code character(5)
--> 'ab   '
SELECT v || '|' AS v FROM plain;
--> v text
--> 'ab|'
--> 'x|'
--> 'x|'
-- Routines.
CREATE FUNCTION same(c char(5)) RETURNS char(5) LANGUAGE sql AS $$ SELECT c WHERE true $$;
CREATE FUNCTION code_of(n int) RETURNS char LANGUAGE sql AS $$ SELECT code FROM t WHERE id = n $$;
CREATE FUNCTION ids_of(c char) RETURNS SETOF int LANGUAGE sql AS $$ SELECT id FROM t WHERE short = c $$;
CREATE FUNCTION shown(c char, OUT line text) LANGUAGE plpgsql AS $$ DECLARE r record; v text := c; BEGIN
  SELECT COALESCE(code, 'x') AS x INTO r FROM t WHERE id = 1; line :=
  format('%s|%s|%s|%s|%s|%s|%s', c, v, c = 'ab', c || '.', r.x, r.x = c, r.x IN ('ab', 'cd')); INSERT
  INTO plain VALUES (c); INSERT INTO plain VALUES (r.x); c := 'longer than five'; line := line || c; END $$;
CREATE FUNCTION next_of(c char) RETURNS char LANGUAGE plpgsql AS $$ BEGIN RETURN COALESCE(same(c), '-'); END $$;
SELECT same(code), format('%s|', same(short)), same(code) = same(short) AS equal, same(code) || '|' AS joined, code_of(id), next_of(short) FROM t ORDER BY id;
--> same character | format text | equal boolean | joined text | code_of character | next_of character
--> 'ab   ' | 'ab |' | t | 'ab|' | 'ab   ' | 'ab '
--> 'ab   ' | 'ab |' | t | 'ab|' | 'ab   ' | 'ab '
--> NULL | '|' | NULL | NULL | NULL | -
SELECT ids_of('ab'::char(9));
--> ids_of integer
--> 1
--> 2
SELECT shown(code) FROM t WHERE id = 1;
--> shown text
--> 'ab   |ab|t|ab.|ab   |t|tlonger than five'
SELECT v || '|' AS v FROM plain;
--> v text
--> 'ab|'
--> 'ab|'
--> 'ab|'
--> 'x|'
--> 'x|'
CREATE TABLE made AS SELECT same(code) FROM t WHERE id = 1;
SELECT same = 'ab' AS equal FROM made;
--> equal boolean
--> t
CREATE VIEW printed AS SELECT format('%s|', COALESCE(code, 'x')), COALESCE(code, 'x') LIKE 'a%' AS found, same(code) = 'a' AS equal FROM t;
TABLE printed;
--> format text | found boolean | equal boolean
--> 'ab   |' | t | f
--> 'ab   |' | t | f
--> 'x|' | f | NULL
SELECT pg_get_viewdef('printed');
--> pg_get_viewdef text
--> ' SELECT format('%s|'::text, COALESCE(t.code, 'x'::bpchar)) AS format,\n    (COALESCE(t.code, 'x'::bpchar) ~~ 'a%'::text) AS found,\n    (same(t.code) = 'a'::bpchar) AS equal\n   FROM t;'
