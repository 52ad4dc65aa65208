-- pg_type, as drivers read it.
SELECT oid, typname, typlen, typtype, typcategory, typelem, typarray, typdelim, typbyval, typcollation, typispreferred FROM pg_type WHERE typname IN ('bool', 'name', 'int4', '_int4', 'varchar', 'numeric', 'timestamptz', 'jsonb', '_text', 'int2vector', 'void');
--> oid oid | typname name | typlen smallint | typtype "char" | typcategory "char" | typelem oid | typarray oid | typdelim "char" | typbyval boolean | typcollation oid | typispreferred boolean
--> 1007 | _int4 | -1 | b | A | 23 | 0 | , | f | 0 | f
--> 1009 | _text | -1 | b | A | 25 | 0 | , | f | 100 | f
--> 1043 | varchar | -1 | b | S | 0 | 1015 | , | f | 100 | f
--> 1184 | timestamptz | 8 | b | D | 0 | 1185 | , | t | 0 | t
--> 16 | bool | 1 | b | B | 0 | 1000 | , | t | 0 | t
--> 1700 | numeric | -1 | b | N | 0 | 1231 | , | f | 0 | f
--> 19 | name | 64 | b | S | 18 | 1003 | , | f | 950 | f
--> 22 | int2vector | -1 | b | A | 21 | 1006 | , | f | 0 | f
--> 2278 | void | 4 | p | P | 0 | 0 | , | t | 0 | f
--> 23 | int4 | 4 | b | N | 0 | 1007 | , | t | 0 | f
--> 3802 | jsonb | -1 | b | U | 0 | 3807 | , | f | 0 | f
SELECT b.oid, b.typarray FROM pg_catalog.pg_type a LEFT JOIN pg_catalog.pg_type b ON b.oid = a.typelem WHERE a.typcategory = 'A' AND b.oid < 24 GROUP BY b.oid, b.typarray ORDER BY b.oid;
--> oid oid | typarray oid
--> 16 | 1000
--> 17 | 1001
--> 18 | 1002
--> 19 | 1003
--> 20 | 1016
--> 21 | 1005
--> 22 | 1006
--> 23 | 1007
SELECT typinput = 'pg_catalog.array_in'::regproc AS is_array, typtype, typname FROM pg_type WHERE oid IN (23, 1007);
--> is_array boolean | typtype "char" | typname name
--> f | b | int4
--> t | b | _int4
SELECT format_type(1043, 14), format_type(1042, -1), format_type(1042, NULL), format_type(1700, 655366), format_type(1184, 3), format_type(1015, 14), format_type(0, NULL), format_type(99, NULL);
--> format_type text | format_type text | format_type text | format_type text | format_type text | format_type text | format_type text | format_type text
--> character varying(10) | bpchar | character | numeric(10,2) | timestamp(3) with time zone | character varying(10)[] | - | ???
-- Names and OIDs.
SELECT 'int4'::regtype, 'varchar(3)[]'::regtype::oid, 1114::regtype::text, to_regtype('missing'), 'pg_class'::regclass::oid, 0::regclass, 7::regclass;
--> regtype regtype | oid oid | text text | to_regtype regtype | oid oid | regclass regclass | regclass regclass
--> integer | 1015 | timestamp without time zone | NULL | 1259 | - | 7
SELECT '{int,text}'::regtype[], 'pg_catalog'::regnamespace::oid, to_regclass('missing'), to_regnamespace('missing');
--> regtype regtype[] | oid oid | to_regclass regclass | to_regnamespace regnamespace
--> {integer,text} | 11 | NULL | NULL
SELECT 'missing'::regclass;
--> error 42P01
SELECT 'missing'::regtype;
--> error 42704
SELECT 'missing'::regnamespace;
--> error 3F000
CREATE SCHEMA shop;
CREATE TABLE shop."Items" (id integer PRIMARY KEY, name varchar(20) NOT NULL DEFAULT 'none', price numeric(10,2) DEFAULT 0 CHECK (price >= 0 AND price < id * 100), tags text[], added timestamptz(3) DEFAULT now());
SELECT 'shop."Items"'::regclass, 'shop."Items_pkey"'::regclass::text, pg_table_is_visible('shop."Items"'::regclass);
--> regclass regclass | text text | pg_table_is_visible boolean
--> shop."Items" | shop."Items_pkey" | f
SET search_path = shop;
SELECT '"Items"'::regclass, pg_table_is_visible('"Items"'::regclass), pg_table_is_visible(1);
--> regclass regclass | pg_table_is_visible boolean | pg_table_is_visible boolean
--> "Items" | t | NULL
SELECT attnum, attname, format_type(atttypid, atttypmod), attnotnull, atthasdef, pg_get_expr(adbin, adrelid) FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid = '"Items"'::regclass AND attnum > 0 ORDER BY 1;
--> attnum smallint | attname name | format_type text | attnotnull boolean | atthasdef boolean | pg_get_expr text
--> 1 | id | integer | t | f | NULL
--> 2 | name | character varying(20) | t | t | ''none'::character varying'
--> 3 | price | numeric(10,2) | f | t | 0
--> 4 | tags | text[] | f | f | NULL
--> 5 | added | timestamp(3) with time zone | f | t | now()
SELECT table_schema, column_name, ordinal_position, data_type, udt_name, is_nullable, column_default, character_maximum_length, numeric_precision, numeric_scale, datetime_precision FROM information_schema.columns WHERE table_name = 'Items';
--> table_schema name | column_name name | ordinal_position integer | data_type character varying | udt_name name | is_nullable character varying(3) | column_default character varying | character_maximum_length integer | numeric_precision integer | numeric_scale integer | datetime_precision integer
--> shop | added | 5 | timestamp with time zone | timestamptz | YES | now() | NULL | NULL | NULL | 3
--> shop | id | 1 | integer | int4 | NO | NULL | NULL | 32 | 0 | NULL
--> shop | name | 2 | character varying | varchar | NO | ''none'::character varying' | 20 | NULL | NULL | NULL
--> shop | price | 3 | numeric | numeric | YES | 0 | NULL | 10 | 2 | NULL
--> shop | tags | 4 | ARRAY | _text | YES | NULL | NULL | NULL | NULL | NULL
SELECT table_catalog, table_schema, table_name, table_type FROM information_schema.tables WHERE table_schema = 'shop';
--> table_catalog name | table_schema name | table_name name | table_type character varying
--> kvorum | shop | Items | BASE TABLE
SELECT schemaname, tablename, hasindexes FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema');
--> schemaname name | tablename name | hasindexes boolean
--> shop | Items | t
-- The query of pgbench.
SELECT o.n, p.partstrat, pg_catalog.count(i.inhparent) FROM pg_catalog.pg_class AS c JOIN pg_catalog.pg_namespace AS n ON (n.oid = c.relnamespace) CROSS JOIN LATERAL (SELECT pg_catalog.array_position(pg_catalog.current_schemas(true), n.nspname)) AS o(n) LEFT JOIN pg_catalog.pg_partitioned_table AS p ON (p.partrelid = c.oid) LEFT JOIN pg_catalog.pg_inherits AS i ON (c.oid = i.inhparent) WHERE c.relname = 'Items' AND o.n IS NOT NULL GROUP BY 1, 2 ORDER BY 1 ASC LIMIT 1;
--> n integer | partstrat "char" | count bigint
--> 2 | NULL | 0
-- Indexes, constraints, sequences, enums and comments.
CREATE TYPE mood AS ENUM ('sad', 'happy');
CREATE TABLE people (id serial PRIMARY KEY, n bigint GENERATED ALWAYS AS IDENTITY, email varchar(50) UNIQUE CHECK (email <> '' AND email LIKE '%@%'), moods mood[], mood mood DEFAULT 'sad', twice integer GENERATED ALWAYS AS (id * 2) STORED, gone boolean DEFAULT false, CONSTRAINT known CHECK (id IN (1, 2) OR gone IS NOT NULL));
CREATE UNIQUE INDEX by_email ON people (lower(email), id DESC) WHERE NOT gone;
CREATE INDEX covering ON people (n NULLS FIRST) INCLUDE (email);
CREATE INDEX hashed ON people USING hash (n);
CREATE VIEW emails AS SELECT email FROM people;
COMMENT ON TABLE people IS 'Everyone';
COMMENT ON COLUMN people.email IS 'Unique';
SELECT relname, relkind, relhasindex, relchecks FROM pg_class WHERE relnamespace = 'shop'::regnamespace;
--> relname name | relkind "char" | relhasindex boolean | relchecks smallint
--> Items | r | t | 1
--> Items_pkey | i | f | 0
--> by_email | i | f | 0
--> covering | i | f | 0
--> emails | v | f | 0
--> hashed | i | f | 0
--> people | r | t | 2
--> people_email_key | i | f | 0
--> people_id_seq | S | f | 0
--> people_n_seq | S | f | 0
--> people_pkey | i | f | 0
SELECT attname, format_type(atttypid, atttypmod), attidentity, attgenerated, pg_get_expr(adbin, adrelid), col_description(attrelid, attnum) FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum WHERE attrelid = 'people'::regclass AND attnum > 0;
--> attname name | format_type text | attidentity "char" | attgenerated "char" | pg_get_expr text | col_description text
--> email | character varying(50) | '' | '' | NULL | Unique
--> gone | boolean | '' | '' | false | NULL
--> id | integer | '' | '' | nextval('people_id_seq'::regclass) | NULL
--> mood | mood | '' | '' | ''sad'::mood' | NULL
--> moods | mood[] | '' | '' | NULL | NULL
--> n | bigint | a | '' | NULL | NULL
--> twice | integer | '' | s | (id * 2) | NULL
SELECT pg_get_indexdef(indexrelid), pg_get_indexdef(indexrelid, 1, true), indkey, indkey[0], indoption, indnkeyatts, indisprimary, pg_get_expr(indpred, indrelid) FROM pg_index WHERE indrelid = 'people'::regclass;
--> pg_get_indexdef text | pg_get_indexdef text | indkey int2vector | indkey smallint | indoption int2vector | indnkeyatts smallint | indisprimary boolean | pg_get_expr text
--> CREATE INDEX covering ON shop.people USING btree (n NULLS FIRST) INCLUDE (email) | n | 2 3 | 2 | 2 | 1 | f | NULL
--> CREATE INDEX hashed ON shop.people USING hash (n) | n | 2 | 2 | 0 | 1 | f | NULL
--> CREATE UNIQUE INDEX by_email ON shop.people USING btree (lower((email)::text), id DESC) WHERE (NOT gone) | lower(email::text) | 0 1 | 0 | 0 3 | 2 | f | (NOT gone)
--> CREATE UNIQUE INDEX people_email_key ON shop.people USING btree (email) | email | 3 | 3 | 0 | 1 | f | NULL
--> CREATE UNIQUE INDEX people_pkey ON shop.people USING btree (id) | id | 1 | 1 | 0 | 1 | t | NULL
SELECT conname, contype, conkey, pg_get_constraintdef(oid), pg_get_constraintdef(oid, true) FROM pg_constraint WHERE conrelid = 'people'::regclass;
--> conname name | contype "char" | conkey smallint[] | pg_get_constraintdef text | pg_get_constraintdef text
--> known | c | {1,7} | CHECK (((id = ANY (ARRAY[1, 2])) OR (gone IS NOT NULL))) | CHECK ((id = ANY (ARRAY[1, 2])) OR gone IS NOT NULL)
--> people_email_check | c | {3} | CHECK ((((email)::text <> ''::text) AND ((email)::text ~~ '%@%'::text))) | CHECK (email::text <> ''::text AND email::text ~~ '%@%'::text)
--> people_email_key | u | {3} | UNIQUE (email) | UNIQUE (email)
--> people_pkey | p | {1} | PRIMARY KEY (id) | PRIMARY KEY (id)
SELECT constraint_name, column_name, ordinal_position FROM information_schema.key_column_usage WHERE table_name = 'people';
--> constraint_name name | column_name name | ordinal_position integer
--> people_email_key | email | 1
--> people_pkey | id | 1
SELECT sequence_name, data_type, start_value, maximum_value FROM information_schema.sequences;
--> sequence_name name | data_type character varying | start_value character varying | maximum_value character varying
--> people_id_seq | integer | 1 | 2147483647
SELECT objid::regclass, refobjsubid, deptype, seqtypid::regtype FROM pg_depend JOIN pg_sequence ON seqrelid = objid WHERE refobjid = 'people'::regclass;
--> objid regclass | refobjsubid integer | deptype "char" | seqtypid regtype
--> people_id_seq | 1 | a | integer
--> people_n_seq | 2 | i | bigint
SELECT typname, typtype, typarray::regtype, enumlabel, enumsortorder FROM pg_type t JOIN pg_enum ON enumtypid = t.oid;
--> typname name | typtype "char" | typarray regtype | enumlabel name | enumsortorder real
--> mood | e | mood[] | happy | 2
--> mood | e | mood[] | sad | 1
SELECT obj_description('people'::regclass, 'pg_class'), obj_description('people'::regclass, 'pg_type'), pg_typeof(moods) FROM (SELECT NULL::mood[] AS moods) AS s;
--> obj_description text | obj_description text | pg_typeof regtype
--> Everyone | NULL | mood[]
SELECT rolname, rolsuper FROM pg_roles WHERE rolname = current_user;
--> rolname name | rolsuper boolean
--> root | t
SELECT setting FROM pg_settings WHERE name = 'search_path';
--> setting text
--> shop
