-- Each call of clock_timestamp() in a write is later than the one before, also in the next batch or statement.
CREATE TABLE event (n int, at timestamptz DEFAULT clock_timestamp() PRIMARY KEY, body text);
CREATE FUNCTION slow(n int) RETURNS text LANGUAGE sql RETURN md5(repeat('x', 20000) || n);
INSERT INTO event (n, body) SELECT i, md5(repeat('x', 20000) || i) FROM generate_series(1, 20) i ON CONFLICT DO NOTHING;
--> INSERT 0 20
INSERT INTO event (n) VALUES (21);
--> INSERT 0 1
INSERT INTO event (n) VALUES (22);
--> INSERT 0 1
BEGIN;
INSERT INTO event (n) VALUES (23);
--> INSERT 0 1
INSERT INTO event VALUES (24, clock_timestamp());
--> INSERT 0 1
COMMIT;
INSERT INTO event VALUES (25, clock_timestamp());
--> INSERT 0 1
INSERT INTO event (n, body) VALUES (26, slow(26));
--> INSERT 0 1
INSERT INTO event SELECT 27, clock_timestamp();
--> INSERT 0 1
INSERT INTO event (n) VALUES (28);
--> INSERT 0 1
SELECT count(*), array_agg(n ORDER BY at) = array_agg(n ORDER BY n) AS in_order FROM event;
--> count bigint | in_order boolean
--> 28 | t
CREATE TABLE reading (n int, at timestamp DEFAULT clock_timestamp());
SET timezone = 'Europe/Berlin';
INSERT INTO reading (n) SELECT generate_series(1, 50);
--> INSERT 0 50
UPDATE reading SET at = clock_timestamp();
--> UPDATE 50
SELECT count(DISTINCT at) > 1 AS differ FROM reading;
--> differ boolean
--> t
RESET timezone;
ALTER TABLE reading ADD added timestamptz DEFAULT clock_timestamp();
SELECT count(DISTINCT added) > 1 AS differ FROM reading;
--> differ boolean
--> t
-- A default of statement_timestamp() is the time of its statement.
CREATE TABLE step (n int, at timestamptz DEFAULT statement_timestamp(), given timestamptz, began timestamptz DEFAULT now());
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'step'::regclass;
--> pg_get_expr text
--> now()
--> statement_timestamp()
INSERT INTO step (n, given) VALUES (0, statement_timestamp()) RETURNING at = given AS same;
--> same boolean
--> t
-- The only row of VALUES is computed in the order of the table's columns, defaults included.
CREATE TABLE post (before bigint, id serial PRIMARY KEY, thread bigint, label text);
INSERT INTO post (thread) VALUES (currval('post_id_seq')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 1 | 1 | NULL
INSERT INTO post (thread, before) VALUES (currval('post_id_seq'), currval('post_id_seq')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> 1 | 2 | 2 | NULL
INSERT INTO post VALUES (lastval(), DEFAULT, lastval(), 'post ' || currval('post_id_seq')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> 2 | 3 | 3 | post 3
INSERT INTO post (thread) VALUES (nextval('post_id_seq')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 4 | 5 | NULL
INSERT INTO post (thread, id) VALUES (currval('post_id_seq'), nextval('post_id_seq')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 6 | 6 | NULL
INSERT INTO post (thread) VALUES (currval(pg_get_serial_sequence('post', 'id'))) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 7 | 7 | NULL
INSERT INTO post (thread, label) VALUES (currval('post_id_seq'), (SELECT max(label) FROM post)) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 8 | 8 | post 3
INSERT INTO post (label) VALUES (regexp_replace(currval('post_id_seq')::text, '^', '#')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 9 | NULL | #9
BEGIN;
INSERT INTO post (thread) VALUES (currval('post_id_seq')) ON CONFLICT (id) DO UPDATE SET thread = 0 RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 10 | 10 | NULL
COMMIT;
CREATE VIEW short_post AS SELECT thread, id FROM post;
INSERT INTO short_post VALUES (currval('post_id_seq')) RETURNING *;
--> thread bigint | id integer
--> 11 | 11
CREATE TABLE note (id int GENERATED ALWAYS AS IDENTITY, root int);
INSERT INTO note (root) VALUES (currval('note_id_seq')) RETURNING *;
--> id integer | root integer
--> 1 | 1
-- Several rows, and those of a query, get their defaults last.
INSERT INTO post (thread) VALUES (currval('post_id_seq')), (currval('post_id_seq')) RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 12 | 11 | NULL
--> NULL | 13 | 12 | NULL
INSERT INTO post (thread) SELECT currval('post_id_seq') RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 14 | 13 | NULL
INSERT INTO post (thread, label) VALUES (currval('post_id_seq'), (SELECT 'a')), (currval('post_id_seq'), 'b') RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 15 | 14 | a
--> NULL | 16 | 15 | b
-- SET follows the columns too.
UPDATE post SET thread = currval('post_id_seq'), id = nextval('post_id_seq') WHERE id = 1 RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> NULL | 17 | 17 | NULL
UPDATE post SET thread = currval('post_id_seq'), id = DEFAULT WHERE id = 2 RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> 1 | 18 | 18 | NULL
UPDATE post SET thread = currval('post_id_seq'), id = DEFAULT, label = (SELECT 'c') WHERE id = 3 RETURNING *;
--> before bigint | id integer | thread bigint | label text
--> 2 | 19 | 19 | c
MERGE INTO note USING (SELECT 9 AS id) s ON s.id = note.id WHEN NOT MATCHED THEN INSERT (root) VALUES (currval('note_id_seq'));
--> MERGE 1
TABLE note;
--> id integer | root integer
--> 1 | 1
--> 2 | 2
-- A default needs no privilege on its sequence, even if it is computed among the values.
CREATE TABLE reply (id int GENERATED ALWAYS AS IDENTITY, post bigint, body text);
CREATE TABLE letter (code text DEFAULT regexp_replace(nextval('note_id_seq')::text, '^', '#'), post bigint);
CREATE ROLE order_writer;
GRANT CONNECT ON DATABASE kvorum TO order_writer;
GRANT ALL ON reply, letter, post TO order_writer;
GRANT USAGE ON SEQUENCE post_id_seq, note_id_seq TO order_writer;
SET ROLE order_writer;
INSERT INTO reply (post, body) VALUES (currval(pg_get_serial_sequence('post', 'id')), (SELECT 'a')) RETURNING *;
--> id integer | post bigint | body text
--> 1 | 19 | a
INSERT INTO letter (post) VALUES (currval(pg_get_serial_sequence('post', 'id'))) RETURNING *;
--> code text | post bigint
--> #3 | 19
RESET ROLE;
DROP OWNED BY order_writer;
DROP ROLE order_writer;
INSERT INTO letter (post) VALUES (currval('note_id_seq'));
--> refused
