-- Exclusion constraints with other operators than `=`, and indexes on ranges.
CREATE TABLE stay (id int PRIMARY KEY, room int, during tsrange, EXCLUDE USING gist (room WITH =, during WITH &&));
--> error 42704
CREATE EXTENSION btree_gist;
CREATE TABLE stay (id int PRIMARY KEY, room int, during tsrange, EXCLUDE USING gist (room WITH =, during WITH &&));
CREATE FUNCTION detail_of(statement text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE detail text; name text; relation text; BEGIN EXECUTE statement; RETURN 'none'; EXCEPTION WHEN exclusion_violation THEN GET STACKED DIAGNOSTICS detail = PG_EXCEPTION_DETAIL, name = CONSTRAINT_NAME, relation = TABLE_NAME; RETURN concat_ws(' / ', SQLERRM, detail, relation, name); END $$;
INSERT INTO stay VALUES (1, 1, '[2026-05-01 10:00,2026-05-01 11:00)'), (2, 1, '[2026-05-01 11:00,2026-05-01 12:00]'), (3, 2, '[2026-05-01,2026-05-02)');
--> INSERT 0 3
SELECT detail_of($$INSERT INTO stay VALUES (4, 1, '[2026-05-01 12:00,2026-05-01 13:00)')$$);
--> detail_of text
--> conflicting key value violates exclusion constraint "stay_room_during_excl" / Key (room, during)=(1, ["2026-05-01 12:00:00","2026-05-01 13:00:00")) conflicts with existing key (room, during)=(1, ["2026-05-01 11:00:00","2026-05-01 12:00:00"]). / stay / stay_room_during_excl
SELECT detail_of($$INSERT INTO stay VALUES (4, 3, '[2026-01-01,2026-02-01)'), (5, 3, '[2026-01-31,)')$$);
--> detail_of text
--> conflicting key value violates exclusion constraint "stay_room_during_excl" / Key (room, during)=(3, ["2026-01-31 00:00:00",)) conflicts with existing key (room, during)=(3, ["2026-01-01 00:00:00","2026-02-01 00:00:00")). / stay / stay_room_during_excl
INSERT INTO stay VALUES (4, 1, '(2026-05-01 12:00,)'), (5, 1, '(,2026-05-01 10:00)'), (6, 1, 'empty'), (7, 1, 'empty'), (8, 1, NULL), (9, NULL, '(,)'), (10, NULL, '(,)');
--> INSERT 0 7
INSERT INTO stay VALUES (11, 1, '[2999-01-01,infinity]');
--> error 23P01
INSERT INTO stay VALUES (11, 1, '[-infinity,-infinity]');
--> error 23P01
INSERT INTO stay VALUES (11, 2, '(,)');
--> error 23P01
UPDATE stay SET room = 1 WHERE id = 3;
--> error 23P01
UPDATE stay SET during = '[2026-05-01 10:30,2026-05-01 11:00)', id = 0 WHERE id = 1;
--> UPDATE 1
INSERT INTO stay VALUES (11, 1, '[2026-05-01 10:00,2026-05-01 10:30)'), (12, 1, '[2026-05-01 10:15,2026-05-01 10:20)'), (13, 2, '(,)'), (14, 4, '(,)') ON CONFLICT DO NOTHING RETURNING id;
--> id integer
--> 11
--> 14
INSERT INTO stay VALUES (15, 4, '(,)') ON CONFLICT ON CONSTRAINT stay_room_during_excl DO NOTHING;
--> INSERT 0 0
INSERT INTO stay SELECT 15, room, during FROM stay WHERE id IN (SELECT 14) ON CONFLICT DO NOTHING;
--> INSERT 0 0
INSERT INTO stay VALUES (15, 4, '(,)') ON CONFLICT (id) DO NOTHING;
--> error 23P01
INSERT INTO stay VALUES (15, 4, '(,)') ON CONFLICT (room, during) DO NOTHING;
--> error 42P10
INSERT INTO stay VALUES (15, 4, '(,)') ON CONFLICT ON CONSTRAINT stay_room_during_excl DO UPDATE SET room = 5;
--> error 42809
INSERT INTO stay VALUES (14, 5, '(,)') ON CONFLICT (id) DO UPDATE SET room = 2;
--> error 23P01
MERGE INTO stay USING (VALUES (15)) new (id) ON stay.id = new.id WHEN NOT MATCHED THEN INSERT VALUES (new.id, 4, '(,)');
--> error 23P01
BEGIN;
SET CONSTRAINTS stay_room_during_excl DEFERRED;
--> error 42809
ROLLBACK;
BEGIN;
SET CONSTRAINTS ALL DEFERRED;
DELETE FROM stay WHERE id = 14;
--> DELETE 1
INSERT INTO stay VALUES (15, 4, '(,)');
--> INSERT 0 1
INSERT INTO stay VALUES (16, 4, '[2026-01-01,2026-01-01]');
--> error 23P01
ROLLBACK;
SELECT id FROM stay WHERE during && '[2026-05-01 10:45,2026-05-01 11:00]' AND room = 1 ORDER BY id;
--> id integer
--> 0
--> 2
SELECT id FROM stay WHERE during @> timestamp '2026-05-01 12:00' ORDER BY id;
--> id integer
--> 2
--> 3
--> 9
--> 10
--> 14
SELECT id FROM stay WHERE during <@ '[2026-05-01,2026-05-02)' ORDER BY id;
--> id integer
--> 0
--> 2
--> 3
--> 6
--> 7
--> 11
CREATE TABLE copied (LIKE stay INCLUDING ALL);
INSERT INTO copied SELECT * FROM stay;
--> INSERT 0 12
INSERT INTO copied VALUES (20, 4, '(,)');
--> error 23P01
CREATE TABLE child (room int REFERENCES stay (room));
--> error 42830

-- Expressions, predicates and existing rows.
CREATE TABLE talk (hall text, starts timestamptz, ends timestamptz, is_canceled boolean DEFAULT false, note text);
INSERT INTO talk VALUES ('a', '2026-05-01 10:00Z', '2026-05-01 11:00Z'), ('a', '2026-05-01 10:59Z', '2026-05-01 12:00Z');
--> INSERT 0 2
SELECT detail_of($$ALTER TABLE talk ADD EXCLUDE USING gist (hall WITH =, tsrange(starts AT TIME ZONE 'UTC', ends AT TIME ZONE 'UTC') WITH &&)$$) LIKE 'could not create exclusion constraint "talk_hall_tsrange_excl" / Key (hall, tsrange(%))=(a, ["2026-05-01 10:00:00",%) conflicts with key %10:59:00%';
--> ?column? boolean
--> t
ALTER TABLE talk ADD CONSTRAINT one_talk EXCLUDE USING gist (hall gist_text_ops WITH =, tstzrange(starts, ends, '[)') range_ops WITH &&) INCLUDE (note) WITH (fillfactor = 80) WHERE (NOT is_canceled);
--> error 23P01
BEGIN;
UPDATE talk SET is_canceled = true WHERE starts = '2026-05-01 10:59Z';
--> UPDATE 1
ALTER TABLE talk ADD CONSTRAINT one_talk EXCLUDE USING gist (hall gist_text_ops WITH =, tstzrange(starts, ends, '[)') range_ops WITH &&) INCLUDE (note) WITH (fillfactor = 80) WHERE (NOT is_canceled);
COMMIT;
UPDATE talk SET is_canceled = false;
--> error 23P01
INSERT INTO talk VALUES ('a', '2026-05-02', '2026-05-01');
--> error 22000
INSERT INTO talk VALUES (repeat('x', 100) || 'a', NULL, NULL), (repeat('x', 100) || 'b', NULL, NULL);
--> INSERT 0 2
INSERT INTO talk VALUES (repeat('x', 100) || 'a', '2026-05-01', '2026-05-02');
--> error 23P01
ALTER TABLE talk ALTER hall TYPE varchar(1) USING left(hall, 1);
--> error 23P01
ALTER TABLE talk ALTER hall TYPE varchar(200);
ALTER TABLE talk RENAME starts TO begins;
INSERT INTO talk VALUES ('a', NULL, NULL);
--> error 23P01

-- The other operators, and deferred checks.
CREATE TABLE cage (id int, animal text, EXCLUDE USING gist (id WITH =, animal WITH <>));
INSERT INTO cage VALUES (1, 'lion'), (1, 'lion'), (2, 'zebra'), (1, NULL), (3, repeat('x', 100)), (3, repeat('x', 100));
--> INSERT 0 6
SELECT detail_of($$INSERT INTO cage VALUES (2, 'lion')$$);
--> detail_of text
--> conflicting key value violates exclusion constraint "cage_id_animal_excl" / Key (id, animal)=(2, lion) conflicts with existing key (id, animal)=(2, zebra). / cage / cage_id_animal_excl
INSERT INTO cage VALUES (1, 'lions');
--> error 23P01
INSERT INTO cage VALUES (3, repeat('x', 101));
--> error 23P01
UPDATE cage SET animal = 'tiger' WHERE id = 2;
--> UPDATE 1
CREATE TABLE gap (id int, r int4range, n numrange, m int8multirange, CONSTRAINT apart EXCLUDE USING spgist (r WITH -|-) INCLUDE (id) WHERE (id > 0) DEFERRABLE INITIALLY DEFERRED, EXCLUDE USING gist (n WITH &&), EXCLUDE USING gist (m WITH &&) DEFERRABLE);
INSERT INTO gap VALUES (1, '[10,20)', '[0.001,0.002)', '{[1,3),[9007199254740993,9007199254740995)}'), (2, '[15,18)', '[0.002,1e30)', '{[3,9007199254740993)}');
--> INSERT 0 2
INSERT INTO gap (id, r) VALUES (3, '[1,9]');
--> error 23P01
INSERT INTO gap (id, r) VALUES (0, '[20,30)'), (3, '[21,30)');
--> INSERT 0 2
INSERT INTO gap (n) VALUES ('(0.0019999999999999999999999,0.002)');
--> error 23P01
INSERT INTO gap (n) VALUES ('[1e30,1e40)'), ('[1e40,)');
--> INSERT 0 2
INSERT INTO gap (m) VALUES ('{[-5,0),[9007199254740994,)}');
--> error 23P01
INSERT INTO gap (m) VALUES ('{[-5,0),[9007199254740995,)}'), ('{}'), ('{}');
--> INSERT 0 3
INSERT INTO gap (id) VALUES (9) ON CONFLICT DO NOTHING;
--> error 55000
BEGIN;
INSERT INTO gap (id, r) VALUES (4, '[30,40)');
--> INSERT 0 1
UPDATE gap SET r = '[22,29)' WHERE id = 3;
--> UPDATE 1
COMMIT;
BEGIN;
INSERT INTO gap (id, r) VALUES (5, '[40,50)');
--> INSERT 0 1
COMMIT;
--> error 23P01
BEGIN;
INSERT INTO gap (id, r) VALUES (5, '[40,50)');
--> INSERT 0 1
SET CONSTRAINTS apart IMMEDIATE;
--> error 23P01
ROLLBACK;
BEGIN;
SET CONSTRAINTS gap_m_excl DEFERRED;
INSERT INTO gap (id, m) VALUES (6, '{(,)}');
--> INSERT 0 1
DELETE FROM gap WHERE id = 6;
--> DELETE 1
COMMIT;
CREATE TABLE same (r daterange, name text, EXCLUDE USING gist (r WITH =), EXCLUDE USING gist (lower(name) WITH =) DEFERRABLE);
INSERT INTO same VALUES ('empty', 'a'), ('[2026-01-01,2026-01-02]', 'b'), ('[2026-01-01,2026-01-02)', 'c');
--> INSERT 0 3
INSERT INTO same VALUES ('[2026-01-01,2026-01-03)');
--> error 23P01
INSERT INTO same VALUES ('empty');
--> error 23P01
INSERT INTO same VALUES (NULL, 'A');
--> error 23P01
ALTER TABLE gap ADD EXCLUDE (r WITH &&);
--> error 42809
ALTER TABLE gap ADD EXCLUDE USING gist (r WITH @>);
--> error 42809
ALTER TABLE gap ADD EXCLUDE USING gist (r WITH <>);
--> error 42809
ALTER TABLE gap ADD EXCLUDE USING gist (id WITH <);
--> error 42809
ALTER TABLE gap ADD EXCLUDE USING spgist (r WITH &&, n WITH &&);
--> error 0A000
ALTER TABLE gap ADD EXCLUDE USING gin (r WITH &&);
--> error 0A000
ALTER TABLE gap ALTER n TYPE text;
--> error 42883

CREATE INDEX ON same USING spgist (r);
CREATE INDEX ON same USING brin (r);
SELECT conname, conkey, condeferrable, condeferred, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) AS pretty, ARRAY(SELECT oprname FROM unnest(conexclop) WITH ORDINALITY u (id, at) JOIN pg_operator o ON o.oid = id ORDER BY at) AS operators FROM pg_constraint WHERE contype = 'x' ORDER BY 1;
--> conname name | conkey smallint[] | condeferrable boolean | condeferred boolean | pg_get_constraintdef text | pretty text | operators name[]
--> apart | {2} | t | t | 'EXCLUDE USING spgist (r WITH -|-) INCLUDE (id) WHERE ((id > 0)) DEFERRABLE INITIALLY DEFERRED' | 'EXCLUDE USING spgist (r WITH -|-) INCLUDE (id) WHERE (id > 0) DEFERRABLE INITIALLY DEFERRED' | '{-|-}'
--> cage_id_animal_excl | {1,2} | f | f | EXCLUDE USING gist (id WITH =, animal WITH <>) | EXCLUDE USING gist (id WITH =, animal WITH <>) | {=,<>}
--> copied_room_during_excl | {2,3} | f | f | EXCLUDE USING gist (room WITH =, during WITH &&) | EXCLUDE USING gist (room WITH =, during WITH &&) | {=,&&}
--> gap_m_excl | {4} | t | f | EXCLUDE USING gist (m WITH &&) DEFERRABLE | EXCLUDE USING gist (m WITH &&) DEFERRABLE | {&&}
--> gap_n_excl | {3} | f | f | EXCLUDE USING gist (n WITH &&) | EXCLUDE USING gist (n WITH &&) | {&&}
--> one_talk | {1,0} | f | f | EXCLUDE USING gist (hall WITH =, tstzrange(begins, ends, '[)'::text) WITH &&) INCLUDE (note) WITH (fillfactor='80') WHERE ((NOT is_canceled)) | EXCLUDE USING gist (hall WITH =, tstzrange(begins, ends, '[)'::text) WITH &&) INCLUDE (note) WITH (fillfactor='80') WHERE (NOT is_canceled) | {=,&&}
--> same_lower_excl | {0} | t | f | EXCLUDE USING gist (lower(name) WITH =) DEFERRABLE | EXCLUDE USING gist (lower(name) WITH =) DEFERRABLE | {=}
--> same_r_excl | {1} | f | f | EXCLUDE USING gist (r WITH =) | EXCLUDE USING gist (r WITH =) | {=}
--> stay_room_during_excl | {2,3} | f | f | EXCLUDE USING gist (room WITH =, during WITH &&) | EXCLUDE USING gist (room WITH =, during WITH &&) | {=,&&}
SELECT pg_get_indexdef(indexrelid), amname, opcname, indisunique, indisexclusion, indimmediate FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am a ON a.oid = relam JOIN pg_opclass o ON o.oid = indclass[0] WHERE indrelid IN ('gap'::regclass, 'same'::regclass, 'stay'::regclass) ORDER BY c.relname;
--> pg_get_indexdef text | amname name | opcname name | indisunique boolean | indisexclusion boolean | indimmediate boolean
--> CREATE INDEX apart ON public.gap USING spgist (r) INCLUDE (id) WHERE (id > 0) | spgist | range_ops | f | t | f
--> CREATE INDEX gap_m_excl ON public.gap USING gist (m) | gist | multirange_ops | f | t | f
--> CREATE INDEX gap_n_excl ON public.gap USING gist (n) | gist | range_ops | f | t | t
--> CREATE INDEX same_lower_excl ON public.same USING gist (lower(name)) | gist | gist_text_ops | f | t | f
--> CREATE INDEX same_r_excl ON public.same USING gist (r) | gist | range_ops | f | t | t
--> CREATE INDEX same_r_idx ON public.same USING spgist (r) | spgist | range_ops | f | f | t
--> CREATE INDEX same_r_idx1 ON public.same USING brin (r) | brin | range_inclusion_ops | f | f | t
--> CREATE UNIQUE INDEX stay_pkey ON public.stay USING btree (id) | btree | int4_ops | t | f | t
--> CREATE INDEX stay_room_during_excl ON public.stay USING gist (room, during) | gist | gist_int4_ops | f | t | t
DROP INDEX apart;
--> error 2BP01
ALTER TABLE gap RENAME CONSTRAINT apart TO not_adjacent;
ALTER TABLE gap DROP CONSTRAINT not_adjacent, DROP n;
INSERT INTO gap (id, r) VALUES (5, '[40,50)');
--> INSERT 0 1
DROP EXTENSION btree_gist;
--> error 2BP01
CREATE TABLE shift (id int, starts int, ends int, ok boolean, EXCLUDE USING gist (int4range(starts, ends) WITH &&) WHERE (ok));
ALTER TABLE shift DROP ok;
--> error 2BP01
ALTER TABLE shift DROP ends;
--> error 2BP01
ALTER TABLE shift DROP ok CASCADE;
INSERT INTO shift VALUES (1, 1, 3), (2, 1, 3);
--> INSERT 0 2
