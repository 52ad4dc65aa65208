-- It needs pgvector. The sums are exact in single precision, so they do not depend on the order of additions.
SELECT '[1]'::vector;
--> error 42704
SELECT '[1]' <=> 1;
--> error 42883
SELECT count(*) FROM pg_type WHERE typname = 'vector';
--> count bigint
--> 0
DROP EXTENSION vector;
--> error 42704
DROP EXTENSION IF EXISTS vector;
CREATE EXTENSION vector;
CREATE EXTENSION vector;
--> error 42710
CREATE EXTENSION IF NOT EXISTS vector WITH SCHEMA public;
COMMENT ON EXTENSION vector IS 'vector data type and ivfflat and hnsw access methods';
SELECT extname, extnamespace::regnamespace::text, extrelocatable FROM pg_extension WHERE extname = 'vector';
--> extname name | extnamespace text | extrelocatable boolean
--> vector | public | t
SELECT typname, typnamespace::regnamespace::text, typlen, typtype, typcategory, typstorage, typalign, format_type(oid, 3) FROM pg_type WHERE oid IN (to_regtype('vector'), 'public.vector[]'::regtype);
--> typname name | typnamespace text | typlen smallint | typtype "char" | typcategory "char" | typstorage "char" | typalign "char" | format_type text
--> _vector | public | -1 | b | A | x | i | vector(3)[]
--> vector | public | -1 | b | U | e | i | vector(3)

-- Input and output.
SELECT '[1,2,3]'::vector, ' [ 1. , -.5e1,+3 ] '::vector(3), '[1.23456789,1e-46,-0,1.5e38,1e-5,1234567]'::vector;
--> vector user-defined | vector user-defined | vector user-defined
--> [1,2,3] | [1,-5,3] | [1.2345679,0,-0,1.5e+38,1e-05,1.234567e+06]
SELECT '[]'::vector;
--> error 22000
SELECT '[1,]'::vector;
--> error 22P02
SELECT '[1 2]'::vector;
--> error 22P02
SELECT '[1]x'::vector;
--> error 22P02
SELECT '{1}'::vector;
--> error 22P02
SELECT '[NaN]'::vector;
--> error 22000
SELECT '[1,-Infinity]'::vector;
--> error 22000
SELECT '[4e38]'::vector;
--> error 22003
SELECT '[1,2]'::vector(3);
--> error 22000
SELECT '[1]'::vector(0);
--> error 22023
SELECT '[1]'::vector(16001);
--> error 22023
SELECT '[1]'::vector(1, 1);
--> error 22023
SELECT vector_dims(('[' || repeat('1,', 15999) || '1]')::vector);
--> vector_dims integer
--> 16000
SELECT ('[' || repeat('1,', 16000) || '1]')::vector;
--> error 54000

-- Casts.
SELECT ARRAY[1, 2]::vector, ARRAY[1.5, 2]::vector(2), '{0.1}'::real[]::vector, '{0.1}'::float8[]::vector, '[1,2]'::text::vector;
--> array user-defined | array user-defined | vector user-defined | vector user-defined | vector user-defined
--> [1,2] | [1.5,2] | [0.1] | [0.1] | [1,2]
SELECT '[1,2.5]'::vector::real[], '[1,2.5]'::vector::text, pg_typeof('[1]'::vector(1))::text, to_json('[1,2]'::vector), jsonb_build_object('v', '[1]'::vector);
--> float4 real[] | text text | pg_typeof text | to_json json | jsonb_build_object jsonb
--> {1,2.5} | [1,2.5] | vector | "[1,2]" | {"v": "[1]"}
SELECT '[1]'::vector::float8[];
--> error 42846
SELECT '{1}'::bigint[]::vector;
--> error 42846
SELECT '{1,NULL}'::real[]::vector;
--> error 22004
SELECT '{}'::real[]::vector;
--> error 22000
SELECT '{NaN}'::real[]::vector;
--> error 22000
SELECT '{4e38}'::float8[]::vector;
--> error 22000
SELECT ARRAY[1, 2]::vector(3);
--> error 22000
SELECT '{"[1,2]",NULL,[3]}'::vector[], ARRAY['[1,2]'::vector, '[3,4]'], ('{"[1,2]"}'::vector(2)[])[1];
--> vector user-defined | array user-defined | vector user-defined
--> {"[1,2]",NULL,[3]} | {"[1,2]","[3,4]"} | [1,2]
SELECT '{"[1,2]"}'::vector(3)[];
--> error 22000

