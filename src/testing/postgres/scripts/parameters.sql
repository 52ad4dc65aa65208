-- Which use of a parameter determines its type. As text, 9 is not less than 10.
CREATE TABLE t (id int PRIMARY KEY, s text, n numeric(8,2));
INSERT INTO t VALUES (9, '9', 1), (10, 'x', 2);
--> INSERT 0 2
PREPARE p1 AS SELECT CASE WHEN $1::int > 0 THEN $1 ELSE '0' END < '10';
EXECUTE p1 ('9');
--> ?column? boolean
--> t
PREPARE p2 AS SELECT CASE $1::int WHEN 9 THEN $1 ELSE '0' END < '10';
EXECUTE p2 ('9');
--> ?column? boolean
--> t
PREPARE p3 AS SELECT CASE WHEN false THEN '0' WHEN $1 > 0 THEN $1 END < '10';
EXECUTE p3 ('9');
--> ?column? boolean
--> t
PREPARE p4 AS SELECT $1 < '10', $1::int;
EXECUTE p4 ('9');
--> ?column? boolean | int4 integer
--> f | 9
PREPARE p5 AS SELECT $1::int FROM t WHERE $1 < '10';
EXECUTE p5 ('9');
--> int4 integer
--> 9
--> 9
PREPARE p6 AS SELECT $1 < '10' FROM t WHERE $1::int > 0;
EXECUTE p6 ('9');
--> ?column? boolean
--> f
--> f
PREPARE p7 AS SELECT $1::numeric FROM t WHERE $1 / 2 > 4;
EXECUTE p7 ('9');
--> numeric numeric
--> 9
--> 9
PREPARE p8 AS SELECT $1 / 2 FROM t WHERE n < $1;
EXECUTE p8 ('9');
--> ?column? integer
--> 4
--> 4
PREPARE p9 AS SELECT id FROM t GROUP BY id HAVING $1::int > 0 ORDER BY CASE WHEN $1 < '10' THEN id ELSE -id END;
EXECUTE p9 ('9');
--> id integer
--> 10
--> 9
PREPARE p10 AS SELECT DISTINCT ON (id > 9 AND $1 < '10') 1 FROM t GROUP BY id, $1::int + id;
EXECUTE p10 ('9');
--> ?column? integer
--> 1
--> 1
PREPARE p11 AS SELECT id FROM t ORDER BY 1 LIMIT CASE WHEN $1 < '10' THEN 1 ELSE 2 END OFFSET $1::int - 9;
EXECUTE p11 ('9');
--> id integer
--> 9
PREPARE p12 AS SELECT bool_and($1 < '10') FILTER (WHERE $1::int > 0) FROM t;
EXECUTE p12 ('9');
--> bool_and boolean
--> f
PREPARE p13 AS SELECT count(*) OVER (PARTITION BY id > 9 AND $1 < '10'), $1::int FROM t;
EXECUTE p13 ('9');
--> count bigint | int4 integer
--> 1 | 9
--> 1 | 9
PREPARE p14 AS SELECT sum($1::int) OVER w FROM t WINDOW w AS (PARTITION BY id > 9 AND $1 < '10');
EXECUTE p14 ('9');
--> sum bigint
--> 9
--> 9
PREPARE p15 AS SELECT count(*) OVER (PARTITION BY id > 9 AND $1 < '10' ORDER BY $1::int + id) FROM t;
EXECUTE p15 ('9');
--> count bigint
--> 1
--> 1
PREPARE p16 AS SELECT ($1 < '10') IN (SELECT $1::int > 0);
EXECUTE p16 ('9');
--> ?column? boolean
--> t
PREPARE p17 AS SELECT ($1::int > 0) IN (SELECT $1 < '10');
EXECUTE p17 ('9');
--> ?column? boolean
--> f
PREPARE p18 AS SELECT ($1::int > 0) = ANY (ARRAY[$1 < '10']);
EXECUTE p18 ('9');
--> ?column? boolean
--> t
PREPARE p19 AS SELECT (true, $1::int) = ($1 < '10', 9);
EXECUTE p19 ('9');
--> ?column? boolean
--> t
PREPARE p20 AS UPDATE t SET s = ($1 < '10')::text WHERE id = $1::int RETURNING s;
EXECUTE p20 ('9');
--> s text
--> true
PREPARE p21 AS UPDATE t SET n = $1::int WHERE id = 9 RETURNING $1 < '10';
EXECUTE p21 ('9');
--> ?column? boolean
--> f
PREPARE p22 AS UPDATE t SET s = ($1 < '10')::text WHERE id = 9 RETURNING s, $1::int;
EXECUTE p22 ('9');
--> s text | int4 integer
--> true | 9
PREPARE p23 AS SELECT ($1 < '10', 9) = (SELECT true, $1::int);
EXECUTE p23 ('9');
--> ?column? boolean
--> t
