-- LC_CTYPE C.UTF-8

-- The parser
SELECT string_agg(alias || ':' || token, ' ') FROM ts_debug('Mail jo.b@post.example.org, see https://example.org:81/a?b=1 or ../lib/x.so &amp; <a href="a>b">v1.2.3</a>') WHERE alias <> 'blank';
--> string_agg text
--> asciiword:Mail email:jo.b@post.example.org asciiword:see protocol:https:// url:example.org:81/a?b=1 host:example.org:81 url_path:/a?b=1 asciiword:or file:/lib/x.so entity:&amp; tag:<a href="a>b"> file:v1.2.3 tag:</a>
SELECT string_agg(tokid || ':' || token, '|') FROM ts_parse('default', 'well-read café-bar utf8-safe-7 -4 +2.50 6e-3 -1.2.3 a_b 1e5.de ~/x <style>p</style><!-- c --> 日本語 <b');
--> string_agg text
--> '16:well-read|11:well|12:-|11:read|12: |17:café-bar|10:café|12:-|11:bar|12: |15:utf8-safe|9:utf8|12:-|11:safe|12:-|22:7|12: |21:-4|12: |20:+2.50|12: |7:6e-3|12: |12:-|8:1.2.3|12: |1:a|12:_|1:b|12: |7:1e5|12:.|1:de|12: ~|19:/x|12: |13:<style>|12:p|13:</style>|13:<!-- c -->|12: |2:日本語|12: |12:<|1:b'
SELECT count(*), md5(string_agg(tokid || alias || description, '')) FROM ts_token_type('default');
--> count bigint | md5 text
--> 23 | abe71e0692aeb840feef9c0da60864d4
SELECT * FROM ts_debug('russian', 'the cats ёлки');
--> alias text | description text | token text | dictionaries regdictionary[] | dictionary regdictionary | lexemes text[]
--> asciiword | Word, all ASCII | cats | {english_stem} | english_stem | {cat}
--> asciiword | Word, all ASCII | the | {english_stem} | english_stem | {}
--> blank | Space symbols | ' ' | {} | NULL | NULL
--> blank | Space symbols | ' ' | {} | NULL | NULL
--> word | Word, all letters | ёлки | {russian_stem} | russian_stem | {елк}
SELECT * FROM ts_parse('other', 'a');
--> error 42704

-- Vectors
SELECT to_tsvector('The Runners were running past well-lit houses'), to_tsvector('simple', 'The ÉTÉ'), to_tsvector(''), to_tsvector(NULL, 'a');
--> to_tsvector tsvector | to_tsvector tsvector | to_tsvector tsvector | to_tsvector tsvector
--> ''hous':9 'lit':8 'past':5 'run':4 'runner':2 'well':7 'well-lit':6' | ''the':1 'été':2' | '' | NULL
SELECT md5(to_tsvector(repeat('tick tock ', 9000) || 'last word last')::text), to_tsvector('x ' || repeat('é', 1024) || ' y'), right(ts_lexize('english_stem', repeat('ab', 500) || 'ing')::text, 5);
--> md5 text | to_tsvector tsvector | right text
--> 3441abf9d8db65c81955a8dedd848bef | ''x':1 'y':2' | bing}
SELECT to_tsvector(string_agg(repeat('a', 2000) || n, ' ')) FROM generate_series(1, 600) n;
--> error 54000
SELECT to_tsvector('{"z": "red apples", "a": ["the", "green\npears", 7]}'::json), to_tsvector('simple', '{"z": "red apples", "a": ["the", 7]}'::jsonb);
--> to_tsvector tsvector | to_tsvector tsvector
--> ''appl':2 'green':5 'pear':6 'red':1' | ''apples':4 'red':3 'the':1'
SELECT jsonb_to_tsvector('{"sizes": [1.50, true, null, "tall"]}', '["key", "Numeric"]'), json_to_tsvector('simple', '{"k" : [1e2, false, "a"]}', '"all"');
--> jsonb_to_tsvector tsvector | json_to_tsvector tsvector
--> ''1.50':3 'size':1' | ''1e2':3 'a':7 'false':5 'k':1'
SELECT jsonb_to_tsvector('{}', '["text"]');
--> error 22023

