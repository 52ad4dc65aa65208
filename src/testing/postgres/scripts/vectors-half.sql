-- It needs pgvector. The sums are exact in single precision, so they do not depend on the order of additions.
SELECT '[1]'::halfvec;
--> error 42704
CREATE EXTENSION vector;

-- Input, output and rounding.
SELECT '[1,2,3]'::halfvec, ' [ 1. , -.5e1,+3 ] '::halfvec(3), '[1.23456,0.1,-0,1e-46,65504,65519.99,-65519.99]'::halfvec;
--> halfvec user-defined | halfvec user-defined | halfvec user-defined
--> [1,2,3] | [1,-5,3] | [1.234375,0.099975586,-0,0,65504,65504,-65504]
SELECT '[2049,2051,2049.001,2049.0001,1.00048828125,1.00146484375,2047.5]'::halfvec AS ties;
--> ties user-defined
--> [2048,2052,2050,2048,1,1.0019531,2048]
SELECT '[2.9802322e-8,2.9802326e-8,-1e-8,8.940697e-8,1.4901161e-7,6.1e-5,6.1005354e-5,6.1035156e-5]'::halfvec AS subnormal;
--> subnormal user-defined
--> [0,5.9604645e-08,-0,1.1920929e-07,1.1920929e-07,6.097555e-05,6.1035156e-05,6.1035156e-05]
SELECT md5(string_agg(ARRAY[m * 2::float8 ^ e, -m * 2::float8 ^ e]::halfvec::text, '' ORDER BY e, m)) FROM generate_series(4093, 8189, 13) m, generate_series(-38, 2) e;
--> md5 text
--> 898167e05cf216aeeb8877ab7c0f786c
SELECT '[65520]'::halfvec;
--> error 22003
SELECT '[-4e38]'::halfvec;
--> error 22003
SELECT '[NaN]'::halfvec;
--> error 22000
SELECT '[-Infinity]'::halfvec;
--> error 22000
SELECT '[]'::halfvec;
--> error 22000
SELECT '[1,]'::halfvec;
--> error 22P02
SELECT '1,2'::halfvec;
--> error 22P02
SELECT '[1,2]'::halfvec(3);
--> error 22000
SELECT '[1]'::halfvec(0);
--> error 22023
SELECT '[1]'::halfvec(16001);
--> error 22023
SELECT '[1]'::halfvec(1, 2);
--> error 22023
SELECT vector_dims(array_fill(1, ARRAY[16000])::halfvec);
--> vector_dims integer
--> 16000
SELECT array_fill(1, ARRAY[16001])::halfvec;
--> error 54000
SELECT '{"[0.1,2]",NULL}'::halfvec[], '{"[0.1]"}'::_halfvec, ARRAY['[0.1]'::vector]::halfvec[]::vector[] AS back, to_jsonb('[0.1]'::halfvec);
--> halfvec user-defined | _halfvec user-defined | back user-defined | to_jsonb jsonb
--> {"[0.099975586,2]",NULL} | {[0.099975586]} | {[0.099975586]} | "[0.099975586]"
SELECT '{"[1,2]","[3]"}'::halfvec(2)[];
--> error 22000

