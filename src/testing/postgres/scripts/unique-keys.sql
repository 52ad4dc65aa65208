-- CREATE TABLE builds one index for equal keys.
CREATE TABLE setting (PRIMARY KEY (name), name text CONSTRAINT one_name UNIQUE, a int UNIQUE, b int CONSTRAINT one_b UNIQUE, CONSTRAINT one_a UNIQUE (a), UNIQUE (b), UNIQUE NULLS NOT DISTINCT (b));
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'setting'::regclass ORDER BY 1;
--> conname name | pg_get_constraintdef text
--> one_a | UNIQUE (a)
--> one_b | UNIQUE (b)
--> one_name | PRIMARY KEY (name)
--> setting_b_key | UNIQUE NULLS NOT DISTINCT (b)

-- NULLS NOT DISTINCT
CREATE TABLE price (id int PRIMARY KEY, item text, region int, n int DEFAULT 0, UNIQUE NULLS NOT DISTINCT (item, region));
INSERT INTO price VALUES (1, 'a', NULL), (2, 'a', 1), (3, NULL, NULL), (4, NULL, 1);
--> INSERT 0 4
INSERT INTO price VALUES (5, 'a', NULL);
--> error 23505
INSERT INTO price VALUES (5, NULL, 2), (6, NULL, 2);
--> error 23505
UPDATE price SET region = NULL WHERE id = 4;
--> error 23505
INSERT INTO price VALUES (5, NULL, NULL), (6, 'b', NULL), (7, 'b', NULL) ON CONFLICT DO NOTHING;
--> INSERT 0 1
INSERT INTO price VALUES (8, 'a', NULL) ON CONFLICT (item, region) DO UPDATE SET n = price.n + 1 RETURNING *;
--> id integer | item text | region integer | n integer
--> 1 | a | NULL | 1
SELECT id FROM price WHERE item = 'a' AND region IS NULL;
--> id integer
--> 1
SELECT id, item, region FROM price WHERE item IS NULL ORDER BY item, region;
--> id integer | item text | region integer
--> 4 | NULL | 1
--> 3 | NULL | NULL
SELECT count(*) FROM price a LEFT JOIN price b USING (item, region) WHERE b.id IS NULL;
--> count bigint
--> 4
UPDATE price SET id = 30 WHERE id = 3;
--> UPDATE 1
SELECT id FROM price WHERE item IS NULL AND region IS NULL;
--> id integer
--> 30
BEGIN;
DELETE FROM price WHERE id = 30;
--> DELETE 1
INSERT INTO price (id) VALUES (9);
--> INSERT 0 1
INSERT INTO price (id) VALUES (10);
--> error 23505
ROLLBACK;
-- A rewrite and a copy keep the clause.
ALTER TABLE price ALTER region TYPE text;
INSERT INTO price (id) VALUES (9);
--> error 23505
CREATE TABLE offer (LIKE price INCLUDING ALL);
INSERT INTO offer (id) VALUES (1), (2);
--> error 23505
-- A large load is checked too.
INSERT INTO offer (id, item) SELECT n, nullif(n % 3000, 0) || '.' || n FROM generate_series(1, 6000) AS n;
--> error 23505
-- Existing rows are checked.
CREATE UNIQUE INDEX by_item ON price (item) NULLS NOT DISTINCT WHERE id > 1;
--> error 23505
CREATE UNIQUE INDEX by_item ON price (lower(item) DESC) INCLUDE (n) NULLS NOT DISTINCT WHERE region IS NULL;
ALTER TABLE price ADD COLUMN code int UNIQUE NULLS NOT DISTINCT;
--> error 23505
ALTER TABLE offer ADD COLUMN code int UNIQUE NULLS NOT DISTINCT;
CREATE UNIQUE INDEX by_n ON offer (n) NULLS NOT DISTINCT;
ALTER TABLE offer ADD UNIQUE USING INDEX by_n;
CREATE INDEX plain ON price (n) NULLS NOT DISTINCT;
ALTER TABLE offer ADD UNIQUE (item) NULLS NOT DISTINCT;
--> error 42601
SELECT indnullsnotdistinct, pg_get_indexdef(indexrelid) FROM pg_index WHERE indrelid IN ('price'::regclass, 'offer'::regclass) ORDER BY 2;
--> indnullsnotdistinct boolean | pg_get_indexdef text
--> t | CREATE INDEX plain ON public.price USING btree (n) NULLS NOT DISTINCT
--> t | CREATE UNIQUE INDEX by_item ON public.price USING btree (lower(item) DESC) INCLUDE (n) NULLS NOT DISTINCT WHERE (region IS NULL)
--> t | CREATE UNIQUE INDEX by_n ON public.offer USING btree (n) NULLS NOT DISTINCT
--> t | CREATE UNIQUE INDEX offer_code_key ON public.offer USING btree (code) NULLS NOT DISTINCT
--> t | CREATE UNIQUE INDEX offer_item_region_key ON public.offer USING btree (item, region) NULLS NOT DISTINCT
--> f | CREATE UNIQUE INDEX offer_pkey ON public.offer USING btree (id)
--> t | CREATE UNIQUE INDEX price_item_region_key ON public.price USING btree (item, region) NULLS NOT DISTINCT
--> f | CREATE UNIQUE INDEX price_pkey ON public.price USING btree (id)
SELECT constraint_name, nulls_distinct FROM information_schema.table_constraints WHERE constraint_type = 'UNIQUE' AND table_schema = 'public' ORDER BY 1;
--> constraint_name name | nulls_distinct character varying(3)
--> by_n | NO
--> offer_code_key | NO
--> offer_item_region_key | NO
--> one_a | YES
--> one_b | YES
--> price_item_region_key | NO
--> setting_b_key | NO
-- A foreign key does not match NULLs, but its action can make a duplicate.
CREATE TABLE sale (item text, region text, UNIQUE NULLS NOT DISTINCT (item, region), FOREIGN KEY (item, region) REFERENCES price (item, region) ON DELETE SET NULL);
INSERT INTO sale VALUES ('a', '1'), (NULL, NULL), ('z', NULL);
--> INSERT 0 3
DELETE FROM price WHERE id = 30;
--> DELETE 1
DELETE FROM price WHERE id = 2;
--> error 23505
-- A partition gets the clause, and its own index without it is not adopted.
CREATE TABLE visit (day int, who text, UNIQUE NULLS NOT DISTINCT (day, who)) PARTITION BY LIST (day);
CREATE TABLE visit_1 PARTITION OF visit FOR VALUES IN (1, NULL);
CREATE TABLE visit_2 (day int, who text, UNIQUE (day, who));
ALTER TABLE visit ATTACH PARTITION visit_2 FOR VALUES IN (2);
INSERT INTO visit VALUES (1, NULL), (2, NULL), (NULL, NULL);
--> INSERT 0 3
INSERT INTO visit VALUES (NULL, NULL);
--> error 23505
INSERT INTO visit VALUES (2, NULL);
--> error 23505
INSERT INTO visit VALUES (1, NULL), (2, NULL) ON CONFLICT (day, who) DO NOTHING;
--> INSERT 0 0
SELECT indexdef FROM pg_indexes WHERE tablename LIKE 'visit%' ORDER BY 1;
--> indexdef text
--> CREATE UNIQUE INDEX visit_1_day_who_key ON public.visit_1 USING btree (day, who) NULLS NOT DISTINCT
--> CREATE UNIQUE INDEX visit_2_day_who_key ON public.visit_2 USING btree (day, who)
--> CREATE UNIQUE INDEX visit_2_day_who_key1 ON public.visit_2 USING btree (day, who) NULLS NOT DISTINCT
--> CREATE UNIQUE INDEX visit_day_who_key ON ONLY public.visit USING btree (day, who) NULLS NOT DISTINCT

