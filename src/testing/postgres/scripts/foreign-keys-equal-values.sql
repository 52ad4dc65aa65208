-- An equal key of another form is a change to the actions of ON UPDATE.
CREATE TABLE size (litres numeric PRIMARY KEY, note text);
CREATE TABLE jar (litres numeric UNIQUE REFERENCES size ON UPDATE CASCADE);
CREATE TABLE lid (litres numeric REFERENCES jar (litres) ON UPDATE CASCADE);
CREATE TABLE tin (litres numeric REFERENCES size ON UPDATE SET NULL);
CREATE TABLE box (litres numeric DEFAULT 1 REFERENCES size ON UPDATE SET DEFAULT);
CREATE TABLE bag (litres numeric REFERENCES size);
INSERT INTO size VALUES (1), (2.1), (3.50);
--> INSERT 0 3
INSERT INTO jar VALUES (2.1), (3.5);
--> INSERT 0 2
INSERT INTO lid TABLE jar;
--> INSERT 0 2
INSERT INTO tin TABLE jar;
--> INSERT 0 2
INSERT INTO box TABLE jar;
--> INSERT 0 2
INSERT INTO bag TABLE jar;
--> INSERT 0 2
CREATE VIEW children AS SELECT 'jar' AS t, * FROM jar UNION ALL SELECT 'lid', * FROM lid UNION ALL SELECT 'tin', * FROM tin
UNION ALL SELECT 'box', * FROM box UNION ALL SELECT 'bag', * FROM bag;
UPDATE size SET litres = litres, note = 'same';
--> UPDATE 3
UPDATE size SET litres = 3.50 WHERE litres = 3.5;
--> UPDATE 1
TABLE children;
--> t text | litres numeric
--> bag | 2.1
--> bag | 3.5
--> box | 2.1
--> box | 3.5
--> jar | 2.1
--> jar | 3.5
--> lid | 2.1
--> lid | 3.5
--> tin | 2.1
--> tin | 3.5
UPDATE size SET litres = 2.10 WHERE litres = 2.1;
--> UPDATE 1
TABLE children;
--> t text | litres numeric
--> bag | 2.1
--> bag | 3.5
--> box | 1
--> box | 3.5
--> jar | 2.10
--> jar | 3.5
--> lid | 2.10
--> lid | 3.5
--> tin | 3.5
--> tin | NULL
BEGIN;
INSERT INTO size VALUES (3.500) ON CONFLICT (litres) DO UPDATE SET litres = excluded.litres;
--> INSERT 0 1
COMMIT;
TABLE children;
--> t text | litres numeric
--> bag | 2.1
--> bag | 3.5
--> box | 1
--> box | 1
--> jar | 2.10
--> jar | 3.500
--> lid | 2.10
--> lid | 3.500
--> tin | NULL
--> tin | NULL
CREATE TABLE crate (litres numeric REFERENCES size ON UPDATE RESTRICT);
INSERT INTO crate VALUES (1);
--> INSERT 0 1
UPDATE size SET litres = 1.0 WHERE litres = 1;
--> error 23503
UPDATE size SET litres = 1 WHERE litres = 1;
--> UPDATE 1
-- Intervals, the parts of other values, and children with triggers.
CREATE TABLE term (length interval, amounts numeric[], UNIQUE (length, amounts));
CREATE TABLE contract (length interval, amounts numeric[], FOREIGN KEY (length, amounts) REFERENCES term (length, amounts) ON UPDATE CASCADE);
CREATE TABLE seen (what text);
CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO seen VALUES (NEW::text); RETURN NULL; END $$;
CREATE TRIGGER see AFTER UPDATE ON contract FOR EACH ROW EXECUTE FUNCTION see();
INSERT INTO term VALUES ('1 month', '{1}');
--> INSERT 0 1
INSERT INTO contract TABLE term;
--> INSERT 0 1
UPDATE term SET length = '30 days';
--> UPDATE 1
UPDATE term SET amounts = '{1.0}';
--> UPDATE 1
UPDATE term SET length = '720 hours';
--> UPDATE 1
UPDATE term SET length = '720 hours';
--> UPDATE 1
TABLE seen;
--> what text
--> ("30 days",{1.0})
--> ("30 days",{1})
--> (720:00:00,{1.0})
-- A table that references itself.
CREATE TABLE part (id numeric PRIMARY KEY, whole numeric REFERENCES part ON UPDATE CASCADE DEFERRABLE INITIALLY DEFERRED);
INSERT INTO part VALUES (1, 1), (2, 1);
--> INSERT 0 2
UPDATE part SET id = round(id, 1);
--> UPDATE 2
TABLE part;
--> id numeric | whole numeric
--> 1.0 | 1.0
--> 2.0 | 1.0
-- Other things that must notice such a change.
CREATE TABLE price (id int PRIMARY KEY, amount numeric, doc jsonb);
CREATE INDEX ON price (amount);
CREATE INDEX ON price ((amount::text));
CREATE TRIGGER z BEFORE UPDATE ON price FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
INSERT INTO price VALUES (1, 2.1, '[1]');
--> INSERT 0 1
CREATE MATERIALIZED VIEW prices AS TABLE price;
CREATE UNIQUE INDEX ON prices (id);
UPDATE price SET amount = 2.10;
--> UPDATE 1
UPDATE price SET doc = '[1.0]';
--> UPDATE 1
SELECT amount FROM price WHERE amount > 2 ORDER BY amount;
--> amount numeric
--> 2.10
SELECT id FROM price WHERE amount::text = '2.10';
--> id integer
--> 1
REFRESH MATERIALIZED VIEW CONCURRENTLY prices;
TABLE prices;
--> id integer | amount numeric | doc jsonb
--> 1 | 2.10 | [1.0]
