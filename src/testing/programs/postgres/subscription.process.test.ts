/** Test of a real PostgreSQL that subscribes to a cluster under writes, while leaders are killed (D2 to D7). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../../lib/assert.ts'
import type { PostgresVersion } from '../../../protocol/postgres-versions.ts'
import { extendedTest, sized } from '../../extended.ts'
import { postgresPrograms, startPostgres } from '../../postgres/postgres-server.ts'
import { mustRun } from '../../postgres/replication.ts'
import { WireClient } from '../../postgres/wire-client.ts'
import { postgresPortOf } from '../../processes/shared-cluster.ts'
import { pause, until } from '../../processes/wait.ts'
import { PASSWORD, runOnce, skipWithoutTools, withKvorum } from './servers.ts'

const KILLS = sized(1, 10)
/** In the full test, such a transaction exceeds sqlWriteSetBytes, and commits through a layer. */
const LARGE_ROWS = sized(2_000, 40_000)
const SEATS = 20
const TABLES = ['seats', 'events', 'bulk', 'scratch']
const SCHEMA = `CREATE TYPE mood AS ENUM ('sad', 'ok');
  CREATE TABLE seats (id int PRIMARY KEY, guest int NOT NULL UNIQUE, mood mood DEFAULT 'ok');
  CREATE TABLE events (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), at timestamptz DEFAULT now(), data jsonb);
  CREATE TABLE bulk (id int PRIMARY KEY, round int, filler text);
  CREATE TABLE scratch (n int, tags text[]); ALTER TABLE scratch REPLICA IDENTITY FULL`
const CONTENTS = TABLES.map(
  (table) => `SELECT '${table}', count(*), sum(('x' || left(md5(t::text), 8))::bit(32)::int) FROM ${table} t`,
).join(' UNION ALL ')

function smallWrite(step: number): string {
  const [a, b] = [step % SEATS, (step * 7 + 3) % SEATS]
  return [
    `INSERT INTO events (data) VALUES ('{"step": ${step}}')`,
    `BEGIN; UPDATE seats SET guest = -1 - guest WHERE id IN (${a}, ${b});
      UPDATE seats s SET guest = -1 - o.guest FROM seats o WHERE s.guest < 0 AND o.guest < 0 AND o.id <> s.id; COMMIT`,
    `INSERT INTO scratch VALUES (${step}, '{a,NULL}'), (${step}, NULL); UPDATE scratch SET n = n + 1 WHERE n % 3 = 0`,
    'UPDATE events SET id = gen_random_uuid() WHERE id = (SELECT id FROM events ORDER BY id LIMIT 1)',
    step % 20 === 4
      ? 'TRUNCATE scratch; INSERT INTO scratch VALUES (0)'
      : 'DELETE FROM scratch WHERE n % 4 = 0',
  ][step % 5] as string
}

function largeWrite(round: number): string {
  return `DELETE FROM bulk WHERE id % 10 = ${round % 10};
    INSERT INTO bulk SELECT g, ${round}, repeat('x', 300) FROM generate_series(1, ${LARGE_ROWS}) g
    ON CONFLICT (id) DO UPDATE SET round = excluded.round`
}

async function subscribe(version: PostgresVersion): Promise<void> {
  const settings = ['fsync=off', 'timezone=UTC', 'wal_retrieve_retry_interval=200', 'wal_writer_delay=10']
  const postgres = must(await startPostgres(settings, '', null, postgresPrograms(version)), 'PostgreSQL')
  const subscriber = await WireClient.open(
    { host: '127.0.0.1', port: postgres.port },
    { user: 'postgres', database: 'postgres' },
  )
  try {
    await withKvorum(async (endpoint, cluster) => {
      const run = async (text: string): Promise<string> => runOnce(await endpoint(0), 'postgres', text)
      const address = (ports: readonly number[]): string =>
        `host=${ports.map(() => '127.0.0.1')} port=${ports} dbname=postgres user=feed password=${PASSWORD}`
      // A follower comes first, so that the first kill does not leave the slot locked for ten seconds.
      const ports = await Promise.all([1, 2, 0].map(async (at) => (await endpoint(at)).port))
      await run(`CREATE ROLE feed LOGIN REPLICATION PASSWORD '${PASSWORD}'`)
      await run(`${SCHEMA}; INSERT INTO seats SELECT g, g FROM generate_series(0, ${SEATS - 1}) g;
        GRANT CONNECT ON DATABASE postgres TO feed; GRANT SELECT ON ${TABLES} TO feed;
        CREATE PUBLICATION everything FOR ALL TABLES`)
      await mustRun(subscriber, SCHEMA)

      let [isWriting, steps] = [true, 0]
      const writing = (async () => {
        // A write fails if its node is killed, and may then have been committed or not.
        while (isWriting) {
          await run(smallWrite(steps)).then(
            () => steps++,
            () => pause(20),
          )
        }
      })()
      try {
        await until('writes have begun', () => steps >= 5)
        await mustRun(
          subscriber,
          `CREATE SUBSCRIPTION sub CONNECTION '${address(ports)}' PUBLICATION everything`,
        )
        const unready = "SELECT count(*) FROM pg_subscription_rel WHERE srsubstate <> 'r'"
        await until('the tables are copied', async () => (await mustRun(subscriber, unready)) === '0')
        for (let round = 0; round < KILLS; round++) {
          const addColumn = `ALTER TABLE events ADD c${round} int DEFAULT ${round}`
          await mustRun(subscriber, addColumn)
          await run(addColumn)
          if (round % 3 === 0) await run(largeWrite(round))
          const leader = await cluster.leader()
          await leader.kill()
          leader.start()
          await leader.ready()
          const goal = steps + 20
          await until('writes go on', () => steps >= goal)
        }
        const streamingNode = `SELECT a.node FROM pg_stat_replication r JOIN pg_stat_activity a USING (pid)
          WHERE r.application_name = 'sub' AND r.state = 'streaming'`
        const before = await until('a node streams', async () => (await run(streamingNode)) || null)
        const other = must(
          cluster.nodes.find(({ name }) => name !== before),
          'other node',
        )
        await mustRun(subscriber, `ALTER SUBSCRIPTION sub CONNECTION '${address([postgresPortOf(other)])}'`)
        await until('the other node streams', async () => (await run(streamingNode)) === other.name)
      } finally {
        isWriting = false
        await writing
      }

      const end = await run('SELECT pg_current_wal_lsn()')
      const hasAll = `SELECT bool_and(confirmed_flush_lsn >= '${end}') FROM pg_replication_slots`
      await until('the subscriber has confirmed everything', async () => (await run(hasAll)) === 't')
      const summary = `SELECT array_agg(c::text ORDER BY c::text) FROM (${CONTENTS}) c`
      assert.equal(await mustRun(subscriber, summary), await run(summary))
      await mustRun(subscriber, 'DROP SUBSCRIPTION sub')
      assert.equal(await run('SELECT count(*) FROM pg_replication_slots'), '0')
    })
  } finally {
    subscriber.close()
    postgres.stop()
  }
}

test('D7: PostgreSQL 15 subscribes through leader kills', { skip: skipWithoutTools(15) }, () => subscribe(15))

extendedTest('D7: so does PostgreSQL 18', { skip: skipWithoutTools(18) }, () => subscribe(18))
