-- P25: defaults.
CREATE TYPE mood AS ENUM ('sad', 'ok', 'happy');
CREATE SEQUENCE numbers;
CREATE TABLE defaults (a int DEFAULT -1, b bigint DEFAULT 5, c bigint DEFAULT '5', d bigint DEFAULT 5000000000, e numeric(10,2) DEFAULT 1.50, f numeric DEFAULT '7', g numeric DEFAULT -1.5, h real DEFAULT '1.5', i float8 DEFAULT 1e3, j smallint DEFAULT '1', k int DEFAULT 60 * 60 + 1,
  l varchar(9) DEFAULT 'it''s', m char(3) DEFAULT 'a', n text DEFAULT 'a'::varchar(5), o boolean DEFAULT 'yes', p jsonb DEFAULT '{"b":1,"a":[]}', q json DEFAULT '{ }', r text[] DEFAULT '{}', s text[] DEFAULT ARRAY[]::text[], t varchar[] DEFAULT ARRAY['a', 'b'], u int[] DEFAULT ARRAY[1, 2]::int[],
  v timestamp(3) DEFAULT CURRENT_TIMESTAMP, w timestamptz DEFAULT current_timestamp(3), x date DEFAULT CURRENT_DATE + 1, y timestamptz DEFAULT now() + interval '1 day 2 hours', z timestamp DEFAULT (now() AT TIME ZONE 'utc'), aa timestamp DEFAULT timezone('utc', now()),
  ab uuid DEFAULT gen_random_uuid(), ac text DEFAULT gen_random_uuid()::text, ad mood DEFAULT 'ok', ae mood[] DEFAULT '{ok,sad}', af mood[] DEFAULT ARRAY['ok']::mood[], ag int DEFAULT nextval('numbers'), ah text DEFAULT 'n' || nextval('numbers'), ai serial,
  aj bytea DEFAULT 'ab', ak interval DEFAULT '90 minutes', al date DEFAULT '2020-1-2', am bigint DEFAULT extract(epoch FROM now()) * 1000, an numeric DEFAULT 0::numeric, ao numeric DEFAULT 1.5::numeric(5,2), ap text DEFAULT CURRENT_USER, aq jsonb DEFAULT jsonb_build_object('a', 1), ar inet DEFAULT '10.0.0.1', "as" interval DEFAULT make_interval(days => 3), at float8 DEFAULT 0.0, au text DEFAULT upper(concat('a', 1)));
