-- tsvector and tsquery: their text forms, operators, ranks and storage, and the four query parsers.
SELECT $$pear:7,2b,7A 'it''s' back\\slash pear:20000 :colon é:1* 'two words':3c$$::tsvector, ' '::tsvector AS empty;
--> tsvector tsvector | empty tsvector
--> '':colon' 'back\\\\slash' 'it''s' 'pear':2B,7A,16383 'two words':3C 'é':1A' | ''
SELECT 'pear:0'::tsvector;
--> error 42601
SELECT 'pear:1AB'::tsvector;
--> error 42601
SELECT $$'pear$$::tsvector;
--> error 42601
SELECT repeat('é', 1024)::tsvector;
--> error 54000
SELECT cardinality(positions) FROM unnest((SELECT ('w:' || string_agg(n::text, ','))::tsvector FROM generate_series(1, 300) n));
--> cardinality integer
--> 256
SELECT q, numnode(q), querytree(q) FROM unnest('{"",!fig,fig:b*a|pear&!!plum,(fig|pear)<3>(plum<1>lime),!(fig&pear)&lime}'::tsquery[]) q;
--> q tsquery | numnode integer | querytree text
--> !'fig' | 2 | T
--> !( 'fig' & 'pear' ) & 'lime' | 6 | ''lime''
--> '' | 0 | ''
--> ''fig':*AB | 'pear' & !!'plum'' | 7 | ''fig':*AB | 'pear''
--> '( 'fig' | 'pear' ) <3> ( 'plum' <-> 'lime' )' | 7 | '( 'fig' | 'pear' ) <3> ( 'plum' <-> 'lime' )'
SELECT 'fig pear'::tsquery;
--> error 42601
SELECT 'fig & (pear'::tsquery;
--> error 42601
SELECT 'fig <16385> pear'::tsquery;
--> error 22023

-- Matching, with and without positions, and ranking.
CREATE TABLE notes (id int PRIMARY KEY, words tsvector NOT NULL DEFAULT '', wanted tsquery CHECK (numnode(wanted) < 4));
INSERT INTO notes VALUES (1, 'fig:1A,6 pear:2,9B peach:4C plum:3', 'fig'), (2, 'fig pear', 'fig:A'), (3, 'pear:1 fig:2 plum:200', 'lime');
--> INSERT 0 3
INSERT INTO notes (id) VALUES (4);
--> INSERT 0 1
SELECT q, array_agg(id ORDER BY id) FILTER (WHERE words @@ q) AS ids
FROM notes, unnest('{"",fig:A,!fig:A,pea,pea:*C,fig<->pear,fig<3>pea:*,!fig<->pear,!fig<->!pear,!(fig<->pear),
  fig<->(lime|pear<->plum)<->peach,(pear&pea:*)<->plum,fig<->(!pear|plum),fig<0>fig:A}'::tsquery[]) q GROUP BY q::text, q ORDER BY q::text;
--> q tsquery | ids integer[]
--> '' | NULL
--> !'fig' <-> !'pear' | {1,3,4}
--> !'fig' <-> 'pear' | {1,3}
--> !'fig':A | {3,4}
--> !( 'fig' <-> 'pear' ) | {2,3,4}
--> ''fig' <-> 'pear'' | {1}
--> ''fig' <-> ( !'pear' | 'plum' )' | {1,3}
--> ''fig' <-> ( 'lime' | 'pear' <-> 'plum' ) <-> 'peach'' | {1}
--> ''fig' <0> 'fig':A' | {1}
--> ''fig' <3> 'pea':*' | {1}
--> ''fig':A' | {1,2}
--> ''pea'' | NULL
--> ''pea':*C' | {1,2}
--> ( 'pear' & 'pea':* ) <-> 'plum' | {1}
SELECT id, q, ts_rank(words, q), ts_rank_cd(words, q), ts_rank('{1,-1,0,0.5}', words, q) AS weighted
FROM notes, unnest('{pea:*,fig&plum,fig<->pear,fig&pea:*&!plum,fig:A|lime}'::tsquery[]) q WHERE id < 4;
--> id integer | q tsquery | ts_rank real | ts_rank_cd real | weighted real
--> 1 | ''fig' & 'pea':* & !'plum'' | 0.9331348 | 0.18181819 | 0.9999996
--> 1 | ''fig' & 'plum'' | 0.37851962 | 0.124242425 | 0.9919831
--> 1 | ''fig' <-> 'pear'' | 0.7036952 | 0.18181819 | 0.9857654
--> 1 | ''fig':A | 'lime'' | 0.31156266 | 1 | 0.4559453
--> 1 | ''pea':*' | 0.42554897 | 0.7 | 0.7295125
--> 2 | ''fig' & 'pea':* & !'plum'' | 1e-16 | 0 | 1e-15
--> 2 | ''fig' & 'plum'' | 1e-20 | 0 | 1e-20
--> 2 | ''fig' <-> 'pear'' | 1e-16 | 0 | 1e-15
--> 2 | ''fig':A | 'lime'' | 0.030396355 | 0 | 0.30396354
--> 2 | ''pea':*' | 0.06079271 | 0 | 0.6079271
--> 3 | ''fig' & 'pea':* & !'plum'' | 0.09910322 | 0.1 | 0.9910322
--> 3 | ''fig' & 'plum'' | 1e-16 | 0.0005050505 | 1e-15
--> 3 | ''fig' <-> 'pear'' | 0.09910322 | 0 | 0.9910322
--> 3 | ''fig':A | 'lime'' | 0.030396355 | 0 | 0.30396354
--> 3 | ''pea':*' | 0.06079271 | 0.1 | 0.6079271
SELECT n, ts_rank(words, 'fig & pear', n), ts_rank_cd(words, 'fig & pear', n) FROM notes, unnest('{1,2,4,8,16,32,63}'::int[]) n WHERE id = 1;
--> n integer | ts_rank real | ts_rank_cd real
--> 1 | 0.25066128 | 0.13369143
--> 16 | 0.30306503 | 0.11204116
--> 2 | 0.11728253 | 0.043358587
--> 32 | 0.41304055 | 0.20644464
--> 4 | 0.7036952 | 0.059463203
--> 63 | 0.0044779386 | 0.0005480591
--> 8 | 0.1759238 | 0.06503788
SELECT ts_rank('{1,1,1}', 'fig'::tsvector, 'fig');
--> error 2202E
SELECT ts_rank('{1,1,1,2}', 'fig'::tsvector, 'fig');
--> error 22023

