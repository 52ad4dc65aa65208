-- Writes that cannot be write plans: joins, subqueries, WITH, and functions that only the gateway has.
CREATE TABLE teams (id int PRIMARY KEY, name text NOT NULL UNIQUE, total numeric(8, 2) DEFAULT 0);
CREATE TABLE players (
  id serial PRIMARY KEY, team int, name text, score int DEFAULT 5 CHECK (score >= 0),
  doubled int GENERATED ALWAYS AS (score * 2) STORED
);
CREATE TABLE log (what text, n bigint);
INSERT INTO teams (id, name) VALUES (1, 'red'), (2, 'blue'), (3, 'green');
--> INSERT 0 3
INSERT INTO players (team, name, score) VALUES (1, 'ann', 10), (1, 'bob', 20), (2, 'cy', 30), (NULL, 'di', 40);
--> INSERT 0 4

UPDATE players SET score = score + t.id FROM teams t WHERE t.id = players.team RETURNING *;
--> id integer | team integer | name text | score integer | doubled integer | id integer | name text | total numeric(8,2)
--> 1 | 1 | ann | 11 | 22 | 1 | red | 0.00
--> 2 | 1 | bob | 21 | 42 | 1 | red | 0.00
--> 3 | 2 | cy | 32 | 64 | 2 | blue | 0.00
UPDATE players p SET score = v.score FROM (VALUES (1, 10), (2, 20), (9, 0)) v (id, score) WHERE v.id = p.id;
--> UPDATE 2
UPDATE teams SET total = total + 1 FROM players p WHERE p.team = teams.id RETURNING teams.*;
--> id integer | name text | total numeric(8,2)
--> 1 | red | 1.00
--> 2 | blue | 1.00
UPDATE teams t SET total = s.sum FROM (SELECT team, sum(score) FROM players GROUP BY team) s
WHERE s.team = t.id RETURNING t.name, total, s.sum / 2 AS half, to_json(t);
--> name text | total numeric(8,2) | half bigint | to_json json
--> blue | 32.00 | 16 | {"id":2,"name":"blue","total":32.00}
--> red | 30.00 | 15 | {"id":1,"name":"red","total":30.00}
UPDATE players SET score = players.score FROM players old WHERE old.id = players.id AND old.id = 1 RETURNING old.score;
--> score integer
--> 10
UPDATE players p SET score = DEFAULT FROM teams t LEFT JOIN log l ON l.n = t.id WHERE t.id = p.team AND t.id = 2
RETURNING p.*, l.what;
--> id integer | team integer | name text | score integer | doubled integer | what text
--> 3 | 2 | cy | 5 | 10 | NULL
UPDATE teams SET name = 'same' FROM players WHERE players.team = teams.id;
--> error 23505
UPDATE teams SET name = (SELECT NULL) WHERE id = 1;
--> error 23502
UPDATE players SET score = -t.id FROM teams t WHERE t.id = team;
--> error 23514
UPDATE players SET doubled = (SELECT 1);
--> error 428C9
UPDATE players SET score = 1 FROM teams WHERE name = 'red';
--> error 42702
UPDATE players SET score = 1 FROM players;
--> error 42712
UPDATE players SET score = max(t.id) FROM teams t;
--> error 42803
UPDATE players SET score = t.name FROM teams t;
--> error 42804
SELECT * FROM players;
--> id integer | team integer | name text | score integer | doubled integer
--> 1 | 1 | ann | 10 | 20
--> 2 | 1 | bob | 20 | 40
--> 3 | 2 | cy | 5 | 10
--> 4 | NULL | di | 40 | 80

