-- A table, its rows and a constraint.
CREATE TABLE t (id integer PRIMARY KEY, note text, ok boolean);
INSERT INTO t VALUES (1, 'a', true), (2, NULL, false), (3, '', NULL);
--> INSERT 0 3
SELECT id, note, ok FROM t ORDER BY id DESC;
--> id integer | note text | ok boolean
--> 3 | '' | NULL
--> 2 | NULL | f
--> 1 | a | t
INSERT INTO t VALUES (1, 'again', true);
--> error 23505
DELETE FROM t WHERE id > 1;
--> DELETE 2
CREATE EVENT TRIGGER x ON ddl_command_end EXECUTE FUNCTION f();
--> refused
