-- Hash partitions. Each row must be in the partition that PostgreSQL chooses, or dumps would not restore.
CREATE TABLE blob (id bigint, n int) PARTITION BY HASH (id);
CREATE TABLE blob0 PARTITION OF blob FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE blob1 PARTITION OF blob FOR VALUES WITH (REMAINDER 1, MODULUS 4);
INSERT INTO blob SELECT generate_series(1, 20);
--> error 23514
CREATE TABLE other PARTITION OF blob FOR VALUES WITH (MODULUS 3, REMAINDER 0);
--> error 42P17
CREATE TABLE other PARTITION OF blob FOR VALUES WITH (MODULUS 8, REMAINDER 6);
--> error 42P17
CREATE TABLE other PARTITION OF blob FOR VALUES WITH (MODULUS 1, REMAINDER 0);
--> error 42P17
CREATE TABLE other PARTITION OF blob FOR VALUES WITH (MODULUS 4, REMAINDER 4);
--> error 42P16
CREATE TABLE other PARTITION OF blob FOR VALUES WITH (MODULUS 0, REMAINDER 0);
--> error 42P16
CREATE TABLE other PARTITION OF blob FOR VALUES IN (1);
--> error 42P16
CREATE TABLE other PARTITION OF blob DEFAULT;
--> error 42P16
CREATE TABLE blob3 (n int, id bigint);
INSERT INTO blob3 (id) VALUES (1);
--> INSERT 0 1
ALTER TABLE blob ATTACH PARTITION blob3 FOR VALUES WITH (MODULUS 4, REMAINDER 3);
--> error 23514
DELETE FROM blob3;
--> DELETE 1
ALTER TABLE blob ATTACH PARTITION blob3 FOR VALUES WITH (MODULUS 4, REMAINDER 3);
INSERT INTO blob SELECT generate_series(1, 20) UNION ALL VALUES (NULL::int);
--> INSERT 0 21
SELECT tableoid::regclass, array_agg(id ORDER BY id) FROM blob GROUP BY 1;
--> tableoid regclass | array_agg bigint[]
--> blob0 | {1,2,12,13,14,16,17,18,NULL}
--> blob1 | {3,5,8,9,11,19,20}
--> blob3 | {4,6,7,10,15}
INSERT INTO blob1 VALUES (1);
--> error 23514
INSERT INTO blob0 VALUES (1), (NULL);
--> INSERT 0 2
SELECT id FROM blob WHERE id = 2;
--> id bigint
--> 2
SELECT id FROM blob WHERE id IN (3, 4, 5) OR id IS NULL;
--> id bigint
--> 3
--> 4
--> 5
--> NULL
--> NULL
SELECT id FROM blob WHERE id = ANY ('{6, 7}'::smallint[]);
--> id bigint
--> 6
--> 7
SELECT id FROM blob WHERE id = 8.0;
--> id bigint
--> 8
SELECT id FROM blob WHERE id IS NULL;
--> id bigint
--> NULL
--> NULL
SELECT id FROM blob WHERE id BETWEEN 9 AND 12 ORDER BY id;
--> id bigint
--> 9
--> 10
--> 11
--> 12
SELECT count(*) FROM generate_series(1, 30) g JOIN blob ON id = g;
--> count bigint
--> 21
SELECT relname, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid), regexp_replace(pg_get_partition_constraintdef(oid), '\d+', '') FROM pg_class WHERE relname LIKE 'blob%';
--> relname name | pg_get_expr text | pg_get_partkeydef text | regexp_replace text
--> blob | NULL | HASH (id) | NULL
--> blob0 | FOR VALUES WITH (modulus 2, remainder 0) | NULL | satisfies_hash_partition(''::oid, 2, 0, id)
--> blob1 | FOR VALUES WITH (modulus 4, remainder 1) | NULL | satisfies_hash_partition(''::oid, 4, 1, id)
--> blob3 | FOR VALUES WITH (modulus 4, remainder 3) | NULL | satisfies_hash_partition(''::oid, 4, 3, id)
SELECT partstrat, partnatts, partdefid, (SELECT opcname FROM pg_opclass WHERE oid = partclass[0]) FROM pg_partitioned_table;
--> partstrat "char" | partnatts smallint | partdefid oid | opcname name
--> h | 1 | 0 | int8_ops

-- The remainders of each type, modulo 8.
CREATE FUNCTION remainders(type text, keys text, query text) RETURNS text LANGUAGE plpgsql AS $$ DECLARE found text; BEGIN
  EXECUTE format('CREATE TABLE h (at serial, a %s, b int DEFAULT 5) PARTITION BY HASH (%s)', type, keys); --
  FOR r IN 0..7 LOOP EXECUTE format('CREATE TABLE h%s PARTITION OF h FOR VALUES WITH (MODULUS 8, REMAINDER %s)', r, r); END LOOP; --
  EXECUTE format('INSERT INTO h (a) SELECT v::%s FROM unnest(%L::text[]) v', type, query); --
  EXECUTE 'SELECT string_agg(right(tableoid::regclass::text, 1), '''' ORDER BY at) FROM h' INTO found; --
  DROP TABLE h; RETURN found; END $$;
SELECT remainders('smallint', 'a', '{0, 1, -1, 32767, -32768}');
--> remainders text
--> 00565
SELECT remainders('bigint', 'a', '{0, -1, 2147483648, -2147483649, 9223372036854775807, -9223372036854775808, 123456789012345}');
--> remainders text
--> 0567676
SELECT remainders('text', 'a', '{"", a, "a ", ärger, "twelve bytes", "a text of more than twenty-four bytes"}');
--> remainders text
--> 661265
SELECT remainders('char(4)', 'a', '{"", a, ab, abc, abcd}');
--> remainders text
--> 66051
SELECT remainders('varchar(9)', 'b, a', '{NULL, a, b, c, d, e}');
--> remainders text
--> 511116
SELECT remainders('uuid', 'a, b', '{NULL, 00000000-0000-0000-0000-000000000000, a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11, ffffffff-9c0b-4ef8-bb6d-6bb9bd380a12}');
--> remainders text
--> 5104
SELECT remainders('boolean', 'a', '{t, f}'), remainders('bytea', 'a', '{"", abc, "thirteen byte"}');
--> remainders text | remainders text
--> 00 | 656
SELECT remainders('date', 'a', '{1969-12-31, 2000-01-01, 2026-02-03, infinity, -infinity}'), remainders('time', 'a', '{00:00, 01:02:03.5, 23:59}');
--> remainders text | remainders text
--> 30676 | 030
SELECT remainders('timestamptz', 'a', '{"1969-12-31 12:00", "2000-01-01", "2026-02-03 04:05:06.789", infinity, -infinity}');
--> remainders text
--> 50467
SELECT remainders('numeric', 'a', '{0, 0.00, 1, 1.000, -1, 10000, 12345.678, 0.0001, 0.00001, 100000000, 99999999999999999999.5}');
--> remainders text
--> 77111234073
SELECT remainders('real', 'a', '{0, -0, 1.1, NaN, -Infinity}'), remainders('float8', 'a', '{1.1, 1e300, NaN}');
--> remainders text | remainders text
--> 00206 | 220
CREATE TYPE mood AS ENUM ('sad');
CREATE TABLE moods (m mood) PARTITION BY HASH (m);
--> refused