UPDATE teams SET total = (SELECT avg(score) FROM players WHERE team = teams.id) RETURNING *;
--> id integer | name text | total numeric(8,2)
--> 1 | red | 15.00
--> 2 | blue | 5.00
--> 3 | green | NULL
UPDATE players SET score = (SELECT sum(score) FROM players) WHERE score < (SELECT avg(score) FROM players) RETURNING id, score;
--> id integer | score integer
--> 1 | 75
--> 3 | 75
UPDATE players SET score = (SELECT score FROM players);
--> error 21000
UPDATE teams SET (name, total) = (SELECT min(name), count(*) FROM players WHERE team = teams.id) WHERE id < 3 RETURNING *;
--> id integer | name text | total numeric(8,2)
--> 1 | ann | 2.00
--> 2 | cy | 1.00
UPDATE players SET (name, score) = (SELECT name, id FROM teams WHERE id = team), team = team RETURNING *;
--> id integer | team integer | name text | score integer | doubled integer
--> 1 | 1 | ann | 1 | 2
--> 2 | 1 | ann | 1 | 2
--> 3 | 2 | cy | 2 | 4
--> 4 | NULL | NULL | NULL | NULL
UPDATE players SET (name, score) = (SELECT name, id FROM teams);
--> error 21000
UPDATE players SET (name, score) = (SELECT 'one');
--> error 42601
UPDATE players SET (name) = (SELECT 'p' || players.id), (score, team) = ((SELECT 7), team) RETURNING *;
--> id integer | team integer | name text | score integer | doubled integer
--> 1 | 1 | p1 | 7 | 14
--> 2 | 1 | p2 | 7 | 14
--> 3 | 2 | p3 | 7 | 14
--> 4 | NULL | p4 | 7 | 14
UPDATE players SET score = 8 WHERE id = 1 RETURNING score, (SELECT score FROM players WHERE id = 1) AS before;
--> score integer | before integer
--> 8 | 7
UPDATE teams SET total = 0 WHERE NOT EXISTS (SELECT FROM players WHERE team = teams.id) RETURNING name;
--> name text
--> green

UPDATE players SET name = regexp_replace(name, '\d', 'x\&') WHERE name ~ '[12]$' RETURNING name;
--> name text
--> px1
--> px2
UPDATE players SET score = score WHERE id = 3 RETURNING regexp_replace(name, '\d', ''), players::text;
--> regexp_replace text | players text
--> p | (3,2,p3,7,14)
UPDATE players SET score = score + 1 WHERE random() < 2;
--> UPDATE 4
INSERT INTO log VALUES ('2026-07-01 12:00+00', 'players'::regclass::oid::bigint);
--> INSERT 0 1
UPDATE log SET what = (what::timestamptz AT TIME ZONE 'Europe/Paris') || ' ' || n::oid::regclass::text, n = 0 RETURNING *;
--> what text | n bigint
--> 2026-07-01 14:00:00 players | 0
DELETE FROM log WHERE random() < 2;
--> DELETE 1

INSERT INTO players (team, name, score)
VALUES ((SELECT id FROM teams WHERE name = 'green'), 'eve', DEFAULT), (DEFAULT, (SELECT 'fay'), '3') RETURNING *;
--> id integer | team integer | name text | score integer | doubled integer
--> 5 | 3 | eve | 5 | 10
--> 6 | NULL | fay | 3 | 6
INSERT INTO log VALUES ((SELECT 'short')) RETURNING *, (SELECT count(*) FROM log);
--> what text | n bigint | count bigint
--> short | NULL | 0
INSERT INTO log SELECT t.name || p.name, '4' FROM teams t JOIN players p ON p.team = t.id WHERE t.id = 3 RETURNING *;
--> what text | n bigint
--> greeneve | 4
INSERT INTO log SELECT name, id FROM teams EXCEPT SELECT name, id FROM players;
--> INSERT 0 3
INSERT INTO log SELECT name, id, id FROM teams JOIN log ON true;
--> error 42601
INSERT INTO log VALUES ((SELECT 'a'), 1, 2);
--> error 42601
INSERT INTO log SELECT 'many', a.n FROM generate_series(1, 3) a (n), teams, players WHERE false;
--> INSERT 0 0
CREATE SEQUENCE tickets;
INSERT INTO log SELECT t.name, nextval('tickets') FROM teams t WHERE id IN (SELECT team FROM players) ORDER BY id RETURNING *;
--> what text | n bigint
--> ann | 1
--> cy | 2
--> green | 3
UPDATE log SET n = nextval('tickets') FROM teams WHERE teams.id = 3 AND what = 'short' RETURNING n;
--> n bigint
--> 4
SELECT currval('tickets'), nextval('tickets');
--> currval bigint | nextval bigint
--> 4 | 5

