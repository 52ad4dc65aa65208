-- F10: domains.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN small AS positive NOT NULL DEFAULT 1 CONSTRAINT below CHECK (VALUE < 10);
CREATE DOMAIN code AS varchar(3) DEFAULT 'n/a' CHECK (VALUE <> '');
CREATE DOMAIN pair AS int[] CHECK (cardinality(VALUE) = 2);
CREATE DOMAIN mail AS text CHECK (VALUE ~ '^\w+@\w+$');
CREATE TYPE level AS ENUM ('low', 'high');
CREATE DOMAIN raised AS level DEFAULT 'high' CHECK (VALUE <> 'low');
CREATE TYPE span AS (low positive, high int);
CREATE DOMAIN ordered AS span CHECK ((VALUE).low < (VALUE).high);
CREATE DOMAIN wrong AS record;
--> error 42804
CREATE DOMAIN wrong AS int UNIQUE;
--> error 42601
CREATE DOMAIN wrong AS int CHECK (other > 0);
--> error 42703
SELECT 1::positive, NULL::positive, 'abcd'::code, ARRAY[1, 2]::pair, 'a@b'::mail, (ROW(1, 2)::ordered).high;
--> positive integer | positive integer | code character varying(3) | array integer[] | mail text | high integer
--> 1 | NULL | abc | {1,2} | a@b | 2
SELECT 0::small;
--> error 23514
SELECT NULL::small;
--> error 23502
SELECT 'a'::mail;
--> error 23514
SELECT '{1,0}'::positive[];
--> error 23514
SELECT '(0,1)'::span;
--> error 23514
SELECT ROW(2, 1)::ordered;
--> error 23514
SELECT json_populate_record(NULL::span, '{"low": 0}');
--> error 23514
SELECT * FROM json_to_recordset('[{"a": 1}, {}]') AS r (a small);
--> error 23502
CREATE TABLE stock (id positive PRIMARY KEY, n small, c code, own code DEFAULT NULL, p pair, r raised);
INSERT INTO stock (id) VALUES (1) RETURNING *;
--> id integer | n integer | c character varying(3) | own character varying(3) | p integer[] | r user-defined
--> 1 | 1 | n/a | NULL | NULL | high
INSERT INTO stock VALUES (2, 9, 'x', 'y', '{1,2}');
--> INSERT 0 1
INSERT INTO stock (id) VALUES (0);
--> error 23514
INSERT INTO stock (id, n) VALUES (3, NULL);
--> error 23502
INSERT INTO stock (id, c) VALUES (3, 'long');
--> error 22001
UPDATE stock SET n = n + 1;
--> error 23514
UPDATE stock SET p[3] = 1 WHERE id = 2;
--> error 23514
INSERT INTO stock (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = -stock.n;
--> error 23514
INSERT INTO stock (id) SELECT -id FROM stock;
--> error 23514
SELECT (-n)::small FROM stock;
--> error 23514
SELECT (p || 3)::pair FROM stock;
--> error 23514
SELECT pg_typeof(n), pg_typeof(-n), pg_typeof(n + n), pg_typeof(coalesce(n, n)), pg_typeof(coalesce(n, 0)), pg_typeof(ARRAY[n]), pg_typeof(n::int), pg_typeof(p[1:1]), pg_typeof(nullif(n, n)), pg_typeof(CASE WHEN true THEN n END) FROM stock WHERE id = 1;
--> pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype | pg_typeof regtype
--> small | integer | integer | small | integer | small[] | integer | integer[] | integer | integer
SELECT pg_typeof(max(n)), pg_typeof(array_agg(n)), sum(n), max(c) FROM stock;
--> pg_typeof regtype | pg_typeof regtype | sum bigint | max text
--> integer | small[] | 10 | x
SELECT id, n = '0', n IN (0, 1), n = ANY ('{0}'), n BETWEEN -1 AND '50', n - '20', greatest(n, 50), c || '', c = '', p = '{}', p @> '{1}', lag(n, 1, 0) OVER (ORDER BY id), array_append(ARRAY[n], 0), 0 IN (SELECT n FROM stock) FROM stock WHERE id > -1 ORDER BY id;
--> id integer | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? integer | greatest integer | ?column? text | ?column? boolean | ?column? boolean | ?column? boolean | lag integer | array_append integer[] | ?column? boolean
--> 1 | f | t | f | t | -19 | 50 | n/a | f | NULL | NULL | 0 | {1,0} | f
--> 2 | f | f | f | t | -11 | 50 | x | f | f | t | 1 | {9,0} | f
SELECT count(*) OVER (ORDER BY n RANGE BETWEEN 50 PRECEDING AND 0 FOLLOWING) FROM stock;
--> count bigint
--> 1
--> 2
SELECT n FROM stock UNION SELECT 0 UNION SELECT NULL ORDER BY 1;
--> n integer
--> 0
--> 1
--> 9
--> NULL
SELECT id, n FROM stock FULL JOIN (VALUES (0), (1)) v (id) USING (id) ORDER BY id;
--> id integer | n integer
--> 0 | NULL
--> 1 | 1
--> 2 | 9
SELECT s.n FROM (VALUES (0), (2)) v (i) LEFT JOIN stock s ON s.id = v.i ORDER BY i;
--> n integer
--> NULL
--> 9
SELECT n::int + 1, upper(c) FROM stock GROUP BY n, c ORDER BY 1;
--> ?column? integer | upper text
--> 2 | N/A
--> 10 | X
PREPARE checked(small) AS SELECT $1;
EXECUTE checked(1);
--> ?column? integer
--> 1
ALTER DOMAIN positive ADD CONSTRAINT few CHECK (VALUE < 5);
--> error 23514
SELECT 7::positive;
--> positive integer
--> 7
ALTER DOMAIN positive ADD CONSTRAINT few CHECK (VALUE < 5) NOT VALID;
INSERT INTO stock (id, n) VALUES (3, 7);
--> error 23514
ALTER DOMAIN positive VALIDATE CONSTRAINT few;
--> error 23514
UPDATE stock SET n = 4;
--> UPDATE 2
ALTER DOMAIN positive VALIDATE CONSTRAINT few;
ALTER DOMAIN positive RENAME CONSTRAINT few TO positive_check;
--> error 42710
ALTER DOMAIN positive DROP CONSTRAINT few;
ALTER DOMAIN positive DROP CONSTRAINT few;
--> error 42704
ALTER DOMAIN code SET NOT NULL;
--> error 23502
ALTER DOMAIN code SET DEFAULT 'new';
ALTER TYPE level RENAME VALUE 'high' TO 'top';
BEGIN;
ALTER DOMAIN small DROP NOT NULL;
INSERT INTO stock (id, n) VALUES (7, NULL) RETURNING *;
--> id integer | n integer | c character varying(3) | own character varying(3) | p integer[] | r user-defined
--> 7 | NULL | new | NULL | NULL | top
ROLLBACK;
INSERT INTO stock (id, n) VALUES (7, NULL);
--> error 23502
ALTER TABLE stock ADD COLUMN bad positive DEFAULT 0;
--> error 23514
ALTER TABLE stock ADD COLUMN bad small DEFAULT NULL;
--> error 23502
ALTER TABLE stock ADD COLUMN added small, ADD COLUMN plain int DEFAULT 0, ALTER own DROP DEFAULT, ALTER c SET DEFAULT 'own';
ALTER TABLE stock ALTER plain TYPE positive;
--> error 23514
ALTER TABLE stock ALTER plain TYPE positive USING plain + 1, ALTER n TYPE bigint;
INSERT INTO stock (id) VALUES (8);
--> error 23514
INSERT INTO stock (id, plain) VALUES (8, 1) RETURNING *;
--> id integer | n bigint | c character varying(3) | own character varying(3) | p integer[] | r user-defined | added integer | plain integer
--> 8 | NULL | own | new | NULL | top | 1 | 1
CREATE TABLE copied AS SELECT id, added FROM stock;
CREATE TABLE alike (LIKE copied INCLUDING ALL);
INSERT INTO alike VALUES (0);
--> error 23514
CREATE TABLE child (parent small REFERENCES stock ON DELETE SET NULL);
INSERT INTO child DEFAULT VALUES;
--> INSERT 0 1
DELETE FROM stock WHERE id = 1;
--> error 23502
ALTER DOMAIN code RENAME TO tag;
COMMENT ON DOMAIN tag IS 'Short';
COMMENT ON CONSTRAINT below ON DOMAIN small IS 'One digit';
CREATE VIEW shown AS SELECT id, c || 'x' AS longer, 'a'::tag AS constant, n::positive AS checked FROM stock;
SELECT pg_get_viewdef('shown');
--> pg_get_viewdef text
--> ' SELECT stock.id,\n    ((stock.c)::text || 'x'::text) AS longer,\n    ('a'::character varying)::tag AS constant,\n    (stock.n)::positive AS checked\n   FROM stock;'
SELECT typname, format_type(typbasetype, typtypmod), typnotnull, pg_get_expr(typdefaultbin, 0), typcategory, obj_description(oid, 'pg_type') FROM pg_type WHERE typtype = 'd' AND typnamespace = 'public'::regnamespace ORDER BY 1;
--> typname name | format_type text | typnotnull boolean | pg_get_expr text | typcategory "char" | obj_description text
--> mail | text | f | NULL | S | NULL
--> ordered | span | f | NULL | C | NULL
--> pair | integer[] | f | NULL | A | NULL
--> positive | integer | f | NULL | N | NULL
--> raised | level | f | ''top'::level' | E | NULL
--> small | positive | t | 1 | N | NULL
--> tag | character varying(3) | f | ''new'::character varying' | S | Short
SELECT conname, contypid::regtype, pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint') FROM pg_constraint WHERE contype = 'c' AND connamespace = 'public'::regnamespace ORDER BY 1;
--> conname name | contypid regtype | pg_get_constraintdef text | obj_description text
--> below | small | CHECK (((VALUE)::integer < 10)) | One digit
--> code_check | tag | CHECK (((VALUE)::text <> ''::text)) | NULL
--> mail_check | mail | CHECK ((VALUE ~ '^\w+@\w+$'::text)) | NULL
--> ordered_check | ordered | CHECK ((((VALUE).low)::integer < (VALUE).high)) | NULL
--> pair_check | pair | CHECK ((cardinality(VALUE) = 2)) | NULL
--> positive_check | positive | CHECK ((VALUE > 0)) | NULL
--> raised_check | raised | CHECK ((VALUE <> 'low'::level)) | NULL
SELECT column_name, data_type, udt_name, domain_name, is_nullable, column_default, character_maximum_length FROM information_schema.columns WHERE table_name = 'stock' ORDER BY ordinal_position;
--> column_name name | data_type character varying | udt_name name | domain_name name | is_nullable character varying(3) | column_default character varying | character_maximum_length integer
--> id | integer | int4 | positive | NO | NULL | NULL
--> n | bigint | int8 | NULL | YES | NULL | NULL
--> c | character varying | varchar | tag | YES | ''own'::character varying' | 3
--> own | character varying | varchar | tag | YES | NULL | 3
--> p | ARRAY | _int4 | pair | YES | NULL | NULL
--> r | USER-DEFINED | level | raised | YES | NULL | NULL
--> added | USER-DEFINED | positive | small | NO | NULL | NULL
--> plain | integer | int4 | positive | YES | 0 | NULL
SELECT domain_name, udt_name FROM information_schema.domains WHERE domain_schema = 'public' ORDER BY 1;
--> domain_name name | udt_name name
--> mail | text
--> ordered | span
--> pair | _int4
--> positive | int4
--> raised | level
--> small | positive
--> tag | varchar
DROP DOMAIN level;
--> error 42809
DROP DOMAIN tag;
--> error 2BP01
DROP DOMAIN tag CASCADE;
DROP TYPE level CASCADE;
SELECT * FROM stock ORDER BY id;
--> id integer | n bigint | p integer[] | added integer | plain integer
--> 1 | 4 | NULL | 1 | 1
--> 2 | 4 | {1,2} | 1 | 1
--> 8 | NULL | NULL | 1 | 1
CREATE UNIQUE INDEX ON copied ((id + 1));
INSERT INTO copied VALUES (1, 2) ON CONFLICT ((id + 1)) DO UPDATE SET added = 3 RETURNING pg_typeof(added);
--> pg_typeof regtype
--> small
CREATE TABLE letters (sender mail);
ALTER DOMAIN small ADD CHECK (VALUE::text ~ '.');
ALTER DOMAIN mail ADD CHECK ((VALUE || '')::mail <> '');
--> refused
-- The checks of a domain follow the fields of its base type.
CREATE TYPE extent AS (note text, low int, high int);
CREATE DOMAIN rising AS extent CHECK ((VALUE).low < (VALUE).high) CHECK (VALUE IS NOT NULL);
CREATE DOMAIN rising_far AS rising CHECK ((VALUE).high > 5);
ALTER TYPE extent ADD ATTRIBUTE step int;
SELECT ROW('a', 1, 2, NULL)::rising;
--> error 23514
ALTER TYPE extent DROP ATTRIBUTE note, ALTER ATTRIBUTE step TYPE bigint;
SELECT ROW(1, 6, 0)::rising_far::text;
--> row text
--> (1,6,0)
SELECT ROW(2, 1, 9)::rising;
--> error 23514
SELECT ROW(1, 2, 9)::rising_far;
--> error 23514
ALTER TYPE extent RENAME ATTRIBUTE low TO bottom;
ALTER TYPE extent ALTER ATTRIBUTE bottom TYPE text;
--> error 42883
ALTER TYPE extent ALTER ATTRIBUTE bottom TYPE bigint;
ALTER TYPE extent DROP ATTRIBUTE high, ADD ATTRIBUTE high int;
--> error 2BP01
SELECT ROW(5000000000, 1, 9)::rising;
--> error 23514
CREATE FUNCTION width(extent) RETURNS int RETURN $1.high;
CREATE TYPE wrapper AS (inside extent);
CREATE DOMAIN wide AS wrapper CHECK ((VALUE).inside.width > (VALUE).inside.bottom);
ALTER FUNCTION width(extent) RENAME TO breadth;
ALTER TYPE wrapper RENAME ATTRIBUTE inside TO part;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname IN ('rising_check', 'wide_check') ORDER BY conname;
--> pg_get_constraintdef text
--> CHECK (((VALUE).bottom < (VALUE).high))
--> CHECK ((breadth((VALUE).part) > (VALUE).part.bottom))
SELECT ROW(ROW(2, 1, 0))::wide;
--> error 23514
ALTER TYPE extent DROP ATTRIBUTE bottom CASCADE;
SELECT conname FROM pg_constraint WHERE conname ~ '^(rising|wide)_' ORDER BY 1;
--> conname name
--> rising_check1
--> rising_far_check
ALTER DOMAIN rising SET DEFAULT ROW(2, 3);
ALTER TYPE extent RENAME ATTRIBUTE high TO top;
ALTER TYPE extent DROP ATTRIBUTE step;
--> refused
