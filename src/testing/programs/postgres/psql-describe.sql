-- psql-describe.process.test.ts runs this on PostgreSQL and on Kvorum, and compares the output.
\set ON_ERROR_STOP on
CREATE SCHEMA shop;
CREATE TYPE shop.status AS ENUM ('new', 'paid');
CREATE SEQUENCE tickets AS integer START 100 INCREMENT 5 CYCLE;
CREATE TABLE people (
  id serial PRIMARY KEY,
  email varchar(50) NOT NULL UNIQUE CHECK (email LIKE '%@%'),
  "Kind" char(1) DEFAULT 'p' CHECK ("Kind" IN ('p', 'c')),
  tags text[] DEFAULT '{}',
  data jsonb,
  boss integer REFERENCES people ON DELETE SET NULL,
  gone text,
  created timestamptz(3) NOT NULL DEFAULT CURRENT_TIMESTAMP
);
ALTER TABLE people DROP gone;
CREATE TABLE shop.orders (
  id bigint GENERATED ALWAYS AS IDENTITY,
  line smallint,
  person integer NOT NULL REFERENCES people ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED,
  status shop.status NOT NULL DEFAULT 'new',
  price numeric(10, 2) CHECK (price BETWEEN 0 AND 1000),
  gross numeric GENERATED ALWAYS AS (price * 1.2) STORED,
  ticket integer DEFAULT nextval('tickets'),
  PRIMARY KEY (id, line)
);
CREATE TABLE log (at timestamp, message text);
CREATE TABLE pairs (a integer, b integer);
CREATE UNIQUE INDEX by_email ON people (lower(email));
CREATE INDEX by_prefix ON people (email varchar_pattern_ops, created DESC) INCLUDE (boss);
CREATE INDEX unpaid ON shop.orders (person, (price * 2)) WHERE status <> 'paid';
CREATE INDEX by_ticket ON shop.orders USING hash (ticket);
CREATE VIEW totals AS
  SELECT email, sum(price) AS total FROM people p LEFT JOIN shop.orders ON person = p.id GROUP BY email;
COMMENT ON SCHEMA shop IS 'Sales';
COMMENT ON TABLE people IS 'Everyone';
COMMENT ON COLUMN people.email IS 'For signing in';
COMMENT ON TYPE shop.status IS 'Of an order';
COMMENT ON VIEW totals IS 'By person';
ALTER TABLE shop.orders RENAME price TO net;
\set ECHO all
\d
\d people
\d+ people
\d shop.orders
\d+ shop.orders
\d log
\d people_pkey
\d by_email
\d+ by_prefix
\d shop.unpaid
\d shop.by_ticket
\d totals
\d+ totals
\d tickets
\d people_id_seq
\d shop.orders_id_seq
\sv totals
\dt
\dt shop.*
\dt+ pairs
\di
\di shop.*
\dv
\dv+
\ds
\ds+ shop.*
\dn shop
\dT shop.*
\dT+ shop.*
\df
\dm
\dD
\du app
\l :DBNAME
SET search_path = shop, public;
\d
\d orders
-- PostgreSQL warns of its wal_level.
SET client_min_messages = error;
CREATE PUBLICATION listed FOR TABLE orders, public.people WITH (publish = 'insert, delete');
CREATE PUBLICATION by_schema FOR TABLES IN SCHEMA shop;
CREATE PUBLICATION everything FOR ALL TABLES;
ALTER TABLE orders REPLICA IDENTITY FULL;
\dRp
\dRp+
\d+ orders
\d people
\dn shop
