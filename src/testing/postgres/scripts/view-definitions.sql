-- P25: the text of views, plain and pretty.
CREATE TABLE a (id int PRIMARY KEY, name varchar(20), n numeric, tags text[]);
CREATE TABLE b (id int PRIMARY KEY, a_id int, total bigint, at timestamptz);
CREATE VIEW v01 AS SELECT * FROM a WHERE name <> '' AND n > 0 ORDER BY name DESC, 1 LIMIT 10 OFFSET 2;
CREATE VIEW v02 (x, y) AS SELECT DISTINCT a.id, count(*) FROM a JOIN b ON a_id = a.id LEFT JOIN b AS c USING (total) GROUP BY 1 HAVING sum(b.total) > 1 ORDER BY count(*);
CREATE VIEW v03 AS SELECT CASE WHEN n > 1 THEN 'big' ELSE name END AS size, 1 AS one, 'x' AS x, NULL AS nothing, CASE id WHEN 1 THEN 2 END, lower(name), id + 1 AS next FROM a;
CREATE VIEW v04 AS SELECT id, (SELECT max(total) FROM b WHERE a_id = a.id) AS most FROM a WHERE EXISTS (SELECT 1 FROM a WHERE n > 1) AND id NOT IN (SELECT a_id FROM b) AND n > ALL (SELECT total FROM b);
CREATE VIEW v05 AS SELECT id, 'a' AS kind FROM a UNION ALL SELECT a_id, NULL FROM b UNION (SELECT 1, 'c' FROM b LIMIT 1) EXCEPT (SELECT 2, 'd' INTERSECT SELECT 3, 'e') ORDER BY kind;
CREATE VIEW v06 AS WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 5), s AS MATERIALIZED (SELECT id FROM a) SELECT r.n, s.id FROM r, s;
CREATE VIEW v07 AS SELECT s.*, g, u.tag, v.q FROM (SELECT id, tags FROM a) s CROSS JOIN generate_series(1, 3) g, unnest(s.tags) WITH ORDINALITY AS u (tag), (VALUES (1, 'a'), (2, 'b')) v (p, q);
CREATE VIEW v08 AS SELECT row_number() OVER (PARTITION BY a_id ORDER BY at DESC NULLS LAST), sum(total) OVER w AS sum, avg(total) OVER (w ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) FROM b WINDOW w AS (ORDER BY id);
CREATE VIEW v09 AS SELECT date_trunc('day', at) AS day, count(DISTINCT a_id) FILTER (WHERE total > 0), string_agg(id::text, ',' ORDER BY id), percentile_cont(0.5) WITHIN GROUP (ORDER BY total) FROM b GROUP BY day ORDER BY day;
CREATE VIEW v10 AS SELECT a_id, id, count(*) FROM b GROUP BY ROLLUP (a_id, id);
CREATE VIEW v11 AS SELECT DISTINCT ON (x) x, to_json(v02), ARRAY(SELECT id FROM b) AS ids FROM v02 LEFT JOIN LATERAL (SELECT y AS z) l ON true;
CREATE VIEW v12 AS SELECT id, name FROM a FULL JOIN b USING (id) NATURAL JOIN v10;
CREATE VIEW v13 AS VALUES (1, 'a');
SELECT relname, pg_get_viewdef(oid) FROM pg_class WHERE relname ~ '^v\d\d$' ORDER BY 1;
--> relname name | pg_get_viewdef text
--> v01 | ' SELECT a.id,\n    a.name,\n    a.n,\n    a.tags\n   FROM a\n  WHERE (((a.name)::text <> ''::text) AND (a.n > (0)::numeric))\n  ORDER BY a.name DESC, a.id\n OFFSET 2\n LIMIT 10;'
--> v02 | ' SELECT DISTINCT a.id AS x,\n    count(*) AS y\n   FROM ((a\n     JOIN b ON ((b.a_id = a.id)))\n     LEFT JOIN b c USING (total))\n  GROUP BY a.id\n HAVING (sum(b.total) > (1)::numeric)\n  ORDER BY (count(*));'
--> v03 | ' SELECT\n        CASE\n            WHEN (a.n > (1)::numeric) THEN 'big'::character varying\n            ELSE a.name\n        END AS size,\n    1 AS one,\n    'x'::text AS x,\n    NULL::text AS nothing,\n        CASE a.id\n            WHEN 1 THEN 2\n            ELSE NULL::integer\n        END AS \"case\",\n    lower((a.name)::text) AS lower,\n    (a.id + 1) AS next\n   FROM a;'
--> v04 | ' SELECT a.id,\n    ( SELECT max(b.total) AS max\n           FROM b\n          WHERE (b.a_id = a.id)) AS most\n   FROM a\n  WHERE ((EXISTS ( SELECT 1\n           FROM a a_1\n          WHERE (a_1.n > (1)::numeric))) AND (NOT (a.id IN ( SELECT b.a_id\n           FROM b))) AND (a.n > ALL ( SELECT b.total\n           FROM b)));'
--> v05 | '(\n        (\n                 SELECT a.id,\n                    'a'::text AS kind\n                   FROM a\n                UNION ALL\n                 SELECT b.a_id AS id,\n                    NULL::text AS kind\n                   FROM b\n        ) UNION\n        ( SELECT 1 AS id,\n            'c'::text AS kind\n           FROM b\n         LIMIT 1)\n) EXCEPT (\n         SELECT 2 AS id,\n            'd'::text AS kind\n        INTERSECT\n         SELECT 3 AS id,\n            'e'::text AS kind\n)\n  ORDER BY 2;'
--> v06 | ' WITH RECURSIVE r(n) AS (\n         SELECT 1 AS \"?column?\"\n        UNION ALL\n         SELECT (r_1.n + 1)\n           FROM r r_1\n          WHERE (r_1.n < 5)\n        ), s AS MATERIALIZED (\n         SELECT a.id\n           FROM a\n        )\n SELECT r.n,\n    s.id\n   FROM r,\n    s;'
--> v07 | ' SELECT s.id,\n    s.tags,\n    g.g,\n    u.tag,\n    v.q\n   FROM (( SELECT a.id,\n            a.tags\n           FROM a) s\n     CROSS JOIN generate_series(1, 3) g(g)),\n    LATERAL unnest(s.tags) WITH ORDINALITY u(tag, ordinality),\n    ( VALUES (1,'a'::text), (2,'b'::text)) v(p, q);'
--> v08 | ' SELECT row_number() OVER (PARTITION BY b.a_id ORDER BY b.at DESC NULLS LAST) AS row_number,\n    sum(b.total) OVER w AS sum,\n    avg(b.total) OVER (w ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) AS avg\n   FROM b\n  WINDOW w AS (ORDER BY b.id);'
--> v09 | ' SELECT date_trunc('day'::text, b.at) AS day,\n    count(DISTINCT b.a_id) FILTER (WHERE (b.total > 0)) AS count,\n    string_agg((b.id)::text, ','::text ORDER BY b.id) AS string_agg,\n    percentile_cont((0.5)::double precision) WITHIN GROUP (ORDER BY ((b.total)::double precision)) AS percentile_cont\n   FROM b\n  GROUP BY (date_trunc('day'::text, b.at))\n  ORDER BY (date_trunc('day'::text, b.at));'
--> v10 | ' SELECT b.a_id,\n    b.id,\n    count(*) AS count\n   FROM b\n  GROUP BY ROLLUP(b.a_id, b.id);'
--> v11 | ' SELECT DISTINCT ON (v02.x) v02.x,\n    to_json(v02.*) AS to_json,\n    ARRAY( SELECT b.id\n           FROM b) AS ids\n   FROM (v02\n     LEFT JOIN LATERAL ( SELECT v02.y AS z) l ON (true));'
--> v12 | ' SELECT id,\n    a.name\n   FROM ((a\n     FULL JOIN b USING (id))\n     JOIN v10 USING (id, a_id));'
--> v13 | ' VALUES (1,'a'::text);'
SELECT relname, pg_get_viewdef(oid, true) FROM pg_class WHERE relname ~ '^v\d\d$' ORDER BY 1;
--> relname name | pg_get_viewdef text
--> v01 | ' SELECT a.id,\n    a.name,\n    a.n,\n    a.tags\n   FROM a\n  WHERE a.name::text <> ''::text AND a.n > 0::numeric\n  ORDER BY a.name DESC, a.id\n OFFSET 2\n LIMIT 10;'
--> v02 | ' SELECT DISTINCT a.id AS x,\n    count(*) AS y\n   FROM a\n     JOIN b ON b.a_id = a.id\n     LEFT JOIN b c USING (total)\n  GROUP BY a.id\n HAVING sum(b.total) > 1::numeric\n  ORDER BY (count(*));'
--> v03 | ' SELECT\n        CASE\n            WHEN a.n > 1::numeric THEN 'big'::character varying\n            ELSE a.name\n        END AS size,\n    1 AS one,\n    'x'::text AS x,\n    NULL::text AS nothing,\n        CASE a.id\n            WHEN 1 THEN 2\n            ELSE NULL::integer\n        END AS \"case\",\n    lower(a.name::text) AS lower,\n    a.id + 1 AS next\n   FROM a;'
--> v04 | ' SELECT a.id,\n    ( SELECT max(b.total) AS max\n           FROM b\n          WHERE b.a_id = a.id) AS most\n   FROM a\n  WHERE (EXISTS ( SELECT 1\n           FROM a a_1\n          WHERE a_1.n > 1::numeric)) AND NOT (a.id IN ( SELECT b.a_id\n           FROM b)) AND (a.n > ALL ( SELECT b.total\n           FROM b));'
--> v05 | '(\n        (\n                 SELECT a.id,\n                    'a'::text AS kind\n                   FROM a\n                UNION ALL\n                 SELECT b.a_id AS id,\n                    NULL::text AS kind\n                   FROM b\n        ) UNION\n        ( SELECT 1 AS id,\n            'c'::text AS kind\n           FROM b\n         LIMIT 1)\n) EXCEPT (\n         SELECT 2 AS id,\n            'd'::text AS kind\n        INTERSECT\n         SELECT 3 AS id,\n            'e'::text AS kind\n)\n  ORDER BY 2;'
--> v06 | ' WITH RECURSIVE r(n) AS (\n         SELECT 1 AS \"?column?\"\n        UNION ALL\n         SELECT r_1.n + 1\n           FROM r r_1\n          WHERE r_1.n < 5\n        ), s AS MATERIALIZED (\n         SELECT a.id\n           FROM a\n        )\n SELECT r.n,\n    s.id\n   FROM r,\n    s;'
--> v07 | ' SELECT s.id,\n    s.tags,\n    g.g,\n    u.tag,\n    v.q\n   FROM ( SELECT a.id,\n            a.tags\n           FROM a) s\n     CROSS JOIN generate_series(1, 3) g(g),\n    LATERAL unnest(s.tags) WITH ORDINALITY u(tag, ordinality),\n    ( VALUES (1,'a'::text), (2,'b'::text)) v(p, q);'
--> v08 | ' SELECT row_number() OVER (PARTITION BY b.a_id ORDER BY b.at DESC NULLS LAST) AS row_number,\n    sum(b.total) OVER w AS sum,\n    avg(b.total) OVER (w ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) AS avg\n   FROM b\n  WINDOW w AS (ORDER BY b.id);'
--> v09 | ' SELECT date_trunc('day'::text, b.at) AS day,\n    count(DISTINCT b.a_id) FILTER (WHERE b.total > 0) AS count,\n    string_agg(b.id::text, ','::text ORDER BY b.id) AS string_agg,\n    percentile_cont(0.5::double precision) WITHIN GROUP (ORDER BY (b.total::double precision)) AS percentile_cont\n   FROM b\n  GROUP BY (date_trunc('day'::text, b.at))\n  ORDER BY (date_trunc('day'::text, b.at));'
--> v10 | ' SELECT b.a_id,\n    b.id,\n    count(*) AS count\n   FROM b\n  GROUP BY ROLLUP(b.a_id, b.id);'
--> v11 | ' SELECT DISTINCT ON (v02.x) v02.x,\n    to_json(v02.*) AS to_json,\n    ARRAY( SELECT b.id\n           FROM b) AS ids\n   FROM v02\n     LEFT JOIN LATERAL ( SELECT v02.y AS z) l ON true;'
--> v12 | ' SELECT id,\n    a.name\n   FROM a\n     FULL JOIN b USING (id)\n     JOIN v10 USING (id, a_id);'
--> v13 | ' VALUES (1,'a'::text);'
ALTER TABLE a RENAME name TO "Title";
ALTER TABLE a RENAME TO people;
ALTER TABLE people ADD extra int;
SET search_path = '';
SELECT viewname, definition FROM pg_views WHERE viewname IN ('v01', 'v04') ORDER BY 1;
--> viewname name | definition text
--> v01 | ' SELECT people.id,\n    people.\"Title\" AS name,\n    people.n,\n    people.tags\n   FROM public.people\n  WHERE (((people.\"Title\")::text <> ''::text) AND (people.n > (0)::numeric))\n  ORDER BY people.\"Title\" DESC, people.id\n OFFSET 2\n LIMIT 10;'
--> v04 | ' SELECT people.id,\n    ( SELECT max(b.total) AS max\n           FROM public.b\n          WHERE (b.a_id = people.id)) AS most\n   FROM public.people\n  WHERE ((EXISTS ( SELECT 1\n           FROM public.people people_1\n          WHERE (people_1.n > (1)::numeric))) AND (NOT (people.id IN ( SELECT b.a_id\n           FROM public.b))) AND (people.n > ALL ( SELECT b.total\n           FROM public.b)));'

-- With DISTINCT, a sort key must be spelled like its argument, which has an implicit cast here.
RESET search_path;
CREATE TABLE labeled (label varchar(10));
CREATE VIEW label_list AS SELECT string_agg(DISTINCT label, ',' ORDER BY label DESC) FROM labeled;
SELECT pg_get_viewdef('label_list'), pg_get_viewdef('label_list', true);
--> pg_get_viewdef text | pg_get_viewdef text
--> ' SELECT string_agg(DISTINCT (labeled.label)::text, ','::text ORDER BY (labeled.label)::text DESC) AS string_agg\n   FROM labeled;' | ' SELECT string_agg(DISTINCT labeled.label::text, ','::text ORDER BY (labeled.label::text) DESC) AS string_agg\n   FROM labeled;'