-- Distances.
SELECT a <-> b, a <=> b, a <#> b, a <+> b, l2_distance(a, b), cosine_distance(a, b), inner_product(a, b), l1_distance(a, b) FROM (VALUES ('[1,2,3]'::vector, '[4,-5,6.5]'::vector), ('[0,0]', '[3,4]'), ('[1,1]', '[1,1]'), ('[1,1]', '[-2,-2]'), ('[3e38]', '[-3e38]'), ('[1e-30]', '[1e-30]'), ('[0.1]', '[0.7]'), ('[1]', NULL)) v (a, b);
--> ?column? double precision | ?column? double precision | ?column? double precision | ?column? double precision | l2_distance double precision | cosine_distance double precision | inner_product double precision | l1_distance double precision
--> 0 | 0 | -2 | 0 | 0 | 0 | 2 | 0
--> 0 | NaN | -0 | 0 | 0 | NaN | 0 | 0
--> 0.5999999622503904 | 1.0453618970451828e-08 | -0.07000000029802322 | 0.5999999642372131 | 0.5999999622503904 | 1.0453618970451828e-08 | 0.07000000029802322 | 0.5999999642372131
--> 4.242640687119285 | 2 | 4 | 6 | 4.242640687119285 | 2 | -4 | 6
--> 5 | NaN | -0 | 7 | 5 | NaN | 0 | 7
--> 8.381527307120106 | 0.6045627023526279 | -13.5 | 13.5 | 8.381527307120106 | 0.6045627023526279 | 13.5 | 13.5
--> Infinity | NaN | Infinity | Infinity | Infinity | NaN | -Infinity | Infinity
--> NULL | NULL | NULL | NULL | NULL | NULL | NULL | NULL
SELECT '[1,2]'::vector <-> '[3]';
--> error 22000
SELECT cosine_distance('[1,2]'::vector, '[3]');
--> error 22000
SELECT '[1,2]'::vector <-> ARRAY[3, 4];
--> error 42883
SELECT '[1,2]'::vector <-> '[3,4]'::text;
--> error 42883
SELECT public.l2_distance('[0,0]'::public.vector, '[3,4]'), '[0,0]'::vector OPERATOR(public.<->) '[3,4]';
--> l2_distance double precision | ?column? double precision
--> 5 | 5

-- Other functions and operators.
SELECT vector_dims('[1,2,3]'::vector), vector_norm('[3,4]'), vector_norm('[3e37,4e37]'), l2_normalize('[3,4]'::vector), l2_normalize('[0,0]'::vector);
--> vector_dims integer | vector_norm double precision | vector_norm double precision | l2_normalize user-defined | l2_normalize user-defined
--> 3 | 5 | 5.000000042966943e+37 | [0.6,0.8] | [0,0]
SELECT subvector(v, 2, 2), subvector(v, -1, 3), subvector(v, 3, 2147483647) FROM (VALUES ('[1,2,3,4]'::vector)) t (v);
--> subvector user-defined | subvector user-defined | subvector user-defined
--> [2,3] | [1] | [3,4]
SELECT subvector('[1,2]'::vector, 3, 1);
--> error 22000
SELECT subvector('[1,2]'::vector, 2, -1);
--> error 22000
SELECT v + '[0.1,5]', v - v, '[3,4]' * v, v || '[7]', v || 'x'::text FROM (VALUES ('[1,2]'::vector(2))) t (v);
--> ?column? user-defined | ?column? user-defined | ?column? user-defined | ?column? user-defined | ?column? text
--> [1.1,7] | [0,0] | [3,8] | [1,2,7] | [1,2]x
SELECT '[3e38]'::vector + '[3e38]';
--> error 22003
SELECT '[1e-37]'::vector * '[1e-37]';
--> error 22003
SELECT '[1]'::vector - '[1,2]';
--> error 22000
SELECT '[1]'::vector * 2;
--> error 42883
SELECT v = '[1,2]', v <> '[1,2,0]', v < '[1,2,0]', v >= '[2]', '[0]'::vector = '[-0]', v IN ('[1]', '[1,2]'), coalesce(NULL, v) FROM (VALUES ('[1,2]'::vector(2))) t (v);
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean | coalesce user-defined
--> t | t | t | f | t | t | [1,2]
SELECT 'a' || 'b', ARRAY[1.5::real] || '{2}';
--> ?column? text | ?column? real[]
--> ab | {1.5,2}

