-- Text search configurations that combine the built-in dictionaries.
CREATE TEXT SEARCH CONFIGURATION plain (COPY = english);
ALTER TEXT SEARCH CONFIGURATION plain ALTER MAPPING FOR word WITH unaccent, english_stem;
--> error 42704
CREATE EXTENSION unaccent;
ALTER TEXT SEARCH CONFIGURATION plain ALTER MAPPING FOR hword, hword_part, word WITH unaccent, english_stem;
SELECT to_tsvector('plain', 'the cafés of Zürich-café cost 12'), to_tsvector('english', 'the cafés'), plainto_tsquery('public.plain', 'cafés'), websearch_to_tsquery('plain'::regconfig, '"crème brûlée" -thé');
--> to_tsvector tsvector | to_tsvector tsvector | plainto_tsquery tsquery | websearch_to_tsquery tsquery
--> ''12':8 'cafe':2,6 'cost':7 'zurich':5 'zurich-caf':4' | ''café':2' | ''cafe'' | ''creme' <-> 'brule''
SELECT ts_headline('plain', 'two cafés here', to_tsquery('plain', 'cafe')), to_tsvector('plain', '{"a": "cafés"}'::jsonb);
--> ts_headline text | to_tsvector tsvector
--> two <b>cafés</b> here | ''cafe':1'
SELECT alias, token, dictionaries, dictionary, lexemes FROM ts_debug('plain', 'cafés straß 1');
--> alias text | token text | dictionaries regdictionary[] | dictionary regdictionary | lexemes text[]
--> blank | ' ' | {} | NULL | NULL
--> blank | ' ' | {} | NULL | NULL
--> uint | 1 | {simple} | simple | {1}
--> word | cafés | {unaccent,english_stem} | unaccent | {cafes}
--> word | straß | {unaccent,english_stem} | unaccent | {strass}
PREPARE words AS SELECT to_tsvector($1, $2), to_tsvector($3::regconfig, $2);
EXECUTE words('english', 'cafés', 'plain');
--> to_tsvector tsvector | to_tsvector tsvector
--> ''café':1' | ''cafe':1'
CREATE TEXT SEARCH CONFIGURATION sparse (PARSER = default);
SELECT to_tsvector('sparse', 'cats 12');
--> to_tsvector tsvector
--> ''
ALTER TEXT SEARCH CONFIGURATION sparse ADD MAPPING FOR asciiword, uint WITH simple, english_stem;
ALTER TEXT SEARCH CONFIGURATION sparse ADD MAPPING FOR word WITH unaccent;
SELECT to_tsvector('sparse', 'The café cats 12');
--> to_tsvector tsvector
--> ''12':3 'cats':2 'the':1'
ALTER TEXT SEARCH CONFIGURATION sparse ALTER MAPPING FOR asciiword REPLACE simple WITH german_stem;
ALTER TEXT SEARCH CONFIGURATION sparse ALTER MAPPING REPLACE english_stem WITH french_stem;
ALTER TEXT SEARCH CONFIGURATION sparse DROP MAPPING IF EXISTS FOR word, url;
SELECT to_tsvector('sparse', 'die Katzen 12');
--> to_tsvector tsvector
--> ''12':3 'katz':2'
SELECT maptokentype, mapseqno, mapdict::regdictionary FROM pg_ts_config_map WHERE mapcfg = 'sparse'::regconfig;
--> maptokentype integer | mapseqno integer | mapdict regdictionary
--> 1 | 1 | german_stem
--> 1 | 2 | french_stem
--> 22 | 1 | simple
--> 22 | 2 | french_stem
ALTER TEXT SEARCH CONFIGURATION sparse DROP MAPPING FOR url;
--> error 42704
ALTER TEXT SEARCH CONFIGURATION sparse ADD MAPPING FOR uint WITH simple;
--> error 23505
ALTER TEXT SEARCH CONFIGURATION sparse ADD MAPPING FOR nothing WITH simple;
--> error 22023
ALTER TEXT SEARCH CONFIGURATION sparse ADD MAPPING FOR url WITH nothing;
--> error 42704
ALTER TEXT SEARCH CONFIGURATION nothing DROP MAPPING FOR url;
--> error 42704
ALTER TEXT SEARCH CONFIGURATION sparse RENAME TO plain;
--> error 42710
CREATE TEXT SEARCH CONFIGURATION sparse (COPY = plain);
--> error 23505
CREATE TEXT SEARCH CONFIGURATION other (COPY = nothing);
--> error 42704
SELECT to_tsvector('nothing', 'a');
--> error 42704
ALTER TEXT SEARCH CONFIGURATION english DROP MAPPING FOR url;
--> refused
CREATE TEXT SEARCH DICTIONARY d (TEMPLATE = simple);
--> refused

