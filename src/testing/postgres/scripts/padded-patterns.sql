-- A pattern sees the padding of a char(n), and its NULL stays NULL.
SELECT NULL::char(3) LIKE 'a%', NULL::char(3) ILIKE '%', NULL::char(3) ~ 'a', NULL::char(3) SIMILAR TO 'a';
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> NULL | NULL | NULL | NULL
SELECT 'a'::char(3) LIKE ANY (ARRAY['a__']), ''::char(2) LIKE '__', ''::bpchar LIKE '', NULL::char(2) !~~* 'a';
--> ?column? boolean | ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | t | NULL
CREATE TABLE item (id int PRIMARY KEY, code char(3), n int, starts boolean GENERATED ALWAYS AS (code LIKE 'a%') STORED);
INSERT INTO item VALUES (1, 'ab'), (2, NULL), (3, 'x');
--> INSERT 0 3
DELETE FROM item WHERE code NOT LIKE 'a%';
--> DELETE 1
SELECT id, starts FROM item ORDER BY id;
--> id integer | starts boolean
--> 1 | t
--> 2 | NULL
CREATE TABLE address (country char(2) CHECK (country ~ '^[A-Z]{2}$'), state char(2) CHECK (state LIKE 'N_'));
INSERT INTO address VALUES (NULL, NULL), ('US', 'N');
--> INSERT 0 2

-- A partial index leaves out the NULLs, also after its column has changed its type.
CREATE TABLE coded (code char(3), n int);
CREATE UNIQUE INDEX ON coded (n) WHERE code NOT LIKE 'b%';
INSERT INTO coded VALUES (NULL, 1), (NULL, 1), ('a', 1);
--> INSERT 0 3
INSERT INTO coded VALUES ('c', 1) ON CONFLICT (n) WHERE code NOT LIKE 'b%' DO NOTHING;
--> INSERT 0 0
ALTER TABLE coded ALTER code TYPE text;
INSERT INTO coded VALUES ('', 1);
--> error 23505
ALTER TABLE coded ALTER code TYPE char(2);
INSERT INTO coded VALUES (NULL, 1);
--> INSERT 0 1
