-- A value of a reg type stays an OID until it reaches a client.
CREATE TABLE item (id int);
CREATE TABLE tracked (rel regclass, kinds regtype[]);
INSERT INTO tracked SELECT 'item'::regclass, '{int4,text}';
--> INSERT 0 1
INSERT INTO tracked SELECT * FROM jsonb_populate_record(NULL::tracked, '{"rel": "item", "kinds": ["int8", null]}');
--> INSERT 0 1
SELECT * FROM jsonb_populate_record(NULL::tracked, '{"rel": "missing"}');
--> error 42P01
SELECT * FROM jsonb_populate_record(NULL::tracked, '{"rel": 1259}');
--> rel regclass | kinds regtype[]
--> pg_class | NULL
CREATE MATERIALIZED VIEW m AS SELECT oid::regclass AS rel FROM pg_class WHERE relname = 'item';
CREATE FUNCTION f() RETURNS boolean LANGUAGE plpgsql AS $$ DECLARE r record; BEGIN SELECT 'item'::regclass AS rel INTO r; RETURN EXISTS (SELECT FROM pg_class WHERE oid = r.rel); END $$;
SELECT f();
--> f boolean
--> t
ALTER TABLE item RENAME TO article;
SELECT * FROM tracked;
--> rel regclass | kinds regtype[]
--> article | {bigint,NULL}
--> article | {integer,text}
SELECT * FROM m;
--> rel regclass
--> article
