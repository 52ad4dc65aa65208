-- Exclusion constraints whose operators are all `=`.
CREATE TABLE kind (id int PRIMARY KEY, name text, parent int, active boolean DEFAULT true);
INSERT INTO kind VALUES (1, 'a', NULL), (2, 'a', NULL), (3, NULL, 1), (4, NULL, 1);
--> INSERT 0 4
ALTER TABLE kind ADD EXCLUDE (name WITH =, COALESCE(parent, -1) WITH =);
--> error 23P01
BEGIN;
ALTER TABLE kind ADD EXCLUDE (name WITH =);
--> error 23P01
ROLLBACK;
ALTER TABLE kind ADD EXCLUDE (name WITH =);
--> error 23P01
ALTER TABLE kind ADD EXCLUDE (name WITH =) DEFERRABLE;
--> error 23P01
UPDATE kind SET active = false WHERE id = 2;
--> UPDATE 1
ALTER TABLE kind ADD EXCLUDE (name WITH =, COALESCE(parent, -1) WITH OPERATOR(pg_catalog.=)) INCLUDE (id) WHERE (active = true);
INSERT INTO kind VALUES (5, 'a', -1);
--> error 23P01
INSERT INTO kind SELECT 5, name FROM kind WHERE id IN (SELECT 1);
--> error 23P01
INSERT INTO kind VALUES (5, 'a', -1, false), (6, NULL, 1, true);
--> INSERT 0 2
UPDATE kind SET active = true;
--> error 23P01
INSERT INTO kind VALUES (7, 'a') ON CONFLICT DO NOTHING;
--> INSERT 0 0
ALTER TABLE kind RENAME CONSTRAINT kind_name_coalesce_id_excl TO one_name;
INSERT INTO kind VALUES (7, 'a') ON CONFLICT ON CONSTRAINT one_name DO NOTHING;
--> INSERT 0 0
INSERT INTO kind VALUES (7, 'a') ON CONFLICT ON CONSTRAINT one_name DO UPDATE SET parent = 2;
--> error 42809
DROP INDEX one_name;
--> error 2BP01
CREATE TABLE copied (LIKE kind INCLUDING ALL);
INSERT INTO copied VALUES (1, 'a', NULL), (2, 'a', -1);
--> error 23P01

CREATE EXTENSION btree_gist;
CREATE TABLE seat (a int, b date, c int, d int, EXCLUDE USING hash (a WITH =), CONSTRAINT by_gist EXCLUDE USING gist (b WITH =, c WITH =), EXCLUDE (d WITH =) DEFERRABLE INITIALLY DEFERRED);
ALTER TABLE seat ADD EXCLUDE (d DESC WITH =) DEFERRABLE;
--> refused
INSERT INTO seat VALUES (1, '2026-01-02', 1, 1), (2, '2026-01-02', 2, 2);
--> INSERT 0 2
INSERT INTO seat (a) VALUES (1);
--> error 23P01
INSERT INTO seat (b, c) VALUES ('2026-01-02', 2);
--> error 23P01
INSERT INTO seat (a) VALUES (1) ON CONFLICT (a) DO NOTHING;
--> error 42P10
CREATE TABLE child (a int REFERENCES seat (a));
--> error 42830
BEGIN;
UPDATE seat SET d = 2 WHERE a = 1;
--> UPDATE 1
UPDATE seat SET d = 1 WHERE a = 2;
--> UPDATE 1
COMMIT;
BEGIN;
UPDATE seat SET d = 1;
--> UPDATE 2
COMMIT;
--> error 23P01
ALTER TABLE seat ALTER c TYPE bigint;
INSERT INTO seat (b, c) VALUES ('2026-01-02', 2);
--> error 23P01
SELECT conname, contype, conkey, condeferred, pg_get_constraintdef(oid), pg_get_indexdef(conindid), conexclop::text IS NULL AS no_operators FROM pg_constraint WHERE connamespace = 'public'::regnamespace;
--> conname name | contype "char" | conkey smallint[] | condeferred boolean | pg_get_constraintdef text | pg_get_indexdef text | no_operators boolean
--> by_gist | x | {2,3} | f | EXCLUDE USING gist (b WITH =, c WITH =) | CREATE INDEX by_gist ON public.seat USING gist (b, c) | f
--> copied_name_coalesce_id_excl | x | {2,0} | f | EXCLUDE USING btree (name WITH =, COALESCE(parent, '-1'::integer) WITH =) INCLUDE (id) WHERE ((active = true)) | CREATE INDEX copied_name_coalesce_id_excl ON public.copied USING btree (name, COALESCE(parent, '-1'::integer)) INCLUDE (id) WHERE (active = true) | f
--> copied_pkey | p | {1} | f | PRIMARY KEY (id) | CREATE UNIQUE INDEX copied_pkey ON public.copied USING btree (id) | t
--> kind_pkey | p | {1} | f | PRIMARY KEY (id) | CREATE UNIQUE INDEX kind_pkey ON public.kind USING btree (id) | t
--> one_name | x | {2,0} | f | EXCLUDE USING btree (name WITH =, COALESCE(parent, '-1'::integer) WITH =) INCLUDE (id) WHERE ((active = true)) | CREATE INDEX one_name ON public.kind USING btree (name, COALESCE(parent, '-1'::integer)) INCLUDE (id) WHERE (active = true) | f
--> seat_a_excl | x | {1} | f | EXCLUDE USING hash (a WITH =) | CREATE INDEX seat_a_excl ON public.seat USING hash (a) | f
--> seat_d_excl | x | {4} | t | EXCLUDE USING btree (d WITH =) DEFERRABLE INITIALLY DEFERRED | CREATE INDEX seat_d_excl ON public.seat USING btree (d) | f
SELECT indexrelid::regclass, indisunique, indisexclusion FROM pg_index WHERE indrelid = 'seat'::regclass;
--> indexrelid regclass | indisunique boolean | indisexclusion boolean
--> by_gist | f | t
--> seat_a_excl | f | t
--> seat_d_excl | f | t
SELECT constraint_name FROM information_schema.table_constraints WHERE table_name = 'seat';
--> constraint_name name
SELECT constraint_name FROM information_schema.key_column_usage WHERE table_name = 'kind';
--> constraint_name name
--> kind_pkey
ALTER TABLE seat DROP CONSTRAINT by_gist, DROP a;
INSERT INTO seat (b, c) VALUES ('2026-01-02', 2);
--> INSERT 0 1
CREATE TABLE parent (a int, EXCLUDE (a WITH =)) PARTITION BY LIST (a);
--> error 0A000
