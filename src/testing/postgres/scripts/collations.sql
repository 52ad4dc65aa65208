-- PostgreSQL 18
-- Collations in expressions and columns: order, derivation, and case mapping.
CREATE TABLE people (id int PRIMARY KEY, name text COLLATE "en-x-icu", swedish varchar(20) COLLATE "sv-x-icu", code text COLLATE "C", plain text, team int);
INSERT INTO people SELECT id, w, w, w, w, id % 2 FROM (VALUES (1, 'Zoe'), (2, 'apple'), (3, 'Émile'), (4, 'Cherry'), (5, 'Åsa'), (6, 'Apple'), (7, NULL), (8, 'apple')) v (id, w);
--> INSERT 0 8
CREATE INDEX ON people (name);
CREATE INDEX ON people (plain COLLATE "sv-x-icu" DESC, lower(name) COLLATE "C", (upper(name) COLLATE "en-x-icu"), name COLLATE "en-x-icu");
SELECT name FROM people ORDER BY name;
--> name text
--> apple
--> apple
--> Apple
--> Åsa
--> Cherry
--> Émile
--> Zoe
--> NULL
SELECT swedish FROM people ORDER BY 1 DESC LIMIT 3;
--> swedish character varying(20)
--> NULL
--> Åsa
--> Zoe
SELECT name FROM people ORDER BY name COLLATE "C" LIMIT 4;
--> name text
--> Apple
--> Cherry
--> Zoe
--> apple
SELECT name COLLATE "C" FROM people ORDER BY name LIMIT 4;
--> name text
--> Apple
--> Cherry
--> Zoe
--> apple
SELECT name FROM people ORDER BY name USING ~<~ LIMIT 4;
--> name text
--> Apple
--> Cherry
--> Zoe
--> apple
SELECT id FROM people ORDER BY plain COLLATE "und-x-icu" NULLS FIRST, id DESC;
--> id integer
--> 7
--> 8
--> 2
--> 6
--> 5
--> 4
--> 3
--> 1
SELECT id FROM people ORDER BY (team, name), id;
--> id integer
--> 2
--> 8
--> 6
--> 4
--> 5
--> 3
--> 1
--> 7
SELECT id FROM people ORDER BY name || plain, id;
--> id integer
--> 2
--> 8
--> 6
--> 5
--> 4
--> 3
--> 1
--> 7
SELECT id FROM people ORDER BY coalesce(plain, swedish)::varchar(3), id;
--> id integer
--> 2
--> 8
--> 6
--> 4
--> 3
--> 1
--> 5
--> 7
SELECT id FROM people ORDER BY CASE name WHEN 'Zoe' THEN 'a' ELSE plain END, id;
--> id integer
--> 6
--> 4
--> 1
--> 2
--> 8
--> 5
--> 3
--> 7
SELECT DISTINCT name FROM people ORDER BY name DESC;
--> name text
--> NULL
--> Zoe
--> Émile
--> Cherry
--> Åsa
--> Apple
--> apple
SELECT DISTINCT ON (name) name, id FROM people ORDER BY name, id DESC;
--> name text | id integer
--> apple | 8
--> Apple | 6
--> Åsa | 5
--> Cherry | 4
--> Émile | 3
--> Zoe | 1
--> NULL | 7
SELECT DISTINCT ON (swedish) swedish FROM people;
--> swedish character varying(20)
--> Apple
--> Cherry
--> NULL
--> Zoe
--> apple
--> Åsa
--> Émile
SELECT name, count(*) FROM people GROUP BY name HAVING name > 'b' ORDER BY name;
--> name text | count bigint
--> Cherry | 1
--> Émile | 1
--> Zoe | 1
SELECT name, count(*) FROM people GROUP BY ROLLUP (name) ORDER BY name, 2;
--> name text | count bigint
--> apple | 2
--> Apple | 1
--> Åsa | 1
--> Cherry | 1
--> Émile | 1
--> Zoe | 1
--> NULL | 1
--> NULL | 8
SELECT name FROM people ORDER BY name FETCH FIRST 1 ROWS WITH TIES;
--> name text
--> apple
--> apple

