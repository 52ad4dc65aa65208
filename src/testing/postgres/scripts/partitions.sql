-- Partitioned tables (F23): routing, pruning, DDL on the parent, and the catalogs.

CREATE TABLE kinds (name text PRIMARY KEY);

INSERT INTO kinds VALUES ('a'), ('b'), ('c'), ('d'), ('z');
--> INSERT 0 5

CREATE TABLE job (id serial, name text NOT NULL REFERENCES kinds ON DELETE CASCADE, n int DEFAULT 7 CHECK (n >= 0),
  note text, PRIMARY KEY (name, id)) PARTITION BY LIST (name);

INSERT INTO job (name) VALUES ('a');
--> error 23514

CREATE TABLE job_a PARTITION OF job FOR VALUES IN ('a', 'a');

CREATE TABLE job_bc (gone int, note text, n int, name text NOT NULL, id int NOT NULL, CONSTRAINT job_n_check CHECK
  (n >= 0));

ALTER TABLE job_bc DROP COLUMN gone;

INSERT INTO job_bc VALUES ('old', 1, 'b', 100), ('stray', 1, 'z', 101);
--> INSERT 0 2

ALTER TABLE job ATTACH PARTITION job_bc FOR VALUES IN ('b', 'c');
--> error 23514

DELETE FROM job_bc WHERE name = 'z';
--> DELETE 1

ALTER TABLE job ATTACH PARTITION job_bc FOR VALUES IN ('b', 'a');
--> error 42P17

ALTER TABLE job ATTACH PARTITION job_bc FOR VALUES FROM ('b') TO ('c');
--> error 42P16

ALTER TABLE job ATTACH PARTITION job_bc FOR VALUES IN ('b', 'c');

ALTER TABLE job ATTACH PARTITION job_bc FOR VALUES IN ('x');
--> error 42809

CREATE TABLE job_rest PARTITION OF job (note DEFAULT 'rest', CHECK (n < 1000)) DEFAULT;

CREATE TABLE other PARTITION OF job DEFAULT;
--> error 42P17

CREATE TABLE other PARTITION OF kinds DEFAULT;
--> error 42P17

CREATE TABLE IF NOT EXISTS job_a PARTITION OF job FOR VALUES IN ('a');

INSERT INTO job (name) VALUES ('c'), ('a'), ('z'), ('b'), ('a'), ('d') RETURNING tableoid::regclass, *;
--> tableoid regclass | id integer | name text | n integer | note text
--> job_a | 3 | a | 7 | NULL
--> job_a | 6 | a | 7 | NULL
--> job_bc | 2 | c | 7 | NULL
--> job_bc | 5 | b | 7 | NULL
--> job_rest | 4 | z | 7 | NULL
--> job_rest | 7 | d | 7 | NULL

INSERT INTO job_a (name) VALUES ('b');
--> error 23514

INSERT INTO job_rest (name) VALUES ('a');
--> error 23514

INSERT INTO job (name) VALUES ('unknown');
--> error 23503

INSERT INTO job (name, n) VALUES ('b', -1);
--> error 23514

INSERT INTO job (name, id) VALUES ('b', 100);
--> error 23505

INSERT INTO job (name, id) VALUES ('b', 100), ('a', 50), ('b', 51), ('a', 50), ('c', 52) ON CONFLICT DO NOTHING
  RETURNING name, id;
--> name text | id integer
--> a | 50
--> b | 51
--> c | 52

INSERT INTO job AS j (name, id, n) VALUES ('a', 50, 1), ('b', 60, 2), ('b', 100, 3) ON CONFLICT (name, id) DO UPDATE
  SET n = j.n + excluded.n, note = 'again' RETURNING *;
--> id integer | name text | n integer | note text
--> 100 | b | 4 | again
--> 50 | a | 8 | again
--> 60 | b | 2 | NULL

SELECT tableoid::regclass, * FROM job ORDER BY name, id;
--> tableoid regclass | id integer | name text | n integer | note text
--> job_a | 3 | a | 7 | NULL
--> job_a | 6 | a | 7 | NULL
--> job_a | 50 | a | 8 | again
--> job_bc | 5 | b | 7 | NULL
--> job_bc | 51 | b | 7 | NULL
--> job_bc | 60 | b | 2 | NULL
--> job_bc | 100 | b | 4 | again
--> job_bc | 2 | c | 7 | NULL
--> job_bc | 52 | c | 7 | NULL
--> job_rest | 7 | d | 7 | NULL
--> job_rest | 4 | z | 7 | NULL

