-- LC_CTYPE C.UTF-8
-- The names of an extension exist only once it is created, and only in its schema.
SELECT similarity('a', 'b');
SELECT 'a'::text % 'b';
CREATE FUNCTION similarity(text, text) RETURNS real LANGUAGE sql RETURN 7;
CREATE VIEW own AS SELECT similarity('a', 'b');
CREATE EXTENSION pg_trgm;
CREATE SCHEMA tools;
CREATE EXTENSION pg_trgm SCHEMA tools;
CREATE EXTENSION pg_trgm;
CREATE FUNCTION tools.show_trgm(text) RETURNS int LANGUAGE sql RETURN 1;
ALTER FUNCTION similarity SET SCHEMA tools;
SELECT similarity('harbor', 'harbour'), tools.similarity('harbor', 'harbour'), 'harbor' OPERATOR(tools.%) 'harbour';
SELECT show_trgm('a');
SELECT public.show_trgm('a');
SELECT 'a'::text OPERATOR(public.%) 'b';
SET search_path = tools, public;
SELECT similarity('a', 'a'), own.* FROM own;
SELECT pg_catalog.show_trgm('a');
CREATE TABLE public.town (id int PRIMARY KEY, name varchar(40));
INSERT INTO town VALUES (1, 'Newcastle upon Tyne'), (2, 'New Castle'), (3, 'Castleford'), (4, 'Zürich'), (5, ''), (6, NULL);
CREATE VIEW public.near AS SELECT similarity(name, 'castle'), name <-> 'castle' AS far FROM town WHERE name % ANY (ARRAY['castle']);
SET search_path = public, tools;
SELECT similarity('a', 'a');
RESET search_path;
SELECT pg_get_viewdef('near');
DROP FUNCTION similarity CASCADE;
DROP EXTENSION pg_trgm;
DROP SCHEMA tools;
ALTER EXTENSION pg_trgm UPDATE;
ALTER EXTENSION pg_trgm SET SCHEMA public;
ALTER EXTENSION unaccent UPDATE;
SELECT * FROM near;
CREATE EXTENSION pgcrypto;
CREATE EXTENSION IF NOT EXISTS unaccent;
SELECT NULL::unaccent;
SELECT extname, extversion, extnamespace::regnamespace::text FROM pg_extension;
SELECT * FROM pg_available_extensions WHERE name IN ('btree_gin', 'btree_gist', 'citext', 'pg_trgm', 'pgcrypto', 'unaccent');

-- pg_trgm
SELECT show_trgm('A b_2, aaaa!'), show_trgm('Äß Юг 東京 𐐀'), show_trgm('…');
SELECT id, similarity(name, 'newcastle'), word_similarity('castle', name), strict_word_similarity('castle', name) FROM town;
SELECT id, name % 'zurich', 'castle' <% name, name %> 'tine', 'castle' <<% name, name %>> 'new castles' FROM town;
SELECT id, name <-> 'castle', 'ford' <<-> name, name <->> 'upon', 'ford' <<<-> name, name <->>> 'up tyne' FROM town;
SELECT word_similarity('ab cd ab', 'x ab y ab cd z cd'), strict_word_similarity('ab cde', 'cd x ab ab y cd'), 7 % '4', 'a' % 'a';
SET pg_trgm.word_similarity_threshold = 0.8;
SELECT id FROM town WHERE 'castle' <% name;
SET pg_trgm.similarity_threshold = 1.5;
SELECT show_limit();
SELECT set_limit(0.55);
SHOW pg_trgm.similarity_threshold;
DELETE FROM town WHERE name % 'castle' RETURNING id;

-- pgcrypto
SELECT a, left(encode(digest('größe', a), 'hex'), 12), left(encode(hmac('\x00ff'::bytea, '', a), 'hex'), 12)
FROM unnest('{md5,SHA1,sha224,sha256,sha-384,sha512,sha3-256,ripemd160}'::text[]) a;
SELECT digest('a', 'crc');
SELECT digest(1, 'md5');
SELECT count(DISTINCT gen_random_bytes(16)), length(gen_random_bytes(1024)) FROM generate_series(1, 5);
SELECT gen_random_bytes(1025);
SELECT gen_salt('bf') ~ '^\$2a\$06\$[./A-Za-z0-9]{21}[.Oeu]$', left(gen_salt('BF', 12), 7);
SELECT gen_salt('bf', 3);
SELECT gen_salt('argon2');
SELECT crypt(p, '$2a$04$abcdefghijklmnopqrstuv') FROM unnest(ARRAY['', 'pässword', repeat('x', 71) || '😀y', NULL]) p;
SELECT crypt('a', '$2a$04$short');
CREATE TABLE login (name text PRIMARY KEY, hash text);
INSERT INTO login VALUES ('ann', crypt('one', gen_salt('bf', 4))), ('bob', '');
UPDATE login SET hash = crypt('two', gen_salt('bf', 4)) WHERE name = 'bob';
SELECT name FROM login WHERE hash = crypt('two', hash);
SELECT hash = crypt('one', hash) FROM login WHERE name = 'ann';
DO $$ DECLARE h text := crypt('a', gen_salt('bf', 4)); BEGIN ASSERT h = crypt('a', h); END $$;
SELECT gen_salt('md5');
--> refused
SELECT crypt('a', '$1$salt');
--> refused
SELECT pgp_sym_encrypt('a', 'key');
--> refused

-- unaccent and normalization
SELECT unaccent('Crème brûlée, Straße, Łódź, Æsir, ёж, ½ “x” 東京'), unaccent(U&'e\0301');
SELECT unaccent('public.unaccent', 'é'), ts_lexize('unaccent', 'Île'), ts_lexize('unaccent', 'isle');
SELECT normalize(U&'e\0301') = 'é', length(normalize('é', NFD)), normalize('ﬁ²', NFKC), pg_catalog.normalize('ﬁ', 'nfkd');
SELECT 'é' IS NORMALIZED, 'é' IS NFD NORMALIZED, 'ﬁ' IS NOT NFKC NORMALIZED, NULL IS NORMALIZED;
SELECT is_normalized('a', 'NFX');
CREATE VIEW plain AS SELECT normalize(name) a, normalize(name, NFKC) b, name IS NORMALIZED c, name || 'x' IS NOT NFD NORMALIZED d FROM town;
SELECT pg_get_viewdef('plain'), pg_get_viewdef('plain', true);

-- Dependencies
CREATE FUNCTION folded(t text) RETURNS text IMMUTABLE RETURN unaccent(t);
SELECT folded('é');
DROP EXTENSION unaccent;
DROP EXTENSION IF EXISTS pg_trgm, ltree, unaccent, pgcrypto CASCADE;
SELECT to_regclass('near'), to_regproc('folded'), count(*) FROM pg_extension;
