-- A query sees the default of the previous row.
CREATE TABLE t (before bigint, id serial PRIMARY KEY, seen bigint, n int);
INSERT INTO t (n) VALUES (1), (2), (3);
--> INSERT 0 3
INSERT INTO t (seen) SELECT currval('t_id_seq') FROM generate_series(1, 3) RETURNING id, seen;
--> id integer | seen bigint
--> 4 | 3
--> 5 | 4
--> 6 | 5
INSERT INTO t (seen) SELECT lastval() FROM t WHERE id < 4 RETURNING id, seen;
--> id integer | seen bigint
--> 7 | 6
--> 8 | 7
--> 9 | 8
INSERT INTO t (seen, n) SELECT currval(pg_get_serial_sequence('t', 'id')), -id FROM t WHERE id < 4 ORDER BY 2 RETURNING id, seen, n;
--> id integer | seen bigint | n integer
--> 10 | 9 | -3
--> 11 | 10 | -2
--> 12 | 11 | -1
INSERT INTO t (seen) SELECT currval('t_id' || '_seq') FROM generate_series(1, 2) RETURNING id, seen;
--> id integer | seen bigint
--> 13 | 12
--> 14 | 13
INSERT INTO t (seen) SELECT nextval('t_id_seq') FROM generate_series(1, 3) RETURNING id, seen;
--> id integer | seen bigint
--> 16 | 15
--> 18 | 17
--> 20 | 19
INSERT INTO t (seen) SELECT (SELECT currval('t_id_seq')) FROM generate_series(1, 2) RETURNING id, seen;
--> id integer | seen bigint
--> 21 | 20
--> 22 | 20
INSERT INTO t (seen) SELECT currval('t_id_seq') UNION ALL SELECT currval('t_id_seq') RETURNING id, seen;
--> id integer | seen bigint
--> 23 | 22
--> 24 | 23
INSERT INTO t (seen, n) SELECT currval('t_id_seq'), generate_series(1, 2) RETURNING id, seen;
--> id integer | seen bigint
--> 25 | 24
--> 26 | 25
BEGIN;
WITH rows AS (SELECT currval('t_id_seq') FROM generate_series(1, 2)) INSERT INTO t (seen) TABLE rows RETURNING id, seen;
--> id integer | seen bigint
--> 27 | 26
--> 28 | 27
INSERT INTO t (seen, n) SELECT currval('t_id_seq'), 0 FROM t;
--> INSERT 0 25
COMMIT;
SELECT count(*) FROM t WHERE n = 0 AND seen = id - 1;
--> count bigint
--> 25
CREATE TABLE tagged (id serial, seen bigint, tag int UNIQUE);
INSERT INTO tagged (tag) VALUES (1);
--> INSERT 0 1
INSERT INTO tagged (seen, tag) SELECT currval('tagged_id_seq'), i FROM generate_series(1, 3) i ON CONFLICT DO NOTHING RETURNING *;
--> id integer | seen bigint | tag integer
--> 3 | 2 | 2
--> 4 | 3 | 3
INSERT INTO tagged (seen, tag) SELECT currval('tagged_id_seq'), 9 FROM generate_series(1, 2) ON CONFLICT (tag) DO UPDATE SET seen = 0;
--> error 21000
INSERT INTO tagged (seen, tag) SELECT currval('tagged_id_seq'), 9 FROM generate_series(1, 2);
--> error 23505
SELECT count(*) FROM tagged;
--> count bigint
--> 3
CREATE VIEW seen AS SELECT seen, id FROM t;
INSERT INTO seen SELECT currval('t_id_seq') FROM generate_series(1, 2) RETURNING *;
--> seen bigint | id integer
--> 53 | 54
--> 54 | 55
-- A subquery runs when its column is computed.
INSERT INTO t (seen) VALUES ((SELECT currval('t_id_seq'))) RETURNING id, seen;
--> id integer | seen bigint
--> 56 | 56
INSERT INTO t (seen, before) VALUES ((SELECT lastval()), (SELECT lastval())) RETURNING before, id, seen;
--> before bigint | id integer | seen bigint
--> 56 | 57 | 57
INSERT INTO t (seen) VALUES ((SELECT currval('t_id_seq'))), ((SELECT currval('t_id_seq'))) RETURNING id, seen;
--> id integer | seen bigint
--> 58 | 57
--> 59 | 58
UPDATE t SET seen = (SELECT currval('t_id_seq')), id = DEFAULT WHERE id = 1 RETURNING id, seen;
--> id integer | seen bigint
--> 60 | 60
-- The sequence of another table keeps its value.
CREATE TABLE child (id serial, parent bigint);
INSERT INTO child (parent) SELECT currval('t_id_seq') FROM generate_series(1, 2) RETURNING *;
--> id integer | parent bigint
--> 1 | 60
--> 2 | 60
INSERT INTO child (parent) SELECT currval(pg_get_serial_sequence('t', 'id')) FROM t WHERE id < 4 RETURNING *;
--> id integer | parent bigint
--> 3 | 60
--> 4 | 60
INSERT INTO child (parent) VALUES ((SELECT currval('t_id_seq'))) RETURNING *;
--> id integer | parent bigint
--> 5 | 60
-- Draws follow the order of the result, unless they are a part of it.
SELECT i, nextval('child_id_seq') FROM generate_series(1, 3) i ORDER BY i DESC;
--> i integer | nextval bigint
--> 3 | 6
--> 2 | 7
--> 1 | 8
SELECT i, nextval('child_id_seq') FROM generate_series(1, 3) i ORDER BY 2 DESC;
--> i integer | nextval bigint
--> 3 | 11
--> 2 | 10
--> 1 | 9
-- These defaults are computed after the values of their row, which matters only to a later column.
CREATE SEQUENCE s;
CREATE FUNCTION draw(name text) RETURNS bigint LANGUAGE plpgsql AS $$ BEGIN RETURN nextval(name); END $$;
CREATE TABLE called (before bigint, id bigint DEFAULT draw('s'), seen bigint);
CREATE TABLE coded (before bigint, id text DEFAULT regexp_replace(nextval('s')::text, '^', '#'), seen bigint);
INSERT INTO called (seen) VALUES (currval('t_id_seq')) RETURNING *;
--> before bigint | id bigint | seen bigint
--> NULL | 1 | 60
INSERT INTO called (before) VALUES (currval('s')) RETURNING *;
--> before bigint | id bigint | seen bigint
--> 1 | 2 | NULL
INSERT INTO called (seen) VALUES (currval('s')), (lastval()) RETURNING *;
--> before bigint | id bigint | seen bigint
--> NULL | 3 | 2
--> NULL | 4 | 3
INSERT INTO called (seen) SELECT currval('s') FROM generate_series(1, 2) RETURNING *;
--> before bigint | id bigint | seen bigint
--> NULL | 5 | 4
--> NULL | 6 | 5
INSERT INTO called (id, seen) VALUES (0, currval('s')) RETURNING *;
--> before bigint | id bigint | seen bigint
--> NULL | 0 | 6
INSERT INTO coded (before) VALUES (currval('s')) RETURNING *;
--> before bigint | id text | seen bigint
--> 6 | #7 | NULL
INSERT INTO coded (seen) VALUES (currval('s')), ((SELECT currval('s'))) RETURNING *;
--> before bigint | id text | seen bigint
--> NULL | #8 | 7
--> NULL | #9 | 8
INSERT INTO coded (seen) SELECT currval('s') FROM generate_series(1, 2) RETURNING *;
--> before bigint | id text | seen bigint
--> NULL | #10 | 9
--> NULL | #11 | 10
UPDATE coded SET before = currval('s'), id = DEFAULT;
--> UPDATE 5
SELECT before, id FROM coded ORDER BY 1;
--> before bigint | id text
--> 11 | #12
--> 12 | #13
--> 13 | #14
--> 14 | #15
--> 15 | #16
CREATE TABLE parted (id bigint DEFAULT draw('s'), seen bigint) PARTITION BY RANGE (id);
CREATE TABLE part PARTITION OF parted DEFAULT;
INSERT INTO parted (seen) SELECT currval('s') FROM generate_series(1, 2) RETURNING *;
--> id bigint | seen bigint
--> 17 | 16
--> 18 | 17
INSERT INTO called (seen) VALUES (currval('s'));
--> refused
INSERT INTO called (seen) VALUES ((SELECT lastval()));
--> refused
INSERT INTO called (id, seen) VALUES (0, 0), (DEFAULT, currval('s'));
--> refused
UPDATE called SET seen = currval('s'), id = DEFAULT;
--> refused
INSERT INTO parted (seen) VALUES (currval('s'));
--> refused
INSERT INTO coded (seen) VALUES ((SELECT currval('s')));
--> refused
