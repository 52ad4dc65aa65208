-- Columns of composite types and of arrays of domains (F10).
CREATE TYPE mood AS ENUM ('sad', 'fine');
CREATE DOMAIN code AS varchar(3) NOT NULL CHECK (VALUE ~ '^[a-z]+$');
CREATE TYPE pair AS (k text, v numeric(5, 1));
CREATE TYPE parcel AS (label pair, tags code[], m mood, at timestamptz);
CREATE TABLE t (id int PRIMARY KEY, p pair DEFAULT '(none,0.0)' CHECK ((p).v >= 0), list pair[] DEFAULT '{}', x parcel DEFAULT '(,{a},sad,)');
INSERT INTO t VALUES (1, '(a,1.26)', ARRAY[ROW('a', 1)::pair, NULL], ROW(ROW('in', 2), '{ab}', 'fine', '2020-01-01'));
--> INSERT 0 1
INSERT INTO t (id) VALUES (2);
--> INSERT 0 1
INSERT INTO t (id, p, list, x) VALUES (3, NULL, '{"(b,)","(,)"}', NULL), (4, (NULL, NULL), NULL, '("(q,1)",{},,)');
--> INSERT 0 2
INSERT INTO t (id, p.v, p.k, list[1].k, x.label.v, x.tags[1]) VALUES (5, 5, 'e', 'first', 7.77, 'z');
--> INSERT 0 1
INSERT INTO t (id, p.k) SELECT id + 5, (p).k || '!' FROM t WHERE id = 1;
--> INSERT 0 1
INSERT INTO t (id, p) VALUES (7, ROW('a', -1));
--> error 23514
INSERT INTO t (id, p) VALUES (7, ROW('a', 1, 2));
--> error 42846
INSERT INTO t (id, p) VALUES (7, '(a,99999)');
--> error 22003
INSERT INTO t (id, p, p.k) VALUES (7, NULL, 'a');
--> error 42701
SELECT * FROM t ORDER BY id;
--> id integer | p user-defined | list user-defined | x user-defined
--> 1 | (a,1.3) | {"(a,1.0)",NULL} | ("(in,2.0)",{ab},fine,"2020-01-01 00:00:00+00")
--> 2 | (none,0.0) | {} | (,{a},sad,)
--> 3 | NULL | {"(b,)","(,)"} | NULL
--> 4 | (,) | NULL | ("(q,1.0)",{},,)
--> 5 | (e,5.0) | {"(first,)"} | ("(,7.8)",{z},,)
--> 6 | (a!,) | {} | (,{a},sad,)
SELECT id, (p).*, (t.x).label.k, list[1].k, (x).tags[1], p IS NULL, p IS NOT NULL, to_jsonb(p) FROM t ORDER BY id;
--> id integer | k text | v numeric(5,1) | k text | k text | tags character varying(3) | ?column? boolean | ?column? boolean | to_jsonb jsonb
--> 1 | a | 1.3 | in | a | ab | f | t | {"k": "a", "v": 1.3}
--> 2 | none | 0.0 | NULL | NULL | a | f | t | {"k": "none", "v": 0.0}
--> 3 | NULL | NULL | NULL | b | NULL | t | f | NULL
--> 4 | NULL | NULL | q | NULL | NULL | t | f | {"k": null, "v": null}
--> 5 | e | 5.0 | NULL | first | z | f | t | {"k": "e", "v": 5.0}
--> 6 | a! | NULL | NULL | NULL | a | f | f | {"k": "a!", "v": null}
SELECT id, u.* FROM t, unnest(list) u ORDER BY id, k;
--> id integer | k text | v numeric(5,1)
--> 1 | a | 1.0
--> 1 | NULL | NULL
--> 3 | b | NULL
--> 3 | NULL | NULL
--> 5 | first | NULL
SELECT p, count(*) FROM t GROUP BY p ORDER BY p;
--> p user-defined | count bigint
--> (a,1.3) | 1
--> (a!,) | 1
--> (e,5.0) | 1
--> (none,0.0) | 1
--> (,) | 1
--> NULL | 1
SELECT id FROM t WHERE p = ROW('a', 1.3)::pair OR p = '(,)'::pair OR p > ROW('f', 0)::pair ORDER BY id;
--> id integer
--> 1
--> 2
--> 4
SELECT id FROM t WHERE list @> ARRAY['(a,1)'::pair] OR '(b,)'::pair = ANY (list) ORDER BY id;
--> id integer
--> 1
--> 3
UPDATE t SET p.v = (p).v + 1, p.k = (p).v, list[2].v = 3, list[2].k = 'two', x.m = 'sad' WHERE id < 3 AND list <> '{}' RETURNING *;
--> id integer | p user-defined | list user-defined | x user-defined
--> 1 | (1.3,2.3) | {"(a,1.0)","(two,3.0)"} | ("(in,2.0)",{ab},sad,"2020-01-01 00:00:00+00")
UPDATE t SET p.k = 'was null', x.tags = '{n}' WHERE id = 3 RETURNING p, x;
--> p user-defined | x user-defined
--> ("was null",) | (,{n},,)
UPDATE t SET (p.k, p.v) = ('both', 2) WHERE id = 4 RETURNING p;
--> p user-defined
--> (both,2.0)
UPDATE t SET p.v = -1;
--> error 23514
UPDATE t SET p.other = 1;
--> error 42703
UPDATE t SET id.k = 1;
--> error 42804
UPDATE t SET t.id = 1;
--> error 42703
UPDATE t SET list.k = 1;
--> error 42804
UPDATE t SET p.k = DEFAULT;
--> error 0A000
UPDATE t SET x.tags[1] = 'A' WHERE id = 1;
--> error 23514
UPDATE t SET x.tags[3] = 'a' WHERE id = 1 AND false;
--> UPDATE 0
INSERT INTO t (id, p.k) VALUES (1, 'again') ON CONFLICT (id) DO UPDATE SET p.k = (excluded.p).k RETURNING p;
--> p user-defined
--> (again,2.3)
MERGE INTO t USING (VALUES (2), (8)) s (n) ON id = n WHEN MATCHED THEN UPDATE SET p.v = n WHEN NOT MATCHED THEN INSERT (id, p.v) VALUES (n, n);
--> MERGE 2
CREATE VIEW shown AS SELECT id, p, (x).label FROM t;
UPDATE shown SET p.k = 'viewed' WHERE id = 8 RETURNING *;
--> id integer | p user-defined | label user-defined
--> 8 | (viewed,8.0) | NULL
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.p := ROW((NEW.p).k, (OLD.p).v + 1); RETURN NEW; END $$;
CREATE TRIGGER bump BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION bump();
UPDATE t SET p.k = 'bumped' WHERE id = 2 RETURNING p;
--> p user-defined
--> (bumped,3.0)
DROP TRIGGER bump ON t;
CREATE FUNCTION reset(n int) RETURNS void LANGUAGE sql BEGIN ATOMIC UPDATE t SET list[1].v = n; INSERT INTO t (id, p.k) VALUES (n, 'a'); END;
SELECT pg_get_functiondef('reset'::regproc);
--> pg_get_functiondef text
--> 'CREATE OR REPLACE FUNCTION public.reset(n integer)\n RETURNS void\n LANGUAGE sql\nBEGIN ATOMIC\n UPDATE t SET list[1].v = reset.n;\n INSERT INTO t (id, p.k)\n   VALUES (reset.n, 'a'::text);\nEND\n'
DROP FUNCTION reset;