-- Casts.
SELECT '[0.1,70.77]'::vector::halfvec(2), '[0.1]'::halfvec::vector(1), '[0.1]'::halfvec::real[], halfvec('[0.1]'), '[0.1]'::text::halfvec::text;
--> halfvec user-defined | vector user-defined | float4 real[] | halfvec user-defined | text text
--> [0.099975586,70.75] | [0.099975586] | {0.099975586} | [0.099975586] | [0.099975586]
SELECT ARRAY[1, 2049]::halfvec, ARRAY[0.1]::halfvec, ARRAY[0.1::real]::halfvec, ARRAY[2049.0001::float8, 1e-300]::halfvec;
--> array user-defined | array user-defined | array user-defined | array user-defined
--> [1,2048] | [0.099975586] | [0.099975586] | [2048,0]
SELECT '[65520]'::vector::halfvec;
--> error 22003
SELECT '[1]'::vector::halfvec(2);
--> error 22000
SELECT '[1]'::halfvec::vector(2);
--> error 22000
SELECT ARRAY[65520]::halfvec;
--> error 22003
SELECT ARRAY[1e300::float8]::halfvec;
--> error 22000
SELECT ARRAY['NaN'::real]::halfvec;
--> error 22000
SELECT ARRAY[1, NULL]::halfvec;
--> error 22004
SELECT '{{1}}'::int[]::halfvec;
--> error 22000
SELECT '{}'::real[]::halfvec;
--> error 22000
SELECT '{1}'::bigint[]::halfvec;
--> error 42846
SELECT '[1]'::halfvec::float8[];
--> error 42846
SELECT pg_typeof(coalesce('[1]'::vector, '[1]'::halfvec))::text AS a, pg_typeof(coalesce('[1]'::halfvec, '[1]'::vector))::text AS b;
--> a text | b text
--> halfvec | halfvec
SELECT '[0.1]'::vector AS v UNION SELECT '[0.1]'::halfvec;
--> v user-defined
--> [0.099975586]
SELECT '[0.1]'::vector = '[0.1]'::halfvec AS same, '[0.1]'::vector <-> '[0.1]'::halfvec AS distance, '[0.1]'::halfvec + '[0.1]'::vector AS sum;
--> same boolean | distance double precision | sum user-defined
--> t | 0 | [0.19995117]
SELECT vector_norm('[1]'::halfvec);
--> error 42883
SELECT '[1]'::halfvec <-> ARRAY[1];
--> error 42883
SELECT '[1]'::halfvec = '{1}'::real[];
--> error 42883

-- Operators and functions.
SELECT a <-> b, a <=> b, a <#> b, a <+> b, l2_distance(a, b), cosine_distance(a, b), inner_product(a, b), l1_distance(a, b) FROM (SELECT '[1,2,3.5]'::halfvec, '[0.25,-5,7]'::halfvec) t (a, b);
--> ?column? double precision | ?column? double precision | ?column? double precision | ?column? double precision | l2_distance double precision | cosine_distance double precision | inner_product double precision | l1_distance double precision
--> 7.862092596758194 | 0.5873343815927692 | -14.75 | 11.25 | 7.862092596758194 | 0.5873343815927692 | 14.75 | 11.25
SELECT '[0,0]'::halfvec <=> '[1,2]' AS zero, '[0.1]' <-> '[0.1]'::halfvec AS literal, '[65504]'::halfvec <#> '[65504]' AS large;
--> zero double precision | literal double precision | large double precision
--> NaN | 0 | -4290774016
SELECT a + b, a - b, a * b, a || b, l2_norm(a), l2_normalize(a), subvector(a, 2, 5), vector_dims(a) FROM (SELECT '[0.1,2048,3.3]'::halfvec, '[0.7,1,-7.1]'::halfvec) t (a, b);
--> ?column? user-defined | ?column? user-defined | ?column? user-defined | ?column? user-defined | l2_norm double precision | l2_normalize user-defined | subvector user-defined | vector_dims integer
--> [0.80029297,2048,-3.8007812] | [-0.60009766,2047,10.40625] | [0.070007324,2048,-23.4375] | [0.099975586,2048,3.3007812,0.7001953,1,-7.1015625] | 2048.002662388889 | [4.8816204e-05,1,0.0016117096] | [2048,3.3007812] | 3
SELECT l2_normalize('[0,0]'::halfvec), l2_normalize('[65504,6e-8]'::halfvec), pg_column_size('[1,2,3]'::halfvec);
--> l2_normalize user-defined | l2_normalize user-defined | pg_column_size integer
--> [0,0] | [1,0] | 14
SELECT '[1]'::halfvec <-> '[1,2]';
--> error 22000
SELECT '[1]'::halfvec + '[1,2]';
--> error 22000
SELECT '[65504]'::halfvec + '[16]';
--> error 22003
SELECT '[-65504]'::halfvec - '[16]';
--> error 22003
SELECT '[300]'::halfvec * '[300]';
--> error 22003
SELECT '[1e-4]'::halfvec * '[1e-4]';
--> error 22003
SELECT subvector('[1]'::halfvec, 2, 1);
--> error 22000
SELECT array_fill(1, ARRAY[16000])::halfvec || '[1]';
--> error 54000
SELECT '[1,2]'::halfvec < '[1,2,0]', '[2]'::halfvec > '[1,5]', '[0]'::halfvec = '[-0]', '[2048]'::halfvec <> '[2049]', '[1]'::halfvec IN ('[2]', '[1.0001]');
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | t | f | t
SELECT halfvec_add('[1]', '[1]');
--> refused
SELECT binary_quantize('[1]'::halfvec);
--> refused

