-- P4: equal values have one key, and keep the form in which they were written.
CREATE TABLE prices (amount numeric PRIMARY KEY, cents numeric(10,2), ratio real, host inet, span interval, tags int[]);
CREATE INDEX ON prices (cents);
CREATE UNIQUE INDEX ON prices (span);
CREATE INDEX ON prices (host, ratio);
CREATE INDEX ON prices (tags);
INSERT INTO prices VALUES (1.50, 1.005, 0.1, '10.0.0.1', '1 day', '{1,2}'), (-10, -3, -2, '10.0.0.0/8', '1 mon', '{}'),
  (0.000000000001, 0, 0, '::1', '-1 hour', '{1,NULL}'), (1e60, 99999999.99, 'NaN', '9.0.0.0', NULL, '{1}'), (-9.99, NULL, NULL, NULL, NULL, NULL);
--> INSERT 0 5
INSERT INTO prices (amount) VALUES (1.5);
--> error 23505
INSERT INTO prices (amount, span) VALUES (2, '24 hours');
--> error 23505
INSERT INTO prices (amount, cents) VALUES (2, 1e8);
--> error 22003
SELECT * FROM prices ORDER BY amount;
--> amount numeric | cents numeric(10,2) | ratio real | host inet | span interval | tags integer[]
--> -10 | -3.00 | -2 | 10.0.0.0/8 | 1 mon | {}
--> -9.99 | NULL | NULL | NULL | NULL | NULL
--> 0.000000000001 | 0.00 | 0 | ::1 | -01:00:00 | {1,NULL}
--> 1.50 | 1.01 | 0.1 | 10.0.0.1 | 1 day | {1,2}
--> 1000000000000000000000000000000000000000000000000000000000000 | 99999999.99 | NaN | 9.0.0.0 | NULL | {1}
SELECT amount FROM prices WHERE amount = 1.500;
--> amount numeric
--> 1.50
SELECT amount FROM prices WHERE amount > -10 AND amount <= 1.5 ORDER BY amount DESC;
--> amount numeric
--> 1.50
--> 0.000000000001
--> -9.99
SELECT cents FROM prices WHERE cents > 1.005 ORDER BY cents;
--> cents numeric(10,2)
--> 1.01
--> 99999999.99
SELECT cents FROM prices WHERE cents + 0 < 1.015 AND cents <> 0 ORDER BY cents;
--> cents numeric(10,2)
--> -3.00
--> 1.01
SELECT cents FROM prices WHERE cents IN (1.01, 1.011, -3);
--> cents numeric(10,2)
--> -3.00
--> 1.01
SELECT host FROM prices WHERE host >= '10.0.0.0/8' ORDER BY host;
--> host inet
--> 10.0.0.0/8
--> 10.0.0.1
--> ::1
SELECT span FROM prices WHERE span = '30 days';
--> span interval
--> 1 mon
SELECT tags FROM prices WHERE tags > '{1}' ORDER BY tags;
--> tags integer[]
--> {1,2}
--> {1,NULL}
SELECT ratio FROM prices WHERE ratio = '0.1' OR ratio = 0.1;
--> ratio real
--> 0.1
SELECT p.amount FROM prices p JOIN (VALUES (1.5), (-10.000)) v (n) ON p.amount = v.n ORDER BY 1;
--> amount numeric
--> -10
--> 1.50
SELECT p.amount FROM prices p JOIN (VALUES (-3), (0)) v (n) ON p.cents = v.n ORDER BY 1;
--> amount numeric
--> -10
--> 0.000000000001
SELECT sum(cents * amount), avg(cents), min(host), max(span) FROM prices WHERE amount < 2;
--> sum numeric | avg numeric | min inet | max interval
--> 31.51500000000000 | -0.66333333333333333333 | 10.0.0.0/8 | 1 mon
UPDATE prices SET amount = 1.5000, span = '24 hours' WHERE amount = 1.5 RETURNING amount, span;
--> amount numeric | span interval
--> 1.5000 | 24:00:00
SELECT amount, span FROM prices WHERE span = '1 day';
--> amount numeric | span interval
--> 1.5000 | 24:00:00
DELETE FROM prices WHERE amount = 1e60;
--> DELETE 1
-- Assignment casts.
CREATE TABLE codes (id int PRIMARY KEY, short varchar(3), fixed char(4), at timestamptz);
CREATE INDEX ON codes (fixed);
INSERT INTO codes VALUES (1.5, 'abc  ', 'ab', NULL), (3, 12, 'ab  ', NULL), (4, 'abc', 'b', NULL);
--> INSERT 0 3
INSERT INTO codes (id, short) VALUES (5, 'abcd');
--> error 22001
INSERT INTO codes (id, at) VALUES (5, 1700000000);
--> error 42804
INSERT INTO codes (id) VALUES ('5'::text);
--> error 42804
UPDATE codes SET fixed = fixed || 'xyz';
--> error 22001
SELECT * FROM codes WHERE fixed = 'ab ' ORDER BY id;
--> id integer | short character varying(3) | fixed character(4) | at timestamp with time zone
--> 2 | abc | 'ab  ' | NULL
--> 3 | 12 | 'ab  ' | NULL
SELECT upper(short), fixed || '.', min(fixed)::text, count(*) FROM codes GROUP BY short, fixed ORDER BY short, fixed;
--> upper text | ?column? text | min text | count bigint
--> 12 | ab. | ab | 1
--> ABC | ab. | ab | 1
--> ABC | b. | b | 1
SELECT DISTINCT fixed, coalesce(fixed, fixed) AS same FROM codes ORDER BY fixed;
--> fixed character(4) | same character(4)
--> 'ab  ' | 'ab  '
--> 'b   ' | 'b   '
SELECT a.id FROM codes a WHERE a.id = 2.0 AND short IN (SELECT short || '' FROM codes);
--> id integer
--> 2
-- Rows that were stored with a scale are still read once the column has none.
ALTER TABLE prices ALTER cents TYPE numeric;
INSERT INTO prices (amount, cents) VALUES (7, 1.0100), (8, 0.12345);
--> INSERT 0 2
SELECT amount, cents FROM prices WHERE cents > 0 ORDER BY cents, amount;
--> amount numeric | cents numeric
--> 8 | 0.12345
--> 1.5000 | 1.01
--> 7 | 1.0100
SELECT amount, cents FROM prices WHERE cents + 0 = 1.01 ORDER BY amount;
--> amount numeric | cents numeric
--> 1.5000 | 1.01
--> 7 | 1.0100

