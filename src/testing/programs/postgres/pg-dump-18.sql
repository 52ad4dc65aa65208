-- The objects that only PostgreSQL 18 can restore. pg-dump.process.test.ts sends them through dumps in both directions.
CREATE DOMAIN code AS text NOT NULL;
CREATE TABLE events (
  id integer PRIMARY KEY,
  tag code,
  raw text CHECK (raw IS JSON OBJECT WITH UNIQUE KEYS),
  body jsonb NOT NULL DEFAULT JSON_OBJECT('items': JSON_ARRAY(1, 2 RETURNING jsonb) RETURNING jsonb),
  first integer GENERATED ALWAYS AS (JSON_VALUE(body, '$.items[0]' RETURNING integer DEFAULT 0 ON EMPTY)) STORED,
  next integer GENERATED ALWAYS AS (id + 1) VIRTUAL NOT NULL
);
CREATE INDEX ON events (JSON_VALUE(body, '$.key')) WHERE JSON_EXISTS(body, '$.key' UNKNOWN ON ERROR);
INSERT INTO events (id, tag) VALUES (1, 'a');
CREATE VIEW items AS SELECT id, t.* FROM events, JSON_TABLE(body, '$' AS root PASSING 1 AS low COLUMNS (
  n FOR ORDINALITY, has boolean EXISTS PATH '$.key', list jsonb PATH '$.items[*]' WITH WRAPPER,
  NESTED '$.items[*] ? (@ > $low)' AS lines COLUMNS (item integer PATH '$' DEFAULT -1 ON ERROR))) t;
CREATE VIEW documents AS SELECT JSON_OBJECTAGG(id: JSON_QUERY(body, '$.items' RETURNING text OMIT QUOTES) ABSENT ON NULL) AS by_id,
  JSON_ARRAYAGG(tag ORDER BY id) AS tags, JSON_ARRAY(SELECT id FROM events e) AS ids FROM events;
CREATE FUNCTION keep(wanted integer) RETURNS text LANGUAGE sql BEGIN ATOMIC
  MERGE INTO events USING (SELECT wanted AS k) s ON id = k WHEN NOT MATCHED BY SOURCE THEN DELETE RETURNING merge_action();
END;
GRANT SELECT ON events TO PUBLIC;
