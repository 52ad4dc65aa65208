SELECT 'a'::citext;
--> error 42704
CREATE EXTENSION citext;
SELECT 'a'::citext(3);
--> error 42601
SELECT typname, typlen, typcategory, typstorage, typcollation, typispreferred FROM pg_type WHERE typname LIKE '%citext';
--> typname name | typlen smallint | typcategory "char" | typstorage "char" | typcollation oid | typispreferred boolean
--> _citext | -1 | A | x | 100 | f
--> citext | -1 | S | x | 100 | f

-- Keys ignore case, and rows keep it.
CREATE TABLE members (nick citext PRIMARY KEY, mail citext UNIQUE, city citext DEFAULT 'Oslo', tags citext[], note text);
INSERT INTO members VALUES ('Ann', 'Ann@Example.org', 'Bonn', '{Red,"Dark Blue"}', 'ann'), ('bob', 'bob@example.org', 'BONN', '{RED}', 'Bob');
--> INSERT 0 2
INSERT INTO members (nick, note) VALUES ('Cy', 'Cy'), ('_x', NULL), (17, '17');
--> INSERT 0 3
INSERT INTO members (nick) VALUES ('ANN');
--> error 23505
INSERT INTO members (nick, mail) VALUES ('Di', 'ann@example.ORG');
--> error 23505
INSERT INTO members (nick, mail) VALUES ('Di', 'BOB@example.org') ON CONFLICT (mail) DO UPDATE SET mail = excluded.mail RETURNING nick, mail;
--> nick user-defined | mail user-defined
--> bob | BOB@example.org
SELECT * FROM members ORDER BY nick;
--> nick user-defined | mail user-defined | city user-defined | tags user-defined | note text
--> 17 | NULL | Oslo | NULL | 17
--> _x | NULL | Oslo | NULL | NULL
--> Ann | Ann@Example.org | Bonn | {Red,"Dark Blue"} | ann
--> bob | BOB@example.org | BONN | {RED} | Bob
--> Cy | NULL | Oslo | NULL | Cy
SELECT mail FROM members WHERE mail = 'ann@example.org';
--> mail user-defined
--> Ann@Example.org
SELECT nick FROM members WHERE nick > 'ANN' AND nick <= 'cy' ORDER BY nick DESC;
--> nick user-defined
--> Cy
--> bob
SELECT nick FROM members WHERE nick IN ('ANN', 'ann', 'BOB');
--> nick user-defined
--> Ann
--> bob
SELECT nick FROM members WHERE nick = ANY ('{aNN,ann,CY}');
--> nick user-defined
--> Ann
--> Cy
SELECT nick FROM members WHERE nick = 'ann'::text OR nick = 'BOB'::varchar OR nick = ANY (ARRAY['cy']);
--> nick user-defined
SELECT nick FROM members WHERE nick = 'ANN' AND nick::text = 'Ann';
--> nick user-defined
--> Ann
SELECT nick FROM members WHERE nick = note;
--> nick user-defined
--> 17
--> Cy
SELECT nick FROM members WHERE tags @> '{red}' AND 'dark blue' = ANY (tags);
--> nick user-defined
--> Ann
SELECT min(nick), max(nick), count(DISTINCT city), json_agg(nick ORDER BY nick) FROM members;
--> min user-defined | max user-defined | count bigint | json_agg json
--> 17 | Cy | 2 | ["17", "_x", "Ann", "bob", "Cy"]
SELECT lower(city), count(*) FROM members GROUP BY city;
--> lower text | count bigint
--> bonn | 2
--> oslo | 3
SELECT nick, rank() OVER (ORDER BY city), (SELECT city || '!' FROM generate_series(1, 1)) FROM members ORDER BY 1;
--> nick user-defined | rank bigint | ?column? text
--> 17 | 3 | Oslo!
--> _x | 3 | Oslo!
--> Ann | 1 | Bonn!
--> bob | 1 | BONN!
--> Cy | 3 | Oslo!
SELECT a.nick, b.nick FROM members a JOIN members b ON a.city = b.city AND a.nick < b.nick;
--> nick user-defined | nick user-defined
--> 17 | Cy
--> 17 | _x
--> Ann | bob
--> _x | Cy
SELECT a.nick, b.note FROM members a JOIN members b ON a.nick = b.note::citext;
--> nick user-defined | note text
--> 17 | 17
--> Ann | ann
--> Cy | Cy
--> bob | Bob
SELECT nick FROM members EXCEPT SELECT 'ANN';
--> nick user-defined
--> 17
--> Cy
--> _x
--> bob
SELECT count(*) FROM (SELECT nick FROM members UNION SELECT note FROM members) AS names;
--> count bigint
--> 8