SELECT attname, pg_get_expr(adbin, adrelid), pg_get_expr(adbin, adrelid, true) FROM pg_attribute JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid = 'defaults'::regclass ORDER BY attnum;
--> attname name | pg_get_expr text | pg_get_expr text
--> a | ''-1'::integer' | ''-1'::integer'
--> b | 5 | 5
--> c | ''5'::bigint' | ''5'::bigint'
--> d | ''5000000000'::bigint' | ''5000000000'::bigint'
--> e | 1.50 | 1.50
--> f | ''7'::numeric' | ''7'::numeric'
--> g | ''-1.5'::numeric' | ''-1.5'::numeric'
--> h | ''1.5'::real' | ''1.5'::real'
--> i | ''1000'::numeric' | ''1000'::numeric'
--> j | ''1'::smallint' | ''1'::smallint'
--> k | ((60 * 60) + 1) | 60 * 60 + 1
--> l | ''it''s'::character varying' | ''it''s'::character varying'
--> m | ''a'::bpchar' | ''a'::bpchar'
--> n | ''a'::character varying(5)' | ''a'::character varying(5)'
--> o | true | true
--> p | ''{\"a\": [], \"b\": 1}'::jsonb' | ''{\"a\": [], \"b\": 1}'::jsonb'
--> q | ''{ }'::json' | ''{ }'::json'
--> r | ''{}'::text[]' | ''{}'::text[]'
--> s | ARRAY[]::text[] | ARRAY[]::text[]
--> t | ARRAY['a'::text, 'b'::text] | ARRAY['a'::text, 'b'::text]
--> u | ARRAY[1, 2] | ARRAY[1, 2]
--> v | CURRENT_TIMESTAMP | CURRENT_TIMESTAMP
--> w | CURRENT_TIMESTAMP(3) | CURRENT_TIMESTAMP(3)
--> x | (CURRENT_DATE + 1) | CURRENT_DATE + 1
--> y | (now() + '1 day 02:00:00'::interval) | now() + '1 day 02:00:00'::interval
--> z | (now() AT TIME ZONE 'utc'::text) | (now() AT TIME ZONE 'utc'::text)
--> aa | timezone('utc'::text, now()) | timezone('utc'::text, now())
--> ab | gen_random_uuid() | gen_random_uuid()
--> ac | (gen_random_uuid())::text | gen_random_uuid()::text
--> ad | ''ok'::mood' | ''ok'::mood'
--> ae | ''{ok,sad}'::mood[]' | ''{ok,sad}'::mood[]'
--> af | ARRAY['ok'::mood] | ARRAY['ok'::mood]
--> ag | nextval('numbers'::regclass) | nextval('numbers'::regclass)
--> ah | '('n'::text || nextval('numbers'::regclass))' | ''n'::text || nextval('numbers'::regclass)'
--> ai | nextval('defaults_ai_seq'::regclass) | nextval('defaults_ai_seq'::regclass)
--> aj | ''\\x6162'::bytea' | ''\\x6162'::bytea'
--> ak | ''01:30:00'::interval' | ''01:30:00'::interval'
--> al | ''2020-01-02'::date' | ''2020-01-02'::date'
--> am | (EXTRACT(epoch FROM now()) * (1000)::numeric) | (EXTRACT(epoch FROM now()) * 1000::numeric)
--> an | (0)::numeric | 0::numeric
--> ao | 1.5::numeric(5,2) | 1.5::numeric(5,2)
--> ap | CURRENT_USER | CURRENT_USER
--> aq | jsonb_build_object('a', 1) | jsonb_build_object('a', 1)
--> ar | ''10.0.0.1'::inet' | ''10.0.0.1'::inet'
--> as | make_interval(days => 3) | make_interval(days => 3)
--> at | 0.0 | 0.0
--> au | upper(concat('a', 1)) | upper(concat('a', 1))
-- Checks.
CREATE TABLE checks (i int, b bigint, n numeric(10,2), r real, f float8, v varchar(20), t text, c char(2), d date, ts timestamp, ok boolean, m mood, j jsonb, a int[], "Odd Name" int,
  CONSTRAINT c01 CHECK (n > 0 AND b > 0 AND r > 0 AND f < 1.5 AND i < 2.5 AND i < b),
  CONSTRAINT c02 CHECK (v IN ('a', 'b') AND t NOT IN ('a', 'b') AND c IN ('a', 'b') AND v IN ('a')),
  CONSTRAINT c03 CHECK (b IN (1, 2) OR i IN (1, 2, b) OR n IN (1, 2.5) OR m IN ('ok', 'sad')),
  CONSTRAINT c04 CHECK (i BETWEEN 1 AND 10 AND n NOT BETWEEN 1 AND 2 AND i BETWEEN SYMMETRIC 1 AND 2),
  CONSTRAINT c05 CHECK (ok AND (i > 0 AND b > 0) AND (ok OR NOT ok) AND NOT (i > 0 AND ok)),
  CONSTRAINT c06 CHECK ((ok AND i > 0) AND ok OR NOT NOT ok),
  CONSTRAINT c07 CHECK ((i + 1) * 2 - (i - 1) + i * 2 / (3 * i) > -i AND b % 2 = 0 AND r * 2 > n * 2),
  CONSTRAINT c08 CHECK (v LIKE 'a%' AND t NOT ILIKE 'b' AND c LIKE 'a_' AND t LIKE 'a!%' ESCAPE '!'),
  CONSTRAINT c09 CHECK (v IS NOT NULL AND (i + 1) IS NULL AND ok IS NOT TRUE AND v IS DISTINCT FROM t AND i IS NOT DISTINCT FROM 1),
  CONSTRAINT c10 CHECK (CASE WHEN ok THEN i WHEN i > 1 THEN n END > 0 AND CASE v WHEN 'a' THEN true ELSE false END),
  CONSTRAINT c11 CHECK (char_length(trim(v)) > 0 AND length(c) = 2 AND left(t, 1) <> lower(v) AND trim(leading 'x' from t) <> btrim(t)),
  CONSTRAINT c12 CHECK (substring(t from 1 for 2) = substring(v, 1) AND position('@' in v) > 1 AND overlay(t placing 'a' from 1) <> ''),
  CONSTRAINT c13 CHECK (coalesce(v, 'a') <> '' AND nullif(v, '') = t AND greatest(i, b, 1) > 0 AND round(n, 1) = abs(i)),
  CONSTRAINT c14 CHECK (d < ts AND d > '2020-01-01' AND ts < d + interval '1 day' AND extract(year from d) > 2000 AND ts::date = d),
  CONSTRAINT c15 CHECK (j ->> 'a' = 'b' AND j ? 'a' AND j @> '{"a":1}' AND (j -> 'n')::int > 0 AND jsonb_typeof(j) = 'object'),
  CONSTRAINT c16 CHECK (a[1] > 0 AND i = ANY (a) AND 0 < ALL (a) AND a @> '{1}' AND cardinality(a) < 5 AND v = ANY (ARRAY['a', 'b']) AND i = ANY ('{1,2}')),
  CONSTRAINT c17 CHECK (v || t || i || 'a' <> (i + 1)::text AND (i + 1)::bigint > 0 AND (i > 0) = ok AND m > 'sad' AND checks."Odd Name" > 0),
  CONSTRAINT c18 CHECK ((i, b) < (1, 2) OR (i, v) = (1, 'a')),
  CONSTRAINT c19 CHECK (ok),
  CONSTRAINT c20 CHECK (((v)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[]))));
