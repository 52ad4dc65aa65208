-- NaN and infinity in numeric (F48).
CREATE TABLE v (id int PRIMARY KEY, n numeric);
INSERT INTO v VALUES (1, '-Infinity'), (2, -2.5), (3, 0), (4, 1), (5, '+inf'), (6, ' nan '), (7, NULL);
--> INSERT 0 7
SELECT 'infinit'::numeric;
--> error 22P02
SELECT '-NaN'::numeric;
--> error 22P02
SELECT n FROM v ORDER BY n DESC;
--> n numeric
--> NULL
--> NaN
--> Infinity
--> 1
--> 0
--> -2.5
--> -Infinity
SELECT a.n, b.n, a.n + b.n, a.n - b.n, a.n * b.n, a.n < b.n, a.n = b.n, gcd(a.n, b.n), lcm(a.n, b.n)
FROM v a, v b WHERE a.id IN (1, 5, 6) AND b.id < 7 ORDER BY a.id, b.id;
--> n numeric | n numeric | ?column? numeric | ?column? numeric | ?column? numeric | ?column? boolean | ?column? boolean | gcd numeric | lcm numeric
--> -Infinity | -Infinity | -Infinity | NaN | Infinity | f | t | NaN | NaN
--> -Infinity | -2.5 | -Infinity | -Infinity | Infinity | t | f | NaN | NaN
--> -Infinity | 0 | -Infinity | -Infinity | NaN | t | f | NaN | NaN
--> -Infinity | 1 | -Infinity | -Infinity | -Infinity | t | f | NaN | NaN
--> -Infinity | Infinity | NaN | -Infinity | -Infinity | t | f | NaN | NaN
--> -Infinity | NaN | NaN | NaN | NaN | t | f | NaN | NaN
--> Infinity | -Infinity | NaN | Infinity | -Infinity | f | f | NaN | NaN
--> Infinity | -2.5 | Infinity | Infinity | -Infinity | f | f | NaN | NaN
--> Infinity | 0 | Infinity | Infinity | NaN | f | f | NaN | NaN
--> Infinity | 1 | Infinity | Infinity | Infinity | f | f | NaN | NaN
--> Infinity | Infinity | Infinity | NaN | Infinity | f | t | NaN | NaN
--> Infinity | NaN | NaN | NaN | NaN | t | f | NaN | NaN
--> NaN | -Infinity | NaN | NaN | NaN | f | f | NaN | NaN
--> NaN | -2.5 | NaN | NaN | NaN | f | f | NaN | NaN
--> NaN | 0 | NaN | NaN | NaN | f | f | NaN | NaN
--> NaN | 1 | NaN | NaN | NaN | f | f | NaN | NaN
--> NaN | Infinity | NaN | NaN | NaN | f | f | NaN | NaN
--> NaN | NaN | NaN | NaN | NaN | f | t | NaN | NaN
SELECT a.n, b.n, a.n / b.n, a.n % b.n, div(a.n, b.n) FROM v a, v b
WHERE (a.id IN (1, 5, 6) OR b.id IN (1, 5, 6)) AND b.id NOT IN (3, 7) AND a.id < 7 ORDER BY a.id, b.id;
--> n numeric | n numeric | ?column? numeric | ?column? numeric | div numeric
--> -Infinity | -Infinity | NaN | NaN | NaN
--> -Infinity | -2.5 | Infinity | NaN | Infinity
--> -Infinity | 1 | -Infinity | NaN | -Infinity
--> -Infinity | Infinity | NaN | NaN | NaN
--> -Infinity | NaN | NaN | NaN | NaN
--> -2.5 | -Infinity | 0 | -2.5 | 0
--> -2.5 | Infinity | 0 | -2.5 | 0
--> -2.5 | NaN | NaN | NaN | NaN
--> 0 | -Infinity | 0 | 0 | 0
--> 0 | Infinity | 0 | 0 | 0
--> 0 | NaN | NaN | NaN | NaN
--> 1 | -Infinity | 0 | 1 | 0
--> 1 | Infinity | 0 | 1 | 0
--> 1 | NaN | NaN | NaN | NaN
--> Infinity | -Infinity | NaN | NaN | NaN
--> Infinity | -2.5 | -Infinity | NaN | -Infinity
--> Infinity | 1 | Infinity | NaN | Infinity
--> Infinity | Infinity | NaN | NaN | NaN
--> Infinity | NaN | NaN | NaN | NaN
--> NaN | -Infinity | NaN | NaN | NaN
--> NaN | -2.5 | NaN | NaN | NaN
--> NaN | 1 | NaN | NaN | NaN
--> NaN | Infinity | NaN | NaN | NaN
--> NaN | NaN | NaN | NaN | NaN
SELECT 'NaN'::numeric / 0, 'NaN'::numeric % 0, div('NaN', 0);
--> ?column? numeric | ?column? numeric | div numeric
--> NaN | NaN | NaN
SELECT 'inf'::numeric / 0;
--> error 22012
SELECT 'inf'::numeric % 0;
--> error 22012
SELECT n, -n, abs(n), sign(n), ceil(n), floor(n), round(n, 2), trunc(n, -1), scale(n), min_scale(n), trim_scale(n), exp(n)
FROM v WHERE id IN (1, 5, 6) ORDER BY id;
--> n numeric | ?column? numeric | abs numeric | sign numeric | ceil numeric | floor numeric | round numeric | trunc numeric | scale integer | min_scale integer | trim_scale numeric | exp numeric
--> -Infinity | Infinity | Infinity | -1 | -Infinity | -Infinity | -Infinity | -Infinity | NULL | NULL | -Infinity | 0
--> Infinity | -Infinity | Infinity | 1 | Infinity | Infinity | Infinity | Infinity | NULL | NULL | Infinity | Infinity
--> NaN | NaN | NaN | NaN | NaN | NaN | NaN | NaN | NULL | NULL | NaN | NaN
SELECT sqrt(n), ln(n), log(n), log(2, n), log(n, 2), log(n, n), log(0.5, n), log(1, n) FROM v WHERE id IN (5, 6) ORDER BY id;
--> sqrt numeric | ln numeric | log numeric | log numeric | log numeric | log numeric | log numeric | log numeric
--> Infinity | Infinity | Infinity | Infinity | 0 | NaN | Infinity | Infinity
--> NaN | NaN | NaN | NaN | NaN | NaN | NaN | NaN
SELECT log('NaN', -1), log(-1, 'NaN');
--> log numeric | log numeric
--> NaN | NaN
SELECT sqrt('-inf'::numeric);
--> error 2201F
SELECT ln('-inf'::numeric);
--> error 2201E
SELECT log(0, 'inf'::numeric);
--> error 2201E
SELECT b, string_agg(power(b, e)::text, ' ' ORDER BY e) FROM unnest('{-inf,inf,nan}'::numeric[]) b,
  unnest('{-inf,-3,0,2.0,3,inf,nan}'::numeric[]) e GROUP BY b ORDER BY b;