-- Inequalities.
SELECT id FROM people WHERE name < 'b' ORDER BY id;
--> id integer
--> 2
--> 5
--> 6
--> 8
SELECT id FROM people WHERE name BETWEEN 'b' AND 'f' ORDER BY id;
--> id integer
--> 3
--> 4
SELECT id FROM people WHERE name NOT BETWEEN SYMMETRIC 'f' AND 'b' ORDER BY id;
--> id integer
--> 1
--> 2
--> 5
--> 6
--> 8
SELECT id FROM people WHERE (name, id) > ('apple', 2) ORDER BY id;
--> id integer
--> 1
--> 3
--> 4
--> 5
--> 6
--> 8
SELECT id FROM people WHERE name > ALL (ARRAY['b', 'D']) ORDER BY id;
--> id integer
--> 1
--> 3
SELECT id FROM people WHERE plain < ANY (ARRAY['b', NULL] COLLATE "en-x-icu") ORDER BY id;
--> id integer
--> 2
--> 5
--> 6
--> 8
SELECT id FROM people WHERE plain > ALL (SELECT swedish FROM people WHERE id < 3) ORDER BY id;
--> id integer
--> 5
SELECT id FROM people WHERE plain > (SELECT name FROM people WHERE id = 4) ORDER BY id;
--> id integer
--> 1
--> 3
SELECT id FROM people WHERE (plain, id) < (SELECT name, id FROM people WHERE id = 6) ORDER BY id;
--> id integer
--> 2
--> 8
SELECT id, (SELECT count(*) FROM people o WHERE o.plain < p.name) AS before FROM people p ORDER BY id;
--> id integer | before bigint
--> 1 | 6
--> 2 | 0
--> 3 | 5
--> 4 | 4
--> 5 | 3
--> 6 | 2
--> 7 | 0
--> 8 | 0
SELECT a.id, b.id FROM people a JOIN people b ON a.name > b.name WHERE a.id IN (2, 6) ORDER BY 1, 2;
--> id integer | id integer
--> 6 | 2
--> 6 | 8
SELECT id FROM people WHERE name = 'apple' OR name LIKE 'Ch%' ORDER BY id;
--> id integer
--> 2
--> 4
--> 8
SELECT 'a' < 'B' COLLATE "en-x-icu" AS icu, 'a' < 'B' COLLATE "C" AS c, 'a' COLLATE unicode < NULL AS unknown, 'a'::char(3) < 'B' COLLATE "en-x-icu" AS padded;
--> icu boolean | c boolean | unknown boolean | padded boolean
--> t | f | NULL | t
SELECT greatest(name, 'b'), least(swedish, 'b', NULL) FROM people ORDER BY id;
--> greatest text | least character varying
--> Zoe | b
--> b | apple
--> Émile | b
--> Cherry | b
--> b | b
--> b | Apple
--> b | b
--> b | apple

-- Aggregates and windows.
SELECT min(name), max(name), max(swedish), max(code), min(name COLLATE "C"), max(DISTINCT name) FROM people;
--> min text | max text | max text | max text | min text | max text
--> apple | Zoe | Åsa | Émile | Apple | Zoe
SELECT team, max(name) FROM people GROUP BY team ORDER BY min(swedish) DESC;
--> team integer | max text
--> 1 | Zoe
--> 0 | Cherry
SELECT max(name) < 'a' AS low, pg_typeof(max(swedish)) FROM people;
--> low boolean | pg_typeof regtype
--> f | text
SELECT string_agg(name, ',' ORDER BY name), array_agg(DISTINCT swedish), json_agg(id ORDER BY name DESC, id) FROM people;
--> string_agg text | array_agg character varying[] | json_agg json
--> apple,apple,Apple,Åsa,Cherry,Émile,Zoe | {apple,Apple,Cherry,Émile,Zoe,Åsa,NULL} | [7, 1, 3, 4, 5, 6, 2, 8]
SELECT mode() WITHIN GROUP (ORDER BY name), percentile_disc(0.6) WITHIN GROUP (ORDER BY name), percentile_disc(ARRAY[0, 1]) WITHIN GROUP (ORDER BY swedish) FROM people;
--> mode text | percentile_disc text | percentile_disc character varying[]
--> apple | Cherry | {apple,Åsa}
SELECT id, rank() OVER (ORDER BY name), max(name) OVER (ORDER BY id ROWS 1 PRECEDING), lag(name) OVER (ORDER BY id) < 'b' AS low FROM people ORDER BY id;
--> id integer | rank bigint | max text | low boolean
--> 1 | 7 | Zoe | NULL
--> 2 | 1 | Zoe | f
--> 3 | 6 | Émile | t
--> 4 | 5 | Émile | f
--> 5 | 4 | Cherry | f
--> 6 | 3 | Åsa | t
--> 7 | 8 | Apple | t
--> 8 | 1 | apple | NULL

