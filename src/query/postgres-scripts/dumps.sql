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
CREATE TABLE part PARTITION OF cache FOR VALUES IN (1);
--> refused
CREATE VIEW owned WITH (security_invoker='false') AS SELECT id FROM cache;
--> refused
CREATE USER MAPPING FOR app SERVER remote;
--> refused
COMMENT ON CONSTRAINT positive ON DOMAIN public.year IS 'c';
--> refused
CREATE RULE r AS ON INSERT TO cache DO (SELECT 1; SELECT 2);
--> refused
CREATE FUNCTION f(n integer) RETURNS integer BEGIN ATOMIC SELECT 1; SELECT CASE WHEN n > 0 THEN n END; END;
--> refused
ALTER TABLE cache DISABLE TRIGGER ALL;
--> refused
-- These are written by pg_dump 18.
CREATE TABLE computed (a integer, b integer GENERATED ALWAYS AS ((a * 2)));
--> refused
ALTER TABLE cache ADD CONSTRAINT c CHECK (id > 0) NOT ENFORCED;
--> refused
ALTER TABLE cache ADD CONSTRAINT c FOREIGN KEY (id) REFERENCES cache(id) NOT ENFORCED;
--> refused
ALTER TABLE cache ADD CONSTRAINT c UNIQUE (id, day WITHOUT OVERLAPS);
--> refused
ALTER TABLE cache ADD CONSTRAINT c NOT NULL k NOT VALID;
--> refused