-- A default is converted as it was written, not as it was rounded.
CREATE TABLE rounded (a int DEFAULT 1.6, b real DEFAULT 0.1, c real DEFAULT '0.1', d numeric(3, 1) DEFAULT 1 / 8.0, e int DEFAULT 1.6);
ALTER TABLE rounded ALTER a TYPE numeric, ALTER b TYPE float8, ALTER c TYPE float8, ALTER d TYPE numeric(5, 3), ALTER e TYPE bigint;
INSERT INTO rounded DEFAULT VALUES RETURNING *;
--> a numeric | b double precision | c double precision | d numeric(5,3) | e bigint
--> 1.6 | 0.1 | 0.10000000149011612 | 0.125 | 2

-- Quoted defaults and those of other types are not rounded either, except for an interval.
CREATE TABLE rounded_text (a numeric(4, 1) DEFAULT '1.26', b timestamp(0) DEFAULT '2020-01-01 00:00:00.6', c timestamptz(0) DEFAULT '2020-01-01 00:00:00.6+00', d date DEFAULT timestamp '2020-01-01 10:00', e date DEFAULT '2020-01-01 10:00', f int[] DEFAULT ARRAY[1.6], g interval(0) DEFAULT '1.6 s', h char(3) DEFAULT 'ab', i bit(2) DEFAULT '10');
ALTER TABLE rounded_text ALTER a TYPE numeric(6, 3), ALTER b TYPE timestamp(3), ALTER c TYPE timestamptz, ALTER d TYPE timestamp, ALTER e TYPE timestamp, ALTER f TYPE numeric[], ALTER g TYPE interval, ALTER h TYPE char(4), ALTER i TYPE varbit;
INSERT INTO rounded_text DEFAULT VALUES RETURNING *;
--> a numeric(6,3) | b timestamp(3) without time zone | c timestamp with time zone | d timestamp without time zone | e timestamp without time zone | f numeric[] | g interval | h character(4) | i bit varying
--> 1.260 | 2020-01-01 00:00:00.6 | 2020-01-01 00:00:00.6+00 | 2020-01-01 10:00:00 | 2020-01-01 00:00:00 | {1.6} | 00:00:02 | 'ab  ' | 10
SELECT split_part(pg_get_expr(adbin, adrelid), '::', 1) FROM pg_attrdef WHERE adrelid = 'rounded_text'::regclass ORDER BY adnum;
--> split_part text
--> 1.26
--> ''2020-01-01 00:00:00.6''
--> ''2020-01-01 00:00:00.6+00''
--> ''2020-01-01 10:00:00''
--> ''2020-01-01''
--> ARRAY[1.6]
--> ''00:00:02''
--> ''ab''
--> ''10''