-- Keys, indexes and catalogs.
CREATE TABLE keyed (p pair PRIMARY KEY, twice numeric GENERATED ALWAYS AS ((p).v * 2) STORED);
CREATE UNIQUE INDEX keyed_k ON keyed (((p).k)) WHERE (p).v > 1;
CREATE TABLE child (p pair REFERENCES keyed ON DELETE CASCADE);
INSERT INTO keyed VALUES ('(b,2)'), ('(a,)'), ('(a,1)'), ('(,1)');
--> INSERT 0 4
INSERT INTO keyed VALUES ('(a,)');
--> error 23505
INSERT INTO keyed VALUES ('(b,3)');
--> error 23505
INSERT INTO child VALUES ('(b,2.0)');
--> INSERT 0 1
INSERT INTO child VALUES ('(c,2.0)');
--> error 23503
SELECT * FROM keyed WHERE p > '(a,1)'::pair ORDER BY p;
--> p user-defined | twice numeric
--> (a,) | NULL
--> (b,2.0) | 4.0
--> (,1.0) | 2.0
DELETE FROM keyed WHERE p = '(b,2)'::pair RETURNING *;
--> p user-defined | twice numeric
--> (b,2.0) | 4.0
TABLE child;
--> p user-defined
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 't'::regclass AND attnum > 0;
--> attname name | format_type text
--> id | integer
--> list | pair[]
--> p | pair
--> x | parcel
SELECT column_name::text, data_type::text, udt_name::text, column_default::text FROM information_schema.columns WHERE table_name = 't';
--> column_name text | data_type text | udt_name text | column_default text
--> id | integer | int4 | NULL
--> list | ARRAY | _pair | ''{}'::pair[]'
--> p | USER-DEFINED | pair | ''(none,0.0)'::pair'
--> x | USER-DEFINED | parcel | ''(,{a},sad,)'::parcel'
CREATE TABLE copied AS SELECT p, list FROM t WHERE id = 1;
ALTER TABLE copied ADD q pair NOT NULL DEFAULT ROW('new', 1), ALTER p TYPE text;
ALTER TABLE copied ALTER p TYPE pair USING p::pair;
TABLE copied;
--> p user-defined | list user-defined | q user-defined
--> (again,2.3) | {"(a,1.0)","(two,3.0)"} | (new,1.0)
CREATE MATERIALIZED VIEW kept AS SELECT p, list FROM t WHERE id = 1;