SELECT count(*) FROM job;
--> count bigint
--> 11

SELECT count(*) FROM ONLY job;
--> count bigint
--> 0

SELECT name, id FROM job WHERE name IN ('c', 'z') OR name = 'a' ORDER BY name DESC, id DESC LIMIT 4;
--> name text | id integer
--> z | 4
--> c | 52
--> c | 2
--> a | 50

SELECT name, id FROM job WHERE name > 'b' ORDER BY id;
--> name text | id integer
--> c | 2
--> z | 4
--> d | 7
--> c | 52

SELECT name, id FROM job WHERE name = ANY ('{b,d}') ORDER BY id;
--> name text | id integer
--> b | 5
--> d | 7
--> b | 51
--> b | 60
--> b | 100

SELECT id FROM job WHERE tableoid = 'job_bc'::regclass ORDER BY 1;
--> id integer
--> 2
--> 5
--> 51
--> 52
--> 60
--> 100

SELECT k.name, (SELECT max(id) FROM job WHERE job.name = k.name) FROM kinds k ORDER BY 1;
--> name text | max integer
--> a | 50
--> b | 100
--> c | 52
--> d | 7
--> z | 4

SELECT k.name, j.id, j.note FROM kinds k LEFT JOIN job j ON j.name = k.name AND j.id > 50 ORDER BY 1, 2;
--> name text | id integer | note text
--> a | NULL | NULL
--> b | 51 | NULL
--> b | 60 | NULL
--> b | 100 | again
--> c | 52 | NULL
--> d | NULL | NULL
--> z | NULL | NULL

SELECT j FROM job j WHERE id = 100;
--> j user-defined
--> (100,b,4,again)

PREPARE one (text) AS SELECT count(*) FROM job WHERE name = $1;

EXECUTE one ('a');
--> count bigint
--> 3

EXECUTE one ('b');
--> count bigint
--> 4

EXECUTE one ('z');
--> count bigint
--> 1

EXECUTE one (NULL);
--> count bigint
--> 0

WITH changed AS (UPDATE job SET n = n + 1, note = name WHERE id < 7 RETURNING *) SELECT * FROM changed ORDER BY id;
--> id integer | name text | n integer | note text
--> 2 | c | 8 | c
--> 3 | a | 8 | a
--> 4 | z | 8 | z
--> 5 | b | 8 | b
--> 6 | a | 8 | a

UPDATE ONLY job SET n = 0;
--> UPDATE 0

UPDATE job_a SET name = 'b';
--> error 23514

UPDATE job SET name = 'c' WHERE id = 100 RETURNING *;
--> id integer | name text | n integer | note text
--> 100 | c | 4 | again

WITH next AS (SELECT name, id FROM job ORDER BY name, id LIMIT 2 FOR UPDATE SKIP LOCKED) DELETE FROM job USING next
  WHERE (job.name, job.id) = (next.name, next.id) RETURNING job.id;
--> id integer
--> 3
--> 6

CREATE TABLE copied (name text, id int);

INSERT INTO copied SELECT name, id FROM job;
--> INSERT 0 9

SELECT count(*) FROM copied;
--> count bigint
--> 9

CREATE VIEW own AS SELECT name FROM ONLY job;

SELECT pg_get_viewdef('own'), (SELECT count(*) FROM own);
--> pg_get_viewdef text | count bigint
--> ' SELECT job.name\n   FROM ONLY job;' | 0

DROP VIEW own;

-- The default partition gives up the values of a new partition, and takes those of one that leaves.

CREATE TABLE job_d PARTITION OF job FOR VALUES IN ('d');
--> error 23514

DELETE FROM kinds WHERE name = 'd';
--> DELETE 1

CREATE TABLE job_d PARTITION OF job FOR VALUES IN ('d');

INSERT INTO kinds VALUES ('d');
--> INSERT 0 1

INSERT INTO job_rest (name, id) VALUES ('d', 1);
--> error 23514