-- Functions, comparison and writes.
SELECT length(words), strip(words), ts_filter(words, '{a,B}'), ts_delete(words, 'fig'), ts_delete(words, ARRAY['pear', NULL]) AS fewer,
  setweight(words, 'c', '{pear,lime}'), tsvector_to_array(words) FROM notes;
--> length integer | strip tsvector | ts_filter tsvector | ts_delete tsvector | fewer tsvector | setweight tsvector | tsvector_to_array text[]
--> 0 | '' | '' | '' | '' | '' | {}
--> 2 | ''fig' 'pear'' | '' | ''pear'' | ''fig'' | ''fig' 'pear'' | {fig,pear}
--> 3 | ''fig' 'pear' 'plum'' | '' | ''pear':1 'plum':200' | ''fig':2 'plum':200' | ''fig':2 'pear':1C 'plum':200' | {fig,pear,plum}
--> 4 | ''fig' 'peach' 'pear' 'plum'' | ''fig':1A 'pear':9B' | ''peach':4C 'pear':2,9B 'plum':3' | ''fig':1A,6 'peach':4C 'plum':3' | ''fig':1A,6 'peach':4C 'pear':2C,9C 'plum':3' | {fig,peach,pear,plum}
SELECT u.* FROM notes, unnest(words) u WHERE id < 3;
--> lexeme text | positions smallint[] | weights text[]
--> fig | NULL | NULL
--> fig | {1,6} | {A,D}
--> peach | {4} | {C}
--> pear | NULL | NULL
--> pear | {2,9} | {D,B}
--> plum | {3} | {D}
SELECT unnest('fig:1A,2 pear'::tsvector), array_to_tsvector('{pear,fig,pear}'), 'fig:16382'::tsvector || 'fig:1B,2 pear:9' AS capped;
--> unnest record | array_to_tsvector tsvector | capped tsvector
--> (fig,"{1,2}","{A,D}") | ''fig' 'pear'' | ''fig':16382,16383B 'pear':16383'
--> (pear,,) | ''fig' 'pear'' | ''fig':16382,16383B 'pear':16383'
SELECT array_to_tsvector('{""}');
--> error 2200F
SELECT array_to_tsvector('{NULL}');
--> error 22004
SELECT wanted && 'a|b' AS both, wanted || '' AS either, !!wanted AS negated, wanted <-> 'a' AS next, tsquery_phrase(wanted, 'a', 4),
  wanted <@ 'a & !fig' AS within FROM notes;