SELECT conname, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'checks'::regclass ORDER BY 1;
--> conname name | pg_get_constraintdef text
--> c01 | CHECK (((n > (0)::numeric) AND (b > 0) AND (r > (0)::double precision) AND (f < (1.5)::double precision) AND ((i)::numeric < 2.5) AND (i < b)))
--> c02 | CHECK ((((v)::text = ANY ((ARRAY['a'::character varying, 'b'::character varying])::text[])) AND (t <> ALL (ARRAY['a'::text, 'b'::text])) AND (c = ANY (ARRAY['a'::bpchar, 'b'::bpchar])) AND ((v)::text = 'a'::text)))
--> c03 | CHECK (((b = ANY (ARRAY[(1)::bigint, (2)::bigint])) OR ((i = ANY (ARRAY[1, 2])) OR (i = b)) OR (n = ANY (ARRAY[(1)::numeric, 2.5])) OR (m = ANY (ARRAY['ok'::mood, 'sad'::mood]))))
--> c04 | CHECK ((((i >= 1) AND (i <= 10)) AND ((n < (1)::numeric) OR (n > (2)::numeric)) AND (((i >= 1) AND (i <= 2)) OR ((i >= 2) AND (i <= 1)))))
--> c05 | CHECK ((ok AND ((i > 0) AND (b > 0)) AND (ok OR (NOT ok)) AND (NOT ((i > 0) AND ok))))
--> c06 | CHECK (((ok AND (i > 0) AND ok) OR (NOT (NOT ok))))
--> c07 | CHECK (((((((i + 1) * 2) - (i - 1)) + ((i * 2) / (3 * i))) > (- i)) AND ((b % (2)::bigint) = 0) AND ((r * (2)::double precision) > ((n * (2)::numeric))::double precision)))
--> c08 | CHECK ((((v)::text ~~ 'a%'::text) AND (t !~~* 'b'::text) AND (c ~~ 'a_'::text) AND (t ~~ like_escape('a!%'::text, '!'::text))))
--> c09 | CHECK (((v IS NOT NULL) AND ((i + 1) IS NULL) AND (ok IS NOT TRUE) AND ((v)::text IS DISTINCT FROM t) AND (NOT (i IS DISTINCT FROM 1))))
--> c10 | 'CHECK (((\nCASE\n    WHEN ok THEN (i)::numeric\n    WHEN (i > 1) THEN n\n    ELSE NULL::numeric\nEND > (0)::numeric) AND\nCASE v\n    WHEN 'a'::text THEN true\n    ELSE false\nEND))'
--> c11 | CHECK (((char_length(TRIM(BOTH FROM v)) > 0) AND (length(c) = 2) AND ("left"(t, 1) <> lower((v)::text)) AND (TRIM(LEADING 'x'::text FROM t) <> btrim(t))))
--> c12 | CHECK (((SUBSTRING(t FROM 1 FOR 2) = "substring"((v)::text, 1)) AND (POSITION(('@'::text) IN (v)) > 1) AND (OVERLAY(t PLACING 'a'::text FROM 1) <> ''::text)))
--> c13 | CHECK ((((COALESCE(v, 'a'::character varying))::text <> ''::text) AND (NULLIF((v)::text, ''::text) = t) AND (GREATEST((i)::bigint, b, (1)::bigint) > 0) AND (round(n, 1) = (abs(i))::numeric)))
--> c14 | CHECK (((d < ts) AND (d > '2020-01-01'::date) AND (ts < (d + '1 day'::interval)) AND (EXTRACT(year FROM d) > (2000)::numeric) AND ((ts)::date = d)))
--> c15 | CHECK ((((j ->> 'a'::text) = 'b'::text) AND (j ? 'a'::text) AND (j @> '{"a": 1}'::jsonb) AND (((j -> 'n'::text))::integer > 0) AND (jsonb_typeof(j) = 'object'::text)))
--> c16 | CHECK (((a[1] > 0) AND (i = ANY (a)) AND (0 < ALL (a)) AND (a @> '{1}'::integer[]) AND (cardinality(a) < 5) AND ((v)::text = ANY (ARRAY['a'::text, 'b'::text])) AND (i = ANY ('{1,2}'::integer[]))))
--> c17 | 'CHECK (((((((v)::text || t) || i) || 'a'::text) <> ((i + 1))::text) AND (((i + 1))::bigint > 0) AND ((i > 0) = ok) AND (m > 'sad'::mood) AND (\"Odd Name\" > 0)))'
--> c18 | CHECK (((ROW(i, b) < ROW(1, 2)) OR ((i = 1) AND ((v)::text = 'a'::text))))
--> c19 | CHECK (ok)
--> c20 | CHECK (((v)::text = ANY (ARRAY[('a'::character varying)::text, ('b'::character varying)::text])))
SELECT conname, pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conrelid = 'checks'::regclass ORDER BY 1;
--> conname name | pg_get_constraintdef text
--> c01 | CHECK (n > 0::numeric AND b > 0 AND r > 0::double precision AND f < 1.5::double precision AND i::numeric < 2.5 AND i < b)
--> c02 | CHECK ((v::text = ANY (ARRAY['a'::character varying, 'b'::character varying]::text[])) AND (t <> ALL (ARRAY['a'::text, 'b'::text])) AND (c = ANY (ARRAY['a'::bpchar, 'b'::bpchar])) AND v::text = 'a'::text)
--> c03 | CHECK ((b = ANY (ARRAY[1::bigint, 2::bigint])) OR (i = ANY (ARRAY[1, 2])) OR i = b OR (n = ANY (ARRAY[1::numeric, 2.5])) OR (m = ANY (ARRAY['ok'::mood, 'sad'::mood])))
--> c04 | CHECK (i >= 1 AND i <= 10 AND (n < 1::numeric OR n > 2::numeric) AND (i >= 1 AND i <= 2 OR i >= 2 AND i <= 1))
--> c05 | CHECK (ok AND i > 0 AND b > 0 AND (ok OR NOT ok) AND NOT (i > 0 AND ok))
--> c06 | CHECK (ok AND i > 0 AND ok OR NOT (NOT ok))
--> c07 | CHECK (((i + 1) * 2 - (i - 1) + i * 2 / (3 * i)) > (- i) AND (b % 2::bigint) = 0 AND (r * 2::double precision) > (n * 2::numeric)::double precision)
--> c08 | CHECK (v::text ~~ 'a%'::text AND t !~~* 'b'::text AND c ~~ 'a_'::text AND t ~~ like_escape('a!%'::text, '!'::text))
--> c09 | CHECK (v IS NOT NULL AND (i + 1) IS NULL AND ok IS NOT TRUE AND v::text IS DISTINCT FROM t AND NOT i IS DISTINCT FROM 1)
--> c10 | 'CHECK (\nCASE\n    WHEN ok THEN i::numeric\n    WHEN i > 1 THEN n\n    ELSE NULL::numeric\nEND > 0::numeric AND\nCASE v\n    WHEN 'a'::text THEN true\n    ELSE false\nEND)'
--> c11 | CHECK (char_length(TRIM(BOTH FROM v)) > 0 AND length(c) = 2 AND "left"(t, 1) <> lower(v::text) AND TRIM(LEADING 'x'::text FROM t) <> btrim(t))
--> c12 | CHECK (SUBSTRING(t FROM 1 FOR 2) = "substring"(v::text, 1) AND POSITION(('@'::text) IN (v)) > 1 AND OVERLAY(t PLACING 'a'::text FROM 1) <> ''::text)
--> c13 | CHECK (COALESCE(v, 'a'::character varying)::text <> ''::text AND NULLIF(v::text, ''::text) = t AND GREATEST(i::bigint, b, 1::bigint) > 0 AND round(n, 1) = abs(i)::numeric)
--> c14 | CHECK (d < ts AND d > '2020-01-01'::date AND ts < (d + '1 day'::interval) AND EXTRACT(year FROM d) > 2000::numeric AND ts::date = d)
--> c15 | CHECK ((j ->> 'a'::text) = 'b'::text AND j ? 'a'::text AND j @> '{"a": 1}'::jsonb AND (j -> 'n'::text)::integer > 0 AND jsonb_typeof(j) = 'object'::text)
--> c16 | CHECK (a[1] > 0 AND (i = ANY (a)) AND (0 < ALL (a)) AND a @> '{1}'::integer[] AND cardinality(a) < 5 AND (v::text = ANY (ARRAY['a'::text, 'b'::text])) AND (i = ANY ('{1,2}'::integer[])))
--> c17 | 'CHECK ((((v::text || t) || i) || 'a'::text) <> ((i + 1)::text) AND (i + 1)::bigint > 0 AND (i > 0) = ok AND m > 'sad'::mood AND \"Odd Name\" > 0)'
--> c18 | CHECK (((ROW(i, b) < ROW(1, 2))) OR i = 1 AND v::text = 'a'::text)
--> c19 | CHECK (ok)
--> c20 | CHECK (v::text = ANY (ARRAY['a'::character varying::text, 'b'::character varying::text]))
-- Indexes.
CREATE INDEX i1 ON checks (lower(v) text_pattern_ops DESC, (i + 1), (j ->> 'a'), (v::int), coalesce(i, 0), lower(t)) WHERE m <> 'sad' AND v IS NOT NULL;
CREATE INDEX i2 ON checks (v varchar_pattern_ops, t text_ops NULLS FIRST) WHERE ok;
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 0, true), pg_get_indexdef(indexrelid, 2, false), pg_get_expr(indexprs, indrelid), indclass FROM pg_index WHERE indrelid = 'checks'::regclass;
--> pg_get_indexdef text | pg_get_indexdef text | pg_get_indexdef text | pg_get_expr text | indclass oidvector
--> CREATE INDEX i1 ON public.checks USING btree (lower((v)::text) text_pattern_ops DESC, ((i + 1)), ((j ->> 'a'::text)), ((v)::integer), COALESCE(i, 0), lower(t)) WHERE ((m <> 'sad'::mood) AND (v IS NOT NULL)) | CREATE INDEX i1 ON checks USING btree (lower(v::text) text_pattern_ops DESC, (i + 1), (j ->> 'a'::text), (v::integer), COALESCE(i, 0), lower(t)) WHERE m <> 'sad'::mood AND v IS NOT NULL | ((i + 1)) | lower((v)::text), (i + 1), (j ->> 'a'::text), (v)::integer, COALESCE(i, 0), lower(t) | 4217 1978 3126 1978 1978 3126
--> CREATE INDEX i2 ON public.checks USING btree (v varchar_pattern_ops, t NULLS FIRST) WHERE ok | CREATE INDEX i2 ON checks USING btree (v varchar_pattern_ops, t NULLS FIRST) WHERE ok | t | NULL | 4218 3126
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'i1'::regclass ORDER BY attnum;
--> attname name | format_type text
--> lower | text
--> expr | integer
--> expr1 | text
--> v | integer
--> coalesce | integer
--> lower1 | text
-- Renames, and another time zone.
SET TIME ZONE 'Asia/Tokyo';
CREATE TABLE renamed (a int, b int, date date, m mood DEFAULT 'ok'::mood CHECK (m IN ('ok', 'sad')), ms mood[] DEFAULT '{ok,happy}', n int DEFAULT nextval('numbers'), since timestamptz DEFAULT '2020-01-01', sum int GENERATED ALWAYS AS (a + 2 * 3) STORED, CHECK (a < b + (1 + 1) AND date > '2020-01-01'::date));
CREATE INDEX by_difference ON renamed ((a - b)) WHERE renamed.a > 1 + 1;
SET TIME ZONE 'UTC';
ALTER TABLE renamed RENAME a TO c;
ALTER TABLE renamed RENAME b TO a;
ALTER TABLE renamed RENAME date TO "Day";
ALTER TABLE renamed RENAME TO moved;
ALTER TYPE mood RENAME VALUE 'ok' TO 'so so';
ALTER TYPE mood RENAME TO "Feeling";
ALTER SEQUENCE numbers RENAME TO "Numbers";
SELECT column_name, column_default, generation_expression FROM information_schema.columns WHERE table_name = 'moved';
--> column_name name | column_default character varying | generation_expression character varying
--> Day | NULL | NULL
--> a | NULL | NULL
--> c | NULL | NULL
--> m | ''so so'::\"Feeling\"' | NULL
--> ms | ''{\"so so\",happy}'::\"Feeling\"[]' | NULL
--> n | nextval('"Numbers"'::regclass) | NULL
--> since | ''2019-12-31 15:00:00+00'::timestamp with time zone' | NULL
--> sum | NULL | (c + (2 * 3))
SET search_path = '';
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.moved'::regclass;
--> pg_get_constraintdef text
--> CHECK (((c < (a + (1 + 1))) AND ("Day" > '2020-01-01'::date)))
--> CHECK ((m = ANY (ARRAY['so so'::public."Feeling", 'sad'::public."Feeling"])))
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'public.moved'::regclass;
--> pg_get_expr text
--> ''2019-12-31 15:00:00+00'::timestamp with time zone'
--> ''so so'::public.\"Feeling\"'
--> ''{\"so so\",happy}'::public.\"Feeling\"[]'
--> (c + (2 * 3))
--> nextval('public."Numbers"'::regclass)
RESET search_path;
ALTER TABLE moved ALTER a TYPE numeric;
SELECT pg_get_indexdef('by_difference'::regclass), check_clause FROM information_schema.check_constraints WHERE constraint_name = 'renamed_check';
--> pg_get_indexdef text | check_clause character varying
--> CREATE INDEX by_difference ON public.moved USING btree ((((c)::numeric - a))) WHERE (c > (1 + 1)) | ((((c)::numeric < (a + ((1 + 1))::numeric)) AND ("Day" > '2020-01-01'::date)))
-- Foreign keys.
CREATE TABLE parents (id int PRIMARY KEY, a int, b int, UNIQUE (a, b));
CREATE TABLE children (id int REFERENCES parents ON DELETE CASCADE, x int, y int, CONSTRAINT pair FOREIGN KEY (y, x) REFERENCES parents (b, a) MATCH FULL ON UPDATE SET NULL DEFERRABLE INITIALLY DEFERRED);
SELECT conname, contype, conindid::regclass, confrelid::regclass, conkey, confkey, confupdtype, confdeltype, confmatchtype, condeferrable, condeferred, convalidated, pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'children'::regclass;
--> conname name | contype "char" | conindid regclass | confrelid regclass | conkey smallint[] | confkey smallint[] | confupdtype "char" | confdeltype "char" | confmatchtype "char" | condeferrable boolean | condeferred boolean | convalidated boolean | pg_get_constraintdef text
--> children_id_fkey | f | parents_pkey | parents | {1} | {1} | a | c | s | f | f | t | FOREIGN KEY (id) REFERENCES parents(id) ON DELETE CASCADE
--> pair | f | parents_a_b_key | parents | {3,2} | {3,2} | n | a | f | t | t | t | FOREIGN KEY (y, x) REFERENCES parents(b, a) MATCH FULL ON UPDATE SET NULL DEFERRABLE INITIALLY DEFERRED
SELECT relname, relhasindex, relhastriggers FROM pg_class WHERE relname LIKE 'children%' OR relname IN ('', 'parents');
--> relname name | relhasindex boolean | relhastriggers boolean
--> children | f | t
--> parents | t | t
SELECT constraint_name, unique_constraint_name, match_option, update_rule, delete_rule, is_deferrable, constraint_type FROM information_schema.referential_constraints JOIN information_schema.table_constraints USING (constraint_name);
--> constraint_name name | unique_constraint_name name | match_option character varying | update_rule character varying | delete_rule character varying | is_deferrable character varying(3) | constraint_type character varying
--> children_id_fkey | parents_pkey | NONE | NO ACTION | CASCADE | NO | FOREIGN KEY
--> pair | parents_a_b_key | FULL | SET NULL | NO ACTION | YES | FOREIGN KEY
SELECT constraint_name, column_name, ordinal_position, position_in_unique_constraint FROM information_schema.key_column_usage WHERE table_name = 'children';
--> constraint_name name | column_name name | ordinal_position integer | position_in_unique_constraint integer
--> children_id_fkey | id | 1 | 1
--> pair | x | 2 | 1
--> pair | y | 1 | 2
SELECT constraint_name, column_name FROM information_schema.constraint_column_usage WHERE table_name = 'parents';
--> constraint_name name | column_name name
--> children_id_fkey | id
--> pair | a
--> pair | b
--> parents_a_b_key | a
--> parents_a_b_key | b
--> parents_pkey | id
-- A default keeps its own type when the column gets another.
CREATE TABLE retyped (a varchar(5) DEFAULT 'x' CHECK (a <> ''), b int DEFAULT '5', s serial, t text DEFAULT 'x', at timestamp DEFAULT '2020-01-01', l varchar(3)[] DEFAULT ARRAY[]::varchar(3)[], i interval DEFAULT interval '1' day, n smallint DEFAULT - -1 CHECK (substr(t, n) <> ''));
ALTER TABLE retyped ALTER a TYPE text, ALTER b TYPE bigint, ALTER s TYPE bigint, ALTER t TYPE varchar(9), ALTER at TYPE timestamptz;
SELECT column_name, column_default FROM information_schema.columns WHERE table_name = 'retyped';
--> column_name name | column_default character varying
--> a | ''x'::character varying'
--> at | ''2020-01-01 00:00:00'::timestamp without time zone'
--> b | 5
--> i | ''1 day'::interval'
--> l | (ARRAY[]::character varying[])::character varying(3)[]
--> n | 1
--> s | nextval('retyped_s_seq'::regclass)
--> t | ''x'::text'
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'retyped'::regclass;
--> pg_get_constraintdef text
--> CHECK ((a <> ''::text))
--> CHECK ((substr((t)::text, (n)::integer) <> ''::text))