DROP TABLE job_d;

INSERT INTO job (name, id) VALUES ('d', 1) RETURNING tableoid::regclass, note;
--> tableoid regclass | note text
--> job_rest | NULL

-- DDL on the parent.

ALTER TABLE job ADD COLUMN tag varchar(5) NOT NULL DEFAULT 'new' CHECK (tag <> '');

ALTER TABLE job RENAME COLUMN note TO remark;

ALTER TABLE job ALTER COLUMN n TYPE bigint, ALTER COLUMN n SET NOT NULL;

ALTER TABLE job ALTER COLUMN remark SET NOT NULL;
--> error 23502

ALTER TABLE job ADD CONSTRAINT small CHECK (id < 100);
--> error 23514

ALTER TABLE job ADD UNIQUE (id);
--> error 0A000

ALTER TABLE job ADD UNIQUE (name, tag);
--> error 23505

ALTER TABLE job ADD CONSTRAINT tagged UNIQUE (name, tag, id);

CREATE INDEX own_remark ON job_bc (lower(remark) DESC) WHERE n > 1;

CREATE INDEX job_remark ON job (lower(remark) DESC) WHERE n > 1;

INSERT INTO job (name, id) VALUES ('c', 100) ON CONFLICT ON CONSTRAINT tagged DO UPDATE SET tag = 'hit' RETURNING *;
--> id integer | name text | n bigint | remark text | tag character varying(5)
--> 100 | c | 4 | again | hit

SELECT indexdef FROM pg_indexes WHERE tablename LIKE 'job%' ORDER BY indexname;
--> indexdef text
--> CREATE INDEX job_a_lower_idx ON public.job_a USING btree (lower(remark) DESC) WHERE (n > 1)
--> CREATE UNIQUE INDEX job_a_name_tag_id_key ON public.job_a USING btree (name, tag, id)
--> CREATE UNIQUE INDEX job_a_pkey ON public.job_a USING btree (name, id)
--> CREATE UNIQUE INDEX job_bc_name_tag_id_key ON public.job_bc USING btree (name, tag, id)
--> CREATE UNIQUE INDEX job_bc_pkey ON public.job_bc USING btree (name, id)
--> CREATE UNIQUE INDEX job_pkey ON ONLY public.job USING btree (name, id)
--> CREATE INDEX job_remark ON ONLY public.job USING btree (lower(remark) DESC) WHERE (n > 1)
--> CREATE INDEX job_rest_lower_idx ON public.job_rest USING btree (lower(remark) DESC) WHERE (n > 1)
--> CREATE UNIQUE INDEX job_rest_name_tag_id_key ON public.job_rest USING btree (name, tag, id)
--> CREATE UNIQUE INDEX job_rest_pkey ON public.job_rest USING btree (name, id)
--> CREATE INDEX own_remark ON public.job_bc USING btree (lower(remark) DESC) WHERE (n > 1)
--> CREATE UNIQUE INDEX tagged ON ONLY public.job USING btree (name, tag, id)

SELECT conrelid::regclass::text, conname, contype, conislocal, coninhcount, conparentid <> 0 FROM pg_constraint
  WHERE conrelid::regclass::text LIKE 'job%' ORDER BY 1, 2;
--> conrelid text | conname name | contype "char" | conislocal boolean | coninhcount integer | ?column? boolean
--> job | job_n_check | c | t | 0 | f
--> job | job_name_fkey | f | t | 0 | f
--> job | job_pkey | p | t | 0 | f
--> job | job_tag_check | c | t | 0 | f
--> job | tagged | u | t | 0 | f
--> job_a | job_a_name_tag_id_key | u | f | 1 | t
--> job_a | job_a_pkey | p | f | 1 | t
--> job_a | job_n_check | c | f | 1 | f
--> job_a | job_name_fkey | f | f | 1 | t
--> job_a | job_tag_check | c | f | 1 | f
--> job_bc | job_bc_name_tag_id_key | u | f | 1 | t
--> job_bc | job_bc_pkey | p | f | 1 | t
--> job_bc | job_n_check | c | f | 1 | f
--> job_bc | job_name_fkey | f | f | 1 | t
--> job_bc | job_tag_check | c | f | 1 | f
--> job_rest | job_n_check | c | f | 1 | f
--> job_rest | job_name_fkey | f | f | 1 | t
--> job_rest | job_rest_n_check | c | t | 0 | f
--> job_rest | job_rest_name_tag_id_key | u | f | 1 | t
--> job_rest | job_rest_pkey | p | f | 1 | t
--> job_rest | job_tag_check | c | f | 1 | f

