-- LC_CTYPE C.UTF-8

-- The parser
SELECT string_agg(alias || ':' || token, ' ') FROM ts_debug('Mail jo.b@post.example.org, see https://example.org:81/a?b=1 or ../lib/x.so &amp; <a href="a>b">v1.2.3</a>') WHERE alias <> 'blank';
SELECT string_agg(tokid || ':' || token, '|') FROM ts_parse('default', 'well-read café-bar utf8-safe-7 -4 +2.50 6e-3 -1.2.3 a_b 1e5.de ~/x <style>p</style><!-- c --> 日本語 <b');
SELECT count(*), md5(string_agg(tokid || alias || description, '')) FROM ts_token_type('default');
SELECT * FROM ts_debug('russian', 'the cats ёлки');
SELECT * FROM ts_parse('other', 'a');

-- Vectors
SELECT to_tsvector('The Runners were running past well-lit houses'), to_tsvector('simple', 'The ÉTÉ'), to_tsvector(''), to_tsvector(NULL, 'a');
SELECT md5(to_tsvector(repeat('tick tock ', 9000) || 'last word last')::text), to_tsvector('x ' || repeat('é', 1024) || ' y'), right(ts_lexize('english_stem', repeat('ab', 500) || 'ing')::text, 5);
SELECT to_tsvector(string_agg(repeat('a', 2000) || n, ' ')) FROM generate_series(1, 600) n;
SELECT to_tsvector('{"z": "red apples", "a": ["the", "green\npears", 7]}'::json), to_tsvector('simple', '{"z": "red apples", "a": ["the", 7]}'::jsonb);
SELECT jsonb_to_tsvector('{"sizes": [1.50, true, null, "tall"]}', '["key", "Numeric"]'), json_to_tsvector('simple', '{"k" : [1e2, false, "a"]}', '"all"');
SELECT jsonb_to_tsvector('{}', '["text"]');

-- Stored vectors depend on these stems, so a new version of a library must not change them.
SELECT config, to_tsvector(config::regconfig, words) FROM (VALUES
  ('arabic', 'المكتبات والطالبات يكتبون'), ('armenian', 'գրքերը քաղաքներում'), ('basque', 'etxeetan liburuak'),
  ('catalan', 'biblioteques cantaven'), ('danish', 'og bøgerne kærligheden'), ('dutch', 'de mogelijkheden boeken'),
  ('english', 'generously skies dying added university organization'), ('german', 'die Häuser Straßen Ärztinnen'),
  ('french', 'les chevaux mangeaient maïs ambiguë égoïsme inouïes'), ('hungarian', 'az házakban könyveket'),
  ('irish', 'bhfuinneog eolaíochta'), ('italian', 'gli abbandonati città'), ('norwegian', 'og bøkene mulighetene'),
  ('portuguese', 'as informações cantávamos'), ('romanian', 'copiilor frumoasele'), ('russian', 'и зелёными книгами books'),
  ('spanish', 'las canciones rápidamente'), ('swedish', 'och flickorna huset'), ('tamil', 'புத்தகங்கள் வீடுகளில்'),
  ('turkish', 've kitaplarımızdan İzmirde')) AS samples (config, words);
SELECT ts_lexize('english_stem', 'Ponies'), ts_lexize('english_stem', 'the'), ts_lexize('simple', 'The'), ts_lexize('simple', '');
SELECT to_tsvector('finnish', 'talossa');
--> refused

-- Configurations
SELECT 'pg_catalog.German'::regconfig, 'simple'::regconfig::oid, 3748::regconfig::text, '{simple,dutch}'::regconfig[];
SELECT to_tsvector('klingon', 'a');
SELECT to_tsvector('simple'::text, 'a');
SET default_text_search_config = klingon;
SET default_text_search_config = simple;
SELECT current_setting('default_text_search_config'), get_current_ts_config(), to_tsvector('the cats');
RESET default_text_search_config;
SELECT current_setting('default_text_search_config'), get_current_ts_config(), to_tsvector('the cats');
SELECT obj_description(c.oid, 'pg_ts_config'), pg_ts_config_is_visible(c.oid), dictname, dictinitoption, count(*)
  FROM pg_ts_config c JOIN pg_ts_config_map ON mapcfg = c.oid JOIN pg_ts_dict d ON d.oid = mapdict WHERE cfgname = 'russian' GROUP BY 1, 2, 3, 4;

-- Headlines
SELECT query, options, ts_headline('At dawn the <i>ferry</i> left a half-empty harbor with 12 crates of lemons. By noon the wind had turned, and the crew tied the crates down. The ferry reached the island late, but no lemon was lost.', query::tsquery, options)
  FROM unnest(ARRAY['ferri & lemon', 'crew <-> tie', 'empt:* | empti', 'absent']) query,
    unnest(ARRAY['', 'MinWords=2, MaxWords=6', 'maxfragments=2 minwords=1 maxwords=5 FragmentDelimiter=" / "']) options;
SELECT ts_headline('simple', '<p>one two</p>', 'two', $$HighlightAll=on, StartSel='<i a=''b''>', StopSel=""$$), ts_headline('', 'a'), ts_headline('one two', '');
SELECT ts_headline('{"cat": ["a \"cat\"", 1] }'::json, 'cat'), ts_headline('english', '{"cat": ["cats", null]}'::jsonb, 'cat', 'StartSel=[');
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords=3');
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords=many');
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords');
SELECT ts_headline('a', 'a'::tsquery, 'Color=red');

-- Triggers
CREATE TABLE notes (id int PRIMARY KEY, title varchar(40), body text, config regconfig DEFAULT 'simple', fixed tsvector, chosen tsvector);
CREATE TRIGGER a BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, 'pg_catalog.english', title, body);
CREATE TRIGGER b BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION pg_catalog.tsvector_update_trigger_column(chosen, config, body);
SELECT pg_get_triggerdef(oid), tgfoid::regproc FROM pg_trigger;
INSERT INTO notes VALUES (1, 'Houses of', 'die Häuser', 'german'), (2, NULL, NULL, DEFAULT) RETURNING *;
UPDATE notes SET title = 'Gardens', config = 'simple' RETURNING *;
INSERT INTO notes (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET body = 'Roses' RETURNING *;
INSERT INTO notes (id, config) VALUES (3, NULL);
ALTER TABLE notes RENAME title TO heading;
INSERT INTO notes (id) VALUES (3);
CREATE OR REPLACE TRIGGER a BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, english, body);
INSERT INTO notes (id) VALUES (3);
CREATE OR REPLACE TRIGGER a BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, 'pg_catalog.simple', id);
INSERT INTO notes (id) VALUES (3);
CREATE VIEW found AS SELECT to_tsvector('pg_catalog.english', body) AS words FROM notes;
SELECT pg_get_viewdef('found');
DROP TABLE notes CASCADE;
CREATE TABLE prices (id int PRIMARY KEY, amount numeric, tags text[], twice numeric GENERATED ALWAYS AS (2 * amount) STORED);
INSERT INTO prices VALUES (1, 1.0, '{a}'), (2, 1.00, '{a}'), (3, 1.0, NULL);
CREATE TRIGGER z BEFORE INSERT OR UPDATE ON prices FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
UPDATE prices SET amount = 1.0, tags = '{a}' RETURNING id;
INSERT INTO prices VALUES (4);
