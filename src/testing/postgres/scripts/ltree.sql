-- PostgreSQL 18
-- The extension ltree. It adds three types, whose names must be free.
CREATE DOMAIN lquery AS text;
CREATE EXTENSION ltree;
--> error 42710
DROP DOMAIN lquery;
CREATE EXTENSION ltree;
CREATE DOMAIN ltxtquery AS text;
--> error 42710
SELECT typname, format_type(oid, NULL), typcategory FROM pg_type WHERE typname ~ '^_?(ltree|lquery|ltxtquery)$';
--> typname name | format_type text | typcategory "char"
--> _lquery | lquery[] | A
--> _ltree | ltree[] | A
--> _ltxtquery | ltxtquery[] | A
--> lquery | lquery | U
--> ltree | ltree | U
--> ltxtquery | ltxtquery | U

-- Input and output.
SELECT ''::ltree, 'Top.e_1.a-b'::ltree, ltree('a.b'), text2ltree('a'), ltree2text('a.b'), lquery('a|b'), '{a.*}'::_lquery;
--> ltree user-defined | ltree user-defined | ltree user-defined | text2ltree user-defined | ltree2text text | lquery user-defined | _lquery user-defined
--> '' | Top.e_1.a-b | a.b | a | a.b | 'a|b' | {a.*}
SELECT 'a..b'::ltree;
--> error 42601
SELECT 'a b'::ltree;
--> error 42601
SELECT repeat('a', 1001)::ltree;
--> error 42622
SELECT (repeat('a.', 65535) || 'a')::ltree;
--> error 54000
SELECT '*{,}.*{0,}.*{1,1}.*{,3}.a{,}.a{1}.a{0,2}.a{2,}.!a*@%|b@{,65535}.*{0}'::lquery;
--> lquery user-defined
--> '*.*.*{1}.*{,3}.a{,}.a{1}.a{,2}.a{2,}.!a%@*|b@{,}.*{0}'
SELECT ''::lquery;
--> error 42601
SELECT '*{2,1}'::lquery;
--> error 42601
SELECT '*{65536}'::lquery;
--> error 54000
SELECT '*{}'::lquery;
--> error 42601
SELECT 'a|!b'::lquery;
--> error 42601
SELECT '!a&(b|c*@%) | !(d & e) & !!f | (g|h) & (i & j) | (k | l)'::ltxtquery;
--> ltxtquery user-defined
--> '( ( !a & ( b | c%@* ) | !( d & e ) & !( !f ) ) | ( g | h ) & i & j ) | ( k | l )'
SELECT ''::ltxtquery;
--> error 42601
SELECT 'a b'::ltxtquery;
--> error 42601
SELECT '(a'::ltxtquery;
--> error 42601
SELECT 'a)'::ltxtquery;
--> error 42601
SELECT 'a*b'::ltxtquery;
--> error 42601

-- Functions.
SELECT subltree('a.b.c', 1, 9), subpath('a.b.c', -2), subpath('a.b.c', 0, -1), subpath('a.b.c', 1, 0), subpath('a.b.c', -4, 1), nlevel('');
--> subltree user-defined | subpath user-defined | subpath user-defined | subpath user-defined | subpath user-defined | nlevel integer
--> b.c | b.c | a.b | '' | c | 0
SELECT subpath('a.b', 2);
--> error 22023
SELECT subltree('a.b', 1, 0);
--> error 22023
SELECT index('a.b.a.b', 'a.b'), index('a.b.a.b', 'a.b', 1), index('a.b.a.b', 'a', -1), index('a', ''), index('a', 'a', -9);
--> index integer | index integer | index integer | index integer | index integer
--> 0 | 2 | -1 | -1 | 0
SELECT lca('a.b.c', 'a.b.d.e'), lca('a.b', 'a.b', 'a.b.c'), lca('a', 'b'), lca('', 'a'), lca('{}'::ltree[]), lca('{a.b}');
--> lca user-defined | lca user-defined | lca user-defined | lca user-defined | lca user-defined | lca user-defined
--> a.b | a | '' | NULL | NULL | a
SELECT 'a'::ltree || 'b.c' AS paths, 'a'::ltree || ''::text AS after, 'x.y'::text || 'a'::ltree AS before;
--> paths user-defined | after user-defined | before user-defined
--> a.b.c | a | x.y.a
SELECT 'a'::ltree || 'b c'::text;
--> error 42601

-- Labels are compared one by one, so a descendant comes before any sibling.
CREATE TABLE node (path ltree PRIMARY KEY, links ltree[]);
INSERT INTO node VALUES ('', '{}'), ('a', '{a.b,x}'), ('a-b', NULL), ('a.b', '{x.y}'), ('a.b.c', '{a}'), ('a.Big_cat.c', '{}'), ('ab', '{""}'), ('b.b.b.c', '{}');
--> INSERT 0 8
SELECT path, path @> 'a.b' AS above, path <@ 'a' AS below, path > 'a.b' AS later FROM node ORDER BY path;
--> path user-defined | above boolean | below boolean | later boolean
--> '' | t | f | f
--> a | t | t | f
--> a.Big_cat.c | f | t | f
--> a.b | t | t | f
--> a.b.c | f | t | t
--> a-b | f | f | t
--> ab | f | f | t
--> b.b.b.c | f | f | t
SELECT q::text, array_agg(path ORDER BY path) FROM node, unnest('{*,a.*,*.c,"*{1,2}","a.*{1}.c","b{2,}.c","b{,2}.c","*.!b.c","!a|b.*","!a{1,}",a*,*.big@*.*,*.cat%.*,*.ca_bi%@*.*,"*{0}"}'::lquery[]) q
  WHERE path ~ q GROUP BY q::text ORDER BY q::text COLLATE "C";
