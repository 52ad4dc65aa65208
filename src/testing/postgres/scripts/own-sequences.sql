-- A statement can name the sequences that it creates.
CREATE TABLE ticket (id serial, ref int DEFAULT nextval('ticket_id_seq'));
INSERT INTO ticket DEFAULT VALUES RETURNING id, ref;
--> id integer | ref integer
--> 1 | 2
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'ticket'::regclass;
--> pg_get_expr text
--> nextval('ticket_id_seq'::regclass)
--> nextval('ticket_id_seq'::regclass)
ALTER TABLE ticket DROP COLUMN id;
--> error 2BP01
ALTER SEQUENCE ticket_id_seq RENAME TO tickets;
INSERT INTO ticket DEFAULT VALUES RETURNING id, ref;
--> id integer | ref integer
--> 3 | 4
DROP TABLE ticket;
SELECT to_regclass('tickets');
--> to_regclass regclass
--> NULL

CREATE DOMAIN code AS text DEFAULT 'none';
CREATE TABLE invoice (label code DEFAULT 'no. ' || nextval('public.invoice_id_seq'::regclass), other code,
  id int GENERATED ALWAYS AS IDENTITY (START 10) PRIMARY KEY, copy bigint DEFAULT nextval('invoice_id_seq'));
ALTER DOMAIN code SET DEFAULT 'unknown';
INSERT INTO invoice DEFAULT VALUES RETURNING *;
--> label text | other text | id integer | copy bigint
--> no. 10 | unknown | 11 | 12
CREATE TABLE broken (id serial, ref int DEFAULT nextval('broken_ref_seq'));
--> error 42P01
CREATE TABLE broken (id serial DEFAULT 1);
--> error 42601
SELECT to_regclass('broken_id_seq');
--> to_regclass regclass
--> NULL

CREATE TABLE note (body text);
ALTER TABLE note ADD id serial, ADD ref int, ALTER ref SET DEFAULT nextval('note_id_seq');
INSERT INTO note DEFAULT VALUES RETURNING id, ref;
--> id integer | ref integer
--> 1 | 2
BEGIN;
ALTER TABLE note ADD a serial, ADD b int DEFAULT nextval('note_a_seq');
CREATE TABLE draft (id serial, ref int DEFAULT nextval('draft_id_seq'));
INSERT INTO draft DEFAULT VALUES RETURNING id, ref;
--> id integer | ref integer
--> 1 | 2
COMMIT;
SELECT a, b FROM note;
--> a integer | b integer
--> 1 | 2