-- Columns.
CREATE TABLE items (id int PRIMARY KEY, h halfvec(3) DEFAULT '[0.1,0,0]' CHECK (l2_norm(h) < 9000), note text, v vector(3), many halfvec[]);
INSERT INTO items VALUES (1, '[1,2,3]', 'a', '[1,2,3.001]', '{"[0.1]"}'), (2, ARRAY[2048, -0.0, 6e-8], 'b', '[4,5,6]', NULL), (3, NULL, 'c', NULL, '{}');
--> INSERT 0 3
INSERT INTO items (id, h, v) VALUES (4, '[0.3,1,1]'::vector, '[0.3,1,1]'::halfvec), (5, DEFAULT, DEFAULT);
--> INSERT 0 2
INSERT INTO items (id, h) VALUES (6, '[1,2]');
--> error 22000
INSERT INTO items (id, h) VALUES (6, '[9999,0,0]');
--> error 23514
UPDATE items SET h = h + v WHERE id = 1 RETURNING h;
--> h user-defined
--> [2,4,6]
UPDATE items SET v = '[70000,0,0]' WHERE id = 3;
--> UPDATE 1
UPDATE items SET h = v;
--> error 22003
UPDATE items SET v = NULL WHERE id = 3;
--> UPDATE 1
SELECT * FROM items ORDER BY h, id;
--> id integer | h user-defined | note text | v user-defined | many user-defined
--> 5 | [0.099975586,0,0] | NULL | NULL | NULL
--> 4 | [0.30004883,1,1] | NULL | [0.30004883,1,1] | NULL
--> 1 | [2,4,6] | a | [1,2,3.001] | {[0.099975586]}
--> 2 | [2048,0,5.9604645e-08] | b | [4,5,6] | NULL
--> 3 | NULL | c | NULL | {}
SELECT id FROM items ORDER BY h <-> '[2,4,5]' LIMIT 2;
--> id integer
--> 1
--> 4
SELECT id FROM items ORDER BY v::halfvec(3) <=> '[1,1,1]' LIMIT 2;
--> id integer
--> 2
--> 1
SELECT avg(h), sum(h), count(DISTINCT h), avg(h) FILTER (WHERE false), sum(h) FILTER (WHERE false) FROM items;
--> avg user-defined | sum user-defined | count bigint | avg user-defined | sum user-defined
--> [512.5,1.25,1.75] | [2050,5,7] | 4 | NULL | NULL
SELECT sum(h), avg(h) FROM unnest('{[2048],[1],[1]}'::halfvec[]) h;
--> sum user-defined | avg user-defined
--> [2048] | [683.5]
SELECT avg(h) FROM unnest('{[65504],[65504]}'::halfvec[]) h;
--> avg user-defined
--> [65504]
SELECT sum(h) FROM unnest('{[65504],[65504]}'::halfvec[]) h;
--> error 22003
SELECT avg(h) FROM unnest('{[1],"[1,2]"}'::halfvec[]) h;
--> error 22000
SELECT max(h) FROM items;
--> error 42883
CREATE TABLE changed AS SELECT id, v, h, h AS t FROM items;
ALTER TABLE changed ALTER h TYPE halfvec(4);
--> error 22000
ALTER TABLE changed ALTER v TYPE halfvec(3);
ALTER TABLE changed ALTER h TYPE vector;
ALTER TABLE changed ALTER t TYPE text;
ALTER TABLE changed ALTER v TYPE halfvec, ADD n halfvec DEFAULT '[0.1]';
SELECT * FROM changed ORDER BY id;
--> id integer | v user-defined | h user-defined | t text | n user-defined
--> 1 | [1,2,3.0019531] | [2,4,6] | [2,4,6] | [0.099975586]
--> 2 | [4,5,6] | [2048,0,5.9604645e-08] | [2048,0,5.9604645e-08] | [0.099975586]
--> 3 | NULL | NULL | NULL | [0.099975586]
--> 4 | [0.30004883,1,1] | [0.30004883,1,1] | [0.30004883,1,1] | [0.099975586]
--> 5 | NULL | [0.099975586,0,0] | [0.099975586,0,0] | [0.099975586]
CREATE DOMAIN pair AS halfvec(2);
SELECT '[0.1,1]'::pair <-> '[0.1,3]', '[0.1,1]'::vector::pair::text;
--> ?column? double precision | text text
--> 2 | [0.099975586,1]
DROP EXTENSION vector;
--> error 2BP01