-- In definitions, which follow a new name and schema.
CREATE TABLE plain (id int PRIMARY KEY, body text, config regconfig DEFAULT 'plain', words tsvector GENERATED ALWAYS AS (to_tsvector('plain', body)) STORED, more tsvector);
INSERT INTO plain (id, body) VALUES (1, 'cafés');
--> INSERT 0 1
CREATE INDEX found ON plain USING gin (to_tsvector('plain', body));
CREATE VIEW v AS SELECT id FROM plain WHERE words @@ plainto_tsquery('plain', 'café');
CREATE FUNCTION words_of(t text) RETURNS tsvector IMMUTABLE RETURN to_tsvector('plain', t);
CREATE FUNCTION words_in(c regconfig, t text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE own regconfig := 'sparse'; BEGIN RETURN c::text || to_tsvector(c, t)::text || to_tsvector(own, 'Katzen')::text; END $$;
CREATE TRIGGER more BEFORE INSERT ON plain FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column(more, config, body);
CREATE SCHEMA s;
ALTER TEXT SEARCH CONFIGURATION plain RENAME TO english;
ALTER TEXT SEARCH CONFIGURATION public.english SET SCHEMA s;
COMMENT ON TEXT SEARCH CONFIGURATION s.english IS 'without accents';
INSERT INTO plain VALUES (2, 'thé cafés', 'sparse'), (3, 'crème', DEFAULT), (4, 'cafés', 'english');
--> INSERT 0 3
SELECT *, config::text AS name, to_tsvector(config::text::regconfig, body), words_of(body), words_in(config, body) FROM plain;
--> id integer | body text | config regconfig | words tsvector | more tsvector | name text | to_tsvector tsvector | words_of tsvector | words_in text
--> 1 | cafés | s.english | ''cafe':1' | NULL | s.english | ''cafe':1' | ''cafe':1' | s.english'cafe':1'katz':1
--> 2 | thé cafés | sparse | ''cafe':2' | '' | sparse | '' | ''cafe':2' | sparse'katz':1
--> 3 | crème | s.english | ''creme':1' | ''creme':1' | s.english | ''creme':1' | ''creme':1' | s.english'creme':1'katz':1
--> 4 | cafés | english | ''cafe':1' | ''café':1' | english | ''café':1' | ''cafe':1' | english'café':1'katz':1
SELECT * FROM v UNION ALL SELECT id FROM plain WHERE to_tsvector('s.english', body) @@ 'creme';
--> id integer
--> 1
--> 2
--> 3
--> 4
SELECT pg_get_indexdef('found'::regclass), pg_get_viewdef('v'), pg_get_function_sqlbody('words_of'::regproc);
--> pg_get_indexdef text | pg_get_viewdef text | pg_get_function_sqlbody text
--> CREATE INDEX found ON public.plain USING gin (to_tsvector('s.english'::regconfig, body)) | ' SELECT plain.id\n   FROM plain\n  WHERE (plain.words @@ plainto_tsquery('s.english'::regconfig, 'café'::text));' | RETURN to_tsvector('s.english'::regconfig, t)
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'plain'::regclass;
--> pg_get_expr text
--> ''s.english'::regconfig'
--> to_tsvector('s.english'::regconfig, body)
SELECT cfgname, cfgnamespace::regnamespace, pg_ts_config_is_visible(oid), obj_description(oid, 'pg_ts_config') FROM pg_ts_config WHERE oid > 16383;
--> cfgname name | cfgnamespace regnamespace | pg_ts_config_is_visible boolean | obj_description text
--> english | s | f | without accents
--> sparse | public | t | NULL
SET default_text_search_config = 's.english';
SELECT get_current_ts_config(), to_tsvector('cafés');
--> get_current_ts_config regconfig | to_tsvector tsvector
--> s.english | ''cafe':1'
RESET default_text_search_config;
BEGIN;
ALTER TEXT SEARCH CONFIGURATION s.english ALTER MAPPING FOR word WITH simple;
INSERT INTO plain VALUES (5, 'cafés') RETURNING words;
--> words tsvector
--> ''cafés':1'
ROLLBACK;
DROP TEXT SEARCH CONFIGURATION s.english;
--> error 2BP01
DROP EXTENSION unaccent;
--> error 2BP01
DROP SCHEMA s;
--> error 2BP01
DROP TEXT SEARCH CONFIGURATION IF EXISTS nothing, s.english CASCADE;
SELECT to_regclass('v'), to_regclass('found'), to_regproc('words_of'), (SELECT count(*) FROM pg_attrdef WHERE adrelid = 'plain'::regclass);
--> to_regclass regclass | to_regclass regclass | to_regproc regproc | count bigint
--> NULL | NULL | NULL | 0
DROP TEXT SEARCH CONFIGURATION sparse;
