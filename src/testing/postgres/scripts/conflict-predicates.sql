-- ON CONFLICT finds a partial index by the values of its parameters, whatever types a driver declares for them.
CREATE TABLE member (email text, state varchar(9), level int, visits int DEFAULT 1);
CREATE UNIQUE INDEX ON member (email) WHERE state = 'live';
CREATE UNIQUE INDEX ON member (email) WHERE state = 'trial';
CREATE UNIQUE INDEX ON member (level) WHERE level > 5;
CREATE UNIQUE INDEX ON member (level, coalesce(email, 'none'));
INSERT INTO member VALUES ('ann', 'live', 6, 1), ('ann', 'trial', 1, 10);
--> INSERT 0 2
PREPARE declared (varchar) AS INSERT INTO member VALUES ('ann', $1) ON CONFLICT (email) WHERE state = $1
DO UPDATE SET visits = member.visits + 1 RETURNING state, visits;
EXECUTE declared ('live');
--> state character varying(9) | visits integer
--> live | 2
EXECUTE declared ('trial');
--> state character varying(9) | visits integer
--> trial | 11
EXECUTE declared ('gone');
--> error 42P10
EXECUTE declared (NULL);
--> error 42P10
EXECUTE declared ('live');
--> state character varying(9) | visits integer
--> live | 3
PREPARE inferred AS INSERT INTO member VALUES ('ann', 'live') ON CONFLICT (email) WHERE state = $1 DO NOTHING;
EXECUTE inferred ('live');
--> INSERT 0 0
EXECUTE inferred ('trial');
--> error 23505
PREPARE with_cast AS INSERT INTO member VALUES ('ann', 'live') ON CONFLICT (email) WHERE state = $1::varchar DO NOTHING;
EXECUTE with_cast ('live');
--> INSERT 0 0
INSERT INTO member VALUES ('ann', 'live') ON CONFLICT (email) WHERE state = 'live'::varchar DO NOTHING;
--> INSERT 0 0
PREPARE narrow (smallint) AS INSERT INTO member (level) VALUES (6) ON CONFLICT (level) WHERE level > $1 DO NOTHING;
EXECUTE narrow (5);
--> INSERT 0 0
EXECUTE narrow (4);
--> error 42P10
PREPARE wide (bigint) AS INSERT INTO member (level) VALUES (6) ON CONFLICT (level) WHERE level > $1 DO NOTHING;
EXECUTE wide (7);
--> INSERT 0 0
PREPARE in_key AS INSERT INTO member VALUES ('ann', 'gone', 1) ON CONFLICT (level, coalesce(email, $1)) DO NOTHING;
EXECUTE in_key ('none');
--> INSERT 0 0
EXECUTE in_key ('other');
--> error 42P10

-- A predicate as pg_dump writes it, and others that ORMs generate.
CREATE TYPE phase AS ENUM ('open', 'done');
CREATE TABLE task (a int, b int, c int, d int, state varchar(9), phase phase, is_live boolean);
CREATE UNIQUE INDEX ON task (a) WHERE ((state)::text = 'live'::text);
CREATE UNIQUE INDEX ON task (b) WHERE state IN ('live', 'trial');
CREATE UNIQUE INDEX ON task (c) WHERE phase = 'open';
CREATE UNIQUE INDEX ON task (d) WHERE is_live;
INSERT INTO task VALUES (1, 1, 1, 1, 'live', 'open', true);
--> INSERT 0 1
PREPARE dumped (varchar) AS INSERT INTO task (a, state) VALUES (1, 'live') ON CONFLICT (a) WHERE state = $1 DO NOTHING;
EXECUTE dumped ('live');
--> INSERT 0 0
PREPARE listed (varchar, varchar) AS INSERT INTO task (b, state) VALUES (1, 'live') ON CONFLICT (b) WHERE state IN ($1, $2) DO NOTHING;
EXECUTE listed ('live', 'trial');
--> INSERT 0 0
EXECUTE listed ('live', 'gone');
--> error 42P10
PREPARE labeled AS INSERT INTO task (c, phase) VALUES (1, 'open') ON CONFLICT (c) WHERE phase = $1::phase DO NOTHING;
EXECUTE labeled ('open');
--> INSERT 0 0
EXECUTE labeled ('done');
--> error 42P10
PREPARE flagged AS INSERT INTO task (d, is_live) VALUES (1, true) ON CONFLICT (d) WHERE is_live = $1 DO NOTHING;
EXECUTE flagged (true);
--> INSERT 0 0
EXECUTE flagged (false);
--> error 42P10
-- The condition need not be written like the predicate, as long as it implies that.
CREATE TABLE ticket (code int, state text, level int, is_open boolean);
CREATE UNIQUE INDEX ON ticket (code) WHERE state = 'open';
CREATE UNIQUE INDEX ON ticket (level) WHERE 5 < level AND state NOT IN ('done', 'lost');
CREATE UNIQUE INDEX ON ticket (state) WHERE is_open OR level IS NOT NULL;
INSERT INTO ticket VALUES (1, 'open', 6, true);
--> INSERT 0 1
INSERT INTO ticket TABLE ticket ON CONFLICT (code) WHERE 'open' = state DO NOTHING;
--> INSERT 0 0
INSERT INTO ticket TABLE ticket ON CONFLICT (code) WHERE NOT (state <> 'open') DO NOTHING;
--> INSERT 0 0
INSERT INTO ticket TABLE ticket ON CONFLICT (code) WHERE state = ANY ('{open}') DO NOTHING;
--> INSERT 0 0
INSERT INTO ticket TABLE ticket ON CONFLICT (code) WHERE 'open' = state OR level = 1 DO NOTHING;
--> error 42P10
INSERT INTO ticket TABLE ticket ON CONFLICT (level) WHERE level >= 6 AND state <> 'lost' AND 'done' <> state DO NOTHING;
--> INSERT 0 0
INSERT INTO ticket TABLE ticket ON CONFLICT (level) WHERE (level = 7 OR level = 8) AND state = 'open' DO NOTHING;
--> INSERT 0 0
INSERT INTO ticket TABLE ticket ON CONFLICT (level) WHERE 5 > level AND state = 'open' DO NOTHING;
--> error 42P10
INSERT INTO ticket TABLE ticket ON CONFLICT (state) WHERE true = is_open OR code < level DO NOTHING;
--> INSERT 0 0
PREPARE mirrored AS INSERT INTO ticket VALUES (1, 'open') ON CONFLICT (code) WHERE $1 = state DO NOTHING;
EXECUTE mirrored ('open');
--> INSERT 0 0
EXECUTE mirrored ('done');
--> error 42P10
