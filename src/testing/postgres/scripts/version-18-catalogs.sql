-- PostgreSQL 18
-- The catalogs of the newest postgres_version, and its NOT NULL constraints.
SELECT current_setting('server_version_num')::int / 10000 AS major, version() LIKE 'PostgreSQL 18.%' AS reported;
--> major integer | reported boolean
--> 18 | t
CREATE DOMAIN code AS text NOT NULL;
CREATE TABLE items (id int PRIMARY KEY, "Name" text NOT NULL, note text, size int, CONSTRAINT items_size_not_null NOT NULL size);
CREATE TABLE missing (id int, NOT NULL other);
--> error 42703
SELECT conname, contype, conkey, conenforced, conperiod, convalidated, conislocal, connoinherit, pg_get_constraintdef(oid)
FROM pg_constraint WHERE conrelid = 'items'::regclass ORDER BY conname COLLATE "C";
--> conname name | contype "char" | conkey smallint[] | conenforced boolean | conperiod boolean | convalidated boolean | conislocal boolean | connoinherit boolean | pg_get_constraintdef text
--> items_Name_not_null | n | {2} | t | f | t | t | f | NOT NULL "Name"
--> items_id_not_null | n | {1} | t | f | t | t | f | NOT NULL id
--> items_pkey | p | {1} | t | f | t | t | t | PRIMARY KEY (id)
--> items_size_not_null | n | {4} | t | f | t | t | f | NOT NULL size
SELECT conname, contype, pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = 'code'::regtype;
--> conname name | contype "char" | pg_get_constraintdef text
--> code_not_null | n | NOT NULL
SELECT contype FROM pg_constraint WHERE conname = 'items_size_not_null';
--> contype "char"
--> n
SELECT conname FROM pg_constraint WHERE oid = (SELECT oid FROM pg_constraint WHERE conname = 'items_Name_not_null');
--> conname name
--> items_Name_not_null
SELECT constraint_name, constraint_type FROM information_schema.table_constraints WHERE table_name = 'items';
--> constraint_name name | constraint_type character varying
--> items_Name_not_null | CHECK
--> items_id_not_null | CHECK
--> items_pkey | PRIMARY KEY
--> items_size_not_null | CHECK
ALTER TABLE items ADD NOT NULL note;
INSERT INTO items VALUES (1, 'a', NULL, 1);
--> error 23502
ALTER TABLE items DROP CONSTRAINT items_note_not_null, DROP CONSTRAINT items_size_not_null;
INSERT INTO items VALUES (1, 'a', NULL, NULL);
--> INSERT 0 1
ALTER TABLE items DROP CONSTRAINT items_note_not_null;
--> error 42704
ALTER TABLE items DROP CONSTRAINT items_id_not_null;
--> error 42P16
-- The usual way to add NOT NULL to a large table takes the default name for a check.
ALTER TABLE items ADD CONSTRAINT items_size_not_null CHECK (size IS NOT NULL) NOT VALID;
UPDATE items SET size = 1;
--> UPDATE 1
ALTER TABLE items ALTER size SET NOT NULL;
SELECT conname, contype FROM pg_constraint WHERE conrelid = 'items'::regclass AND conname LIKE '%size%';
--> conname name | contype "char"
--> items_size_not_null | c
--> items_size_not_null1 | n
CREATE TABLE events (at date NOT NULL, kind text) PARTITION BY RANGE (at);
CREATE TABLE events_all PARTITION OF events (kind NOT NULL) DEFAULT;
SELECT conkey, conislocal, coninhcount::int FROM pg_constraint WHERE conrelid = 'events_all'::regclass;
--> conkey smallint[] | conislocal boolean | coninhcount integer
--> {1} | f | 1
--> {2} | t | 0
ALTER TABLE events DROP CONSTRAINT events_at_not_null;
SELECT attname, attnotnull, attstattarget::int FROM pg_attribute WHERE attrelid = 'events_all'::regclass AND attnum > 0;
--> attname name | attnotnull boolean | attstattarget integer
--> at | f | NULL
--> kind | t | NULL
SELECT datlocale, daticurules, dathasloginevt FROM pg_database WHERE datname = current_database();
--> datlocale text | daticurules text | dathasloginevt boolean
--> NULL | NULL | f
SELECT daticulocale FROM pg_database;
--> error 42703
SELECT attcacheoff FROM pg_attribute;
--> error 42703
SELECT colllocale, collicurules FROM pg_collation WHERE collname = 'C';
--> colllocale text | collicurules text
--> NULL | NULL
SELECT relallfrozen FROM pg_class WHERE relname = 'items';
--> relallfrozen integer
--> 0
SELECT pubgencols FROM pg_publication;
--> pubgencols "char"
SELECT attname FROM pg_attribute WHERE attrelid = 'pg_database'::regclass AND attname LIKE 'dat%locale' AND NOT attisdropped;
--> attname name
--> datlocale
CREATE VIEW enforced AS SELECT conname, conenforced FROM pg_constraint WHERE contype = 'p' AND conname LIKE 'items%';
SELECT * FROM enforced;
--> conname name | conenforced boolean
--> items_pkey | t
GRANT SELECT ON items TO PUBLIC;
SELECT relacl::text, acldefault('r', relowner)::text FROM pg_class WHERE relname = 'items';
--> relacl text | acldefault text
--> {root=arwdDxtm/root,=r/root} | {root=arwdDxtm/root}
SELECT privilege_type FROM pg_class, aclexplode(relacl) WHERE relname = 'items' AND privilege_type LIKE 'M%';
--> privilege_type text
--> MAINTAIN
CREATE SEQUENCE tickets START 5;
SELECT * FROM pg_get_sequence_data('tickets');
--> last_value bigint | is_called boolean
--> 5 | f
SELECT nextval('tickets');
--> nextval bigint
--> 5
SELECT d.* FROM pg_sequence, pg_get_sequence_data(seqrelid) d;
--> last_value bigint | is_called boolean
--> 5 | t
SELECT * FROM pg_get_sequence_data('items');
--> last_value bigint | is_called boolean
--> NULL | NULL
-- A view of one table has no qualifiers, unless a name would then mean an item of the select list.
CREATE VIEW swapped AS SELECT id AS size, lower(note) AS note, (SELECT max(o.id) FROM items o WHERE o.id < i.id) FROM items i
WHERE id > 0 ORDER BY i.size, i.note, "Name";
SELECT pg_get_viewdef('swapped');
--> pg_get_viewdef text
--> ' SELECT id AS size,\n    lower(note) AS note,\n    ( SELECT max(o.id) AS max\n           FROM items o\n          WHERE (o.id < i.id)) AS max\n   FROM items i\n  WHERE (id > 0)\n  ORDER BY i.size, i.note, \"Name\";'