--> b numeric | string_agg text
--> -Infinity | 0 0 1 Infinity -Infinity Infinity NaN
--> Infinity | 0 0 1 Infinity Infinity Infinity NaN
--> NaN | NaN NaN 1 NaN NaN NaN NaN
SELECT b, b ^ 'inf', b ^ '-inf', b ^ 'nan' FROM unnest('{-2,-1,-0.5,0.5,1.0,2}'::numeric[]) b ORDER BY b;
--> b numeric | ?column? numeric | ?column? numeric | ?column? numeric
--> -2 | Infinity | 0 | NaN
--> -1 | 1 | 1 | NaN
--> -0.5 | 0 | Infinity | NaN
--> 0.5 | 0 | Infinity | NaN
--> 1.0 | 1 | 1 | 1
--> 2 | Infinity | 0 | NaN
SELECT 0.0 ^ 'inf';
--> ?column? numeric
--> 0
SELECT 0.0 ^ '-inf';
--> error 2201F
SELECT '-inf'::numeric ^ 0.5;
--> error 2201F
SELECT width_bucket(n, 0, 10, 5), width_bucket(n, 10, 0, 5) FROM v WHERE id IN (1, 5) ORDER BY id;
--> width_bucket integer | width_bucket integer
--> 0 | 6
--> 6 | 0
SELECT width_bucket('nan'::numeric, 0, 10, 5);
--> error 2201G
SELECT width_bucket(1.0, 0, 'inf', 5);
--> error 2201G
SELECT generate_series(1, 'inf'::numeric);
--> error 22023
SELECT generate_series(1, 2, 'nan'::numeric);
--> error 22023

