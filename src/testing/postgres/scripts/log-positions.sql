-- The type pg_lsn, and what clients ask before they use a replication slot.
SELECT '16/b374d848'::pg_lsn, pg_lsn '0/0', pg_lsn('FFFFFFFF/FFFFFFFF'), pg_lsn(4294967297.5), '00000001/0000000A'::text::pg_lsn;
--> pg_lsn pg_lsn | pg_lsn pg_lsn | pg_lsn pg_lsn | pg_lsn pg_lsn | pg_lsn pg_lsn
--> 16/B374D848 | 0/0 | FFFFFFFF/FFFFFFFF | 1/2 | 1/A
SELECT '1'::pg_lsn;
--> error 22P02
SELECT ' 0/1'::pg_lsn;
--> error 22P02
SELECT '0/100000000'::pg_lsn;
--> error 22P02
SELECT pg_lsn(-1);
--> error 22023
SELECT pg_lsn(18446744073709551616);
--> error 22023
SELECT 1::pg_lsn;
--> error 42846
SELECT '0/1'::pg_lsn::bigint;
--> error 42846
SELECT '0/1'::pg_lsn = 1;
--> error 42883
CREATE TABLE marks (at pg_lsn PRIMARY KEY, other pg_lsn DEFAULT '0/10', list pg_lsn[]);
INSERT INTO marks (at, list) VALUES ('FFFFFFFF/FFFFFFFF', '{0/1,NULL}'), ('0/0', NULL), ('80000000/0', '{}'), ('7FFFFFFF/FFFFFFFF', NULL), ('A/0', NULL), ('9/F', NULL);
--> INSERT 0 6
SELECT at, at > '9/F' AS later, at - other AS ahead, pg_wal_lsn_diff(other, at), at - '0/1' AS literal, list FROM marks ORDER BY at;
--> at pg_lsn | later boolean | ahead numeric | pg_wal_lsn_diff numeric | literal numeric | list pg_lsn[]
--> 0/0 | f | -16 | 16 | -1 | NULL
--> 9/F | f | 38654705663 | -38654705663 | 38654705678 | NULL
--> A/0 | t | 42949672944 | -42949672944 | 42949672959 | NULL
--> 7FFFFFFF/FFFFFFFF | t | 9223372036854775791 | -9223372036854775791 | 9223372036854775806 | NULL
--> 80000000/0 | t | 9223372036854775792 | -9223372036854775792 | 9223372036854775807 | {}
--> FFFFFFFF/FFFFFFFF | t | 18446744073709551599 | -18446744073709551599 | 18446744073709551614 | {0/1,NULL}
SELECT min(at), max(at), count(DISTINCT other), greatest(min(at), '1/1') FROM marks WHERE at BETWEEN '0/1' AND '80000000/0';
--> min pg_lsn | max pg_lsn | count bigint | greatest pg_lsn
--> 9/F | 80000000/0 | 1 | 9/F
SELECT at + 1 AS a, 1.5 + at AS b, at - 16::numeric AS c, at + -1 AS d, at + NULL::numeric AS e FROM marks WHERE at = '9/F';
--> a pg_lsn | b pg_lsn | c pg_lsn | d pg_lsn | e pg_lsn
--> 9/10 | 9/11 | 8/FFFFFFFF | 9/E | NULL
SELECT at + 1 FROM marks WHERE at = 'FFFFFFFF/FFFFFFFF';
--> error 22023
SELECT at - 1 FROM marks WHERE at = '0/0';
--> error 22023
SELECT at + other FROM marks;
--> error 42883
SELECT sum(at) FROM marks;
--> error 42883
UPDATE marks SET other = other + 16 WHERE at - '0/0' < 1 RETURNING other;
--> other pg_lsn
--> 0/20
SELECT to_jsonb(m), at || '!' AS joined FROM marks m WHERE at = 'FFFFFFFF/FFFFFFFF';
--> to_jsonb jsonb | joined text
--> {"at": "FFFFFFFF/FFFFFFFF", "list": ["0/1", null], "other": "0/10"} | FFFFFFFF/FFFFFFFF!
CREATE VIEW distances AS SELECT at - '0/1' AS bytes, at + 1 AS next FROM marks;
SELECT pg_get_viewdef('distances');
--> pg_get_viewdef text
--> ' SELECT (marks.at - '0/1'::pg_lsn) AS bytes,\n    (marks.at + (1)::numeric) AS next\n   FROM marks;'
SELECT pg_current_wal_lsn() > '0/0' AS a, pg_current_wal_insert_lsn() >= pg_current_wal_flush_lsn() - 0 AS b, pg_typeof(pg_current_wal_lsn()), pg_last_wal_replay_lsn();
--> a boolean | b boolean | pg_typeof regtype | pg_last_wal_replay_lsn pg_lsn
--> t | t | pg_lsn | NULL
SELECT (CASE WHEN pg_is_in_recovery() THEN pg_last_wal_receive_lsn() ELSE pg_current_wal_lsn() END) - '0/0' > 0 AS known;
--> known boolean
--> t
CREATE TABLE stamps (id int PRIMARY KEY, at pg_lsn DEFAULT pg_current_wal_lsn());
INSERT INTO stamps VALUES (1, DEFAULT), (2, pg_current_wal_insert_lsn());
--> INSERT 0 2
UPDATE stamps SET at = pg_current_wal_lsn() WHERE id = 2;
--> UPDATE 1
SELECT count(*) FROM stamps WHERE at <= pg_current_wal_insert_lsn();
--> count bigint
--> 2
SELECT * FROM pg_replication_slots WHERE false;
--> slot_name name | plugin name | slot_type text | datoid oid | database name | temporary boolean | active boolean | active_pid integer | xmin xid | catalog_xmin xid | restart_lsn pg_lsn | confirmed_flush_lsn pg_lsn | wal_status text | safe_wal_size bigint | two_phase boolean
SHOW wal_segment_size;
--> wal_segment_size text
--> 16MB
SHOW wal_sender_timeout;
--> wal_sender_timeout text
--> 1min
SHOW data_directory_mode;
--> data_directory_mode text
--> 0700
SELECT name, setting, unit, vartype FROM pg_settings WHERE name IN ('max_slot_wal_keep_size', 'wal_segment_size', 'wal_sender_timeout') ORDER BY 1;
--> name text | setting text | unit text | vartype text
--> max_slot_wal_keep_size | -1 | MB | integer
--> wal_segment_size | 16777216 | B | integer
--> wal_sender_timeout | 60000 | ms | integer
SET wal_level = replica;
--> error 55P02