-- A change of case is a change, also for a foreign key.
CREATE TABLE posts (id int PRIMARY KEY, author citext REFERENCES members ON UPDATE CASCADE, reader citext REFERENCES members);
INSERT INTO posts VALUES (1, 'ANN', 'ann');
--> INSERT 0 1
INSERT INTO posts VALUES (2, 'Anne', NULL);
--> error 23503
UPDATE members SET nick = 'aNN' WHERE nick = 'ann' RETURNING nick;
--> nick user-defined
--> aNN
SELECT * FROM posts;
--> id integer | author user-defined | reader user-defined
--> 1 | aNN | ann
BEGIN;
UPDATE members SET nick = 'AnN' WHERE nick = 'ann';
--> UPDATE 1
COMMIT;
SELECT nick, author FROM members JOIN posts ON reader = nick;
--> nick user-defined | author user-defined
--> AnN | AnN
DELETE FROM members WHERE nick = 'ANN';
--> error 23503

-- Patterns and functions.
SELECT nick LIKE 'an%', nick NOT LIKE 'A_n', nick ~ '^ann', nick !~ 'ANN', nick SIMILAR TO 'a(n)+', nick LIKE ANY (ARRAY['a%']), nick ~ ALL ('{a,NN}'), 'ANN' LIKE nick, note LIKE nick, nick LIKE 'a%' ESCAPE '!' FROM members WHERE nick LIKE 'a%';
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | f | t | f | t | t | t | t | f | t
SELECT strpos(mail, 'EXAMPLE'), strpos(mail, 'EXAMPLE'::text), position('EXAMPLE' IN mail), replace(mail, '.ORG', '.net'), split_part(mail, 'E', 2), split_part(mail, '@', 3), translate(mail, 'ae', '43'), length(mail), upper(mail), mail || 1 FROM members WHERE nick = 'ann';
--> strpos integer | strpos integer | position integer | replace text | split_part text | split_part text | translate text | length integer | upper text | ?column? text
--> 5 | 0 | 0 | Ann@Example.net | xampl | NULL | 4nn@3x4mpl3.org | 15 | ANN@EXAMPLE.ORG | Ann@Example.org1
SELECT regexp_match(mail, '(a)(N+)'), regexp_match(mail, 'N', 'c'), regexp_replace(mail, 'a', '_', 'g'), regexp_split_to_array(mail, 'e'), regexp_like(mail, 'ANN') FROM members WHERE nick = 'ann';
--> regexp_match text[] | regexp_match text[] | regexp_replace text | regexp_split_to_array text[] | regexp_like boolean
--> {A,nn} | NULL | _nn@Ex_mple.org | {Ann@,xampl,.org} | f
SELECT regexp_matches('aA'::citext, 'a', 'g'), regexp_split_to_table('1x2X3'::citext, 'x');
--> regexp_matches text[] | regexp_split_to_table text
--> NULL | 3
--> {A} | 2
--> {a} | 1
SELECT strpos('aB', 'b'), replace('aB', 'b', 'c'), regexp_split_to_table('1x2X3', 'x');
--> strpos integer | replace text | regexp_split_to_table text
--> 0 | aB | 1
--> 0 | aB | 2X3
SELECT CASE nick WHEN 'BOB' THEN 1 END, nullif(nick, 'BOB'), greatest(nick, 'Al'), coalesce(nick, note), nick IS DISTINCT FROM 'Bob', (nick, 1) = ('BOB', 1), array_position(tags, 'red'), to_jsonb(tags), format('%s %L', nick, nick) FROM members WHERE nick = 'bob';
--> case integer | nullif user-defined | greatest user-defined | coalesce text | ?column? boolean | ?column? boolean | array_position integer | to_jsonb jsonb | format text
--> 1 | NULL | bob | bob | f | t | 1 | ["RED"] | bob 'bob'
SELECT 'a'::citext ~<~ 'B', 'a'::citext ~<=~ 'A', 'a'::citext ~>~ 'A', 'A'::citext ~>=~ 'a', 'a' ~<~ 'B';
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | f | t | f
CREATE INDEX ON members (city citext_pattern_ops, mail public.citext_ops DESC);
SELECT city FROM members WHERE city = 'bonn';
--> city user-defined
--> BONN
--> Bonn

