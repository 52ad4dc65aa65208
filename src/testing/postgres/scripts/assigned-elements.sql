-- Assigning a part of a column does not read it, so neither the privilege nor the policies of SELECT apply.
CREATE ROLE tagger;
DO $$ BEGIN EXECUTE format('GRANT CONNECT ON DATABASE %I TO PUBLIC', current_database()); END $$;
CREATE TABLE item (id int PRIMARY KEY, tags int[], doc jsonb);
INSERT INTO item VALUES (1, '{1}', '{}'), (2, '{1}', '{}');
--> INSERT 0 2
GRANT UPDATE ON item TO tagger;
SET ROLE tagger;
UPDATE item SET tags[1] = 2, doc['a'] = '1';
--> UPDATE 2
UPDATE item SET tags[1] = tags[1] + 1;
--> error 42501
UPDATE item SET tags[id] = 1;
--> error 42501
MERGE INTO item USING (SELECT 1) s ON true WHEN MATCHED THEN UPDATE SET tags[2] = 3;
--> MERGE 2
RESET ROLE;
GRANT SELECT ON item TO tagger;
ALTER TABLE item ENABLE ROW LEVEL SECURITY;
CREATE POLICY s ON item FOR SELECT USING (id = 2);
CREATE POLICY u ON item FOR UPDATE USING (true);
SET ROLE tagger;
UPDATE item SET tags[1] = 4, tags[2:3] = '{5,6}';
--> UPDATE 2
UPDATE item SET tags[1] = tags[1] + 1;
--> UPDATE 1
RESET ROLE;
SELECT * FROM item ORDER BY id;
--> id integer | tags integer[] | doc jsonb
--> 1 | {4,5,6} | {"a": 1}
--> 2 | {5,5,6} | {"a": 1}
DROP TABLE item;
DROP ROLE tagger;
