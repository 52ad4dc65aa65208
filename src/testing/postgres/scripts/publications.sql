-- Publications: their statements, catalogs and privileges.
CREATE TABLE a (id int PRIMARY KEY, gone int, x text, twice int GENERATED ALWAYS AS (id * 2) STORED);
ALTER TABLE a DROP gone;
CREATE TABLE b (id int PRIMARY KEY);
CREATE SCHEMA s;
CREATE TABLE s.c (id int PRIMARY KEY);
CREATE UNLOGGED TABLE s.scratch (id int PRIMARY KEY);
CREATE TABLE parted (id int PRIMARY KEY) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF parted FOR VALUES FROM (0) TO (10);
CREATE TABLE s.high PARTITION OF parted FOR VALUES FROM (10) TO (20);
CREATE VIEW v AS SELECT 1 AS n;
CREATE MATERIALIZED VIEW m AS SELECT 1 AS n;
CREATE SEQUENCE q;
CREATE TEMP TABLE tmp (id int);
CREATE VIEW members AS SELECT pubname, prrelid::regclass::text AS member FROM pg_publication p JOIN pg_publication_rel ON prpubid = p.oid UNION ALL SELECT pubname, pnnspid::regnamespace::text FROM pg_publication p JOIN pg_publication_namespace ON pnpubid = p.oid;
CREATE PUBLICATION nothing;
CREATE PUBLICATION everything FOR ALL TABLES;
CREATE PUBLICATION listed FOR TABLE a, ONLY b, a, TABLE parted * WITH (publish = 'Insert , delete');
CREATE PUBLICATION mixed FOR TABLES IN SCHEMA s, TABLE ONLY (b), s.c WITH (publish = '', publish_via_partition_root = off);
CREATE PUBLICATION here FOR TABLES IN SCHEMA CURRENT_SCHEMA, public;
SELECT pubname, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot FROM pg_publication;
--> pubname name | puballtables boolean | pubinsert boolean | pubupdate boolean | pubdelete boolean | pubtruncate boolean | pubviaroot boolean
--> everything | t | t | t | t | t | f
--> here | f | t | t | t | t | f
--> listed | f | t | f | t | f | f
--> mixed | f | f | f | f | f | f
--> nothing | f | t | t | t | t | f
SELECT * FROM members;
--> pubname name | member text
--> here | public
--> listed | a
--> listed | b
--> listed | parted
--> mixed | b
--> mixed | s
--> mixed | s.c
SELECT * FROM pg_publication_tables;
--> pubname name | schemaname name | tablename name | attnames name[] | rowfilter text
--> everything | public | a | {id,x,twice} | NULL
--> everything | public | b | {id} | NULL
--> everything | public | low | {id} | NULL
--> everything | s | c | {id} | NULL
--> everything | s | high | {id} | NULL
--> here | public | a | {id,x,twice} | NULL
--> here | public | b | {id} | NULL
--> here | public | low | {id} | NULL
--> here | s | high | {id} | NULL
--> listed | public | a | {id,x,twice} | NULL
--> listed | public | b | {id} | NULL
--> listed | public | low | {id} | NULL
--> listed | s | high | {id} | NULL
--> mixed | public | b | {id} | NULL
--> mixed | s | c | {id} | NULL
--> mixed | s | high | {id} | NULL
SELECT count(*), count(DISTINCT oid), count(prqual), count(prattrs) FROM pg_publication_rel;
--> count bigint | count bigint | count bigint | count bigint
--> 5 | 5 | 0 | 0
SELECT classid::regclass, refclassid::regclass, deptype, count(*) FROM pg_depend WHERE classid::regclass::text LIKE 'pg_publication%' GROUP BY 1, 2, 3;
--> classid regclass | refclassid regclass | deptype "char" | count bigint
--> pg_publication_namespace | pg_namespace | a | 2
--> pg_publication_namespace | pg_publication | a | 2
--> pg_publication_rel | pg_class | a | 5
--> pg_publication_rel | pg_publication | a | 5
SELECT count(*) FROM pg_depend d JOIN pg_publication_rel r ON d.objid = r.oid AND d.refobjid = r.prrelid WHERE classid = 'pg_publication_rel'::regclass;
--> count bigint
--> 5
SELECT relid::regclass, attrs, qual IS NULL FROM pg_get_publication_tables('listed');
--> relid regclass | attrs int2vector | ?column? boolean
--> a | NULL | t
--> b | NULL | t
--> low | NULL | t
--> s.high | NULL | t
SELECT * FROM pg_get_publication_tables('missing');
--> error 42704
SELECT count(*) FROM pg_get_publication_tables(NULL);
--> count bigint
--> 0
SELECT relname, pg_relation_is_publishable(oid) FROM pg_class WHERE relname IN ('a', 'a_pkey', 'scratch', 'parted', 'low', 'v', 'm', 'q', 'tmp', 'pg_class');
--> relname name | pg_relation_is_publishable boolean
--> a | t
--> a_pkey | f
--> low | t
--> m | f
--> parted | t
--> pg_class | f
--> q | f
--> scratch | f
--> tmp | f
--> v | f
SELECT pg_relation_is_publishable(0);
--> pg_relation_is_publishable boolean
--> NULL
-- What a subscriber of version 15 asks.
SELECT DISTINCT t.schemaname, t.tablename, t.attnames FROM pg_catalog.pg_publication_tables t WHERE t.pubname IN ('listed', 'mixed');
--> schemaname name | tablename name | attnames name[]
--> public | a | {id,x,twice}
--> public | b | {id}
--> public | low | {id}
--> s | c | {id}
--> s | high | {id}
SELECT DISTINCT (CASE WHEN (array_length(gpt.attrs, 1) = c.relnatts) THEN NULL ELSE gpt.attrs END) FROM pg_publication p, LATERAL pg_get_publication_tables(p.pubname) gpt, pg_class c WHERE gpt.relid = 'a'::regclass AND c.oid = gpt.relid AND p.pubname IN ('listed', 'everything');
--> attrs int2vector
--> NULL
SELECT DISTINCT pg_get_expr(gpt.qual, gpt.relid) FROM pg_publication p, LATERAL pg_get_publication_tables(p.pubname) gpt WHERE gpt.relid = 'a'::regclass AND p.pubname IN ('listed');
--> pg_get_expr text
--> NULL
SELECT a.attnum, a.attname, a.atttypid, a.attnum = ANY(i.indkey) FROM pg_catalog.pg_attribute a LEFT JOIN pg_catalog.pg_index i ON (i.indexrelid = pg_get_replica_identity_index('a'::regclass::oid)) WHERE a.attnum > 0::pg_catalog.int2 AND NOT a.attisdropped AND a.attgenerated = '' AND a.attrelid = 'a'::regclass ORDER BY a.attnum;
--> attnum smallint | attname name | atttypid oid | ?column? boolean
--> 1 | id | 23 | t
--> 3 | x | 25 | f
-- Errors.
CREATE PUBLICATION listed;
--> error 42710
CREATE PUBLICATION bad FOR a;
--> error 42601
CREATE PUBLICATION bad FOR TABLE missing;
--> error 42P01
CREATE PUBLICATION bad FOR TABLE v;
--> error 22023
CREATE PUBLICATION bad FOR TABLE m;
--> error 22023
CREATE PUBLICATION bad FOR TABLE q;
--> error 22023
CREATE PUBLICATION bad FOR TABLE tmp;
--> error 22023
CREATE PUBLICATION bad FOR TABLE s.scratch;
--> error 22023
CREATE PUBLICATION bad FOR TABLE pg_class;
--> error 22023
CREATE PUBLICATION bad FOR TABLES IN SCHEMA missing;
--> error 3F000
CREATE PUBLICATION bad FOR TABLES IN SCHEMA pg_catalog;
--> error 22023
CREATE PUBLICATION bad WITH (publish = 'upsert');
--> error 42601
CREATE PUBLICATION bad WITH (publish = 'insert,');
--> error 42601
CREATE PUBLICATION bad WITH (publish = 'insert', publish = 'update');
--> error 42601
CREATE PUBLICATION bad WITH (other);
--> error 42601
CREATE PUBLICATION bad WITH (publish_via_partition_root = 'maybe');
--> error 42601
CREATE PUBLICATION bad FOR TABLE a WHERE (id > 0);
--> refused
CREATE PUBLICATION bad FOR TABLE a (id);
--> refused
CREATE PUBLICATION bad WITH (publish_via_partition_root);
--> refused
ALTER PUBLICATION missing ADD TABLE a;
--> error 42704
ALTER PUBLICATION listed ADD TABLE a;
--> error 42710
ALTER PUBLICATION mixed ADD TABLES IN SCHEMA s;
--> error 42710
ALTER PUBLICATION listed DROP TABLE s.c;
--> error 42704
ALTER PUBLICATION listed DROP TABLES IN SCHEMA s;
--> error 42704
ALTER PUBLICATION everything ADD TABLE a;
--> error 55000
ALTER PUBLICATION everything DROP TABLES IN SCHEMA s;
--> error 55000
ALTER PUBLICATION listed RENAME TO mixed;
--> error 42710
ALTER TABLE b SET UNLOGGED;
--> error 55000
DROP PUBLICATION nothing, missing;
--> error 42704
DROP PUBLICATION IF EXISTS missing, here, everything CASCADE;
-- Changes.
ALTER PUBLICATION nothing ADD TABLE a, TABLES IN SCHEMA s;
ALTER PUBLICATION nothing RENAME TO something;
ALTER PUBLICATION listed DROP TABLE a;
ALTER PUBLICATION listed SET (publish = 'truncate');
ALTER PUBLICATION listed SET (publish_via_partition_root = false);
ALTER PUBLICATION mixed SET TABLE a, b;
COMMENT ON PUBLICATION mixed IS 'for the indexer';
COMMENT ON PUBLICATION missing IS 'none';
--> error 42704
SELECT pubname, pubinsert, pubtruncate, obj_description(oid, 'pg_publication') FROM pg_publication;
--> pubname name | pubinsert boolean | pubtruncate boolean | obj_description text
--> listed | f | t | NULL
--> mixed | f | f | for the indexer
--> something | t | t | NULL
SELECT description FROM pg_description WHERE classoid = 'pg_publication'::regclass;
--> description text
--> for the indexer
SELECT description FROM pg_description JOIN pg_publication p ON objoid = p.oid;
--> description text
--> for the indexer
SELECT * FROM members;
--> pubname name | member text
--> listed | b
--> listed | parted
--> mixed | a
--> mixed | b
--> something | a
--> something | s
BEGIN;
CREATE TABLE fresh (id int PRIMARY KEY);
CREATE PUBLICATION undone FOR TABLE fresh;
DROP PUBLICATION mixed;
SELECT * FROM members;
--> pubname name | member text
--> listed | b
--> listed | parted
--> something | a
--> something | s
--> undone | fresh
ROLLBACK;
BEGIN;
CREATE TABLE fresh (id int PRIMARY KEY);
DROP PUBLICATION mixed;
CREATE PUBLICATION mixed FOR TABLE fresh, b;
COMMIT;
-- Members follow renames and TRUNCATE, and leave when they are dropped.
ALTER TABLE a RENAME TO renamed;
TRUNCATE renamed;
ALTER SCHEMA s RENAME TO s2;
DROP TABLE b;
CREATE TABLE b (id int PRIMARY KEY);
ALTER TABLE parted DETACH PARTITION low;
SELECT pubname, schemaname, tablename FROM pg_publication_tables;
--> pubname name | schemaname name | tablename name
--> listed | s2 | high
--> mixed | public | fresh
--> something | public | renamed
--> something | s2 | c
--> something | s2 | high
DROP SCHEMA s2 CASCADE;
CREATE SCHEMA s2;
SELECT * FROM members;
--> pubname name | member text
--> listed | parted
--> mixed | fresh
--> something | renamed
-- Privileges.
CREATE ROLE pub_owner;
CREATE ROLE pub_heir;
CREATE ROLE pub_stranger REPLICATION;
GRANT pub_heir TO pub_owner;
GRANT CONNECT ON DATABASE kvorum TO pub_owner, pub_heir, pub_stranger;
ALTER TABLE b OWNER TO pub_owner;
ALTER TABLE fresh OWNER TO pub_stranger;
SET ROLE pub_owner;
CREATE PUBLICATION own;
--> error 42501
ALTER ROLE pub_owner REPLICATION;
--> error 42501
RESET ROLE;
GRANT CREATE ON DATABASE kvorum TO pub_owner;
SET ROLE pub_owner;
CREATE PUBLICATION own FOR ALL TABLES;
--> error 42501
CREATE PUBLICATION own FOR TABLES IN SCHEMA public;
--> error 42501
CREATE PUBLICATION own FOR TABLE renamed;
--> error 42501
CREATE PUBLICATION own FOR TABLE b;
ALTER PUBLICATION own ADD TABLE renamed;
--> error 42501
ALTER PUBLICATION own ADD TABLES IN SCHEMA public;
--> error 42501
ALTER PUBLICATION own OWNER TO pub_stranger;
--> error 42501
ALTER PUBLICATION own OWNER TO pub_heir;
--> error 42501
COMMENT ON PUBLICATION own IS 'mine';
ALTER PUBLICATION mixed SET (publish = '');
--> error 42501
ALTER PUBLICATION mixed RENAME TO taken;
--> error 42501
ALTER PUBLICATION mixed OWNER TO pub_owner;
--> error 42501
COMMENT ON PUBLICATION mixed IS 'mine';
--> error 42501
DROP PUBLICATION mixed;
--> error 42501
RESET ROLE;
ALTER PUBLICATION own ADD TABLE renamed, fresh, low;
REVOKE CREATE ON DATABASE kvorum FROM pub_owner;
SET ROLE pub_stranger;
DROP TABLE fresh;
SET ROLE pub_owner;
ALTER PUBLICATION own DROP TABLE low;
ALTER PUBLICATION own RENAME TO owned;
SELECT pubname FROM pg_publication WHERE pubowner = 'pub_owner'::regrole;
--> pubname name
--> owned
RESET ROLE;
GRANT CREATE ON DATABASE kvorum TO pub_heir;
ALTER PUBLICATION owned ADD TABLES IN SCHEMA s2;
SET ROLE pub_owner;
ALTER PUBLICATION owned OWNER TO pub_heir;
--> error 42501
ALTER PUBLICATION owned DROP TABLES IN SCHEMA s2;
ALTER PUBLICATION owned OWNER TO pub_heir;
RESET ROLE;
SELECT * FROM members;
--> pubname name | member text
--> listed | parted
--> owned | b
--> owned | renamed
--> something | renamed
SELECT deptype FROM pg_shdepend WHERE classid = 'pg_publication'::regclass AND refobjid = 'pub_heir'::regrole;
--> deptype "char"
--> o
REVOKE ALL ON DATABASE kvorum FROM pub_heir;
DROP ROLE pub_heir;
--> error 2BP01
REASSIGN OWNED BY pub_heir TO pub_stranger;
DROP ROLE pub_heir;
SELECT pubowner::regrole FROM pg_publication WHERE pubname = 'owned';
--> pubowner regrole
--> pub_stranger
ALTER ROLE pub_owner REPLICATION;
ALTER ROLE pub_owner CREATEDB;
ALTER ROLE pub_stranger NOREPLICATION;
SELECT rolname, rolreplication FROM pg_roles WHERE rolname LIKE 'pub\_%';
--> rolname name | rolreplication boolean
--> pub_owner | t
--> pub_stranger | f
DROP OWNED BY pub_stranger, pub_owner;
DROP ROLE pub_stranger, pub_owner;
SELECT pubname FROM pg_publication;
--> pubname name
--> listed
--> mixed
--> something
-- The schema public does not come back into its publications.
ALTER PUBLICATION something SET TABLES IN SCHEMA public;
DROP SCHEMA public CASCADE;
CREATE SCHEMA public;
SELECT count(*) FROM pg_publication_namespace;
--> count bigint
--> 0
