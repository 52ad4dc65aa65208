/** Tests that docs/reference/sql-statements.md covers every kind of statement and every system table. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from '../sql/parser/parse.ts'
import type { StatementSyntax } from '../sql/parser/syntax.ts'
import { systemNamespaces } from '../sql/schema/system-tables.ts'
import { blocksOf } from '../testing/docs/code-blocks.ts'
import { projectRoot } from '../testing/project-root.ts'

const PAGE = 'docs/reference/sql-statements.md'
const markdown = readFileSync(join(projectRoot(), PAGE), 'utf8')

/** One statement of each kind, with its keywords in capitals. A new kind does not compile until it is listed here. */
const EXAMPLES: Readonly<Record<Exclude<StatementSyntax['kind'], 'unsupported' | 'no effect'>, string>> = {
  select: 'SELECT 1',
  insert: 'INSERT INTO t values (1)',
  update: 'UPDATE t SET a = 1',
  delete: 'DELETE FROM t',
  merge: 'MERGE INTO t USING s ON a when matched then delete',
  'execute as': "EXECUTE AS USER 'ann' (select 1)",
  begin: 'BEGIN',
  commit: 'COMMIT',
  rollback: 'ROLLBACK',
  'create table': 'CREATE TABLE t (a int)',
  'alter table': 'ALTER TABLE t drop a',
  'attach partition': 'ALTER TABLE t ATTACH PARTITION p default',
  'detach partition': 'ALTER TABLE t DETACH PARTITION p',
  'attach index': 'ALTER INDEX i ATTACH PARTITION j',
  'drop table': 'DROP TABLE t',
  truncate: 'TRUNCATE t',
  consume: 'CONSUME FROM t',
  ack: "ACK t GROUP 'g' UPTO OFFSET 1",
  'reset consumer group': "RESET CONSUMER GROUP 'g' ON t TO 0",
  'drop consumer group': "DROP CONSUMER GROUP 'g' ON t",
  'lock table': 'LOCK t',
  'create index': 'CREATE INDEX ON t (a)',
  'drop index': 'DROP INDEX i',
  reindex: 'REINDEX TABLE t',
  'alter index': 'ALTER INDEX i RENAME TO j',
  'create sequence': 'CREATE SEQUENCE s',
  'alter sequence': 'ALTER SEQUENCE s restart',
  'drop sequence': 'DROP SEQUENCE s',
  'create type': 'CREATE TYPE e AS ENUM ()',
  'alter type': 'ALTER TYPE e RENAME TO f',
  'drop type': 'DROP TYPE e',
  'create domain': 'CREATE DOMAIN d AS int',
  'alter domain': 'ALTER DOMAIN d SET NOT NULL',
  'drop domain': 'DROP DOMAIN d',
  'create namespace': 'CREATE NAMESPACE n',
  'alter namespace': 'ALTER NAMESPACE n SET OPTIONS (a = 1)',
  'drop namespace': 'DROP NAMESPACE n',
  'use namespace': 'USE n',
  describe: 'DESCRIBE t',
  show: 'SHOW TABLES',
  set: 'SET a TO 1',
  'set constraints': 'SET CONSTRAINTS ALL DEFERRED',
  'commit and chain': 'COMMIT AND CHAIN',
  'rollback and chain': 'ROLLBACK AND CHAIN',
  savepoint: 'SAVEPOINT s',
  release: 'RELEASE s',
  'rollback to': 'ROLLBACK TO s',
  declare: 'DECLARE c CURSOR FOR select 1',
  fetch: 'FETCH c',
  close: 'CLOSE c',
  prepare: 'PREPARE p AS select 1',
  execute: 'EXECUTE p',
  deallocate: 'DEALLOCATE p',
  listen: 'LISTEN c',
  unlisten: 'UNLISTEN c',
  notify: 'NOTIFY c',
  'set parameter': 'SET a TO 1',
  'set offset': "SET TIME ZONE interval '1'",
  'set snapshot': "SET TRANSACTION SNAPSHOT 's'",
  'reset parameter': 'RESET a',
  'reset all': 'RESET ALL',
  'show parameter': 'SHOW a',
  'show all': 'SHOW ALL',
  'discard all': 'DISCARD ALL',
  'discard plans': 'DISCARD PLANS',
  'discard sequences': 'DISCARD SEQUENCES',
  'discard temp': 'DISCARD TEMP',
  vacuum: 'VACUUM',
  analyze: 'ANALYZE',
  do: "DO ''",
  call: 'CALL p(1)',
  'copy from': 'COPY t FROM STDIN',
  'copy to': 'COPY t TO STDOUT',
  'create routine': 'CREATE FUNCTION f(a int) RETURNS int return a',
  'alter routine': 'ALTER FUNCTION f(int) RENAME TO g',
  'drop routine': 'DROP FUNCTION f(int)',
  'temporary routine': 'DROP FUNCTION pg_temp.f',
  explain: 'EXPLAIN select 1',
  flush: 'FLUSH TABLE t',
  compact: 'STORAGE COMPACT TABLE t',
  'backup database': "BACKUP DATABASE TO 'd'",
  cluster: 'CLUSTER SNAPSHOT',
  check: 'CHECK DATABASE',
  'check storage': 'STORAGE CHECK s',
  'create storage': "CREATE STORAGE s PATH 'p'",
  'alter storage': "ALTER STORAGE s SET name 'n'",
  'drop storage': 'DROP STORAGE s',
  'export user data': 'EXPORT USER DATA',
  'show export': 'SHOW EXPORT',
  'kill job': "KILL JOB 'j'",
  'kill live': "KILL LIVE QUERY 'q'",
  subscribe: 'SUBSCRIBE TO t',
  'create user': "CREATE USER ann WITH PASSWORD 'p'",
  'alter user': 'ALTER USER ann RESTORE',
  'drop user': 'DROP USER ann PURGE',
  'create view': 'CREATE VIEW v AS select 1',
  'alter view': 'ALTER VIEW v RENAME TO w',
  'drop view': 'DROP VIEW v',
  'create materialized view': 'CREATE MATERIALIZED VIEW m AS select 1',
  'refresh materialized view': 'REFRESH MATERIALIZED VIEW m',
  'create trigger': 'CREATE TRIGGER g after insert ON t execute function f()',
  'alter trigger': 'ALTER TRIGGER g ON t RENAME TO h',
  'drop trigger': 'DROP TRIGGER g ON t',
  'create search config': 'CREATE TEXT SEARCH CONFIGURATION c (COPY = simple)',
  'alter search config': 'ALTER TEXT SEARCH CONFIGURATION c RENAME TO d',
  'drop search config': 'DROP TEXT SEARCH CONFIGURATION c',
  'create collation': 'CREATE COLLATION c FROM d',
  'drop collation': 'DROP COLLATION c',
  'database locale': "ALTER DATABASE kvorum LOCALE 'en_US'",
  'create publication': 'CREATE PUBLICATION p FOR ALL TABLES',
  'alter publication': 'ALTER PUBLICATION p ADD table t',
  'drop publication': 'DROP PUBLICATION p',
  'create policy': 'CREATE POLICY p ON t',
  'alter policy': 'ALTER POLICY p ON t RENAME TO q',
  'drop policy': 'DROP POLICY p ON t',
  'create topic': 'CREATE TOPIC t',
  'alter topic': 'ALTER TOPIC t CLEAR RETENTION',
  'clear topic': 'CLEAR TOPIC t',
  'drop topic': 'DROP TOPIC t',
  'create database': 'CREATE DATABASE d',
  'drop database': 'DROP DATABASE d',
  'alter schema': 'ALTER SCHEMA s RENAME TO t',
  comment: 'COMMENT ON table t IS null',
  owner: 'ALTER table t OWNER TO ann',
  'create role': 'CREATE ROLE readers',
  'create login': 'CREATE ROLE app login',
  'set default': 'ALTER ROLE app IN DATABASE shop SET timezone TO utc',
  'alter role': 'ALTER ROLE app createdb',
  'drop role': 'DROP ROLE app',
  grant: 'GRANT select ON t TO app',
  revoke: 'REVOKE select ON t FROM app',
  'grant role': 'GRANT readers TO app WITH ADMIN OPTION',
  'revoke role': 'REVOKE ADMIN OPTION FOR readers FROM app',
  'default privileges': 'ALTER DEFAULT PRIVILEGES grant select on tables to app',
  'reassign owned': 'REASSIGN OWNED BY app TO root',
  'drop owned': 'DROP OWNED BY app',
  'create extension': 'CREATE EXTENSION "uuid-ossp"',
  'alter extension': 'ALTER EXTENSION pg_trgm SET SCHEMA app',
  'drop extension': 'DROP EXTENSION vector',
}

