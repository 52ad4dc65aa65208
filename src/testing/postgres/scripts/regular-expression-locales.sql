-- Under a collation with a locale, classes and words have all of Unicode's letters.
CREATE TABLE t (s text COLLATE "en-x-icu" CHECK (s !~ '^\W'));
INSERT INTO t VALUES ('Müller-Straße 5'), ('élan_vital ٣'), ('東京 𐐀x!');
--> INSERT 0 3
INSERT INTO t VALUES ('¿qué');
--> error 23514
SELECT regexp_replace(s, '\W+', '-', 'g') AS a, regexp_replace(s, '[\W_]', '', 'gi') AS b, regexp_replace(s, '[^[:print:]]|\d', '#', 'g') AS c FROM t;
--> a text | b text | c text
--> Müller-Straße-5 | MüllerStraße5 | Müller-Straße #
--> élan_vital-٣ | élanvital٣ | élan_vital #
--> 東京-𐐀x- | 東京𐐀x | 東京 𐐀x!
SELECT s ~ '^[[:upper:]]' AS a, s ~* '^[[:upper:]]' AS b, s ~ '\mlan' AS c, s ~ '\yM\Yü' AS d, s COLLATE "C" ~ '^\w\w' AS e, s SIMILAR TO '[[:alpha:]]{2}%' AS f FROM t;
--> a boolean | b boolean | c boolean | d boolean | e boolean | f boolean
--> f | t | f | f | f | t
--> f | t | f | f | f | t
--> t | t | f | t | f | t
SELECT regexp_replace(s, '\m(\w)(\w*?)\M', '\2\1', 'g') AS a, substring(s FROM '\S+\s(\w+)') AS b, regexp_count(s, '\y', 2) AS c, regexp_split_to_array(s, '[[:punct:][:space:]]') AS d FROM t;
--> a text | b text | c integer | d text[]
--> lan_vitalé ٣ | ٣ | 3 | {élan,vital,٣}
--> üllerM-traßeS 5 | 5 | 5 | {Müller,Straße,5}
--> 京東 x𐐀! | 𐐀x | 3 | {東京,𐐀x,""}
SELECT regexp_matches(s, '\w+\y', 'g') FROM t;
--> regexp_matches text[]
--> {5}
--> {Müller}
--> {Straße}
--> {élan_vital}
--> {٣}
--> {東京}
--> {𐐀x}
SELECT s ~ ANY (ARRAY['^\w{6}-', NULL]) AS a, s !~ ALL ('{"^\\w+ ",""}') AS b FROM t;
--> a boolean | b boolean
--> NULL | f
--> NULL | f
--> t | f
SELECT s, p, s ~ p AS found FROM t, (VALUES ('^\w+-'), (''), ('***=\w')) v (p);
--> s text | p text | found boolean
--> Müller-Straße 5 | '' | t
--> Müller-Straße 5 | ***=\w | f
--> Müller-Straße 5 | ^\w+- | t
--> élan_vital ٣ | '' | t
--> élan_vital ٣ | ***=\w | f
--> élan_vital ٣ | ^\w+- | f
--> 東京 𐐀x! | '' | t
--> 東京 𐐀x! | ***=\w | f
--> 東京 𐐀x! | ^\w+- | f
CREATE INDEX ON t (regexp_replace(s, '\W', '', 'g'));
CREATE VIEW v AS SELECT s ~ '\w' AS a FROM t;
SELECT pg_get_viewdef('v'), pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 't'::regclass;
--> pg_get_viewdef text | pg_get_constraintdef text
--> ' SELECT (t.s ~ '\\w'::text) AS a\n   FROM t;' | CHECK ((s !~ '^\W'::text))
SELECT s FROM t WHERE regexp_replace(s, '\W', '', 'g') = 'MüllerStraße5';
--> s text
--> Müller-Straße 5
