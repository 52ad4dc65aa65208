-- LC_CTYPE C.UTF-8
-- The names of an extension exist only once it is created, and only in its schema.
SELECT similarity('a', 'b');
--> error 42883
SELECT 'a'::text % 'b';
--> error 42883
CREATE FUNCTION similarity(text, text) RETURNS real LANGUAGE sql RETURN 7;
CREATE VIEW own AS SELECT similarity('a', 'b');
CREATE EXTENSION pg_trgm;
--> error 42723
CREATE SCHEMA tools;
CREATE EXTENSION pg_trgm SCHEMA tools;
CREATE EXTENSION pg_trgm;
--> error 42710
CREATE FUNCTION tools.show_trgm(text) RETURNS int LANGUAGE sql RETURN 1;
--> error 42723
ALTER FUNCTION similarity SET SCHEMA tools;
--> error 42723
SELECT similarity('harbor', 'harbour'), tools.similarity('harbor', 'harbour'), 'harbor' OPERATOR(tools.%) 'harbour';
--> similarity real | similarity real | ?column? boolean
--> 7 | 0.5 | t
SELECT show_trgm('a');
--> error 42883
SELECT public.show_trgm('a');
--> error 42883
SELECT 'a'::text OPERATOR(public.%) 'b';
--> error 42883
SET search_path = tools, public;
SELECT similarity('a', 'a'), own.* FROM own;
--> similarity real | similarity real
--> 1 | 7
SELECT pg_catalog.show_trgm('a');
--> error 42883
CREATE TABLE public.town (id int PRIMARY KEY, name varchar(40));
INSERT INTO town VALUES (1, 'Newcastle upon Tyne'), (2, 'New Castle'), (3, 'Castleford'), (4, 'Zürich'), (5, ''), (6, NULL);
--> INSERT 0 6
SELECT id, name % ANY (SELECT o.name FROM town o WHERE o.id < town.id) AS earlier, name NOT LIKE ALL (VALUES ('New%'), (NULL)) AS other FROM town ORDER BY id;
--> id integer | earlier boolean | other boolean
--> 1 | f | f
--> 2 | t | f
--> 3 | t | NULL
--> 4 | f | NULL
--> 5 | f | NULL
--> 6 | NULL | NULL
SELECT 'a' % ANY (SELECT name, name FROM town);
--> error 42601
CREATE VIEW public.alike AS SELECT id FROM town WHERE name % ANY (SELECT 'castle');
SELECT id, pg_get_viewdef('alike') FROM alike ORDER BY id LIMIT 1;
--> id integer | pg_get_viewdef text
--> 2 | ' SELECT town.id\n   FROM town\n  WHERE ((town.name)::text % ANY ( SELECT 'castle'::text));'
DROP VIEW alike;
CREATE VIEW public.near AS SELECT similarity(name, 'castle'), name <-> 'castle' AS far FROM town WHERE name % ANY (ARRAY['castle']);
SET search_path = public, tools;
SELECT similarity('a', 'a');
--> similarity real
--> 7
RESET search_path;
SELECT pg_get_viewdef('near');
--> pg_get_viewdef text
--> ' SELECT tools.similarity((town.name)::text, 'castle'::text) AS similarity,\n    ((town.name)::text OPERATOR(tools.<->) 'castle'::text) AS far\n   FROM town\n  WHERE ((town.name)::text OPERATOR(tools.%) ANY (ARRAY['castle'::text]));'
DROP FUNCTION similarity CASCADE;
DROP EXTENSION pg_trgm;
--> error 2BP01
DROP SCHEMA tools;
--> error 2BP01
ALTER EXTENSION pg_trgm UPDATE;
ALTER EXTENSION pg_trgm SET SCHEMA public;
ALTER EXTENSION unaccent UPDATE;
--> error 42704
SELECT * FROM near;
--> similarity real | far real
--> 0.5 | 0.5
--> 0.6363636 | 0.36363637
CREATE EXTENSION pgcrypto;
CREATE EXTENSION IF NOT EXISTS unaccent;
SELECT NULL::unaccent;
--> error 42704
SELECT extname, extversion, extnamespace::regnamespace::text FROM pg_extension;
--> extname name | extversion text | extnamespace text
--> pg_trgm | 1.6 | public
--> pgcrypto | 1.3 | public
--> plpgsql | 1.0 | pg_catalog
--> unaccent | 1.1 | public
SELECT * FROM pg_available_extensions WHERE name IN ('btree_gin', 'btree_gist', 'citext', 'pg_trgm', 'pgcrypto', 'unaccent');
--> name name | default_version text | installed_version text | comment text
--> btree_gin | 1.3 | NULL | support for indexing common datatypes in GIN
--> btree_gist | 1.7 | NULL | support for indexing common datatypes in GiST
--> citext | 1.6 | NULL | data type for case-insensitive character strings
--> pg_trgm | 1.6 | 1.6 | text similarity measurement and index searching based on trigrams
--> pgcrypto | 1.3 | 1.3 | cryptographic functions
--> unaccent | 1.1 | 1.1 | text search dictionary that removes accents