-- Derivation through subqueries, set operations and views.
SELECT w FROM (SELECT plain COLLATE "sv-x-icu" AS w FROM people) s ORDER BY w;
--> w text
--> apple
--> apple
--> Apple
--> Cherry
--> Émile
--> Zoe
--> Åsa
--> NULL
WITH w AS (SELECT lower(name) AS l FROM people) SELECT l FROM w ORDER BY l;
--> l text
--> apple
--> apple
--> apple
--> åsa
--> cherry
--> émile
--> zoe
--> NULL
SELECT w FROM (VALUES ('B' COLLATE "en-x-icu"), ('a')) v (w) ORDER BY w;
--> w text
--> a
--> B
SELECT plain FROM people UNION SELECT swedish FROM people ORDER BY 1;
--> plain text
--> apple
--> Apple
--> Cherry
--> Émile
--> Zoe
--> Åsa
--> NULL
SELECT 'b' UNION ALL SELECT name FROM people ORDER BY 1 LIMIT 6;
--> ?column? text
--> apple
--> apple
--> Apple
--> Åsa
--> b
--> Cherry
SELECT unnest(array_agg(name)) AS w FROM people ORDER BY w;
--> w text
--> apple
--> apple
--> Apple
--> Åsa
--> Cherry
--> Émile
--> Zoe
--> NULL
SELECT w FROM unnest(ARRAY['B', 'a'] COLLATE "en-x-icu") w ORDER BY w;
--> w text
--> a
--> B
SELECT name FROM people a FULL JOIN (SELECT 'b' AS name) b USING (name) ORDER BY name;
--> name text
--> apple
--> apple
--> Apple
--> Åsa
--> b
--> Cherry
--> Émile
--> Zoe
--> NULL
CREATE VIEW sorted AS SELECT id, plain COLLATE "sv-x-icu" AS w, name FROM people WHERE plain > 'b' COLLATE "en-x-icu";
SELECT w FROM sorted ORDER BY w;
--> w text
--> Cherry
--> Émile
--> Zoe
CREATE TABLE copied AS SELECT name, plain COLLATE "C" AS c, upper(swedish) AS u, plain FROM people;
CREATE TABLE alike (LIKE people);
SELECT collation for (name) AS a, collation for (plain) AS b, collation for (name || code) AS c, collation for ('x') AS d, collation for (code || plain) AS e, pg_collation_for(current_user) AS f FROM people WHERE id = 1;
--> a text | b text | c text | d text | e text | f text
--> "en-x-icu" | "default" | NULL | NULL | "C" | "C"

-- Errors.
SELECT name < swedish FROM people;
--> error 42P22
SELECT name = swedish FROM people;
--> error 42P22
SELECT name < swedish COLLATE "C" AS low, name || swedish AS joined FROM people WHERE id = 1;
--> low boolean | joined text
--> f | ZoeZoe
SELECT name COLLATE "C" < swedish COLLATE "en-x-icu" FROM people;
--> error 42P21
SELECT name COLLATE "C" || swedish COLLATE "en-x-icu" FROM people;
--> error 42P21
SELECT id FROM people ORDER BY name || swedish;
--> error 42P21
SELECT upper(name || swedish) FROM people;
--> error 42P22
SELECT max(name || swedish) FROM people;
--> error 42P22
SELECT name FROM people UNION SELECT swedish FROM people;
--> error 42P21
SELECT name FROM people UNION ALL SELECT swedish FROM people ORDER BY 1;
--> error 42P22
SELECT count(*) FROM (SELECT name FROM people UNION ALL SELECT swedish FROM people) s;
--> count bigint
--> 16
CREATE TABLE undecided AS SELECT name || swedish AS w FROM people;
--> error 42P22
CREATE VIEW undecided AS SELECT name || swedish AS w FROM people;
--> error 42P22
CREATE INDEX ON people ((name || swedish));
--> error 42P22
SELECT id COLLATE "en-x-icu" FROM people;
--> error 42804
CREATE TABLE wrong (n int COLLATE "en-x-icu");
--> error 42804
SELECT name COLLATE missing FROM people;
--> error 42704
SELECT collation for (1);
--> error 42804