-- Stored vectors depend on these stems, so a new version of a library must not change them.
SELECT config, to_tsvector(config::regconfig, words) FROM (VALUES
  ('arabic', 'المكتبات والطالبات يكتبون'), ('armenian', 'գրքերը քաղաքներում'), ('finnish', 'ja taloissa'),
  ('greek', 'βιβλιοθήκες ΔΡΟΜΟΣ'), ('hindi', 'किताबों books'), ('indonesian', 'membacakan bukunya'),
  ('lithuanian', 'knygomis namuose'), ('nepali', 'र किताबहरू'),
  ('serbian', 'књигама gradovima'), ('danish', 'og bøgerne kærligheden kaldéé'), ('dutch', 'de mogelijkheden boeken'),
  ('english', 'generously skies dying added university organization a𐐷e'), ('german', 'die Häuser Straßen Ärztinnen'),
  ('french', 'les chevaux mangeaient maïs ambiguë égoïsme inouïes'), ('hungarian', 'az házakban könyveket'),
  ('irish', 'bhfuinneog eolaíochta'), ('italian', 'gli abbandonati città'), ('norwegian', 'og bøkene mulighetene'),
  ('portuguese', 'as informações cantávamos'), ('romanian', 'copiilor frumoasele'), ('russian', 'и зелёными книгами books'),
  ('spanish', 'las canciones rápidamente'), ('swedish', 'och flickorna huset'), ('tamil', 'புத்தகங்கள் வீடுகளில்'),
  ('turkish', 've kitaplarımızdan İzmirde')) AS samples (config, words);
--> config text | to_tsvector tsvector
--> arabic | ''مكتب':1 'والطالبا':2 'يكتب':3'
--> armenian | ''գրքերը':1 'քաղ':2'
--> danish | ''bøg':2 'kaldéé':4 'kær':3'
--> dutch | ''boek':3 'mogelijk':2'
--> english | ''ad':4 'a𐐷e':7 'die':3 'generous':1 'organ':6 'sky':2 'univers':5'
--> finnish | ''talo':2'
--> french | ''ambigu':5 'cheval':2 'inouï':7 'le':1 'mang':3 'maï':4 'égo':6'
--> german | ''arztinn':4 'haus':2 'strass':3'
--> greek | ''βιβλιοθηκ':1 'δρομ':2'
--> hindi | ''book':2 'किताब':1'
--> hungarian | ''ház':2 'könyv':3'
--> indonesian | ''baca':1 'buku':2'
--> irish | ''eol':2 'fuinneog':1'
--> italian | ''abbandon':2 'citt':3'
--> lithuanian | ''knyg':1 'nam':2'
--> nepali | ''किताब':2'
--> norwegian | ''bøk':2 'mul':3'
--> portuguese | ''cant':3 'inform':2'
--> romanian | ''cop':1 'frumoas':2'
--> russian | ''book':4 'зелен':2 'книг':3'
--> serbian | ''gradov':2 'knjig':1'
--> spanish | ''cancion':2 'rapid':3'
--> swedish | ''flick':2 'huset':3'
--> tamil | ''புத்தகம்':1 'வீடு':2'
--> turkish | ''izmir':3 'kitap':2'
SELECT ts_lexize('english_stem', 'Ponies'), ts_lexize('english_stem', 'the'), ts_lexize('simple', 'The'), ts_lexize('simple', '');
--> ts_lexize text[] | ts_lexize text[] | ts_lexize text[] | ts_lexize text[]
--> {poni} | {} | {the} | {}
SELECT to_tsvector('basque', 'etxeetan');
--> refused

-- Configurations
SELECT 'pg_catalog.German'::regconfig, 'simple'::regconfig::oid, 3748::regconfig::text, '{simple,dutch}'::regconfig[];
--> regconfig regconfig | oid oid | text text | regconfig regconfig[]
--> german | 3748 | simple | {simple,dutch}
CREATE TYPE sample AS (config regconfig);
SELECT '(german)'::sample;
--> sample user-defined
--> (german)
SELECT to_tsvector('klingon', 'a');
--> error 42704
SELECT to_tsvector('simple'::text, 'a');
--> error 42883
SET default_text_search_config = klingon;
--> error 22023
SET default_text_search_config = simple;
SELECT current_setting('default_text_search_config'), get_current_ts_config(), to_tsvector('the cats');
--> current_setting text | get_current_ts_config regconfig | to_tsvector tsvector
--> pg_catalog.simple | simple | ''cats':2 'the':1'
RESET default_text_search_config;
SELECT current_setting('default_text_search_config'), get_current_ts_config(), to_tsvector('the cats');
--> current_setting text | get_current_ts_config regconfig | to_tsvector tsvector
--> pg_catalog.english | english | ''cat':2'
SELECT obj_description(c.oid, 'pg_ts_config'), pg_ts_config_is_visible(c.oid), dictname, dictinitoption, count(*)
  FROM pg_ts_config c JOIN pg_ts_config_map ON mapcfg = c.oid JOIN pg_ts_dict d ON d.oid = mapdict WHERE cfgname = 'russian' GROUP BY 1, 2, 3, 4;