-- Casts.
SET TimeZone = 'Europe/Oslo';
SELECT true::citext, 'a '::char(3)::citext, '10.0.0.1'::inet::citext, '2030-01-01 00:00Z'::timestamptz::citext, 'posts'::regclass::citext, ARRAY[1, 2]::citext[], ARRAY[1]::citext;
--> citext user-defined | citext user-defined | citext user-defined | citext user-defined | citext user-defined | array user-defined | array user-defined
--> true | a | 10.0.0.1/32 | 2030-01-01 01:00:00+01 | posts | {1,2} | {1}
SELECT '12'::citext::int, 'Abc'::citext::varchar(2), '{"A": 1}'::citext::jsonb, '2030-01-01'::citext::timestamptz, '{A}'::citext[]::text[], 'posts'::citext::regclass;
--> int4 integer | varchar character varying(2) | jsonb jsonb | timestamptz timestamp with time zone | text text[] | regclass regclass
--> 12 | Ab | {"A": 1} | 2030-01-01 00:00:00+01 | {A} | posts
RESET TimeZone;
SELECT citext('a') = 'A';
--> ?column? boolean
--> t
SELECT 'a'::citext = 1;
--> error 42883
PREPARE find(citext) AS SELECT nick FROM public.members WHERE nick OPERATOR(public.=) $1;
EXECUTE find('BOB');
--> nick user-defined
--> bob

-- An existing column becomes citext.
CREATE TABLE logins (id int PRIMARY KEY, mail text UNIQUE);
INSERT INTO logins VALUES (1, 'A@b'), (2, 'a@B');
--> INSERT 0 2
ALTER TABLE logins ALTER mail TYPE citext;
--> error 23505
DELETE FROM logins WHERE id = 2;
--> DELETE 1
ALTER TABLE logins ALTER mail TYPE citext;
SELECT * FROM logins WHERE mail = 'a@b';
--> id integer | mail user-defined
--> 1 | A@b
ALTER TABLE logins ALTER mail TYPE text;
SELECT * FROM logins WHERE mail IN ('A@b');
--> id integer | mail text
--> 1 | A@b

-- Domains, routines and definitions.
CREATE DOMAIN address AS citext CHECK (VALUE LIKE '%.org');
SELECT 'A.ORG'::address = 'a.org';
--> ?column? boolean
--> t
CREATE FUNCTION is_ann(who citext) RETURNS citext LANGUAGE plpgsql AS $$ BEGIN who := who || 'n'; RETURN who = 'ann'; END $$;
SELECT is_ann('AN');
--> is_ann user-defined
--> true
CREATE VIEW found AS SELECT strpos(nick, 'N') AS at, nick || 'x' AS longer, regexp_matches(nick, 'N') AS parts FROM members WHERE nick LIKE 'a%' AND nick ~ note AND nick IN ('ann', 'bob') AND nick <> note AND city IN (SELECT city FROM members);
SELECT * FROM found;
--> at integer | longer text | parts text[]
--> 2 | AnNx | {n}
SELECT pg_get_viewdef('found');
--> pg_get_viewdef text
--> ' SELECT strpos(members.nick, 'N'::citext) AS at,\n    ((members.nick)::text || 'x'::text) AS longer,\n    regexp_matches(members.nick, 'N'::citext) AS parts\n   FROM members\n  WHERE ((members.nick ~~ 'a%'::citext) AND (members.nick ~ members.note) AND (members.nick = ANY (ARRAY['ann'::citext, 'bob'::citext])) AND ((members.nick)::text <> members.note) AND (members.city IN ( SELECT members_1.city\n           FROM members members_1)));'
SET search_path = '';
SELECT pg_get_viewdef('public.found');
--> pg_get_viewdef text
--> ' SELECT public.strpos(members.nick, 'N'::public.citext) AS at,\n    ((members.nick)::text || 'x'::text) AS longer,\n    public.regexp_matches(members.nick, 'N'::public.citext) AS parts\n   FROM public.members\n  WHERE ((members.nick OPERATOR(public.~~) 'a%'::public.citext) AND (members.nick OPERATOR(public.~) members.note) AND (members.nick OPERATOR(public.=) ANY (ARRAY['ann'::public.citext, 'bob'::public.citext])) AND ((members.nick)::text <> members.note) AND (members.city OPERATOR(public.=) ANY ( SELECT members_1.city\n           FROM public.members members_1)));'
SELECT public.strpos(nick, 'B'), public.regexp_matches(nick, 'O') FROM public.members WHERE nick OPERATOR(public.~~) 'B%' AND nick OPERATOR(public.=) ANY ('{BOB}');
--> strpos integer | regexp_matches text[]
--> 1 | {o}
EXECUTE find('BOB');
--> nick user-defined
--> bob
SELECT pg_get_indexdef('public.members_city_mail_idx'::regclass);
--> pg_get_indexdef text
--> CREATE INDEX members_city_mail_idx ON public.members USING btree (city public.citext_pattern_ops, mail DESC)
RESET search_path;
SELECT data_type, udt_schema, udt_name, column_default FROM information_schema.columns WHERE table_name = 'members' AND column_name IN ('city', 'tags');
--> data_type character varying | udt_schema name | udt_name name | column_default character varying
--> ARRAY | public | _citext | NULL
--> USER-DEFINED | public | citext | ''Oslo'::citext'
DROP EXTENSION citext;
--> error 2BP01