-- Indexes.
CREATE INDEX ON items USING hnsw (h halfvec_l2_ops);
CREATE INDEX ON items USING hnsw (h halfvec_l1_ops) WITH (m = 8);
CREATE INDEX ON items USING ivfflat (h halfvec_ip_ops) WITH (lists = 1);
CREATE INDEX ON items USING ivfflat (h halfvec_l1_ops);
--> error 42704
CREATE INDEX ON items USING ivfflat (h);
--> error 42704
CREATE INDEX ON items USING hnsw (h vector_l2_ops);
--> error 42804
CREATE INDEX ON items USING hnsw (v halfvec_l2_ops);
--> error 42804
CREATE INDEX ON items USING hnsw ((v::halfvec) halfvec_l2_ops);
--> error 22023
CREATE INDEX ON items (h);
--> refused
CREATE TABLE wide (embedding vector(3072), most halfvec(4000), more halfvec(4001));
CREATE INDEX ON wide USING hnsw ((embedding::halfvec(3072)) halfvec_cosine_ops);
CREATE INDEX ON wide USING ivfflat (most halfvec_cosine_ops);
CREATE INDEX ON wide USING hnsw (more halfvec_cosine_ops);
--> error 54000
CREATE INDEX ON wide USING hnsw ((subvector(more, 1, 3)::halfvec(3)) halfvec_ip_ops);
INSERT INTO wide (embedding) VALUES (array_fill(0.1, ARRAY[3072]));
--> INSERT 0 1
INSERT INTO wide (embedding) VALUES (array_fill(70000, ARRAY[3072]));
--> error 22003
SELECT indexdef FROM pg_indexes WHERE indexdef LIKE '%halfvec%';
--> indexdef text
--> CREATE INDEX items_h_idx ON public.items USING hnsw (h halfvec_l2_ops)
--> CREATE INDEX items_h_idx1 ON public.items USING hnsw (h halfvec_l1_ops) WITH (m='8')
--> CREATE INDEX items_h_idx2 ON public.items USING ivfflat (h halfvec_ip_ops) WITH (lists='1')
--> CREATE INDEX wide_embedding_idx ON public.wide USING hnsw (((embedding)::halfvec(3072)) halfvec_cosine_ops)
--> CREATE INDEX wide_most_idx ON public.wide USING ivfflat (most halfvec_cosine_ops)
--> CREATE INDEX wide_subvector_idx ON public.wide USING hnsw (((subvector(more, 1, 3))::halfvec(3)) halfvec_ip_ops)