-- Of two indexes on the same keys, only the one with NULLS NOT DISTINCT finds a conflict of NULLs.
CREATE TABLE stricter (id int PRIMARY KEY, a int UNIQUE, n int DEFAULT 0);
CREATE UNIQUE INDEX ON stricter (a) NULLS NOT DISTINCT;
INSERT INTO stricter VALUES (1, NULL), (2, 2);
--> INSERT 0 2
INSERT INTO stricter VALUES (3, NULL), (4, 2) ON CONFLICT (a) DO NOTHING;
--> INSERT 0 0
INSERT INTO stricter VALUES (3, NULL), (4, 2) ON CONFLICT (a) DO UPDATE SET n = stricter.n + 1 RETURNING *;
--> id integer | a integer | n integer
--> 1 | NULL | 1
--> 2 | 2 | 1

-- An existing index cannot get the clause.
CREATE UNIQUE INDEX stricter_id ON stricter (id);
ALTER TABLE stricter ADD UNIQUE NULLS NOT DISTINCT USING INDEX stricter_id;
--> error 42601

-- The keys that LIKE copies are not merged with others.
CREATE TABLE original (a int PRIMARY KEY, b int UNIQUE);
ALTER TABLE original ADD UNIQUE (b);
CREATE TABLE alike (LIKE original INCLUDING ALL, CONSTRAINT own UNIQUE (a), UNIQUE NULLS NOT DISTINCT (b));
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'alike'::regclass ORDER BY 1;
--> conname name | pg_get_constraintdef text
--> alike_b_key | UNIQUE NULLS NOT DISTINCT (b)
--> alike_b_key1 | UNIQUE (b)
--> alike_b_key2 | UNIQUE (b)
--> alike_pkey | PRIMARY KEY (a)
--> own | UNIQUE (a)
ALTER TABLE alike DROP CONSTRAINT own;
INSERT INTO alike VALUES (1, 1), (1, 2);
--> error 23505

-- One column can declare several keys.
CREATE TABLE twice (a int CONSTRAINT a_strict UNIQUE NULLS NOT DISTINCT CONSTRAINT a_late UNIQUE DEFERRABLE, b int UNIQUE UNIQUE);
ALTER TABLE twice ADD c int PRIMARY KEY CONSTRAINT c_key UNIQUE, ADD d int UNIQUE UNIQUE;
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'twice'::regclass ORDER BY 1;
--> conname name | pg_get_constraintdef text
--> a_late | UNIQUE (a) DEFERRABLE
--> a_strict | UNIQUE NULLS NOT DISTINCT (a)
--> c_key | PRIMARY KEY (c)
--> twice_b_key | UNIQUE (b)
--> twice_d_key | UNIQUE (d)
CREATE TABLE spread (a int, b int CONSTRAINT spread_b UNIQUE CONSTRAINT spread_b UNIQUE) PARTITION BY LIST (b);
CREATE TABLE spread_rest PARTITION OF spread (a UNIQUE UNIQUE, UNIQUE (a)) DEFAULT;
SELECT conname FROM pg_constraint WHERE conrelid = 'spread_rest'::regclass ORDER BY 1;
--> conname name
--> spread_rest_a_key
--> spread_rest_b_key

-- A column can repeat its key, with the same name or another.
CREATE TABLE thrice (a int CONSTRAINT thrice_first UNIQUE CONSTRAINT thrice_second UNIQUE CONSTRAINT thrice_second UNIQUE);
INSERT INTO thrice VALUES (1), (1);
--> error 23505
