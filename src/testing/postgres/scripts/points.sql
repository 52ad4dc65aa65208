-- The type point.
SELECT t::point FROM unnest(ARRAY['(1,2)', ' ( -0 , 1e300 ) ', '1.5,2', '(NaN,-Infinity)']) t;
--> t point
--> (-0,1e+300)
--> (1,2)
--> (1.5,2)
--> (NaN,-Infinity)
SELECT '(1,2'::point;
--> error 22P02
SELECT '(1,2,3)'::point;
--> error 22P02
SELECT '(1,1e999)'::point;
--> error 22003
CREATE TABLE pin (id int PRIMARY KEY, at point DEFAULT point(0, 0) CHECK (at[0] < 100 AND at <> '(9,9)'), trail point[]);
CREATE INDEX ON pin USING gist (at);
CREATE INDEX ON pin (at);
--> error 42704
INSERT INTO pin VALUES (1, '(3,4)', '{"(1,2)",NULL}'), (2, point(-1.5, 1e-7), NULL), (3, NULL, NULL), (4, DEFAULT, NULL);
--> INSERT 0 4
INSERT INTO pin VALUES (5, '(9,9)');
--> error 23514
SELECT id, at <-> '(0,0)', at[0], at[1], at[2], (trail[1])[1], to_json(at) FROM pin ORDER BY at <-> point '(1,1)';
--> id integer | ?column? double precision | at double precision | at double precision | at double precision | trail double precision | to_json json
--> 4 | 0 | 0 | 0 | NULL | NULL | "(0,0)"
--> 2 | 1.5000000000000033 | -1.5 | 1e-07 | NULL | NULL | "(-1.5,1e-07)"
--> 1 | 5 | 3 | 4 | NULL | 2 | "(3,4)"
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL
SELECT at + '(1,2)', at - '(1,2)', at * '(1,2)', at / '(1,2)', slope(at, '(0,0)') FROM pin;
--> ?column? point | ?column? point | ?column? point | ?column? point | slope double precision
--> (-0.5,2.0000001) | (-2.5,-1.9999999) | (-1.5000002,-2.9999999) | (-0.29999996,0.60000002) | 0
--> (1,2) | (-1,-2) | (0,0) | (0,0) | Infinity
--> (4,6) | (2,2) | (-5,10) | (2.2,-0.4) | 1.3333333333333333
--> NULL | NULL | NULL | NULL | NULL
SELECT id, at ~= p, at <> p, at << p, at >> p, at <<| p, at |>> p, at <^ p, at >^ p, at ?- p, at ?| p, isvertical(at, p)
  FROM pin, point(0, 0) p;
--> id integer | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | isvertical boolean
--> 1 | f | t | f | t | f | t | f | t | f | f | f
--> 2 | f | t | t | f | f | f | f | f | t | f | f
--> 3 | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
--> 4 | t | f | f | f | f | f | f | f | t | t | t
SELECT point(1, 1) / point(0, 0);
--> error 22012
SELECT point(1e200, 1) * point(1e200, 1);
--> error 22003
SELECT point('NaN', 1) ~= point('NaN', 1), point('Infinity', 'NaN') <-> point(0, 0), point(1e300, 1e300) <-> point(0, 0);
--> ?column? boolean | ?column? double precision | ?column? double precision
--> t | Infinity | 1.4142135623730952e+300
SELECT at = at FROM pin;
--> error 42883
SELECT DISTINCT at FROM pin;
--> error 42883
SELECT max(at) FROM pin;
--> error 42883
UPDATE pin SET at[1] = id RETURNING id, at;
--> id integer | at point
--> 1 | (3,1)
--> 2 | (-1.5,2)
--> 3 | NULL
--> 4 | (0,4)
UPDATE pin SET at[0] = NULL RETURNING id, at;
--> id integer | at point
--> 1 | (3,1)
--> 2 | (-1.5,2)
--> 3 | NULL
--> 4 | (0,4)
UPDATE pin SET at[2] = 1;
--> error 2202E
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'pin_at_check';
--> pg_get_constraintdef text
--> CHECK (((at[0] < (100)::double precision) AND (at <> '(9,9)'::point)))
SELECT indexdef FROM pg_indexes WHERE indexname = 'pin_at_idx';
--> indexdef text
--> CREATE INDEX pin_at_idx ON public.pin USING gist (at)
SELECT typname, typlen, typcategory, typalign, typstorage, typbyval, typelem FROM pg_type
  WHERE typname IN ('point', 'cidr', 'macaddr', 'macaddr8', 'money', 'timetz', 'xml');
--> typname name | typlen smallint | typcategory "char" | typalign "char" | typstorage "char" | typbyval boolean | typelem oid
--> cidr | -1 | I | i | m | f | 0
--> macaddr | 6 | U | i | p | f | 0
--> macaddr8 | 8 | U | i | p | f | 0
--> money | 8 | N | d | p | t | 0
--> point | 16 | G | d | p | f | 701
--> timetz | 12 | D | d | p | f | 0
--> xml | -1 | U | i | x | f | 0
SELECT '(1,1),(0,0)'::box;
--> refused