INSERT INTO teams AS t VALUES (4, 'pink', 4), (3, 'x', 3), (5, 'grey', 5), (2, 'y', 2)
ON CONFLICT (id) DO UPDATE SET total = excluded.total + (SELECT count(*) FROM players WHERE team = t.id)
WHERE EXISTS (SELECT FROM log WHERE n = excluded.id AND what = 'green') RETURNING *;
--> id integer | name text | total numeric(8,2)
--> 3 | green | 4.00
--> 4 | pink | 4.00
--> 5 | grey | 5.00
INSERT INTO teams VALUES (1, 'one') ON CONFLICT (id) DO UPDATE SET (name, total) = (SELECT excluded.name, 1) RETURNING *;
--> id integer | name text | total numeric(8,2)
--> 1 | one | 1.00
INSERT INTO teams VALUES (1, 'a'), (1, 'b') ON CONFLICT (id) DO UPDATE SET name = (SELECT excluded.name);
--> error 21000
INSERT INTO teams VALUES (7, 'a'), (7, 'b') ON CONFLICT (id) DO UPDATE SET name = (SELECT excluded.name);
--> error 21000
INSERT INTO teams VALUES (1, 'a') ON CONFLICT (id) DO UPDATE SET name = (SELECT 'a') || name;
--> error 42702
INSERT INTO teams SELECT p.id + 3, 'team ' || p.id FROM players p, teams t WHERE t.id < 3 AND p.id < 5
ON CONFLICT DO NOTHING RETURNING id;
--> id integer
--> 6
--> 7

DELETE FROM teams USING players p WHERE p.id + 3 = teams.id AND p.id > 2 RETURNING *;
--> id integer | name text | total numeric(8,2) | id integer | team integer | name text | score integer | doubled integer
--> 6 | team 3 | 0.00 | 3 | 2 | p3 | 8 | 16
--> 7 | team 4 | 0.00 | 4 | NULL | p4 | 8 | 16
DELETE FROM teams t WHERE id NOT IN (SELECT team FROM players WHERE team IS NOT NULL) RETURNING t.name;
--> name text
--> grey
--> pink
DELETE FROM log a USING teams t, players p WHERE a.what = t.name AND p.team = t.id;
--> DELETE 4

WITH best AS (SELECT max(score) AS score FROM players) UPDATE players SET score = best.score FROM best WHERE id = 6;
--> UPDATE 1
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 3) INSERT INTO log SELECT 'n', i FROM n;
--> INSERT 0 3
WITH log AS (SELECT 2 AS n) DELETE FROM log WHERE what = 'n' AND n IN (TABLE log) RETURNING *;
--> what text | n bigint
--> n | 2
WITH moved AS (DELETE FROM log WHERE what = 'n' RETURNING *)
INSERT INTO players (name, score) SELECT what, n FROM moved RETURNING name, score;
--> name text | score integer
--> n | 1
--> n | 3
WITH u AS (UPDATE teams SET total = 9 WHERE id = 1 RETURNING *) SELECT u.total, t.total FROM u JOIN teams t USING (id);
--> total numeric(8,2) | total numeric(8,2)
--> 9.00 | 1.00
WITH t AS (INSERT INTO teams VALUES (8, 'new') RETURNING id),
  p AS (INSERT INTO players (team, name) SELECT id, 'gil' FROM t RETURNING team, name)