SELECT inhrelid::regclass::text, inhparent::regclass, inhseqno FROM pg_inherits ORDER BY 1;
--> inhrelid text | inhparent regclass | inhseqno integer
--> job_a | job | 1
--> job_a_lower_idx | job_remark | 1
--> job_a_name_tag_id_key | tagged | 1
--> job_a_pkey | job_pkey | 1
--> job_bc | job | 1
--> job_bc_name_tag_id_key | tagged | 1
--> job_bc_pkey | job_pkey | 1
--> job_rest | job | 1
--> job_rest_lower_idx | job_remark | 1
--> job_rest_name_tag_id_key | tagged | 1
--> job_rest_pkey | job_pkey | 1
--> own_remark | job_remark | 1

SELECT relname, relkind, relispartition, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid),
  pg_get_partition_constraintdef(oid) FROM pg_class WHERE relname IN ('job', 'job_a', 'job_bc', 'job_rest',
  'job_remark', 'own_remark') ORDER BY 1;
--> relname name | relkind "char" | relispartition boolean | pg_get_expr text | pg_get_partkeydef text | pg_get_partition_constraintdef text
--> job | p | f | NULL | LIST (name) | NULL
--> job_a | r | t | FOR VALUES IN ('a') | NULL | ((name IS NOT NULL) AND (name = 'a'::text))
--> job_bc | r | t | FOR VALUES IN ('b', 'c') | NULL | ((name IS NOT NULL) AND (name = ANY (ARRAY['b'::text, 'c'::text])))
--> job_remark | I | f | NULL | NULL | NULL
--> job_rest | r | t | DEFAULT | NULL | (NOT ((name IS NOT NULL) AND (name = ANY (ARRAY['a'::text, 'b'::text, 'c'::text]))))
--> own_remark | i | t | NULL | NULL | NULL

SELECT partrelid::regclass, partstrat, partnatts, partdefid::regclass, partattrs FROM pg_partitioned_table;
--> partrelid regclass | partstrat "char" | partnatts smallint | partdefid regclass | partattrs int2vector
--> job | l | 1 | job_rest | 2

SELECT * FROM pg_partition_tree('job') ORDER BY relid::text;
--> relid regclass | parentrelid regclass | isleaf boolean | level integer
--> job | NULL | f | 0
--> job_a | job | t | 1
--> job_bc | job | t | 1
--> job_rest | job | t | 1

SELECT pg_partition_root('job_a'), pg_partition_root('kinds'), array(SELECT pg_partition_ancestors('job_a'));
--> pg_partition_root regclass | pg_partition_root regclass | array regclass[]
--> job | NULL | {job_a,job}

ALTER TABLE job DROP COLUMN name;
--> error 42P16

ALTER TABLE job ALTER COLUMN name TYPE varchar(9);
--> error 42P16

ALTER TABLE job ALTER COLUMN name TYPE text USING name || '';
--> error 42P16
ALTER TABLE job_a ALTER COLUMN name TYPE text USING name || 'x';
--> error 42P16
ALTER TABLE job_a ALTER COLUMN absent TYPE text;
--> error 42703

ALTER TABLE ONLY job ADD COLUMN x int;
--> error 42P16

ALTER TABLE ONLY job ADD CHECK (n < 5000);
--> error 42P16

ALTER TABLE job_a ADD COLUMN x int;
--> error 42809

ALTER TABLE job_a DROP COLUMN tag;
--> error 42P16

ALTER TABLE job_a RENAME COLUMN tag TO label;
--> error 42P16

ALTER TABLE job_a ALTER COLUMN tag TYPE text;
--> error 42P16

ALTER TABLE job_a ALTER COLUMN tag DROP NOT NULL;
--> error 42P16

ALTER TABLE job_a DROP CONSTRAINT job_n_check;
--> error 42P16

