-- IF EXISTS skips only the missing objects of a list.
CREATE TABLE listed (id int PRIMARY KEY, n int);
CREATE INDEX listed_n ON listed (n);
DROP INDEX IF EXISTS missing, listed_n;
DROP INDEX listed_n;
--> error 42704
DROP TABLE IF EXISTS missing, listed;
SELECT * FROM listed;
--> error 42P01

-- CASCADE belongs to one action.
CREATE TABLE mixed (a int, b int, c int);
CREATE VIEW mixed_view AS SELECT a FROM mixed;
ALTER TABLE mixed DROP a, DROP b CASCADE;
--> error 2BP01
ALTER TABLE mixed DROP a CASCADE, DROP b;
SELECT * FROM mixed;
--> c integer
ALTER TABLE mixed ADD c text, DROP c;
SELECT * FROM mixed;
--> c text