-- Only ASCII letters have a case under "C".
SELECT upper(code), lower(code), initcap(('éa bÉ' || left(code, 0)) COLLATE "POSIX"), code ILIKE 'émile' AS c, name ILIKE 'émile' AS icu, code ILIKE ANY (ARRAY['éMILE']) AS some, code ILIKE 'ÉMILE' AS ascii FROM people WHERE id = 3;
--> upper text | lower text | initcap text | c boolean | icu boolean | some boolean | ascii boolean
--> ÉMILE | Émile | éA BÉ | f | t | f | t
SELECT code ~* 'émile' AS a, code !~* 'émile' AS b, code ~* '^ÉM[H-J][L][[:upper:]]$' AS c, code ~* '[à-ï]' AS d, code ~* 'É[^M]' AS e, code ~* '***=ÉMILE' AS f, code ~* '(?c)MILE' AS g, name ~* 'émile' AS h, code ~* ANY (ARRAY['é']) AS i FROM people WHERE id = 3;
--> a boolean | b boolean | c boolean | d boolean | e boolean | f boolean | g boolean | h boolean | i boolean
--> f | t | t | f | f | t | f | t | f

-- Checks, generated columns, partial indexes, domains, variables and partitions.
CREATE DOMAIN word AS text COLLATE "en-x-icu" CHECK (VALUE < 'y');
CREATE TABLE entries (w word, other word COLLATE "C", t text COLLATE "en-x-icu" CHECK (t < 'm'), low boolean GENERATED ALWAYS AS (t < 'c') STORED);
CREATE UNIQUE INDEX ON entries (w) WHERE t > 'b';
INSERT INTO entries VALUES ('B', 'B', 'B'), ('a', 'a', 'É'), ('a', 'c', 'a');
--> INSERT 0 3
INSERT INTO entries (w) VALUES ('Z');
--> INSERT 0 1
INSERT INTO entries (t) VALUES ('Z');
--> error 23514
INSERT INTO entries (w, t) VALUES ('a', 'C');
--> error 23505
SELECT w, low FROM entries ORDER BY w, other;
--> w text | low boolean
--> a | f
--> a | t
--> B | t
--> Z | NULL
SELECT other FROM entries ORDER BY other;
--> other text
--> B
--> a
--> c
--> NULL
SELECT 'a'::word < 'B' AS low;
--> low boolean
--> t
UPDATE entries SET other = greatest(t, 'c') WHERE t < 'C' RETURNING other;
--> other text
--> c
--> c
DELETE FROM entries WHERE w > 'a' RETURNING w;
--> w text
--> B
--> Z
CREATE FUNCTION is_low(t text) RETURNS boolean LANGUAGE plpgsql AS $$ DECLARE w text COLLATE "en-x-icu" := t; BEGIN RETURN w < 'b'; END $$;
SELECT is_low('A') AS a, is_low('C') AS c;
--> a boolean | c boolean
--> t | f
CREATE TABLE parts (w text COLLATE "en-x-icu") PARTITION BY LIST (w);
CREATE TABLE parts_a PARTITION OF parts FOR VALUES IN ('a');
CREATE TABLE parts_c PARTITION OF parts FOR VALUES IN ('C');
INSERT INTO parts VALUES ('a'), ('C');
--> INSERT 0 2
SELECT w FROM parts WHERE w > 'b';
--> w text
--> C
SELECT w FROM parts ORDER BY w;
--> w text
--> a
--> C

-- A new collation applies to the checks of a column.
CREATE TABLE retyped (w text COLLATE "C" CHECK (w < 'm'), v text);
INSERT INTO retyped VALUES ('Z', 'B'), ('a', 'a');
--> INSERT 0 2
ALTER TABLE retyped ALTER w TYPE text COLLATE "en-x-icu";
--> error 23514
DELETE FROM retyped WHERE w = 'Z';
--> DELETE 1
ALTER TABLE retyped ALTER w TYPE text COLLATE "en-x-icu", ALTER v TYPE varchar COLLATE "sv-x-icu";
INSERT INTO retyped VALUES ('Z');
--> error 23514
INSERT INTO retyped VALUES ('É', 'B');
--> INSERT 0 1
SELECT v FROM retyped ORDER BY v;
--> v character varying
--> a
--> B