-- Tables.
CREATE TABLE items (id int PRIMARY KEY, kind text, embedding vector(3), other vector DEFAULT '[1]' CHECK (vector_norm(other) > 0));
INSERT INTO items (id, kind, embedding) VALUES (1, 'a', '[1,2,3]'), (2, 'a', ARRAY[4, 5, 6]), (3, 'b', '[0,0,0]'), (4, 'b', NULL), (5, 'b', '[1,2,3]');
--> INSERT 0 5
INSERT INTO items (id, embedding) VALUES (6, '[1,2]');
--> error 22000
INSERT INTO items (id, other) VALUES (6, '[0,0]');
--> error 23514
UPDATE items SET embedding = embedding + '[1,0,0]', other = other || embedding WHERE embedding <-> '[4,5,6]' < 1;
--> UPDATE 1
SELECT *, embedding <-> '[3,1,2]' AS distance FROM items ORDER BY distance, id LIMIT 3;
--> id integer | kind text | embedding user-defined | other user-defined | distance double precision
--> 1 | a | [1,2,3] | [1] | 2.449489742783178
--> 5 | b | [1,2,3] | [1] | 2.449489742783178
--> 3 | b | [0,0,0] | [1] | 3.7416573867739413
SELECT id FROM items ORDER BY embedding <=> '[3,1,2]', id;
--> id integer
--> 2
--> 1
--> 5
--> 3
--> 4
SELECT id FROM items ORDER BY embedding <#> (SELECT embedding FROM items WHERE id = 1), id LIMIT 2;
--> id integer
--> 2
--> 1
SELECT id FROM items ORDER BY other <-> '[1]' LIMIT 1;
--> error 22000
SELECT kind, sum(embedding), avg(embedding), count(DISTINCT embedding), array_agg(embedding ORDER BY id) FROM items GROUP BY kind ORDER BY kind;
--> kind text | sum user-defined | avg user-defined | count bigint | array_agg user-defined
--> a | [6,7,9] | [3,3.5,4.5] | 2 | {"[1,2,3]","[5,5,6]"}
--> b | [1,2,3] | [0.5,1,1.5] | 2 | {"[0,0,0]",NULL,"[1,2,3]"}
SELECT DISTINCT embedding FROM items ORDER BY embedding DESC;
--> embedding user-defined
--> NULL
--> [5,5,6]
--> [1,2,3]
--> [0,0,0]
SELECT avg(embedding), sum(embedding) FROM items WHERE id = 4;
--> avg user-defined | sum user-defined
--> NULL | NULL
SELECT avg(other) FROM items;
--> error 22000
SELECT sum(other) FROM items;
--> error 22000
SELECT max(embedding) FROM items;
--> error 42883
SELECT attname, format_type(atttypid, atttypmod), atttypmod FROM pg_attribute WHERE attrelid = 'items'::regclass AND attnum > 2 ORDER BY attnum;
--> attname name | format_type text | atttypmod integer
--> embedding | vector(3) | 3
--> other | vector | -1
SELECT data_type, udt_schema, udt_name, column_default FROM information_schema.columns WHERE table_name = 'items' AND ordinal_position > 2 ORDER BY ordinal_position;
--> data_type character varying | udt_schema name | udt_name name | column_default character varying
--> USER-DEFINED | public | vector | NULL
--> USER-DEFINED | public | vector | ''[1]'::vector'
SELECT * FROM jsonb_to_recordset('[{"v": [1, 2.5], "c": "a "}]') t (v vector(2), c varchar(1));
--> v user-defined | c character varying(1)
--> [1,2.5] | a
SELECT * FROM json_to_record('{"v": "[1]"}') t (v vector(2));
--> error 22000
SELECT * FROM json_to_record('{"c": "ab"}') t (c varchar(1));
--> error 22001
PREPARE nearest (vector) AS SELECT id FROM items ORDER BY embedding <-> $1, id LIMIT 1;
EXECUTE nearest ('[5,5,5]');
--> id integer
--> 2
DEALLOCATE nearest;
ALTER TABLE items ALTER embedding TYPE vector(4);
--> error 22000
ALTER TABLE items ALTER embedding TYPE vector;
ALTER TABLE items ALTER embedding TYPE vector(2) USING subvector(embedding, 1, 2);
ALTER TABLE items ADD norm float8 GENERATED ALWAYS AS (vector_norm(embedding)) STORED;
SELECT id, embedding, norm FROM items ORDER BY id;
--> id integer | embedding user-defined | norm double precision
--> 1 | [1,2] | 2.23606797749979
--> 2 | [5,5] | 7.0710678118654755
--> 3 | [0,0] | 0
--> 4 | NULL | NULL
--> 5 | [1,2] | 2.23606797749979
CREATE VIEW near AS SELECT id, embedding <=> '[1,0]' AS distance FROM items;
SELECT pg_get_viewdef('near') ~ 'embedding <=> ''\[1,0\]''::vector\)';
--> ?column? boolean
--> t
CREATE TABLE dumped (a vector(1) DEFAULT '[1]'::vector(1) CHECK (vector_norm(a) > 0 AND a <> '[2]'::vector), b vector[] DEFAULT ARRAY['[1]'::vector]);
CREATE VIEW mean AS SELECT avg(a) <-> '[1]' AS distance, count(a) AS n FROM dumped;
SET search_path = '';
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'public.dumped'::regclass ORDER BY adnum;
--> pg_get_expr text
--> ''[1]'::public.vector(1)'
--> ARRAY['[1]'::public.vector]
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'public.dumped'::regclass;
--> pg_get_constraintdef text
--> CHECK (((public.vector_norm(a) > (0)::double precision) AND (a OPERATOR(public.<>) '[2]'::public.vector)))
SELECT substring(pg_get_viewdef('public.mean') FROM 'public.avg|$'), substring(pg_get_viewdef('public.mean') FROM 'OPERATOR[^ ]*');
--> substring text | substring text
--> public.avg | OPERATOR(public.<->)
SELECT public.avg(a) OPERATOR(public.=) '[1]' AS same FROM public.dumped;
--> same boolean
--> NULL
RESET search_path;
DROP TABLE dumped CASCADE;
SELECT typname, oid, oid::regtype::text, typdelim FROM pg_type WHERE oid = to_regtype('bit');
--> typname name | oid oid | oid text | typdelim "char"
--> bit | 1560 | bit | ,
CREATE INDEX ON items (embedding);
--> refused
SELECT '{1:1}/2'::sparsevec;
--> refused
SELECT binary_quantize(embedding) FROM items;
--> refused
SELECT vector_l2_squared_distance(embedding, embedding) FROM items;
--> refused

-- The type belongs to the extension, and to its schema.
CREATE TYPE vector AS ENUM ('a');
--> error 42710
CREATE SCHEMA app;
CREATE TYPE app.vector AS ENUM ('a');
SET search_path = app;
SELECT 'a'::vector, format_type('public.vector'::regtype, 3);
--> vector user-defined | format_type text
--> a | public.vector(3)
RESET search_path;
DROP EXTENSION vector;
--> error 2BP01
DROP EXTENSION vector CASCADE;
SELECT * FROM items ORDER BY id LIMIT 1;
--> id integer | kind text
--> 1 | a
SELECT * FROM near;
--> error 42P01
CREATE TYPE vector AS ENUM ('b');
CREATE EXTENSION vector;
--> error 42710
SELECT 'b'::vector;
--> vector user-defined
--> b
