-- Transaction ids and snapshots (D21).

CREATE TABLE outbox (n int PRIMARY KEY, tx xid8 NOT NULL DEFAULT pg_current_xact_id(), old bigint DEFAULT txid_current());
CREATE INDEX ON outbox (tx);
CREATE TABLE audit (n int, tx bigint);
CREATE FUNCTION audited() RETURNS trigger LANGUAGE plpgsql AS $$
  DECLARE id bigint := txid_current(); BEGIN INSERT INTO audit VALUES (NEW.n, id); RETURN NEW; END $$;

SELECT txid_current() = txid_current(), pg_current_xact_id()::text = txid_current()::text, txid_current_if_assigned() > 2;
--> ?column? boolean | ?column? boolean | ?column? boolean
--> t | t | t
SELECT txid_current_if_assigned(), pg_current_xact_id_if_assigned();
--> txid_current_if_assigned bigint | pg_current_xact_id_if_assigned xid8
--> NULL | NULL
INSERT INTO outbox (n) VALUES (1), (2);
--> INSERT 0 2
INSERT INTO outbox VALUES (3, pg_current_xact_id(), txid_current());
--> INSERT 0 1
INSERT INTO outbox SELECT 4, pg_current_xact_id(), txid_current() RETURNING xmin = tx::xid;
--> ?column? boolean
--> t

-- The id is taken by the first write, and lasts through savepoints.
BEGIN;
SELECT count(*), txid_current_if_assigned() FROM outbox;
--> count bigint | txid_current_if_assigned bigint
--> 4 | NULL
SELECT pg_advisory_xact_lock(1), txid_current_if_assigned();
--> pg_advisory_xact_lock void | txid_current_if_assigned bigint
--> '' | NULL
INSERT INTO outbox (n) VALUES (5);
--> INSERT 0 1
SELECT tx = pg_current_xact_id_if_assigned(), old = txid_current() FROM outbox WHERE n = 5;
--> ?column? boolean | ?column? boolean
--> t | t
INSERT INTO outbox (n) VALUES (6);
--> INSERT 0 1
COMMIT;
BEGIN;
SAVEPOINT s;
SELECT set_config('test.id', txid_current()::text, false) = '';
--> ?column? boolean
--> f
SELECT pg_advisory_lock(2);
--> pg_advisory_lock void
--> ''
SELECT pg_advisory_unlock(2);
--> pg_advisory_unlock boolean
--> t
SELECT current_setting('test.id') = txid_current()::text;
--> ?column? boolean
--> t
COMMIT;
SELECT txid_current_if_assigned();
--> txid_current_if_assigned bigint
--> NULL
SELECT txid_current() > current_setting('test.id')::bigint;
--> ?column? boolean
--> t

CREATE TRIGGER audited AFTER INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION audited();
INSERT INTO outbox (n) VALUES (7), (8);
--> INSERT 0 2
SELECT n, audit.tx = old, audit.xmin = outbox.xmin FROM audit JOIN outbox USING (n);
--> n integer | ?column? boolean | ?column? boolean
--> 7 | t | t
--> 8 | t | t
SELECT array_agg(n ORDER BY n), bool_and(xmin = tx::xid AND tx::text = old::text) FROM outbox GROUP BY tx ORDER BY tx;
--> array_agg integer[] | bool_and boolean
--> {1,2} | t
--> {3} | t
--> {4} | t
--> {5,6} | t
--> {7,8} | t
SELECT count(*), min(tx) < max(tx) FROM outbox WHERE tx > '0' AND pg_visible_in_snapshot(tx, pg_current_snapshot());
--> count bigint | ?column? boolean
--> 8 | t
ALTER TABLE audit ADD COLUMN added xid8 DEFAULT pg_current_xact_id();
SELECT count(DISTINCT added) FROM audit;
--> count bigint
--> 1
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'outbox'::regclass;
--> pg_get_expr text
--> pg_current_xact_id()
--> txid_current()

CREATE TABLE commits (tx xid8 PRIMARY KEY DEFAULT pg_current_xact_id() CHECK (tx > '2'), at txid_snapshot DEFAULT txid_current_snapshot());
BEGIN;
INSERT INTO commits DEFAULT VALUES RETURNING tx = pg_current_xact_id(), at IS NULL;
--> ?column? boolean | ?column? boolean
--> t | f
INSERT INTO commits DEFAULT VALUES;
--> error 23505
ROLLBACK;

SELECT s, pg_snapshot_xmin(s), pg_snapshot_xmax(s), ARRAY(SELECT pg_snapshot_xip(s)) FROM (SELECT '10:20:10,14,14,15'::pg_snapshot) t (s);
--> s pg_snapshot | pg_snapshot_xmin xid8 | pg_snapshot_xmax xid8 | array xid8[]
--> 10:20:10,14,15 | 10 | 20 | {10,14,15}
SELECT txid_snapshot_xmin('10:20:'), txid_snapshot_xmax('5000000000:5000000002:'), txid_snapshot_xip('10:20:11,19');
--> txid_snapshot_xmin bigint | txid_snapshot_xmax bigint | txid_snapshot_xip bigint
--> 10 | 5000000002 | 11
--> 10 | 5000000002 | 19
SELECT n, txid_visible_in_snapshot(n, '10:13:10,12'), pg_visible_in_snapshot(n::text::xid8, '10:13:10,12') FROM generate_series(9, 13) n;
--> n integer | txid_visible_in_snapshot boolean | pg_visible_in_snapshot boolean
--> 10 | f | f
--> 11 | t | t
--> 12 | f | f
--> 13 | f | f
--> 9 | t | t
SELECT pg_snapshot_xmin(NULL), pg_visible_in_snapshot(NULL, '3:3:'), pg_typeof(txid_current_snapshot());
--> pg_snapshot_xmin xid8 | pg_visible_in_snapshot boolean | pg_typeof regtype
--> NULL | NULL | txid_snapshot
SELECT '20:10:'::pg_snapshot;
--> error 22P02
SELECT '10:20:15,12'::pg_snapshot;
--> error 22P02
SELECT '10:20:20'::pg_snapshot;
--> error 22P02
SELECT '0:20:'::txid_snapshot;
--> error 22P02
SELECT '10:20'::pg_snapshot;
--> error 22P02
SELECT '3:3:'::pg_snapshot = '3:3:'::pg_snapshot;
--> error 42883

SELECT '4294967295'::xid, '4294967301'::xid8::xid, '9007199254740993'::xid8, '5'::xid = 5, '5'::xid <> 5, '4294967295'::xid = -1;
--> xid xid | xid xid | xid8 xid8 | ?column? boolean | ?column? boolean | ?column? boolean
--> 4294967295 | 5 | 9007199254740993 | t | f | t
SELECT '5'::xid IN (4, 5), '5'::xid = ANY ('{4,5}'), age('2'::xid), to_jsonb('5'::xid8), ARRAY['7'::xid];
--> ?column? boolean | ?column? boolean | age integer | to_jsonb jsonb | array xid[]
--> t | t | 2147483647 | "5" | {7}
SELECT '5'::xid8 + 1;
--> error 42883
SELECT '5'::xid8 = 5;
--> error 42883
SELECT 5::xid8;
--> error 42846
SELECT pg_xact_status(pg_current_xact_id());
--> refused