-- Catalogs.
SELECT attrelid::regclass, attname, collname FROM pg_attribute a JOIN pg_collation c ON c.oid = attcollation WHERE attrelid::regclass::text IN ('people', 'sorted', 'copied', 'alike', 'entries', 'retyped', 'parts_a') AND attnum > 0 ORDER BY attrelid::regclass::text, attnum;
--> attrelid regclass | attname name | collname name
--> alike | name | en-x-icu
--> alike | swedish | sv-x-icu
--> alike | code | C
--> alike | plain | default
--> copied | name | en-x-icu
--> copied | c | C
--> copied | u | sv-x-icu
--> copied | plain | default
--> entries | w | en-x-icu
--> entries | other | C
--> entries | t | en-x-icu
--> parts_a | w | en-x-icu
--> people | name | en-x-icu
--> people | swedish | sv-x-icu
--> people | code | C
--> people | plain | default
--> retyped | w | en-x-icu
--> retyped | v | sv-x-icu
--> sorted | w | sv-x-icu
--> sorted | name | en-x-icu
SELECT pg_get_indexdef(indexrelid), ARRAY(SELECT collname FROM unnest(indcollation) WITH ORDINALITY u (o, n) JOIN pg_collation c ON c.oid = o ORDER BY n) FROM pg_index WHERE indrelid IN ('people'::regclass, 'entries'::regclass) ORDER BY 1;
--> pg_get_indexdef text | array name[]
--> CREATE INDEX people_name_idx ON public.people USING btree (name) | {en-x-icu}
--> CREATE INDEX people_plain_lower_upper_name_idx ON public.people USING btree (plain COLLATE "sv-x-icu" DESC, lower(name) COLLATE "C", upper(name), name) | {sv-x-icu,C,en-x-icu,en-x-icu}
--> CREATE UNIQUE INDEX entries_w_idx ON public.entries USING btree (w) WHERE (t > 'b'::text) | {en-x-icu}
--> CREATE UNIQUE INDEX people_pkey ON public.people USING btree (id) | {}
SELECT column_name, collation_schema, collation_name FROM information_schema.columns WHERE table_name IN ('people', 'entries') ORDER BY table_name, ordinal_position;
--> column_name name | collation_schema name | collation_name name
--> w | pg_catalog | en-x-icu
--> other | pg_catalog | C
--> t | pg_catalog | en-x-icu
--> low | NULL | NULL
--> id | NULL | NULL
--> name | pg_catalog | en-x-icu
--> swedish | pg_catalog | sv-x-icu
--> code | pg_catalog | C
--> plain | NULL | NULL
--> team | NULL | NULL
SELECT domain_name, collation_name FROM information_schema.domains WHERE domain_name = 'word';
--> domain_name name | collation_name name
--> word | en-x-icu
SELECT collname, collprovider, collisdeterministic, collencoding, collcollate, colllocale FROM pg_collation WHERE collname IN ('default', 'C', 'POSIX', 'unicode', 'sv-x-icu', 'en-US-x-icu', 'pg_c_utf8') ORDER BY 1;
--> collname name | collprovider "char" | collisdeterministic boolean | collencoding integer | collcollate text | colllocale text
--> C | c | t | -1 | C | NULL
--> POSIX | c | t | -1 | POSIX | NULL
--> default | d | t | -1 | NULL | NULL
--> en-US-x-icu | i | t | -1 | NULL | en-US
--> pg_c_utf8 | b | t | 6 | NULL | C.UTF-8
--> sv-x-icu | i | t | -1 | NULL | sv
--> unicode | i | t | -1 | NULL | und
SELECT pg_get_viewdef('sorted', true) ~ 'plain COLLATE "sv-x-icu" AS w' AS item, substring(pg_get_viewdef('sorted') FROM 'WHERE.*') AS condition;
--> item boolean | condition text
--> t | WHERE (plain > ('b'::text COLLATE "en-x-icu"));
ALTER TABLE people ADD CONSTRAINT low CHECK (plain COLLATE "en-x-icu" < 'zz' AND upper(plain COLLATE "C") <> '');
SELECT pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conname = 'low';
--> pg_get_constraintdef text | pg_get_constraintdef text
--> CHECK ((((plain COLLATE "en-x-icu") < 'zz'::text) AND (upper((plain COLLATE "C")) <> ''::text))) | CHECK ((plain COLLATE "en-x-icu") < 'zz'::text AND upper(plain COLLATE "C") <> ''::text)