-- pg_trgm
SELECT show_trgm('A b_2, aaaa!'), show_trgm('Äß Юг 東京 𐐀'), show_trgm('…');
--> show_trgm text[] | show_trgm text[] | show_trgm text[]
--> {"  2","  a","  b"," 2 "," a "," aa"," b ","aa ",aaa} | {0xa5379e,0xc56a75,0xd19ae7,0xee6dda,0xf1e8a0,0x1b0ad0,0x2bc59b,0x34b84f,0x4325b1,0x466fc4,0x5be7e5} | {}
SELECT id, similarity(name, 'newcastle'), word_similarity('castle', name), strict_word_similarity('castle', name) FROM town;
--> id integer | similarity real | word_similarity real | strict_word_similarity real
--> 1 | 0.5 | 0.71428573 | 0.41666666
--> 2 | 0.61538464 | 1 | 1
--> 3 | 0.23529412 | 0.85714287 | 0.5
--> 4 | 0 | 0 | 0
--> 5 | 0 | 0 | 0
--> 6 | NULL | NULL | NULL
SELECT id, name % 'zurich', 'castle' <% name, name %> 'tine', 'castle' <<% name, name %>> 'new castles' FROM town;
--> id integer | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> 1 | f | t | f | f | f
--> 2 | f | t | f | t | t
--> 3 | f | t | f | t | f
--> 4 | t | f | f | f | f
--> 5 | f | f | f | f | f
--> 6 | NULL | NULL | NULL | NULL | NULL
SELECT id, name <-> 'castle', 'ford' <<-> name, name <->> 'upon', 'ford' <<<-> name, name <->>> 'up tyne' FROM town;
--> id integer | ?column? real | ?column? real | ?column? real | ?column? real | ?column? real
--> 1 | 0.77272725 | 1 | 0 | 1 | 0.36363637
--> 2 | 0.36363637 | 1 | 1 | 1 | 1
--> 3 | 0.5 | 0.39999998 | 1 | 0.7692308 | 1
--> 4 | 1 | 1 | 1 | 1 | 1
--> 5 | 1 | 1 | 1 | 1 | 1
--> 6 | NULL | NULL | NULL | NULL | NULL
SELECT word_similarity('ab cd ab', 'x ab y ab cd z cd'), strict_word_similarity('ab cde', 'cd x ab ab y cd'), 7 % '4', 'a' % 'a';
--> word_similarity real | strict_word_similarity real | ?column? integer | ?column? boolean
--> 1 | 0.5 | 3 | t
SET pg_trgm.word_similarity_threshold = 0.8;
SELECT id FROM town WHERE 'castle' <% name;
--> id integer
--> 2
--> 3
SET pg_trgm.similarity_threshold = 1.5;
--> error 22023
SELECT show_limit();
--> show_limit real
--> 0.3
SELECT set_limit(0.55);
--> set_limit real
--> 0.55
SHOW pg_trgm.similarity_threshold;
--> pg_trgm.similarity_threshold text
--> 0.55
DELETE FROM town WHERE name % 'castle' RETURNING id;
--> id integer
--> 2