-- Casts.
SELECT n::float8, n::float4, n::text, n::float8::numeric, n::float4::numeric, to_json(n), to_jsonb(ARRAY[n]), pg_size_pretty(n)
FROM v WHERE id IN (1, 5, 6) ORDER BY id;
--> n double precision | n real | n text | n numeric | n numeric | to_json json | to_jsonb jsonb | pg_size_pretty text
--> -Infinity | -Infinity | -Infinity | -Infinity | -Infinity | "-Infinity" | ["-Infinity"] | -Infinity PB
--> Infinity | Infinity | Infinity | Infinity | Infinity | "Infinity" | ["Infinity"] | Infinity PB
--> NaN | NaN | NaN | NaN | NaN | "NaN" | ["NaN"] | NaN PB
SELECT 'nan'::numeric::int;
--> error 0A000
SELECT 'inf'::numeric::bigint;
--> error 0A000
SELECT 'nan'::numeric(5, 2), 'nan'::numeric(5, -2), '{nan,1}'::numeric(3, 1)[];
--> numeric numeric(5,2) | numeric numeric(5,-2) | numeric numeric(3,1)[]
--> NaN | NaN | {NaN,1.0}
SELECT 'inf'::numeric(1000, 0);
--> error 22003
SELECT '0/1'::pg_lsn + 'nan'::numeric;
--> error 0A000
SELECT f, to_char('nan'::numeric, f), to_char('inf'::numeric, f), to_char('-inf'::numeric, f)
FROM unnest('{99,999,9999.99,FM9999999999.99,0000000000,S99999999.9,99999999MI,99999999PR,999G999G999D00}'::text[]) f;
--> f text | to_char text | to_char text | to_char text
--> 0000000000 | ' 0000000NaN' | ' 00Infinity' | -00Infinity
--> 99 | ' ##' | ' ##' | -##
--> 999 | ' NaN' | ' ###' | -###
--> 9999.99 | '  NaN' | ' ####.##' | -####.##
--> 99999999MI | '     NaN ' | 'Infinity ' | Infinity-
--> 99999999PR | '      NaN ' | ' Infinity ' | <Infinity>
--> 999G999G999D00 | '         NaN' | '  In,fin,ity' | ' -In,fin,ity'
--> FM9999999999.99 | NaN | Infinity | -Infinity
--> S99999999.9 | '     +NaN' | +Infinity | -Infinity
SELECT extract(epoch FROM 'infinity'::timestamp), extract(year FROM '-infinity'::date), extract(day FROM 'infinity'::date);
--> extract numeric | extract numeric | extract numeric
--> Infinity | -Infinity | NULL
SELECT numrange(1, 'inf') @> n, numrange('-inf', 'nan') FROM v ORDER BY id;
--> ?column? boolean | numrange numrange
--> f | [-Infinity,NaN)
--> f | [-Infinity,NaN)
--> f | [-Infinity,NaN)
--> t | [-Infinity,NaN)
--> f | [-Infinity,NaN)
--> f | [-Infinity,NaN)
--> NULL | [-Infinity,NaN)

-- Aggregates and windows.
SELECT s, sum(n), avg(n), min(n), max(n), var_pop(n), stddev(n), count(DISTINCT n)
FROM unnest(ARRAY['{inf}', '{inf,1,inf}', '{inf,-inf}', '{-inf,2.5}', '{nan,1,nan}']) s, unnest(s::numeric[]) n GROUP BY s;
--> s text | sum numeric | avg numeric | min numeric | max numeric | var_pop numeric | stddev numeric | count bigint
--> {-inf,2.5} | -Infinity | -Infinity | -Infinity | 2.5 | NaN | NaN | 2
--> {inf,-inf} | NaN | NaN | -Infinity | Infinity | NaN | NaN | 2
--> {inf,1,inf} | Infinity | Infinity | 1 | Infinity | NaN | NaN | 2
--> {inf} | Infinity | Infinity | Infinity | Infinity | NaN | NULL | 1
--> {nan,1,nan} | NaN | NaN | 1 | NaN | NaN | NaN | 2
SELECT n, sum(n) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND CURRENT ROW),
  count(*) OVER (ORDER BY n RANGE BETWEEN 1 PRECEDING AND 1 FOLLOWING),
  count(*) OVER (ORDER BY n RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING),
  count(*) OVER (ORDER BY n RANGE BETWEEN 'inf' PRECEDING AND 'inf' PRECEDING),
  count(*) OVER (ORDER BY n DESC RANGE BETWEEN 'inf' FOLLOWING AND 'inf' FOLLOWING) FROM v ORDER BY id;
--> n numeric | sum numeric | count bigint | count bigint | count bigint | count bigint
--> -Infinity | -Infinity | 1 | 5 | 1 | 1
--> -2.5 | -Infinity | 1 | 5 | 1 | 1
--> 0 | -2.5 | 2 | 5 | 1 | 1
--> 1 | 1 | 2 | 5 | 1 | 1
--> Infinity | Infinity | 1 | 5 | 5 | 5
--> NaN | NaN | 1 | 1 | 1 | 1
--> NULL | NaN | 1 | 1 | 1 | 1
SELECT count(*) OVER (ORDER BY n RANGE 'nan' PRECEDING) FROM v;
--> error 22013