--> q text | array_agg user-defined
--> !a{1,} | {a-b,ab,b.b.b.c}
--> '!a|b.*' | {a-b,ab}
--> * | {"",a,a.Big_cat.c,a.b,a.b.c,a-b,ab,b.b.b.c}
--> *.!b.c | {a.Big_cat.c}
--> *.big@*.* | {a.Big_cat.c}
--> *.c | {a.Big_cat.c,a.b.c,b.b.b.c}
--> *.ca_bi%@*.* | {a.Big_cat.c}
--> *.cat%.* | {a.Big_cat.c}
--> *{0} | {""}
--> *{1,2} | {a,a.b,a-b,ab}
--> a* | {a,a-b,ab}
--> a.* | {a,a.Big_cat.c,a.b,a.b.c}
--> a.*{1}.c | {a.Big_cat.c,a.b.c}
--> b{2,}.c | {b.b.b.c}
SELECT path, path @ 'a & !b' AS one, 'BIG@* | b & c' @ path AS other, path ? '{ab,*.c}' AS several, path ^<@ 'a' AS unindexed FROM node;
--> path user-defined | one boolean | other boolean | several boolean | unindexed boolean
--> '' | f | f | f | f
--> a | t | f | f | t
--> a-b | f | f | f | f
--> a.Big_cat.c | t | t | t | t
--> a.b | f | f | f | t
--> a.b.c | f | t | t | t
--> ab | f | f | t | f
--> b.b.b.c | f | t | t | f
SELECT path, links @> 'a.b'::ltree AS above, links <@ 'x'::ltree AS below, links ~ '*.y' AS matches, links ?<@ 'x' AS first, links ?@ 'b' AS found FROM node;
--> path user-defined | above boolean | below boolean | matches boolean | first user-defined | found user-defined
--> '' | f | f | f | NULL | NULL
--> a | t | t | f | x | a.b
--> a-b | NULL | NULL | NULL | NULL | NULL
--> a.Big_cat.c | f | f | f | NULL | NULL
--> a.b | f | t | t | x.y | NULL
--> a.b.c | t | f | f | NULL | NULL
--> ab | t | f | f | NULL | NULL
--> b.b.b.c | f | f | f | NULL | NULL
SELECT '{a,NULL}'::ltree[] @> 'a'::ltree;
--> error 22004
SELECT '{{a}}'::ltree[] ~ 'a';
--> error 2202E
SELECT min(path) FROM node;
--> error 42883
SELECT 'a'::lquery = 'a';
--> error 42883

-- Indexes and stored expressions.
CREATE INDEX by_gist ON node USING gist (path);
CREATE INDEX by_links ON node USING gist (links gist__ltree_ops (siglen = 100));
CREATE INDEX by_hash ON node USING hash (path);
CREATE INDEX by_depth ON node (nlevel(path), subpath(path, 0, 1)) WHERE path ~ 'a.*';
CREATE INDEX ON node USING gin (path);
--> error 42704
SELECT pg_get_indexdef(indexrelid), opcname FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0]
  WHERE indrelid = 'node'::regclass AND indexrelid <> 'by_links'::regclass;
--> pg_get_indexdef text | opcname name
--> CREATE INDEX by_depth ON public.node USING btree (nlevel(path), subpath(path, 0, 1)) WHERE (path ~ 'a.*'::lquery) | int4_ops
--> CREATE INDEX by_gist ON public.node USING gist (path) | gist_ltree_ops
--> CREATE INDEX by_hash ON public.node USING hash (path) | hash_ltree_ops
--> CREATE UNIQUE INDEX node_pkey ON public.node USING btree (path) | ltree_ops
CREATE TABLE rule (q lquery DEFAULT 'a.*'::lquery, t ltxtquery, CHECK ('a.b'::ltree ~ q));
INSERT INTO rule DEFAULT VALUES RETURNING *;
--> q user-defined | t user-defined
--> a.* | NULL
INSERT INTO rule VALUES ('b');
--> error 23514
CREATE VIEW matched AS SELECT path, q::text::lquery AS query FROM node, rule WHERE path ~ q AND path <> 'a';
SELECT * FROM matched;
--> path user-defined | query user-defined
--> a.Big_cat.c | a.*
--> a.b | a.*
--> a.b.c | a.*
SET search_path = '';
SELECT pg_get_viewdef('public.matched'), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'rule_q_check';
--> pg_get_viewdef text | pg_get_constraintdef text
--> ' SELECT node.path,\n    ((rule.q)::text)::public.lquery AS query\n   FROM public.node,\n    public.rule\n  WHERE ((node.path OPERATOR(public.~) rule.q) AND (node.path OPERATOR(public.<>) 'a'::public.ltree));' | CHECK (('a.b'::public.ltree OPERATOR(public.~) q))
SELECT 'public.lquery[]'::regtype;
--> regtype regtype
--> public.lquery[]
RESET search_path;
DROP TABLE node CASCADE;
DROP EXTENSION ltree;
--> error 2BP01
DROP EXTENSION ltree CASCADE;
SELECT * FROM rule;
-->
-->