ALTER TABLE job_a DROP CONSTRAINT job_a_pkey;
--> error 42P16

ALTER TABLE job_a DROP CONSTRAINT job_name_fkey;
--> error 42P16

DROP INDEX own_remark;
--> error 2BP01

DROP INDEX job_remark;

ALTER TABLE job RENAME CONSTRAINT job_n_check TO positive;

ALTER TABLE job DROP COLUMN tag;

ALTER TABLE job DETACH PARTITION kinds;
--> error 42P01

ALTER TABLE job DETACH PARTITION job_a;

ALTER TABLE job DROP CONSTRAINT job_pkey, DROP CONSTRAINT job_name_fkey, DROP CONSTRAINT positive;

SELECT conrelid::regclass::text, conname, conislocal FROM pg_constraint WHERE conrelid::regclass::text LIKE 'job%'
  ORDER BY 1, 2;
--> conrelid text | conname name | conislocal boolean
--> job_a | job_a_pkey | t
--> job_a | job_name_fkey | t
--> job_a | positive | t
--> job_rest | job_rest_n_check | t

INSERT INTO job_a (name) VALUES ('b') RETURNING name;
--> name text
--> b

SELECT tableoid::regclass, * FROM job ORDER BY name, id;
--> tableoid regclass | id integer | name text | n bigint | remark text
--> job_bc | 5 | b | 8 | b
--> job_bc | 51 | b | 7 | NULL
--> job_bc | 60 | b | 2 | NULL
--> job_bc | 2 | c | 8 | c
--> job_bc | 52 | c | 7 | NULL
--> job_bc | 100 | c | 4 | again
--> job_rest | 1 | d | 7 | NULL
--> job_rest | 4 | z | 8 | z

ALTER TABLE job ATTACH PARTITION copied FOR VALUES IN ('q');
--> error 42804

ALTER TABLE job ATTACH PARTITION kinds FOR VALUES IN ('q');
--> error 42804

BEGIN;

TRUNCATE job;

SELECT count(*) FROM job_bc;
--> count bigint
--> 0

ROLLBACK;

TRUNCATE ONLY job;
--> error 42809

CREATE VIEW on_partition AS SELECT * FROM job_bc;

DROP TABLE job;
--> error 2BP01

DROP TABLE job CASCADE;

SELECT relname FROM pg_class WHERE relname LIKE 'job%' ORDER BY 1;
--> relname name
--> job_a
--> job_a_pkey

-- Ranges.

SET TimeZone = 'Europe/Berlin';

CREATE TABLE event (id int GENERATED ALWAYS AS IDENTITY, at timestamptz, twice int GENERATED ALWAYS AS (id * 2)
  STORED) PARTITION BY RANGE (at);

CREATE TABLE event_2 PARTITION OF event FOR VALUES FROM ('2024-02-01') TO ('2024-03-01');

CREATE TABLE event_1 PARTITION OF event FOR VALUES FROM (MINVALUE) TO ('2024-02-01');

CREATE TABLE event_4 PARTITION OF event FOR VALUES FROM ('2024-04-01') TO (MAXVALUE);

CREATE TABLE event_3 PARTITION OF event FOR VALUES FROM ('2024-02-29') TO ('2024-04-01');
--> error 42P17

CREATE TABLE event_3 PARTITION OF event FOR VALUES FROM ('2024-03-01') TO ('2024-03-01');
--> error 42P17

CREATE TABLE event_3 PARTITION OF event FOR VALUES FROM (NULL) TO ('2024-03-01');
--> error 42P17

CREATE INDEX ON event (at);

INSERT INTO event (at) VALUES ('2024-04-01'), ('2024-02-01'), ('2024-01-31 23:59:59'), ('2024-02-29'), ('2020-01-01');
--> INSERT 0 5

INSERT INTO event (at) VALUES ('2024-03-01');
--> error 23514

INSERT INTO event (at) VALUES (NULL);
--> error 23514

SELECT tableoid::regclass, * FROM event ORDER BY at DESC LIMIT 4;
--> tableoid regclass | id integer | at timestamp with time zone | twice integer
--> event_4 | 1 | 2024-04-01 00:00:00+02 | 2
--> event_2 | 4 | 2024-02-29 00:00:00+01 | 8
--> event_2 | 2 | 2024-02-01 00:00:00+01 | 4
--> event_1 | 3 | 2024-01-31 23:59:59+01 | 6

