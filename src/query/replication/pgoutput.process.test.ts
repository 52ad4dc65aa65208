/** Comparison of pgoutput's messages with those that PostgreSQL sends for the same statements (D7). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { TYPED_VALUES } from '../../testing/postgres/every-type.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'
import { startPostgres } from '../../testing/postgres/postgres-server.ts'
import { mustRun, StreamDecoder, startReplication } from '../../testing/postgres/replication.ts'
import { SAMPLES } from '../../testing/postgres/sample-values.ts'
import { WireClient } from '../../testing/postgres/wire-client.ts'
import { lacksExecutables } from '../../testing/processes/executables.ts'

const SETUP = `CREATE SCHEMA s; CREATE EXTENSION citext; CREATE TABLE item (id int);
  CREATE EXTENSION hstore; CREATE EXTENSION ltree;
  CREATE FUNCTION one(int) RETURNS int LANGUAGE sql RETURN 1; CREATE TYPE mood AS ENUM ('sad', 'ok');
  CREATE DOMAIN code AS char(4); CREATE DOMAIN relation AS regclass; CREATE TYPE s.size AS ENUM ('s', 'm');
  CREATE DOMAIN own_size AS s.size;
  CREATE PUBLICATION everything FOR ALL TABLES`

const OWN_TYPES = {
  's.size': 'm',
  's.size[]': '{s,m}',
  own_size: 's',
  'citext[]': '{A}',
}

/** One transaction on each line. */
const STATEMENTS = `
  CREATE TABLE s."Keys" (gone int, b text, a int, v text, PRIMARY KEY (a, b))
  ALTER TABLE s."Keys" ADD twice int GENERATED ALWAYS AS (a * 2) STORED
  ALTER TABLE s."Keys" DROP gone; CREATE INDEX ON s."Keys" USING gin (to_tsvector('english', v))
  INSERT INTO s."Keys" VALUES ('x', 1, 'one'), ('y', 2, NULL)
  UPDATE s."Keys" SET v = 'two' WHERE a = 2
  UPDATE s."Keys" SET a = a WHERE a = 1
  ALTER TABLE s."Keys" ADD w int DEFAULT 7
  UPDATE s."Keys" SET v = NULL WHERE a = 1
  INSERT INTO s."Keys" VALUES ('x', 1, 'new') ON CONFLICT (a, b) DO UPDATE SET v = excluded.v
  DELETE FROM s."Keys" WHERE a = 1
  ALTER TABLE s."Keys" REPLICA IDENTITY FULL
  UPDATE s."Keys" SET w = 8
  ALTER TABLE s."Keys" RENAME TO renamed
  DELETE FROM s.renamed
  CREATE TABLE u (id int PRIMARY KEY, name text NOT NULL CONSTRAINT names UNIQUE, v int)
  ALTER TABLE u REPLICA IDENTITY USING INDEX names
  INSERT INTO u VALUES (1, 'a', 1)
  UPDATE u SET v = 2
  UPDATE u SET name = 'b'
  DELETE FROM u
  ALTER TABLE u REPLICA IDENTITY USING INDEX u_pkey
  INSERT INTO u VALUES (2, 'a', 1)
  DELETE FROM u
  ALTER TABLE u REPLICA IDENTITY NOTHING
  INSERT INTO u VALUES (3, 'a', 1)
  CREATE TABLE scaled (id numeric PRIMARY KEY, v int); INSERT INTO scaled VALUES (1.50, 1)
  UPDATE scaled SET v = 2
  UPDATE scaled SET id = 1.5
  DELETE FROM scaled
  INSERT INTO item VALUES (1), (NULL)
  ALTER TABLE item REPLICA IDENTITY FULL
  UPDATE item SET id = 2 WHERE id IS NULL
  CREATE TABLE parent (id serial PRIMARY KEY); CREATE TABLE child (id int PRIMARY KEY REFERENCES parent)
  INSERT INTO parent VALUES (1); INSERT INTO child VALUES (1)
  TRUNCATE parent RESTART IDENTITY CASCADE
  TRUNCATE u; INSERT INTO u VALUES (4, 'a', 1)
  CREATE TABLE parts (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF parts DEFAULT
  INSERT INTO parts VALUES (1)
  INSERT INTO parent VALUES (5); DELETE FROM parent
  BEGIN; INSERT INTO parent VALUES (6); ROLLBACK
  SELECT pg_logical_emit_message(false, 'alone', 'ä')
  SELECT pg_logical_emit_message(true, 'last', 'z')`

function typeStatements(): string[] {
  const single = Object.entries({ ...TYPED_VALUES, ...OWN_TYPES }).map(
    ([type, text]) => [type, [text]] as const,
  )
  return [...SAMPLES, ...single].map(([type, texts], at) => {
    const rows = texts.map((text) => `($$${text}$$)`)
    return `CREATE TABLE t${at} (v ${type}); INSERT INTO t${at} VALUES ${rows}, (NULL)`
  })
}

async function messagesOf(port: number): Promise<string[]> {
  const login = { user: 'root', database: 'postgres', replication: 'database', timezone: 'Asia/Tokyo' }
  // PostgreSQL would describe some tables as they are now, if it had them in the cache of the same session.
  const client = await WireClient.open({ host: '127.0.0.1', port }, login)
  const reader = await WireClient.open({ host: '127.0.0.1', port }, login)
  try {
    await mustRun(client, SETUP)
    await mustRun(client, "CREATE_REPLICATION_SLOT s LOGICAL pgoutput (SNAPSHOT 'nothing')")
    for (const text of [...typeStatements(), ...STATEMENTS.trim().split('\n')]) await mustRun(client, text)
    reader.socket.write(startReplication('s'))
    return await new StreamDecoder().read(reader, 'M 1 last')
  } finally {
    client.close()
    reader.close()
  }
}

test("D7: the messages of a stream equal PostgreSQL's", {
  skip: lacksExecutables('psql') ?? false,
}, async (t) => {
  const postgres = must(await startPostgres(['fsync=off', 'wal_level=logical', 'timezone=UTC']), 'PostgreSQL')
  t.after(() => postgres.stop())
  postgres.sql('CREATE ROLE root SUPERUSER LOGIN')
  const expected = await messagesOf(postgres.port)
  assert.equal(expected.at(-1), 'M 1 last z')
  const { frontends } = await postgresFixtureFor(t)
  assert.deepEqual(await messagesOf(must(frontends.postgresPort, 'port')), expected)
})
