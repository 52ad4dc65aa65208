-- CREATE TABLE, ALTER TABLE, indexes and writes.
CREATE TABLE pgbench_accounts (aid int not null, bid int, abalance int, filler char(84)) with (fillfactor=100);
ALTER TABLE ONLY pgbench_accounts ADD PRIMARY KEY (aid);
CREATE TABLE pgbench_accounts (aid int);
--> error 42P07
CREATE TABLE IF NOT EXISTS pgbench_accounts (aid int);
CREATE TABLE pgbench_accounts_pkey (a int);
--> error 42P07
INSERT INTO pgbench_accounts SELECT n, 1, 0 FROM generate_series(1, 3) n;
--> INSERT 0 3
INSERT INTO pgbench_accounts VALUES (1);
--> error 23505
UPDATE pgbench_accounts SET abalance = 0 WHERE aid = 1 RETURNING *;
--> aid integer | bid integer | abalance integer | filler character(84)
--> 1 | 1 | 0 | NULL
UPDATE pgbench_accounts SET (bid, abalance) = (2, DEFAULT);
--> UPDATE 3
UPDATE pgbench_accounts SET bid = 1, bid = 2;
--> error 42601
UPDATE pgbench_accounts SET bid = 'x'::text;
--> error 42804
ALTER TABLE pgbench_accounts ALTER abalance SET NOT NULL;
--> error 23502
ALTER TABLE pgbench_accounts ALTER aid DROP NOT NULL;
--> error 42P16
ALTER TABLE pgbench_accounts ADD CHECK (bid > 5);
--> error 23514
ALTER TABLE pgbench_accounts ADD UNIQUE (bid);
--> error 23505
ALTER TABLE pgbench_accounts ALTER bid TYPE bigint, ADD note varchar(3) NOT NULL DEFAULT 'abc', SET (fillfactor = 50);
ALTER TABLE pgbench_accounts ALTER note TYPE varchar(5) USING note::varchar(5);
UPDATE pgbench_accounts SET note = 'abcde', bid = 5000000000 WHERE aid = 2;
--> UPDATE 1
UPDATE pgbench_accounts SET note = 'abcdef';
--> error 22001
SELECT aid, bid, note FROM pgbench_accounts;
--> aid integer | bid bigint | note character varying(5)
--> 1 | 2 | abc
--> 2 | 5000000000 | abcde
--> 3 | 2 | abc
ALTER TABLE pgbench_accounts ALTER note TYPE int;
--> error 42804
CREATE INDEX ON pgbench_accounts USING gin (note);
--> error 42704

-- Modifiers, exact names and changes of an empty table.
CREATE TABLE m ("Id" int PRIMARY KEY, id text, _seq int, n numeric(5, 2), x numeric, at timestamp(0), i interval);
INSERT INTO m VALUES (1.5, 7, 1, 1.005, 1.0, '2020-01-01 00:00:00.6', '1 day') RETURNING *;
--> Id integer | id text | _seq integer | n numeric(5,2) | x numeric | at timestamp(0) without time zone | i interval
--> 2 | 7 | 1 | 1.01 | 1.0 | 2020-01-01 00:00:01 | 1 day
UPDATE m SET x = 1.00, i = '24 hours' RETURNING x, i;
--> x numeric | i interval
--> 1.00 | 24:00:00
UPDATE m SET n = 1000;
--> error 22003
DELETE FROM m;
--> DELETE 1
ALTER TABLE m ALTER "Id" TYPE uuid USING NULL, ALTER id TYPE int USING id::int, DROP _seq;
ALTER TABLE m DROP CONSTRAINT m_pkey, ADD CONSTRAINT "key" PRIMARY KEY (id);
INSERT INTO m ("Id", id) VALUES ('00000000-0000-0000-0000-000000000001', 1) ON CONFLICT ON CONSTRAINT "key" DO NOTHING RETURNING id;
--> id integer
--> 1

-- Defaults follow the time zone of the session that writes.
CREATE TABLE stamped (id int, at timestamp DEFAULT now(), exact timestamptz DEFAULT now());
SET TIME ZONE 'Asia/Tokyo';
INSERT INTO stamped (id) VALUES (1);
--> INSERT 0 1
INSERT INTO stamped SELECT 2;
--> INSERT 0 1
SET TIME ZONE 'UTC';
SELECT id, round(extract(epoch FROM at - exact::timestamp) / 3600) FROM stamped;
--> id integer | round numeric
--> 1 | 9
--> 2 | 9

-- Constraints and their names.
CREATE TABLE c (id int PRIMARY KEY, a int UNIQUE CHECK (a > 0), b int CONSTRAINT positive CHECK (b > 0), CHECK (a <> b));
ALTER TABLE c DROP CONSTRAINT c_a_check, DROP CONSTRAINT c_check;
ALTER TABLE c RENAME CONSTRAINT positive TO c_a_key;
--> error 42710
ALTER TABLE c RENAME CONSTRAINT positive TO above;
DROP INDEX c_a_key;
--> error 2BP01
DROP INDEX c_pkey;
--> error 2BP01
ALTER INDEX c_a_key RENAME TO only_a;
INSERT INTO c VALUES (1, -1, 1), (2, 2, 2);
--> INSERT 0 2
INSERT INTO c VALUES (3, 3, 0);
--> error 23514
INSERT INTO c VALUES (NULL, 3, 3);
--> error 23502
INSERT INTO c VALUES (3, 2, 2), (4, 4, 4) ON CONFLICT ON CONSTRAINT only_a DO UPDATE SET b = excluded.b RETURNING *;
--> id integer | a integer | b integer
--> 2 | 2 | 2
--> 4 | 4 | 4
INSERT INTO c VALUES (5, 5, 5), (5, 6, 6) ON CONFLICT (id) DO UPDATE SET b = 1;
--> error 21000
INSERT INTO c VALUES (1, 1, 1) ON CONFLICT (id) DO UPDATE SET b = b + 1;
--> error 42702
INSERT INTO c VALUES (1, 1, 1) ON CONFLICT (b) DO NOTHING;
--> error 42P10
INSERT INTO c VALUES (1, 1, 1) ON CONFLICT ON CONSTRAINT missing DO NOTHING;
--> error 42704
INSERT INTO c VALUES (1, 1, 1) ON CONFLICT DO UPDATE SET b = 1;
--> error 42601
ALTER TABLE c RENAME TO old_c;
CREATE TABLE c (id int PRIMARY KEY);
ALTER INDEX c_pkey1 RENAME TO new_key;
ALTER TABLE old_c DROP CONSTRAINT only_a, DROP CONSTRAINT above, DROP CONSTRAINT IF EXISTS missing;
ALTER TABLE old_c ADD CHECK (now() > '2020-01-01');