SELECT id FROM event WHERE at >= '2024-02-01' AND at < '2024-04-01' ORDER BY at;
--> id integer
--> 2
--> 4

SELECT id FROM event WHERE at <= '2024-02-01' ORDER BY at;
--> id integer
--> 5
--> 3
--> 2

SELECT id FROM event WHERE at < now() + interval '100 years' ORDER BY id;
--> id integer
--> 1
--> 2
--> 3
--> 4
--> 5

SELECT min(at), max(at) FROM event;
--> min timestamp with time zone | max timestamp with time zone
--> 2020-01-01 00:00:00+01 | 2024-04-01 00:00:00+02

SELECT relname, pg_get_expr(relpartbound, oid), pg_get_partition_constraintdef(oid) FROM pg_class WHERE relname ~
  '^event_\d$' ORDER BY 1;
--> relname name | pg_get_expr text | pg_get_partition_constraintdef text
--> event_1 | FOR VALUES FROM (MINVALUE) TO ('2024-02-01 00:00:00+01') | ((at IS NOT NULL) AND (at < '2024-02-01 00:00:00+01'::timestamp with time zone))
--> event_2 | FOR VALUES FROM ('2024-02-01 00:00:00+01') TO ('2024-03-01 00:00:00+01') | ((at IS NOT NULL) AND (at >= '2024-02-01 00:00:00+01'::timestamp with time zone) AND (at < '2024-03-01 00:00:00+01'::timestamp with time zone))
--> event_4 | FOR VALUES FROM ('2024-04-01 00:00:00+02') TO (MAXVALUE) | ((at IS NOT NULL) AND (at >= '2024-04-01 00:00:00+02'::timestamp with time zone))

CREATE TABLE event_rest PARTITION OF event DEFAULT;

INSERT INTO event (at) VALUES ('2024-03-01'), (NULL) RETURNING tableoid::regclass;
--> tableoid regclass
--> event_rest
--> event_rest

SELECT id FROM event WHERE at IS NULL;
--> id integer
--> 9

SELECT id FROM event ORDER BY at LIMIT 6;
--> id integer
--> 5
--> 3
--> 2
--> 4
--> 8
--> 1

CREATE TABLE grid (x int, y bigint) PARTITION BY RANGE (x, y);

CREATE TABLE grid_1 PARTITION OF grid FOR VALUES FROM (-1, MINVALUE) TO (1, 5);

CREATE TABLE grid_2 PARTITION OF grid FOR VALUES FROM (1, 5) TO (1, 9);

CREATE TABLE grid_3 PARTITION OF grid FOR VALUES FROM (1, 20) TO (3, MAXVALUE);

CREATE TABLE grid_4 PARTITION OF grid FOR VALUES FROM (MAXVALUE, 1) TO (MAXVALUE, 2);
--> error 42804

CREATE TABLE grid_4 PARTITION OF grid FOR VALUES FROM (5) TO (6);
--> error 42P16

CREATE TABLE grid_0 PARTITION OF grid DEFAULT;

INSERT INTO grid SELECT x, y FROM generate_series(-2, 4) x, unnest('{4,5,9,20,NULL}'::bigint[]) y;
--> INSERT 0 35

SELECT tableoid::regclass::text, string_agg(x || '/' || coalesce(y, -1), ' ' ORDER BY x, y) FROM grid GROUP BY 1
  ORDER BY 1;
--> tableoid text | string_agg text
--> grid_0 | -2/4 -2/5 -2/9 -2/20 -2/-1 -1/-1 0/-1 1/9 1/-1 2/-1 3/-1 4/4 4/5 4/9 4/20 4/-1
--> grid_1 | -1/4 -1/5 -1/9 -1/20 0/4 0/5 0/9 0/20 1/4
--> grid_2 | 1/5
--> grid_3 | 1/20 2/4 2/5 2/9 2/20 3/4 3/5 3/9 3/20

SELECT count(*) FILTER (WHERE y IS NULL), count(*) FROM grid WHERE x = 1;
--> count bigint | count bigint
--> 1 | 5

SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname IN ('grid_1', 'grid_3') ORDER BY relname;
--> pg_get_expr text
--> FOR VALUES FROM ('-1', MINVALUE) TO (1, '5')
--> FOR VALUES FROM (1, '20') TO (3, MAXVALUE)

CREATE TABLE wrong (a int, b int) PARTITION BY LIST (a, b);
--> error 42P17

CREATE TABLE wrong (a int, b int PRIMARY KEY) PARTITION BY LIST (a);
--> error 0A000

-- As a dump restores indexes.

CREATE TYPE mood AS ENUM ('low', 'high');

CREATE DOMAIN amount AS int CHECK (VALUE > 0);

CREATE TABLE d (k mood, id int NOT NULL, v amount) PARTITION BY LIST (k);

CREATE TABLE d1 PARTITION OF d FOR VALUES IN ('low', NULL);

CREATE TABLE d2 PARTITION OF d FOR VALUES IN ('high');

CREATE UNIQUE INDEX d_key ON ONLY d (k, id);

CREATE UNIQUE INDEX d1_key ON d1 (k, id);

CREATE UNIQUE INDEX d2_key ON d2 (k, id);

CREATE UNIQUE INDEX d2_other ON d2 (id, k);

ALTER INDEX d_key ATTACH PARTITION d1_key;

ALTER INDEX d_key ATTACH PARTITION d2_other;
--> error 42P17

INSERT INTO d VALUES ('low', 1) ON CONFLICT (k, id) DO NOTHING;
--> error 42P10

SELECT indisvalid FROM pg_index WHERE indexrelid = 'd_key'::regclass;
--> indisvalid boolean
--> f

ALTER INDEX d_key ATTACH PARTITION d2_key;

SELECT indisvalid FROM pg_index WHERE indexrelid = 'd_key'::regclass;
--> indisvalid boolean
--> t

ALTER TYPE mood ADD VALUE 'middle' BEFORE 'high';

ALTER DOMAIN amount ADD CHECK (VALUE < 100);

INSERT INTO d VALUES ('low', 1), ('high', 1), (NULL, 1), ('low', 1) ON CONFLICT (k, id) DO NOTHING RETURNING
  tableoid::regclass;
--> tableoid regclass
--> d1
--> d1
--> d2

INSERT INTO d VALUES ('middle', 1);
--> error 23514

INSERT INTO d2 VALUES ('low', 2);
--> error 23514

INSERT INTO d VALUES ('low', 2, 100);
--> error 23514

-- The row triggers of a partition fire, but not its statement triggers.

CREATE TABLE fired (n serial, what text);

CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO fired (what) VALUES (concat_ws(' ',
  TG_TABLE_NAME, TG_LEVEL, TG_OP, NEW.id)); RETURN NEW; END $$;

CREATE TRIGGER r BEFORE INSERT OR UPDATE ON d1 FOR EACH ROW EXECUTE FUNCTION note();

CREATE TRIGGER r BEFORE INSERT ON d2 FOR EACH ROW EXECUTE FUNCTION note();

CREATE TRIGGER s AFTER INSERT ON d2 EXECUTE FUNCTION note();

INSERT INTO d VALUES ('low', 2), ('high', 3), ('low', 4);
--> INSERT 0 3

UPDATE d SET v = 1 WHERE id = 4;
--> UPDATE 1

