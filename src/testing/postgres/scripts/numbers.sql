-- P4: literals, and the scale of each numeric result.
SELECT 1.50, 1e3, 1.5e-3, 2147483648, -2147483648, -9223372036854775808, 9223372036854775808, true;
--> ?column? numeric | ?column? numeric | ?column? numeric | ?column? bigint | ?column? integer | ?column? bigint | ?column? numeric | ?column? boolean
--> 1.50 | 1000 | 0.0015 | 2147483648 | -2147483648 | -9223372036854775808 | 9223372036854775808 | t
SELECT 1 / 3.0, 10 / 4.0, 100000 / 3.0, 0.001 / 7, 1.50 * 2.0, 7.5 % 2, div(7.5, 2), 1 / 3, -7 % 3;
--> ?column? numeric | ?column? numeric | ?column? numeric | ?column? numeric | ?column? numeric | ?column? numeric | div numeric | ?column? integer | ?column? integer
--> 0.33333333333333333333 | 2.5000000000000000 | 33333.333333333333 | 0.00014285714285714286 | 3.000 | 1.5 | 3 | 0 | -1
SELECT sqrt(2.0), ln(2.0), ln(1.0001), exp(1.0), exp(-20.0), log(1000.0), log(2.0, 1024), 2 ^ 0.5, 1.1 ^ 100, 2.0 ^ -2;
--> sqrt numeric | ln numeric | ln numeric | exp numeric | exp numeric | log numeric | log numeric | ?column? numeric | ?column? numeric | ?column? numeric
--> 1.414213562373095 | 0.6931471805599453 | 0.00009999500033330834 | 2.7182818284590452 | 0.000000002061153622438558 | 3.0000000000000000 | 10.0000000000000000 | 1.4142135623730950 | 13780.6123398222701841 | 0.2500000000000000
SELECT round(2.5), round(2.5::float8), round(5, 2), round(1234.5, -2), trunc(-1.999, 2), ceil(-0.5), sign(-3), factorial(20);
--> round numeric | round double precision | round numeric | round numeric | trunc numeric | ceil numeric | sign double precision | factorial numeric
--> 3 | 2 | 5.00 | 1200 | -1.99 | 0 | -1 | 2432902008176640000
SELECT round(1.5::float8, 1);
--> error 42883
SELECT 1.0 / 0;
--> error 22012
SELECT 2147483647 + 1;
--> error 22003
SELECT 32767::int2 + 1::int2;
--> error 22003
SELECT 1e308::float8 * 10;
--> error 22003
SELECT 999.995::numeric(5,2);
--> error 22003
SELECT 0.1::real, 0.1::real = 0.1, 0.1::real + 0.1::real, 0.1::real + 1, 1000000::real, 16777217::real::int, 0.1::real::numeric;
--> float4 real | ?column? boolean | ?column? real | ?column? double precision | float4 real | int4 integer | numeric numeric
--> 0.1 | f | 0.2 | 1.1000000014901161 | 1e+06 | 16777216 | 0.1
SELECT 1.5::int, 2.5::int, 2.5::float8::int, '  12 '::int, true::int, 5::bool, float8(3), (-1)::oid, int8 '7';
--> int4 integer | int4 integer | int4 integer | int4 integer | int4 integer | bool boolean | float8 double precision | oid oid | int8 bigint
--> 2 | 3 | 2 | 12 | 1 | t | 3 | 4294967295 | 7
SELECT '1.5'::int;
--> error 22P02
SELECT '0x1F'::int;
--> error 22P02
SELECT 1700000000::timestamptz;
--> error 42846
SELECT 1 = '1'::text;
--> error 42883
SELECT '1' + '2';
--> error 42725
SELECT 1::tinyint;
--> error 42704
SELECT 5 & 3, 5 | 3, 5 # 3, ~5, 1 << 33, 1::int8 << 33, @ -2.5, |/ 16, gcd(12, 18), width_bucket(5.35, 0.024, 10.06, 5);
--> ?column? integer | ?column? integer | ?column? integer | ?column? integer | ?column? integer | ?column? bigint | ?column? numeric | ?column? double precision | gcd integer | width_bucket integer
--> 1 | 7 | 6 | -6 | 2 | 8589934592 | 2.5 | 4 | 6 | 3
-- Common types.
SELECT CASE WHEN true THEN 1 ELSE 2.5 END, coalesce(NULL, 1::int2, 2::int8), greatest(1, 2.5::real), nullif(1::int2, 2);
--> case numeric | coalesce bigint | greatest real | nullif smallint
--> 1 | 1 | 2.5 | 1
SELECT coalesce(1.5::numeric(3,1), 2::numeric(3,1)), coalesce(NULL, 'a'::varchar, 'b'::text);
--> coalesce numeric(3,1) | coalesce character varying
--> 1.5 | a
SELECT coalesce(1, true);
--> error 42804
SELECT 1.0 AS n UNION SELECT 1.00 UNION SELECT 2::int8 ORDER BY 1;
--> n numeric
--> 1.0
--> 2
-- Strings with a length.
SELECT 'abcdef'::varchar(3), 'ab'::char(4), 'abc'::char, 'abc'::"char", 'ab'::char(4) = 'ab  ', 'ab'::char(4) || '|', length('ab'::char(4));
--> varchar character varying(3) | bpchar character(4) | bpchar character(1) | char "char" | ?column? boolean | ?column? text | length integer
--> abc | 'ab  ' | a | a | t | 'ab|' | 2
SELECT 'ab'::char(4) LIKE 'ab', 'ab'::char(4) LIKE 'ab%', 'ab'::char(4) ~ 'b$', octet_length('ab'::char(4)), concat('ab'::char(4), '.');
--> ?column? boolean | ?column? boolean | ?column? boolean | octet_length integer | concat text
--> f | t | f | 4 | ab  .
SELECT '10.1.2.3/8'::inet, '10.1.2.3'::inet::text, '2001:DB8:0:0:1:0:0:1'::inet, '10.1.2.3'::inet << '10.0.0.0/8', '10.0.0.255'::inet + 1;
--> inet inet | text text | inet inet | ?column? boolean | ?column? inet
--> 10.1.2.3/8 | 10.1.2.3/32 | 2001:db8::1:0:0:1 | t | 10.0.1.0
SELECT '10.1.2.300'::inet;
--> error 22P02
-- Aggregates and windows.
SELECT sum(i), sum(b), sum(b) / 100, avg(i), sum(r), avg(r), max(n), stddev(i), var_pop(n), count(DISTINCT n)
FROM (VALUES (1, 100::int8, 0.1::real, 1.0), (2, 50, 0.2, 1.00), (4, 0, 0.3, 2.5)) t (i, b, r, n);
--> sum bigint | sum numeric | ?column? numeric | avg numeric | sum real | avg double precision | max numeric | stddev numeric | var_pop numeric | count bigint
--> 7 | 150 | 1.5000000000000000 | 2.3333333333333333 | 0.6 | 0.2000000054637591 | 2.5 | 1.5275252316519467 | 0.50000000000000000000 | 2
SELECT n, sum(n) OVER (ORDER BY n RANGE 1 PRECEDING), avg(n) OVER (ORDER BY n ROWS 1 PRECEDING), lag(n, 1, 0) OVER (ORDER BY n), ntile(2) OVER (ORDER BY n)
FROM (VALUES (1), (1.5), (3.25)) t (n) ORDER BY n;
--> n numeric | sum numeric | avg numeric | lag numeric | ntile integer
--> 1 | 1 | 1.00000000000000000000 | 0 | 1
--> 1.5 | 2.5 | 1.25000000000000000000 | 1 | 1
--> 3.25 | 3.25 | 2.3750000000000000 | 1.5 | 2
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY n), percentile_disc(0.5) WITHIN GROUP (ORDER BY n), mode() WITHIN GROUP (ORDER BY n)
FROM (VALUES (1), (1.5), (3.25), (1.50)) t (n);
--> percentile_cont double precision | percentile_disc numeric | mode numeric
--> 1.5 | 1.5 | 1.5
SELECT count(DISTINCT i) FROM (VALUES (interval '1 day'), ('24 hours')) t (i);
--> count bigint
--> 1
SELECT percentile_cont(ARRAY[0.25, NULL, 1]) WITHIN GROUP (ORDER BY x), percentile_disc('{0.5}'::float8[]) WITHIN GROUP (ORDER BY x DESC)
FROM generate_series(1, 4) x;
--> percentile_cont double precision[] | percentile_disc integer[]
--> {1.75,NULL,4} | {3}
SELECT 100 ^ 0.5, 1e4 ^ 0.25, 0.0 ^ 0.5, (-8) ^ 3.0, 1.0001 ^ 100000, 1123459.25::real, mod(7::int2, '2'), '10:00'::time + '1 hour';
--> ?column? numeric | ?column? numeric | ?column? numeric | ?column? numeric | ?column? numeric | float4 real | mod smallint | ?column? time without time zone
--> 10.000000000000000 | 10.0000000000000000 | 0.0000000000000000 | -512.0000000000000000 | 22015.4560485521986457 | 1.1234592e+06 | 1 | 11:00:00
SELECT covar_pop(2, x), regr_sxx(2, x), regr_syy(2, x) FROM (VALUES ('Infinity'::float8)) v (x);
--> covar_pop double precision | regr_sxx double precision | regr_syy double precision
--> NaN | NaN | 0
SELECT f, percentile_cont(f) WITHIN GROUP (ORDER BY n) FROM generate_series(1, 5) n, unnest(ARRAY[0.5, 0.75]) f GROUP BY ROLLUP (f);
--> f numeric | percentile_cont double precision
--> 0.5 | 3
--> 0.75 | 4
--> NULL | NULL
SELECT percentile_disc(n / 5.0) WITHIN GROUP (ORDER BY n) FROM generate_series(1, 5) n;
--> error 42803
