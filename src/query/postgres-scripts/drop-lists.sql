-- IF EXISTS skips only the missing objects of a list.
CREATE TABLE listed (id int PRIMARY KEY, n int);
CREATE INDEX listed_n ON listed (n);
DROP INDEX IF EXISTS missing, listed_n;
DROP INDEX listed_n;
--> error 42704
DROP TABLE IF EXISTS missing, listed;
SELECT * FROM listed;
--> error 42P01
