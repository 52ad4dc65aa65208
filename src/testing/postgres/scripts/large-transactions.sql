-- O16, P23: statements that exceed one batch.
CREATE TABLE t (id serial PRIMARY KEY, g int, code text UNIQUE);
CREATE INDEX ON t (g);
INSERT INTO t (g, code) VALUES (0, 'first');
--> INSERT 0 1
INSERT INTO t (g, code) SELECT n % 7, 'c' || n FROM generate_series(1, 5200) n;
--> INSERT 0 5200
SELECT count(*), max(id), count(*) FILTER (WHERE g = 3) FROM t;
--> count bigint | max integer | count bigint
--> 5201 | 5201 | 743
-- A duplicate in the last batch leaves nothing.
INSERT INTO t SELECT -n, 1, 'c' || (10300 - n) FROM generate_series(1, 5100) n;
--> error 23505
SELECT count(*), min(id) FROM t;
--> count bigint | min integer
--> 5201 | 1
-- Each row is written once, although the join gives it twice and its index entry moves ahead of the scan.
UPDATE t SET g = g + 1 FROM generate_series(1, 2) n WHERE g >= 0;
--> UPDATE 5201
SELECT g, count(*) FROM t WHERE g IN (0, 1, 7, 8) GROUP BY g ORDER BY g;
--> g integer | count bigint
--> 1 | 743
--> 7 | 743
INSERT INTO t SELECT -n % 5100, 0, NULL FROM generate_series(1, 5101) n ON CONFLICT (id) DO UPDATE SET g = 0;
--> error 21000
ALTER TABLE t ALTER g TYPE text USING 'g' || g;
SELECT count(*) FROM t WHERE g = 'g4';
--> count bigint
--> 743

-- A row may reference one of a later batch. A table without a primary key keeps its order.
CREATE TABLE tree (id int UNIQUE, parent int REFERENCES tree (id));
INSERT INTO tree SELECT n, 5102 - n FROM generate_series(1, 5100) n;
--> error 23503
INSERT INTO tree SELECT n, 5101 - n FROM generate_series(1, 5100) n;
--> INSERT 0 5100
INSERT INTO tree VALUES (0, 1);
--> INSERT 0 1
SELECT array_agg(id) FROM (SELECT id FROM tree OFFSET 5098) last;
--> array_agg integer[]
--> {5099,5100,0}
DELETE FROM tree WHERE id > 0;
--> error 23503
DELETE FROM tree;
--> DELETE 5101

-- Cascades reach more rows than one command can change.
CREATE TABLE child (t int REFERENCES t ON DELETE CASCADE, later int REFERENCES t DEFERRABLE INITIALLY DEFERRED);
INSERT INTO child SELECT n / 2 + 1, NULL FROM generate_series(1, 5200) n;
--> INSERT 0 5200
INSERT INTO child SELECT 1, n + 200 FROM generate_series(1, 5002) n;
--> error 23503
DELETE FROM t WHERE id BETWEEN 3 AND 4000;
--> DELETE 3998
SELECT count(*) FROM child;
--> count bigint
--> 3

-- Small statements add up. The transaction reads its staged rows, changes them, and changes their table.
BEGIN ISOLATION LEVEL REPEATABLE READ;
CREATE TABLE log (id int, note text);
INSERT INTO log SELECT n, 'a' FROM generate_series(1, 3000) n;
--> INSERT 0 3000
SAVEPOINT small;
INSERT INTO log SELECT n, 'b' FROM generate_series(3001, 6000) n;
--> INSERT 0 3000
ROLLBACK TO small;
INSERT INTO log SELECT n, 'c' FROM generate_series(3001, 6000) n;
--> INSERT 0 3000
UPDATE log SET note = 'd' WHERE id % 1000 = 0;
--> UPDATE 6
DELETE FROM log WHERE id = 1;
--> DELETE 1
CREATE UNIQUE INDEX log_id ON log (id);
SAVEPOINT large;
INSERT INTO log VALUES (2, 'duplicate');
--> error 23505
ROLLBACK TO large;
ALTER TABLE log ADD COLUMN extra int DEFAULT 7;
SELECT note, count(*), sum(extra) FROM log GROUP BY note ORDER BY note;
--> note text | count bigint | sum bigint
--> a | 2996 | 20972
--> c | 2997 | 20979
--> d | 6 | 42
COMMIT;
SELECT * FROM log WHERE id IN (1, 2, 1000, 5999) ORDER BY id;
--> id integer | note text | extra integer
--> 2 | a | 7
--> 1000 | d | 7
--> 5999 | c | 7
ALTER TABLE log ADD PRIMARY KEY (id);
CREATE TABLE copied AS SELECT * FROM log;
SELECT count(*), sum(id) FROM copied;
--> count bigint | sum bigint
--> 5999 | 18002999

-- A deferred key is checked when a large transaction loses the parent.
INSERT INTO child VALUES (1, 2);
--> INSERT 0 1
BEGIN;
INSERT INTO t SELECT -n, 'new', NULL FROM generate_series(1, 5001) n;
--> INSERT 0 5001
DELETE FROM child WHERE t = 2;
--> DELETE 2
DELETE FROM t WHERE id = 2;
--> DELETE 1
COMMIT;
--> error 23503
SELECT count(*) FROM t;
--> count bigint
--> 1203