-- pgcrypto
SELECT a, left(encode(digest('größe', a), 'hex'), 12), left(encode(hmac('\x00ff'::bytea, '', a), 'hex'), 12)
FROM unnest('{md5,SHA1,sha224,sha256,sha-384,sha512,sha3-256,ripemd160}'::text[]) a;
--> a text | left text | left text
--> SHA1 | 93c6a3acf1b4 | 965e5a773137
--> md5 | fdbb3a56280a | c31751dd6f96
--> ripemd160 | 0c1c8a4243bf | 33f29d274e6e
--> sha-384 | 85969818496f | 3ac4caad0500
--> sha224 | a99c9d01fa75 | a2544abc9053
--> sha256 | d353a2671b67 | 8a77e257888c
--> sha3-256 | d25b919c13fb | 9b11f02fbeb8
--> sha512 | 4079747068d8 | 2f48e301b445
SELECT digest('a', 'crc');
--> error 22023
SELECT digest(1, 'md5');
--> error 42883
SELECT count(DISTINCT gen_random_bytes(16)), length(gen_random_bytes(1024)) FROM generate_series(1, 5);
--> count bigint | length integer
--> 5 | 1024
SELECT gen_random_bytes(1025);
--> error 39000
SELECT gen_salt('bf') ~ '^\$2a\$06\$[./A-Za-z0-9]{21}[.Oeu]$', left(gen_salt('BF', 12), 7);
--> ?column? boolean | left text
--> t | $2a$12$
SELECT gen_salt('bf', 3);
--> error 22023
SELECT gen_salt('argon2');
--> error 22023
SELECT crypt(p, '$2a$04$abcdefghijklmnopqrstuv') FROM unnest(ARRAY['', 'pässword', repeat('x', 71) || '😀y', NULL]) p;
--> crypt text
--> $2a$04$abcdefghijklmnopqrstuu1vqtCgWLEBwvuOv.24Q7kLtoISGmPPm
--> $2a$04$abcdefghijklmnopqrstuubyCG3zY1GIXMyxfivm.ClDiInHzxjiq
--> $2a$04$abcdefghijklmnopqrstuum174eFeoTj0DHmtuueFaS3Wde4P7wHG
--> NULL
SELECT crypt('a', '$2a$04$short');
--> error 22023
CREATE TABLE login (name text PRIMARY KEY, hash text);
INSERT INTO login VALUES ('ann', crypt('one', gen_salt('bf', 4))), ('bob', '');
--> INSERT 0 2
UPDATE login SET hash = crypt('two', gen_salt('bf', 4)) WHERE name = 'bob';
--> UPDATE 1
SELECT name FROM login WHERE hash = crypt('two', hash);
--> name text
--> bob
SELECT hash = crypt('one', hash) FROM login WHERE name = 'ann';
--> ?column? boolean
--> t
DO $$ DECLARE h text := crypt('a', gen_salt('bf', 4)); BEGIN ASSERT h = crypt('a', h); END $$;
SELECT gen_salt('md5');
--> refused
SELECT crypt('a', '$1$salt');
--> refused
SELECT pgp_sym_encrypt('a', 'key');
--> refused

-- unaccent and normalization
SELECT unaccent('Crème brûlée, Straße, Łódź, Æsir, ёж, ½ “x” 東京'), unaccent(U&'e\0301');
--> unaccent text | unaccent text
--> Creme brulee, Strasse, Lodz, AEsir, еж, 1/2 "x" 東京 | e
SELECT unaccent('public.unaccent', 'é'), ts_lexize('unaccent', 'Île'), ts_lexize('unaccent', 'isle');
--> unaccent text | ts_lexize text[] | ts_lexize text[]
--> e | {Ile} | NULL
SELECT normalize(U&'e\0301') = 'é', length(normalize('é', NFD)), normalize('ﬁ²', NFKC), pg_catalog.normalize('ﬁ', 'nfkd');
--> ?column? boolean | length integer | normalize text | normalize text
--> t | 2 | fi2 | fi
SELECT 'é' IS NORMALIZED, 'é' IS NFD NORMALIZED, 'ﬁ' IS NOT NFKC NORMALIZED, NULL IS NORMALIZED;
--> is_normalized boolean | is_normalized boolean | ?column? boolean | is_normalized boolean
--> t | f | t | NULL
SELECT is_normalized('a', 'NFX');
--> error 22023
CREATE VIEW plain AS SELECT normalize(name) a, normalize(name, NFKC) b, name IS NORMALIZED c, name || 'x' IS NOT NFD NORMALIZED d FROM town;
SELECT pg_get_viewdef('plain'), pg_get_viewdef('plain', true);
--> pg_get_viewdef text | pg_get_viewdef text
--> ' SELECT NORMALIZE(town.name) AS a,\n    NORMALIZE(town.name, NFKC) AS b,\n    (town.name IS NORMALIZED) AS c,\n    (NOT (((town.name)::text || 'x'::text) IS NFD NORMALIZED)) AS d\n   FROM town;' | ' SELECT NORMALIZE(town.name) AS a,\n    NORMALIZE(town.name, NFKC) AS b,\n    (town.name IS NORMALIZED) AS c,\n    NOT ((town.name::text || 'x'::text) IS NFD NORMALIZED) AS d\n   FROM town;'

-- Dependencies
CREATE FUNCTION folded(t text) RETURNS text IMMUTABLE RETURN unaccent(t);
SELECT folded('é');
--> folded text
--> e
DROP EXTENSION unaccent;
--> error 2BP01
DROP EXTENSION IF EXISTS pg_trgm, ltree, unaccent, pgcrypto CASCADE;
SELECT to_regclass('near'), to_regproc('folded'), count(*) FROM pg_extension;
--> to_regclass regclass | to_regproc regproc | count bigint
--> NULL | NULL | 1

-- An extension comes with a comment, which pg_dump and psql read.
CREATE EXTENSION pgcrypto SCHEMA public;
SELECT extname, description, obj_description(e.oid, 'pg_extension') = description AS same FROM pg_extension e JOIN pg_description ON objoid = e.oid AND classoid = 'pg_extension'::regclass ORDER BY 1;
--> extname name | description text | same boolean
--> pgcrypto | cryptographic functions | t
--> plpgsql | PL/pgSQL procedural language | t
