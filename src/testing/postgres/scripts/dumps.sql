-- What pg_dump writes, apart from what the other scripts cover.
CREATE UNLOGGED TABLE cache (id integer NOT NULL, day date DEFAULT ('now'::text)::date, k text);
CREATE UNLOGGED SEQUENCE cache_id_seq AS integer;
ALTER SEQUENCE cache_id_seq SET LOGGED;
ALTER TABLE ONLY cache ADD CONSTRAINT cache_pkey PRIMARY KEY (id);
ALTER TABLE cache CLUSTER ON cache_pkey;
ALTER TABLE ONLY cache REPLICA IDENTITY USING INDEX cache_pkey;
ALTER TABLE ONLY cache REPLICA IDENTITY FULL;
ALTER TABLE cache ENABLE TRIGGER ALL;
CREATE INDEX lowered ON cache USING btree (lower(k));
ALTER INDEX lowered ALTER COLUMN 1 SET STATISTICS 100;
INSERT INTO cache (id) VALUES (1) RETURNING day = current_date;
--> ?column? boolean
--> t
CREATE VIEW ids WITH (security_invoker='true', security_barrier='true') AS SELECT id FROM cache;
SELECT * FROM ids;
--> id integer
--> 1
CREATE EXTENSION IF NOT EXISTS plpgsql WITH SCHEMA pg_catalog;
COMMENT ON EXTENSION plpgsql IS 'PL/pgSQL procedural language';
DROP EXTENSION IF EXISTS pg_trgm;
DROP TRIGGER IF EXISTS touch ON cache;
DROP FUNCTION IF EXISTS public.touch(a integer);
CREATE TABLE typed OF pair;
--> refused
CREATE TABLE part PARTITION OF cache FOR VALUES WITH (MODULUS 2, REMAINDER 0);
--> error 42P17
CREATE VIEW owned WITH (security_invoker='false') AS SELECT id FROM cache;
CREATE USER MAPPING FOR app SERVER remote;
--> refused
COMMENT ON CONSTRAINT positive ON DOMAIN public.year IS 'c';
--> error 42704
CREATE RULE r AS ON INSERT TO cache DO (SELECT 1; SELECT 2);
--> refused
CREATE FUNCTION f(n integer) RETURNS integer BEGIN ATOMIC SELECT 1; SELECT CASE WHEN n > 0 THEN n END; END;
CREATE TABLE unchecked (n integer CHECK (n > 0) NOT ENFORCED);
--> refused
-- These are written by pg_dump 18.
ALTER TABLE cache ADD CONSTRAINT c CHECK (id > 0) NOT ENFORCED;
--> refused
ALTER TABLE cache ADD CONSTRAINT c FOREIGN KEY (id) REFERENCES cache(id) NOT ENFORCED;
--> refused
ALTER TABLE cache ADD CONSTRAINT c UNIQUE (id, day WITHOUT OVERLAPS);
--> refused
ALTER TABLE cache ADD CONSTRAINT c NOT NULL k NOT VALID;
--> refused
-- LIKE
CREATE TABLE model (id int GENERATED ALWAYS AS IDENTITY (START 5) PRIMARY KEY, name varchar(3) DEFAULT 'x' UNIQUE,
  n numeric(4,1) NOT NULL DEFAULT 1.5 CHECK (n > 0), twice numeric GENERATED ALWAYS AS (n * 2) STORED);
SELECT 1; CREATE TABLE bare (first text DEFAULT 'a', LIKE model, last int DEFAULT 7);
INSERT INTO bare (id, n) VALUES (1, -1), (1, -1) RETURNING *;
--> first text | id integer | name character varying(3) | n numeric(4,1) | twice numeric | last integer
--> a | 1 | NULL | -1.0 | NULL | 7
--> a | 1 | NULL | -1.0 | NULL | 7
INSERT INTO bare (id) VALUES (2);
--> error 23502
CREATE TABLE whole (LIKE model INCLUDING ALL);
INSERT INTO whole DEFAULT VALUES RETURNING *;
--> id integer | name character varying(3) | n numeric(4,1) | twice numeric
--> 5 | x | 1.5 | 3.0
INSERT INTO whole DEFAULT VALUES;
--> error 23505
SELECT conname, contype FROM pg_constraint WHERE conrelid = 'whole'::regclass;
--> conname name | contype "char"
--> model_n_check | c
--> whole_name_key | u
--> whole_pkey | p
CREATE TABLE part (LIKE model INCLUDING ALL EXCLUDING INDEXES EXCLUDING GENERATED);
INSERT INTO part (n) VALUES (1), (2) RETURNING *;
--> id integer | name character varying(3) | n numeric(4,1) | twice numeric
--> 5 | x | 1.0 | NULL
--> 6 | x | 2.0 | NULL
INSERT INTO part (n) VALUES (-1);
--> error 23514
CREATE TABLE twice (LIKE model, LIKE model);
--> error 42701
CREATE TABLE missing (LIKE nothing);
--> error 42P01
CREATE TABLE indexed (LIKE cache INCLUDING INDEXES);
CREATE TABLE filters (id integer, exclude boolean);
ALTER TABLE filters DROP exclude, ADD exclude integer;
CREATE INDEX "by_id" ON "filters" USING "btree" ("id");
CREATE INDEX "by_exclude" ON "filters" USING "hash" ("exclude");
CREATE TABLE visits (day "date" DEFAULT ('now'::"text")::"date");
INSERT INTO visits DEFAULT VALUES;
--> INSERT 0 1
SELECT "count"(*) OVER "w" FROM visits WHERE day = CURRENT_DATE WINDOW "w" AS ();
--> count bigint
--> 1