--> obj_description text | pg_ts_config_is_visible boolean | dictname name | dictinitoption text | count bigint
--> configuration for russian language | t | english_stem | language = 'english', stopwords = 'english' | 3
--> configuration for russian language | t | russian_stem | language = 'russian', stopwords = 'russian' | 3
--> configuration for russian language | t | simple | NULL | 13

-- Headlines
SELECT query, options, ts_headline('At dawn the <i>ferry</i> left a half-empty harbor with 12 crates of lemons. By noon the wind had turned, and the crew tied the crates down. The ferry reached the island late, but no lemon was lost.', query::tsquery, options)
  FROM unnest(ARRAY['ferri & lemon', 'crew <-> tie', 'empt:* | empti', 'absent']) query,
    unnest(ARRAY['', 'MinWords=2, MaxWords=6', 'maxfragments=2 minwords=1 maxwords=5 FragmentDelimiter=" / "']) options;
--> query text | options text | ts_headline text
--> 'empt:* | empti' | '' | <b>empty</b> harbor with 12 crates of lemons. By noon the wind had turned, and the crew
--> 'empt:* | empti' | MinWords=2, MaxWords=6 | <b>empty</b>
--> 'empt:* | empti' | maxfragments=2 minwords=1 maxwords=5 FragmentDelimiter=" / " | half-<b>empty</b> harbor with
--> absent | '' | At dawn the  ferry  left a half-empty harbor with 12 crates of lemons. By
--> absent | MinWords=2, MaxWords=6 | At dawn
--> absent | maxfragments=2 minwords=1 maxwords=5 FragmentDelimiter=" / " | At
--> crew <-> tie | '' | <b>crew</b> <b>tied</b> the crates down. The ferry reached the island late, but no lemon was lost
--> crew <-> tie | MinWords=2, MaxWords=6 | <b>crew</b> <b>tied</b>
--> crew <-> tie | maxfragments=2 minwords=1 maxwords=5 FragmentDelimiter=" / " | <b>crew</b> <b>tied</b> the crates down
--> ferri & lemon | '' | <b>ferry</b>  left a half-empty harbor with 12 crates of <b>lemons</b>. By noon the wind
--> ferri & lemon | MinWords=2, MaxWords=6 | <b>ferry</b>  left a half-empty harbor
--> ferri & lemon | maxfragments=2 minwords=1 maxwords=5 FragmentDelimiter=" / " | dawn the  <b>ferry</b>  left / crates of <b>lemons</b>. By noon
SELECT ts_headline('simple', '<p>one two</p>', 'two', $$HighlightAll=on, StartSel='<i a=''b''>', StopSel=""$$), ts_headline('', 'a'), ts_headline('one two', '');
--> ts_headline text | ts_headline text | ts_headline text
--> <p>one <i a='b'>two</p> | '' | one two
SELECT ts_headline('{"cat": ["a \"cat\"", 1] }'::json, 'cat'), ts_headline('english', '{"cat": ["cats", null]}'::jsonb, 'cat', 'StartSel=[');
--> ts_headline json | ts_headline jsonb
--> {"cat":["a \"<b>cat</b>\"",1]} | {"cat": ["[cats</b>", null]}
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords=3');
--> error 22023
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords=many');
--> error 22P02
SELECT ts_headline('a', 'a'::tsquery, 'MaxWords');
--> error 42601
SELECT ts_headline('a', 'a'::tsquery, 'Color=red');
--> error 22023