--> both tsquery | either tsquery | negated tsquery | next tsquery | tsquery_phrase tsquery | within boolean
--> ''fig' & ( 'a' | 'b' )' | ''fig'' | !'fig' | ''fig' <-> 'a'' | ''fig' <4> 'a'' | t
--> ''fig':A & ( 'a' | 'b' )' | ''fig':A' | !'fig':A | ''fig':A <-> 'a'' | ''fig':A <4> 'a'' | t
--> ''lime' & ( 'a' | 'b' )' | ''lime'' | !'lime' | ''lime' <-> 'a'' | ''lime' <4> 'a'' | f
--> NULL | NULL | NULL | NULL | NULL | NULL
SELECT ts_rewrite('fig & lime & (plum | !pear) & kiwi', 'kiwi & fig', 'a | b'), ts_rewrite('fig & !pear', 'pear', '') AS removed;
--> ts_rewrite tsquery | removed tsquery
--> ''lime' & ( 'b' | 'a' ) & ( 'plum' | !'pear' )' | ''fig''
SELECT v FROM unnest('{b,aa,a,a:1,a:2,a:1A,a b,""}'::tsvector[]) v ORDER BY v;
--> v tsvector
--> ''
--> ''a''
--> ''b''
--> ''aa''
--> ''a':2'
--> ''a':1A'
--> ''a':1'
--> ''a' 'b''
SELECT q FROM unnest('{fig,kiwi,lime,pear,!a,a&b,a|b,a<->b,a<2>b,""}'::tsquery[]) q ORDER BY q;
--> q tsquery
--> ''
--> ''fig''
--> ''kiwi''
--> ''lime''
--> ''pear''
--> !'a'
--> ''a' <2> 'b''
--> ''a' <-> 'b''
--> ''a' | 'b''
--> ''a' & 'b''
SELECT count(DISTINCT wanted), count(DISTINCT words) AS vectors FROM notes;
--> count bigint | vectors bigint
--> 2 | 4
UPDATE notes SET words = words || setweight('lime:1 fig:2', 'B'), wanted = 'fig:*' WHERE wanted @@ words;
--> UPDATE 2
SELECT id, words, to_jsonb(wanted) FROM notes;
--> id integer | words tsvector | to_jsonb jsonb
--> 1 | ''fig':1A,6,11B 'lime':10B 'peach':4C 'pear':2,9B 'plum':3' | "'fig':*"
--> 2 | ''fig':2B 'lime':1B 'pear'' | "'fig':*"
--> 3 | ''fig':2 'pear':1 'plum':200' | "'lime'"
--> 4 | '' | NULL
UPDATE notes SET wanted = wanted && 'a & b';
--> error 23514
CREATE VIEW ripe AS SELECT ts_rank(words, !!wanted), setweight(words, 'A') || 'x' AS more FROM notes WHERE words @@ 'fig:*';
SELECT pg_get_viewdef('ripe');
--> pg_get_viewdef text
--> ' SELECT ts_rank(notes.words, (!! notes.wanted)) AS ts_rank,\n    (setweight(notes.words, 'A'::\"char\") || '''x'''::tsvector) AS more\n   FROM notes\n  WHERE (notes.words @@ '''fig'':*'::tsquery);'

-- Stop words keep their places in a phrase.
SELECT t, to_tsquery('english', t) FROM unnest(ARRAY['Figs:*A & !the', 'figs <-> the <2> pears', '''baskets of ripe figs'':B | x-rays',
  'figs <-> (the <-> pears | a) <-> plums', 'figs <-> (a <-> the & a <2> the) <-> plums', 'figs <-> (a <-> the | pears)', 'the']) t;
--> t text | to_tsquery tsquery
--> ''baskets of ripe figs':B | x-rays' | ''basket':B <2> 'ripe':B <-> 'fig':B | 'x-ray' <-> 'x' <-> 'ray''
--> 'figs <-> (a <-> the | pears)' | ''fig' <-> 'pear''
--> 'figs <-> (the <-> pears | a) <-> plums' | ''fig' <2> 'pear' <-> 'plum''
--> Figs:*A & !the | ''fig':*A'
--> figs <-> (a <-> the & a <2> the) <-> plums | ''fig' <4> 'plum''
--> figs <-> the <2> pears | ''fig' <3> 'pear''
--> the | ''
SELECT to_tsquery('english', 'ripe figs');
--> error 42601
SELECT plainto_tsquery('english', 'The figs & the !pears:*'), phraseto_tsquery('english', 'The figs of the gardens');
--> plainto_tsquery tsquery | phraseto_tsquery tsquery
--> ''fig' & 'pear'' | ''fig' <3> 'garden''
SELECT t, websearch_to_tsquery('simple', t) FROM unnest(ARRAY['fig -pear OR "ripe plum" lime', 'or fig or', 'fig or-else orange',
  '(fig) | or !pear:*', '--fig - "open quote', 'fig -', '']) t;
--> t text | websearch_to_tsquery tsquery
--> '' | ''
--> '(fig) | or !pear:*' | ''fig' | 'pear''
--> --fig - "open quote | !!'fig' & !( 'open' <-> 'quote' )
--> fig - | ''fig''
--> fig -pear OR "ripe plum" lime | ''fig' & !'pear' | 'ripe' <-> 'plum' & 'lime''
--> fig or-else orange | ''fig' & 'or-else' <-> 'or' <-> 'else' & 'orange''
--> or fig or | ''or' & 'fig' & 'or''
SELECT 'ripe figs'::text @@ 'figs ripe'::text AS plain, 'ripe figs' @@ to_tsquery('figs <-> ripe') AS phrase;
--> plain boolean | phrase boolean
--> t | f

-- A function of a user may have the name of one of these.
CREATE FUNCTION strip(t text) RETURNS text LANGUAGE sql AS 'SELECT btrim(t)';
SELECT strip(' fig:1 '), strip('fig:1'::tsvector) AS builtin, length('fig:1');
--> strip text | builtin tsvector | length integer
--> fig:1 | ''fig'' | 5