test('every kind of statement has a synopsis', () => {
  const synopses = blocksOf(PAGE, markdown)
    .filter(({ language }) => language === 'text')
    .flatMap(({ text }) => text.split('\n').filter((line) => /^\S/.test(line)))
  for (const [kind, example] of Object.entries(EXAMPLES)) {
    assert.equal(
      parse(example, kind === 'set' || kind === 'cluster' ? 'classic' : 'postgres')[0]?.statement.kind,
      kind,
    )
    const keywords = example.match(/\b[A-Z]+\b/g) ?? []
    // Only a brace, an alternative or one optional clause may come before the first keyword.
    const pattern = new RegExp(`^(?:\\{ (?:\\w+ \\| )?|\\[[\\w .]+\\] )?${keywords.join('\\b.*\\b')}\\b`)
    assert.ok(
      synopses.some((line) => pattern.test(line)),
      `${PAGE} has no synopsis for ${keywords.join(' ')}`,
    )
  }
})

test('every system table is listed', () => {
  const compatibility = readFileSync(join(projectRoot(), 'docs/reference/postgres-compatibility.md'), 'utf8')
  const [, system = ''] = /^## System tables\n([\s\S]*?)^## /m.exec(markdown) ?? []
  const [, catalogs = ''] = compatibility.split('\n## Catalogs\n')
  const tables = [...systemNamespaces.values()].flatMap(({ tables }) => [...tables.values()])
  assert.ok(tables.length > 20)
  assert.deepEqual(
    tables
      .filter(({ name, oid }) => !(oid === undefined ? system : catalogs).includes(`\`${name}\``))
      .map(({ name }) => name),
    [],
  )
})