-- Changes of the types.
ALTER TYPE pair RENAME ATTRIBUTE v TO amount;
ALTER TYPE pair RENAME TO entry;
ALTER TYPE mood RENAME VALUE 'sad' TO 'blue';
ALTER TYPE mood ADD VALUE 'glad';
INSERT INTO t (id, x.m) VALUES (9, 'glad') RETURNING to_json(p), (p).amount, pg_typeof(list), x;
--> to_json json | amount numeric(5,1) | pg_typeof regtype | x user-defined
--> {"k":"none","amount":0.0} | 0.0 | entry[] | (,,glad,)
SELECT pg_get_constraintdef(oid), pg_get_indexdef('keyed_k'::regclass) FROM pg_constraint WHERE conname = 't_p_check';
--> pg_get_constraintdef text | pg_get_indexdef text
--> CHECK (((p).amount >= (0)::numeric)) | CREATE UNIQUE INDEX keyed_k ON public.keyed USING btree (((p).k)) WHERE ((p).amount > (1)::numeric)
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid IN ('t'::regclass, 'keyed'::regclass);
--> pg_get_expr text
--> ''(,{a},blue,)'::parcel'
--> ''(none,0.0)'::entry'
--> ''{}'::entry[]'
--> ((p).amount * (2)::numeric)
SELECT (label).amount FROM shown WHERE id = 1;
--> amount numeric(5,1)
--> 2.0
REFRESH MATERIALIZED VIEW kept;
SELECT (p).amount, list FROM kept;
--> amount numeric(5,1) | list user-defined
--> 2.3 | {"(a,1.0)","(two,3.0)"}
DROP MATERIALIZED VIEW kept;
ALTER TYPE parcel ALTER ATTRIBUTE at TYPE date;
--> error 0A000
ALTER TYPE parcel ADD ATTRIBUTE more int;
--> refused
ALTER TYPE parcel DROP ATTRIBUTE at;
--> refused
DROP TYPE mood CASCADE;
--> refused
CREATE TABLE of_rows (r keyed);
--> refused
DROP TYPE parcel;
--> error 2BP01
DROP TYPE parcel CASCADE;
SELECT * FROM t WHERE id = 9;
--> id integer | p user-defined | list user-defined
--> 9 | (none,0.0) | {}
DROP TABLE child, keyed, copied;
ALTER TABLE t DROP p, DROP list;
ALTER TYPE entry ADD ATTRIBUTE more int;

-- Arrays of domains.
CREATE DOMAIN short AS code CHECK (length(VALUE) < 3);
CREATE TABLE item (id int PRIMARY KEY, codes code[] DEFAULT '{x}', shorts short[]);
INSERT INTO item VALUES (1, '{a,abc}', ARRAY['ab']), (2, DEFAULT, NULL), (3, '{{a},{b}}', '{}');
--> INSERT 0 3
INSERT INTO item VALUES (4, '{a,B}');
--> error 23514
INSERT INTO item VALUES (4, '{a,NULL}');
--> error 23502
INSERT INTO item VALUES (4, '{abcd}');
--> error 22001
INSERT INTO item VALUES (4, NULL, '{abc}');
--> error 23514
UPDATE item SET shorts = codes;
--> error 23514
UPDATE item SET codes[2] = '1' WHERE id = 1;
--> error 23514
UPDATE item SET codes = codes || 'new'::code WHERE id = 2 RETURNING codes::text, pg_typeof(codes), pg_typeof(codes[1]);
--> codes text | pg_typeof regtype | pg_typeof regtype
--> {x,new} | code[] | code
SELECT id FROM item WHERE 'abc' = ANY (codes) OR codes @> '{new}';
--> id integer
--> 1
--> 2
ALTER DOMAIN code RENAME TO word;
SELECT format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'item'::regclass AND attnum > 1;
--> format_type text
--> short[]
--> word[]
ALTER TABLE item ALTER shorts TYPE text[], ADD more text[] DEFAULT '{A}';
INSERT INTO item VALUES (5, NULL, '{ABC}');
--> INSERT 0 1
ALTER TABLE item ALTER more TYPE word[];
--> error 23514
DROP DOMAIN word;
--> error 2BP01
DROP DOMAIN word CASCADE;
SELECT * FROM item WHERE id = 5;
--> id integer | shorts text[] | more text[]
--> 5 | {ABC} | {A}