SELECT what FROM fired ORDER BY n;
--> what text
--> d1 ROW INSERT 2
--> d2 ROW INSERT 3
--> d1 ROW INSERT 4
--> d1 ROW UPDATE 4
CREATE TABLE stock (site text, id int, n int DEFAULT 9, note text, PRIMARY KEY (site, id)) PARTITION BY LIST (site);
CREATE TABLE stock_a PARTITION OF stock FOR VALUES IN ('a');
CREATE TABLE stock_b (note text, n int DEFAULT 9, id int NOT NULL, site text NOT NULL);
ALTER TABLE stock ATTACH PARTITION stock_b FOR VALUES IN ('b');
INSERT INTO stock SELECT s, g, g, 'old' FROM unnest('{a,b}'::text[]) s, generate_series(1, 3) g;
--> INSERT 0 6
MERGE INTO stock t USING (SELECT s, g FROM unnest('{a,b}'::text[]) s, generate_series(1, 5) g) x ON site = s AND id = g WHEN MATCHED AND g = 1 THEN DELETE WHEN MATCHED AND g = 2 THEN UPDATE SET n = DEFAULT WHEN MATCHED THEN UPDATE SET note = 'merged' WHEN NOT MATCHED AND g = 4 THEN INSERT (site, id) VALUES (s, g) WHEN NOT MATCHED THEN INSERT VALUES (s, g, 0, 'new');
--> MERGE 10
MERGE INTO stock USING (SELECT 'c' AS s) x ON site = s WHEN NOT MATCHED THEN INSERT VALUES (s, 1);
--> error 23514
MERGE INTO ONLY stock USING (SELECT 'a' AS s) x ON site = s WHEN MATCHED THEN DELETE;
--> MERGE 0
CREATE MATERIALIZED VIEW stocked AS SELECT tableoid::regclass::text AS part, * FROM stock;
SELECT * FROM stocked ORDER BY site, id;
--> part text | site text | id integer | n integer | note text
--> stock_a | a | 2 | 9 | old
--> stock_a | a | 3 | 3 | merged
--> stock_a | a | 4 | 9 | NULL
--> stock_a | a | 5 | 0 | new
--> stock_b | b | 2 | 9 | old
--> stock_b | b | 3 | 3 | merged
--> stock_b | b | 4 | 9 | NULL
--> stock_b | b | 5 | 0 | new

-- Rows stay readable when their partition loses an expression index together with its parent.
CREATE TABLE note (id int, title text, body text, n int) PARTITION BY LIST (id);
CREATE TABLE note_all PARTITION OF note DEFAULT;
CREATE INDEX note_words ON note USING gin (to_tsvector('simple', title));
INSERT INTO note VALUES (1, 'first title', 'first body', 10);
--> INSERT 0 1
DROP INDEX note_words;
TABLE note;
--> id integer | title text | body text | n integer
--> 1 | first title | first body | 10
CREATE INDEX ON note USING gin (to_tsvector('simple', title));
INSERT INTO note VALUES (2, 'second title', 'second body', 20);
--> INSERT 0 1
ALTER TABLE note DROP COLUMN title;
SELECT * FROM note ORDER BY id;
--> id integer | body text | n integer
--> 1 | first body | 10
--> 2 | second body | 20

-- The CASCADE of one action does not let another drop what depends on a partition's column.
CREATE TABLE meter (id int PRIMARY KEY, reading int, unit text) PARTITION BY LIST (id);
CREATE TABLE meter_all PARTITION OF meter DEFAULT;
CREATE VIEW readings AS SELECT reading FROM meter_all;
CREATE VIEW units AS SELECT unit FROM meter_all;
ALTER TABLE meter DROP reading, DROP unit CASCADE;
--> error 2BP01
TABLE readings;
--> reading integer
DROP VIEW readings;
ALTER TABLE meter DROP reading, DROP unit CASCADE;
TABLE units;
--> error 42P01

-- A new check cannot take the name of a different one in a partition.
ALTER TABLE meter_all ADD CONSTRAINT plausible CHECK (id > 0);
ALTER TABLE meter ADD CONSTRAINT plausible CHECK (id > 1);
--> error 42710

-- A generated name avoids those of the partitions.
ALTER TABLE meter_all ADD CONSTRAINT meter_id_check CHECK (id < 100);
ALTER TABLE meter ADD CHECK (id > 1);
SELECT conrelid::regclass::text, conname FROM pg_constraint WHERE conname LIKE 'meter_id_check%' ORDER BY 1, 2;
--> conrelid text | conname name
--> meter | meter_id_check1
--> meter_all | meter_id_check
--> meter_all | meter_id_check1

-- Next to an action with CASCADE, a column or constraint can be dropped and added again.
ALTER TABLE meter ADD reading int, ADD unit text, ADD spare int;
ALTER TABLE meter DROP reading, ADD reading text, DROP unit CASCADE;
ALTER TABLE meter DROP CONSTRAINT meter_pkey, ADD PRIMARY KEY (id, reading), DROP spare CASCADE;
TABLE meter_all;
--> id integer | reading text