-- Catalogs and dumps.
SELECT typname, typnamespace::regnamespace::text, typlen, typtype, typcategory, typstorage, typalign, format_type(oid, 3) FROM pg_type WHERE typname LIKE '%halfvec';
--> typname name | typnamespace text | typlen smallint | typtype "char" | typcategory "char" | typstorage "char" | typalign "char" | format_type text
--> _halfvec | public | -1 | b | A | x | i | halfvec(3)[]
--> halfvec | public | -1 | b | U | e | i | halfvec(3)
SELECT castsource::regtype::text, casttarget::regtype::text, castcontext, castfunc::regproc::text LIKE '%_to_%' AS named FROM pg_cast WHERE 'halfvec'::regtype IN (castsource, casttarget) AND castsource <> casttarget AND 'sparsevec' NOT IN (castsource::regtype::text, casttarget::regtype::text);
--> castsource text | casttarget text | castcontext "char" | named boolean
--> double precision[] | halfvec | a | t
--> halfvec | real[] | a | t
--> halfvec | vector | a | t
--> integer[] | halfvec | a | t
--> numeric[] | halfvec | a | t
--> real[] | halfvec | a | t
--> vector | halfvec | i | t
SELECT amname, opcname, opcdefault FROM pg_opclass JOIN pg_am a ON a.oid = opcmethod WHERE opcintype = 'halfvec'::regtype AND amname <> 'btree';
--> amname name | opcname name | opcdefault boolean
--> hnsw | halfvec_cosine_ops | f
--> hnsw | halfvec_ip_ops | f
--> hnsw | halfvec_l1_ops | f
--> hnsw | halfvec_l2_ops | f
--> ivfflat | halfvec_cosine_ops | f
--> ivfflat | halfvec_ip_ops | f
--> ivfflat | halfvec_l2_ops | f
SELECT string_agg(oprname, ' ' ORDER BY oprname::text COLLATE "C") FROM pg_operator WHERE oprleft = 'halfvec'::regtype;
--> string_agg text
--> '* + - < <#> <+> <-> <= <=> <> = > >= ||'
SELECT extname FROM pg_depend JOIN pg_extension e ON e.oid = refobjid WHERE classid = 'pg_type'::regclass AND objid = 'halfvec'::regtype AND deptype = 'e';
--> extname name
--> vector
SELECT udt_schema, udt_name, data_type FROM information_schema.columns WHERE table_name = 'items' AND column_name IN ('h', 'many');
--> udt_schema name | udt_name name | data_type character varying
--> public | _halfvec | ARRAY
--> public | halfvec | USER-DEFINED
CREATE VIEW near AS SELECT avg(h) AS mean, min(v <-> h) AS least, sum(l2_normalize(h) + '[1,1,1]') AS total FROM items WHERE h <> '[0,0,0]';
CREATE TABLE restored (v public.vector(1), h public.halfvec(1) GENERATED ALWAYS AS ((v)::public.halfvec(1)) STORED, a public.halfvec[] DEFAULT '{[1]}'::public._halfvec);
CREATE INDEX ON restored USING hnsw (((v)::public.halfvec(1)) public.halfvec_l2_ops);
SET search_path = '';
SELECT pg_get_indexdef('public.restored_v_idx'::regclass), pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'public.restored'::regclass;
--> pg_get_indexdef text | pg_get_expr text
--> CREATE INDEX restored_v_idx ON public.restored USING hnsw (((v)::public.halfvec(1)) public.halfvec_l2_ops) | ''{[1]}'::public.halfvec[]'
--> CREATE INDEX restored_v_idx ON public.restored USING hnsw (((v)::public.halfvec(1)) public.halfvec_l2_ops) | (v)::public.halfvec(1)
SELECT pg_get_indexdef('public.wide_embedding_idx'::regclass);
--> pg_get_indexdef text
--> CREATE INDEX wide_embedding_idx ON public.wide USING hnsw (((embedding)::public.halfvec(3072)) public.halfvec_cosine_ops)
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'public.items'::regclass;
--> pg_get_expr text
--> ''[0.099975586,0,0]'::public.halfvec'
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.items'::regclass AND contype = 'c';
--> pg_get_constraintdef text
--> CHECK ((public.l2_norm(h) < (9000)::double precision))
SELECT replace(regexp_replace(pg_get_viewdef('public.near'), '\s+', ' ', 'g'), 'items.', '') AS definition;
--> definition text
--> ' SELECT public.avg(h) AS mean, min(((v)::public.halfvec OPERATOR(public.<->) h)) AS \"least\", public.sum((public.l2_normalize(h) OPERATOR(public.+) '[1,1,1]'::public.halfvec)) AS total FROM public.items WHERE (h OPERATOR(public.<>) '[0,0,0]'::public.halfvec);'
SELECT public.l2_norm(public.avg(h)) > 0 AS positive FROM public.items WHERE h OPERATOR(public.<->) '[0,0,0]' < 5;
--> positive boolean
--> t
RESET search_path;
DROP EXTENSION vector CASCADE;
SELECT '[1]'::halfvec;
--> error 42704