-- Triggers
CREATE TABLE notes (id int PRIMARY KEY, title varchar(40), body text, config regconfig DEFAULT 'simple', fixed tsvector, chosen tsvector);
CREATE TRIGGER a BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, 'pg_catalog.english', title, body);
CREATE TRIGGER b BEFORE INSERT OR UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION pg_catalog.tsvector_update_trigger_column(chosen, config, body);
SELECT pg_get_triggerdef(oid), tgfoid::regproc FROM pg_trigger;
--> pg_get_triggerdef text | tgfoid regproc
--> CREATE TRIGGER a BEFORE INSERT OR UPDATE ON public.notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger('fixed', 'pg_catalog.english', 'title', 'body') | tsvector_update_trigger
--> CREATE TRIGGER b BEFORE INSERT OR UPDATE ON public.notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column('chosen', 'config', 'body') | tsvector_update_trigger_column
INSERT INTO notes VALUES (1, 'Houses of', 'die Häuser', 'german'), (2, NULL, NULL, DEFAULT) RETURNING *;
--> id integer | title character varying(40) | body text | config regconfig | fixed tsvector | chosen tsvector
--> 1 | Houses of | die Häuser | german | ''die':3 'hous':1 'häuser':4' | ''haus':2'
--> 2 | NULL | NULL | simple | '' | ''
UPDATE notes SET title = 'Gardens', config = 'simple' RETURNING *;
--> id integer | title character varying(40) | body text | config regconfig | fixed tsvector | chosen tsvector
--> 1 | Gardens | die Häuser | simple | ''die':2 'garden':1 'häuser':3' | ''haus':2'
--> 2 | Gardens | NULL | simple | ''garden':1' | ''
INSERT INTO notes (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET body = 'Roses' RETURNING *;
--> id integer | title character varying(40) | body text | config regconfig | fixed tsvector | chosen tsvector
--> 2 | Gardens | Roses | simple | ''garden':1 'rose':2' | ''roses':1'
INSERT INTO notes (id, config) VALUES (3, NULL);
--> error 22004
ALTER TABLE notes RENAME title TO heading;
INSERT INTO notes (id) VALUES (3);
--> error 42703
CREATE OR REPLACE TRIGGER a BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, english, body);
INSERT INTO notes (id) VALUES (3);
--> error 22023
CREATE OR REPLACE TRIGGER a BEFORE INSERT ON notes FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(fixed, 'pg_catalog.simple', id);
INSERT INTO notes (id) VALUES (3);
--> error 42804
CREATE VIEW found AS SELECT to_tsvector('pg_catalog.english', body) AS words FROM notes;
SELECT pg_get_viewdef('found');
--> pg_get_viewdef text
--> ' SELECT to_tsvector('english'::regconfig, notes.body) AS words\n   FROM notes;'
DROP TABLE notes CASCADE;
CREATE TABLE prices (id int PRIMARY KEY, amount numeric, tags text[], twice numeric GENERATED ALWAYS AS (2 * amount) STORED);
INSERT INTO prices VALUES (1, 1.0, '{a}'), (2, 1.00, '{a}'), (3, 1.0, NULL);
--> INSERT 0 3
CREATE TRIGGER z BEFORE INSERT OR UPDATE ON prices FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
UPDATE prices SET amount = 1.0, tags = '{a}' RETURNING id;
--> id integer
--> 2
--> 3
INSERT INTO prices VALUES (4);
--> error 39P01

-- Combining marks and normal forms are those of Unicode 14, whichever version the runtime has.
SELECT n, length(to_tsvector('simple', 'xx' || chr(n) || 'yy')) FROM unnest(ARRAY[803, 2199, 6863, 71454, 73472]) n ORDER BY n;
--> n integer | length integer
--> 803 | 1
--> 2199 | 2
--> 6863 | 1
--> 71454 | 1
--> 73472 | 2
SELECT length(normalize(U&'\+0105D2\0307')), ascii(normalize(U&'\+01CCD6', NFKC)), U&'a\0897\0323' IS NORMALIZED, normalize(U&'e\0301\A7F1\FB01\+01F600', NFKC);
--> length integer | ascii integer | is_normalized boolean | normalize text
--> 2 | 117974 | t | é꟱fi😀
SELECT numnode(websearch_to_tsquery('simple', U&'cat or\+010D4A dog')), websearch_to_tsquery('simple', 'cat oré dog');
--> numnode integer | websearch_to_tsquery tsquery
--> 3 | ''cat' & 'oré' & 'dog''
