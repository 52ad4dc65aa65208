-- The row of a partition is also one of its parent, even with its columns in another order.
CREATE TABLE owner (id int PRIMARY KEY);
CREATE TABLE p (k int PRIMARY KEY, v text, o int CONSTRAINT owned REFERENCES owner, CONSTRAINT uq UNIQUE (k, v),
  CONSTRAINT positive CHECK (k > 0)) PARTITION BY LIST (k);
CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
CREATE TABLE p2 (o int, v text, k int NOT NULL CONSTRAINT positive CHECK (k > 0));
ALTER TABLE p ATTACH PARTITION p2 FOR VALUES IN (2);
CREATE TABLE log (line text);
CREATE FUNCTION describe(r p) RETURNS text RETURN r.k || ' ' || r.v;
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO log VALUES (describe(NEW)); RETURN NEW; END $$;
CREATE TRIGGER audit AFTER INSERT ON p1 FOR EACH ROW EXECUTE FUNCTION audit();
CREATE TRIGGER audit AFTER INSERT ON p2 FOR EACH ROW EXECUTE FUNCTION audit();
INSERT INTO p VALUES (1, 'one'), (2, 'two');
--> INSERT 0 2
SELECT line FROM log;
--> line text
--> 1 one
--> 2 two
SELECT (p1::p).k, p1::p AS whole, describe(p1), pg_typeof(p1::p) FROM p1;
--> k integer | whole user-defined | describe text | pg_typeof regtype
--> 1 | (1,one,) | 1 one | p
SELECT (p2::p).k, p2::p AS whole, describe(p2), to_json(p2::p) FROM p2;
--> k integer | whole user-defined | describe text | to_json json
--> 2 | (2,two,) | 2 two | {"k":2,"v":"two","o":null}
SELECT p1::p AS one, p2::p AS two FROM (VALUES (1), (2)) AS n (k) LEFT JOIN p1 USING (k) LEFT JOIN p2 USING (k);
--> one user-defined | two user-defined
--> (1,one,) | NULL
--> NULL | (2,two,)
SELECT r::p FROM (SELECT p2 AS r FROM p2 LIMIT 1) AS s;
--> r user-defined
--> (2,two,)
SELECT p2 AS r FROM p2 UNION ALL SELECT p FROM p WHERE k = 1;
--> r user-defined
--> (1,one,)
--> (2,two,)
SELECT coalesce(p2, p) AS r FROM p2 JOIN p USING (k);
--> r user-defined
--> (2,two,)
UPDATE p2 SET v = (p2::p)::text RETURNING v;
--> v text
--> (2,two,)
SELECT p::p1 FROM p;
--> error 42846
SELECT p1::p2 FROM p1;
--> error 42846
SELECT (array_agg(p2))[1]::p FROM p2;
--> refused

-- ONLY does not keep the keys of the partitions, which depend on those of the parent.
ALTER TABLE ONLY p DROP CONSTRAINT positive;
--> error 42P16
ALTER TABLE ONLY p DROP CONSTRAINT gone;
--> error 42704
ALTER TABLE ONLY p DROP CONSTRAINT IF EXISTS gone;
ALTER TABLE ONLY p DROP CONSTRAINT p_pkey;
SELECT conrelid::regclass, contype FROM pg_constraint WHERE conrelid::regclass::text ~ '^p[12]?$';
--> conrelid regclass | contype "char"
--> p | c
--> p | f
--> p | u
--> p1 | c
--> p1 | f
--> p1 | u
--> p2 | c
--> p2 | f
--> p2 | u
ALTER TABLE ONLY p DROP CONSTRAINT uq, DROP CONSTRAINT owned;
SELECT conrelid::regclass, contype FROM pg_constraint WHERE conrelid::regclass::text ~ '^p[12]?$';
--> conrelid regclass | contype "char"
--> p | c
--> p1 | c
--> p2 | c
INSERT INTO p VALUES (1, 'one', 7);
--> INSERT 0 1
DELETE FROM p WHERE o = 7;
--> DELETE 1
ALTER TABLE p ADD PRIMARY KEY (k);
ALTER TABLE ONLY p DROP CONSTRAINT p_pkey, ADD PRIMARY KEY (k);
SELECT indexrelid::regclass, indisvalid FROM pg_index WHERE indrelid::regclass::text ~ '^p[12]?$';
--> indexrelid regclass | indisvalid boolean
--> p_pkey | f

ALTER TABLE p DETACH PARTITION p1;
SELECT p1::p FROM p1;
--> error 42846
