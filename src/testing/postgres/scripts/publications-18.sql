-- PostgreSQL 18
-- Publications as subscribers and tools of the versions 16 to 18 read them.
CREATE TABLE a (id int PRIMARY KEY, gone int, x text, twice int GENERATED ALWAYS AS (id * 2) STORED);
ALTER TABLE a DROP gone;
CREATE TABLE b (id int PRIMARY KEY);
CREATE PUBLICATION one FOR TABLE a WITH (publish_generated_columns = none);
CREATE PUBLICATION two FOR ALL TABLES;
CREATE PUBLICATION bad WITH (publish_generated_columns = stored);
--> refused
SELECT pubname, pubgencols FROM pg_publication;
--> pubname name | pubgencols "char"
--> one | n
--> two | n
SELECT * FROM pg_publication_tables;
--> pubname name | schemaname name | tablename name | attnames name[] | rowfilter text
--> one | public | a | {id,x} | NULL
--> two | public | a | {id,x} | NULL
--> two | public | b | {id} | NULL
SELECT pubname, relid::regclass, attrs, qual IS NULL FROM pg_get_publication_tables('one', 'two') JOIN pg_publication p ON p.oid = pubid;
--> pubname name | relid regclass | attrs int2vector | ?column? boolean
--> one | a | 1 3 | t
--> two | a | 1 3 | t
--> two | b | 1 | t
SELECT count(*) FROM pg_get_publication_tables(VARIADIC ARRAY['one', 'two']);
--> count bigint
--> 3
SELECT DISTINCT n.nspname, c.relname, gpt.attrs FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN ( SELECT (pg_get_publication_tables(VARIADIC array_agg(pubname::text))).* FROM pg_publication WHERE pubname IN ('one', 'two')) AS gpt ON gpt.relid = c.oid;
--> nspname name | relname name | attrs int2vector
--> public | a | 1 3
--> public | b | 1
SELECT DISTINCT n.nspname, c.relname, gpt.attrs FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN ( SELECT (pg_get_publication_tables(VARIADIC array_agg(pubname::text))).* FROM pg_publication WHERE pubname IN ('missing')) AS gpt ON gpt.relid = c.oid;
--> nspname name | relname name | attrs int2vector
SELECT DISTINCT (CASE WHEN (array_length(gpt.attrs, 1) = c.relnatts) THEN NULL ELSE gpt.attrs END) FROM pg_publication p, LATERAL pg_get_publication_tables(p.pubname) gpt, pg_class c WHERE gpt.relid IN ('a'::regclass, 'b'::regclass) AND c.oid = gpt.relid AND p.pubname IN ('one', 'two');
--> attrs int2vector
--> 1 3
--> NULL
SELECT DISTINCT P.pubname AS pubname FROM pg_publication P, LATERAL pg_get_publication_tables(P.pubname) GPT JOIN pg_subscription_rel PS ON (GPT.relid = PS.srrelid OR GPT.relid IN (SELECT relid FROM pg_partition_ancestors(PS.srrelid) UNION SELECT relid FROM pg_partition_tree(PS.srrelid))), pg_class C JOIN pg_namespace N ON (N.oid = C.relnamespace) WHERE C.oid = GPT.relid AND P.pubname IN ('one');
--> pubname name