SELECT * FROM t, p;
--> id integer | team integer | name text
--> 8 | 8 | gil
WITH i AS (INSERT INTO teams VALUES (8, 'new') ON CONFLICT DO NOTHING RETURNING id)
SELECT id FROM i UNION ALL SELECT id FROM teams WHERE name = 'new';
--> id integer
--> 8
WITH d AS (DELETE FROM log), i AS (INSERT INTO log VALUES ('kept', 1), ('kept', 2) RETURNING n) SELECT * FROM i LIMIT 0;
--> n bigint
TABLE log;
--> what text | n bigint
--> kept | 1
--> kept | 2
WITH u AS (UPDATE log SET n = n + 10 RETURNING n) UPDATE log SET n = 0 WHERE (SELECT count(*) FROM u) > 0;
--> UPDATE 0
WITH d AS (DELETE FROM log WHERE n = 11) UPDATE log SET n = n + 10;
--> UPDATE 2
TABLE log;
--> what text | n bigint
--> kept | 21
--> kept | 22
WITH d AS (DELETE FROM log RETURNING *) SELECT 1 / (n - n) FROM d;
--> error 22012
WITH i AS (INSERT INTO teams VALUES (8, 'again')) DELETE FROM log;
--> error 23505
SELECT count(*) FROM log;
--> count bigint
--> 2
WITH d AS (DELETE FROM log) SELECT * FROM d;
--> error 0A000
SELECT * FROM (WITH d AS (DELETE FROM log RETURNING *) SELECT * FROM d) s;
--> error 0A000
INSERT INTO log WITH d AS (DELETE FROM log RETURNING *) SELECT * FROM d;
--> error 0A000
WITH RECURSIVE d AS (INSERT INTO log SELECT * FROM d RETURNING *) SELECT 1;
--> error 42P19
CREATE VIEW deleting AS WITH d AS (DELETE FROM log RETURNING *) SELECT * FROM d;
--> error 0A000

-- Foreign keys must hold only at the end of the statement.
CREATE TABLE parents (id int PRIMARY KEY);
CREATE TABLE children (id int PRIMARY KEY, parent int REFERENCES parents);
CREATE TABLE toys (child int REFERENCES children ON DELETE CASCADE ON UPDATE CASCADE);
WITH p AS (INSERT INTO parents VALUES (1), (2)), t AS (INSERT INTO toys VALUES (1), (2))
INSERT INTO children VALUES (1, 1), (2, 2);
--> INSERT 0 2
INSERT INTO children VALUES (3, (SELECT 3));
--> error 23503
DELETE FROM parents USING children WHERE parent = parents.id;
--> error 23503
WITH p AS (DELETE FROM parents WHERE id = 1 RETURNING id) DELETE FROM children USING p WHERE parent = p.id;
--> DELETE 1
INSERT INTO children VALUES (2, 2) ON CONFLICT (id) DO UPDATE SET id = (SELECT 20);
--> INSERT 0 1
TABLE toys;
--> child integer
--> 20

-- In a transaction, a statement sees the earlier ones but not itself.
BEGIN;
INSERT INTO parents VALUES (3);
--> INSERT 0 1
INSERT INTO parents SELECT a.id + 10 FROM parents a, parents b WHERE a.id = b.id RETURNING id;
--> id integer
--> 12
--> 13
SAVEPOINT before;
UPDATE parents SET id = (SELECT 3) WHERE id = 13;
--> error 23505
ROLLBACK TO before;
DELETE FROM parents WHERE id IN (SELECT id FROM parents WHERE id > 10 FOR UPDATE) AND id < 13 RETURNING id;
--> id integer
--> 12
DECLARE locked CURSOR FOR SELECT id FROM parents ORDER BY id FOR UPDATE;
FETCH 1 FROM locked;
--> id integer
--> 2
COMMIT;
TABLE parents;
--> id integer
--> 13
--> 2
--> 3