-- Partial and expression indexes.
CREATE TABLE u (id int PRIMARY KEY, email varchar(50), gone boolean NOT NULL DEFAULT false, data jsonb, j json);
INSERT INTO u VALUES (1, 'Ann@x', false, '{"k": "a"}'), (2, 'ann@x', true, '{"k": "b"}'), (3, NULL, false, NULL);
--> INSERT 0 3
CREATE UNIQUE INDEX ON u (lower(email));
--> error 23505
CREATE UNIQUE INDEX CONCURRENTLY ON u USING btree (lower(email) varchar_pattern_ops) INCLUDE (id) WHERE NOT gone;
CREATE INDEX ON u ((data->>'k') DESC NULLS LAST);
CREATE INDEX by_data ON u USING hash (data);
CREATE INDEX ON u (j);
--> error 42704
CREATE INDEX ON u ((random()));
--> error 42P17
INSERT INTO u VALUES (4, 'ANN@x');
--> error 23505
INSERT INTO u VALUES (4, 'ANN@x', true);
--> INSERT 0 1
UPDATE u SET gone = false WHERE id = 4;
--> error 23505
INSERT INTO u VALUES (5, 'ANN@X') ON CONFLICT (lower(email)) DO NOTHING;
--> error 42P10
INSERT INTO u VALUES (5, 'ANN@X') ON CONFLICT (lower(email)) WHERE NOT gone DO UPDATE SET email = excluded.email RETURNING id, email;
--> id integer | email character varying(50)
--> 1 | ANN@X
SELECT id FROM u WHERE lower(email) = 'ann@x';
--> id integer
--> 1
--> 2
--> 4
SELECT id FROM u WHERE lower(email) = 'ann@x' AND NOT gone;
--> id integer
--> 1
SELECT id FROM u WHERE data->>'k' >= 'b';
--> id integer
--> 2
SELECT id FROM u WHERE data = '{"k":"a"}';
--> id integer
--> 1
DROP INDEX u_expr_idx, by_data;
ALTER TABLE u DROP gone;
DROP INDEX u_lower_id_idx;
--> error 42704

-- Generated columns.
CREATE TABLE g (total numeric(6, 1) GENERATED ALWAYS AS (price * n) STORED UNIQUE, id int PRIMARY KEY, price numeric, n int);
INSERT INTO g VALUES (DEFAULT, 1, 1.25, 3) RETURNING *;
--> total numeric(6,1) | id integer | price numeric | n integer
--> 3.8 | 1 | 1.25 | 3
INSERT INTO g OVERRIDING SYSTEM VALUE VALUES (1, 2, 1, 1);
--> error 428C9
UPDATE g SET n = 4 RETURNING total;
--> total numeric(6,1)
--> 5.0
UPDATE g SET total = 1;
--> error 428C9
INSERT INTO g (id, price, n) VALUES (2, 5, 1);
--> error 23505
INSERT INTO g (id, price, n) VALUES (1, 5, 2) ON CONFLICT (id) DO UPDATE SET price = excluded.total RETURNING *;
--> total numeric(6,1) | id integer | price numeric | n integer
--> 40.0 | 1 | 10.0 | 4
ALTER TABLE g ALTER total DROP EXPRESSION;
UPDATE g SET total = 1 RETURNING total;
--> total numeric(6,1)
--> 1.0
CREATE TABLE wrong (a int GENERATED ALWAYS AS (b) STORED, b int GENERATED ALWAYS AS (1) STORED);
--> error 42P17
CREATE TABLE wrong (a timestamptz GENERATED ALWAYS AS (now()) STORED);
--> error 42P17

-- An index entry that was computed from a key of -0 goes with its row.
CREATE TABLE zeros (k float8 PRIMARY KEY);
CREATE UNIQUE INDEX ON zeros ((k::text));
INSERT INTO zeros VALUES ('-0');
--> INSERT 0 1
DELETE FROM zeros;
--> DELETE 1
INSERT INTO zeros VALUES ('-0');
--> INSERT 0 1

-- Stored expressions keep the types that they were created with.
CREATE TABLE widened (a int CHECK (a * 2 > 0), b int CHECK (b > 0), v varchar(3), w varchar(3) GENERATED ALWAYS AS (v) STORED);
ALTER TABLE widened ALTER a TYPE bigint;
INSERT INTO widened VALUES (2000000000, 1);
--> INSERT 0 1
ALTER TABLE widened ALTER b TYPE bigint;
ALTER TABLE widened ALTER v TYPE varchar(9);
--> error 0A000