-- Keys, and columns with a fixed scale.
CREATE TABLE k (n numeric PRIMARY KEY, price numeric(8, 2) DEFAULT 'NaN' CHECK (price < 100 OR price = 'NaN'), list numeric[]);
CREATE INDEX ON k (price DESC);
CREATE UNIQUE INDEX ON k (list);
CREATE INDEX ON k ((n * 2)) WHERE n <> 'NaN';
INSERT INTO k (n, list) VALUES ('nan', '{nan,inf}'), ('-inf', '{-inf}');
--> INSERT 0 2
INSERT INTO k VALUES ('inf', 1.5, '{inf}'), (1e999, -3, '{1}'), (-1e999, NULL, NULL);
--> INSERT 0 3
INSERT INTO k VALUES ('NaN');
--> error 23505
INSERT INTO k VALUES (2, 'inf');
--> error 22003
INSERT INTO k VALUES (2, 1, '{nan,inf}');
--> error 23505
SELECT left(n::text, 9), price, list FROM k ORDER BY n;
--> left text | price numeric(8,2) | list numeric[]
--> -Infinity | NaN | {-Infinity}
--> -10000000 | NULL | NULL
--> 100000000 | -3.00 | {1}
--> Infinity | 1.50 | {Infinity}
--> NaN | NaN | {NaN,Infinity}
SELECT left(n::text, 9) FROM k WHERE n > 5 AND n < 'nan' ORDER BY n DESC;
--> left text
--> Infinity
--> 100000000
SELECT price FROM k WHERE price > 1 ORDER BY price DESC;
--> price numeric(8,2)
--> NaN
--> NaN
--> 1.50
SELECT n FROM k WHERE price = 'nan' ORDER BY n;
--> n numeric
--> -Infinity
--> NaN
SELECT n FROM k WHERE n * 2 = 'inf' AND n <> 'NaN';
--> n numeric
--> Infinity
SELECT price, count(*), sum(price * 2) FROM k GROUP BY price;
--> price numeric(8,2) | count bigint | sum numeric
--> -3.00 | 1 | -6.00
--> 1.50 | 1 | 3.00
--> NULL | 1 | NULL
--> NaN | 2 | NaN
SELECT v.id FROM v JOIN k USING (n) ORDER BY 1;
--> id integer
--> 1
--> 5
--> 6
SELECT id FROM v WHERE n IN ('nan', 'inf', 1.0) ORDER BY 1;
--> id integer
--> 4
--> 5
--> 6
UPDATE k SET price = price + 1, list = list || ('nan'::text || '')::numeric WHERE n = '-inf' RETURNING *;
--> n numeric | price numeric(8,2) | list numeric[]
--> -Infinity | NaN | {-Infinity,NaN}
ALTER TABLE k ALTER price TYPE numeric(12, 3);
ALTER TABLE k ALTER price TYPE numeric;
SELECT price FROM k ORDER BY n;
--> price numeric
--> NaN
--> NULL
--> -3.000
--> 1.500
--> NaN
CREATE VIEW finite AS SELECT n, 'inf'::numeric AS top, -'inf'::numeric AS bottom FROM v WHERE n NOT IN ('NaN', '-inf');
SELECT pg_get_viewdef('finite'), pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'k_price_check';
--> pg_get_viewdef text | pg_get_constraintdef text
--> ' SELECT v.n,\n    'Infinity'::numeric AS top,\n    (- 'Infinity'::numeric) AS bottom\n   FROM v\n  WHERE (v.n <> ALL (ARRAY['NaN'::numeric, '-Infinity'::numeric]));' | CHECK (((price < (100)::numeric) OR (price = 'NaN'::numeric)))
SELECT column_default FROM information_schema.columns WHERE table_name = 'k' AND column_name = 'price';
--> column_default character varying
--> ''NaN'::numeric'
CREATE TABLE h (n numeric) PARTITION BY HASH (n);
CREATE TABLE h0 PARTITION OF h FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE h1 PARTITION OF h FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO h SELECT n FROM v;
--> INSERT 0 7
SELECT n FROM h1;
--> n numeric
--> 0
--> 1
CREATE TABLE r (n numeric) PARTITION BY RANGE (n);
CREATE TABLE r0 PARTITION OF r FOR VALUES FROM ('-inf') TO ('inf');
CREATE TABLE r1 PARTITION OF r FOR VALUES FROM ('inf') TO (MAXVALUE);
INSERT INTO r SELECT n FROM v WHERE n IS NOT NULL;
--> INSERT 0 6
SELECT n, (SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname = 'r0') FROM r1;
--> n numeric | pg_get_expr text
--> Infinity | FOR VALUES FROM ('-Infinity') TO ('Infinity')
--> NaN | FOR VALUES FROM ('-Infinity') TO ('Infinity')
