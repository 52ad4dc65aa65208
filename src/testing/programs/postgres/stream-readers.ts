/**
 * Runner of the programs that read a replication stream, which know nothing about Kvorum.
 *
 * Each program creates the slot `reader` in DATABASE_URL, and prints `streaming`. It then prints the text of each row
 * that the publication `notes` inserts, and confirms it. It ends after the text `last`.
 */
import assert from 'node:assert/strict'
import { until } from '../../processes/wait.ts'
import { type Application, PROGRAMS, ROOT, runApplication } from '../applications.ts'
import { JDBC } from './drivers.ts'
import {
  createDatabase,
  databaseUrl,
  runOnce,
  type TestEndpoint,
  withKvorum,
  withPostgres,
} from './servers.ts'

const DIRECTORY = `${PROGRAMS}replication/`

export const STREAM_READERS: readonly Application[] = [
  {
    name: 'pg_recvlogical',
    needs: '/usr/bin/pg_recvlogical',
    command: process.execPath,
    args: [`${DIRECTORY}pg-recvlogical.mjs`],
  },
  {
    name: 'jdbc-replication',
    needs: JDBC,
    command: 'java',
    args: ['-cp', JDBC, `${DIRECTORY}JdbcStream.java`],
  },
  {
    name: 'pg-logical-replication',
    needs: `${ROOT}.tmp/programs/replication/node_modules/pg-logical-replication`,
    command: `${ROOT}.tmp/node-22/bin/node`,
    args: [`${DIRECTORY}pg-logical-replication.mjs`],
  },
]

/** Runs each program on PostgreSQL, and through a follower of three nodes while the leader is killed. */
export async function runStreamReaders(readers: readonly Application[]): Promise<void> {
  await withPostgres(async (server) => {
    for (const reader of readers) await runReader(reader, server)
  })
  await withKvorum(async (endpoint, cluster) => {
    for (const reader of readers) {
      const leader = await cluster.leader()
      await runReader(reader, await endpoint(1), () => leader.kill())
      leader.start()
      await leader.ready()
    }
  })
}

async function runReader(reader: Application, server: TestEndpoint, disturb = async () => {}): Promise<void> {
  const database = await createDatabase(server)
  const run = (text: string): Promise<string> => runOnce(server, database, text)
  await run('CREATE TABLE notes (note text); CREATE PUBLICATION notes FOR TABLE notes')
  let [output, hasEnded] = ['', false]
  const ended = runApplication(reader, { DATABASE_URL: databaseUrl(server.port, database) }, (text) => {
    output += text
  }).finally(() => {
    hasEnded = true
  })
  const printed = (line: string): Promise<true> =>
    until(`${reader.name} to print ${line}`, () => hasEnded || output.includes(`${line}\n`) || null)
  await printed('streaming')
  await run("INSERT INTO notes VALUES ('first'), ('zwölf')")
  await printed('zwölf')
  await disturb()
  const beforeLast = await run("INSERT INTO notes VALUES ('third'); SELECT pg_current_wal_lsn()")
  await run("INSERT INTO notes VALUES ('last')")
  assert.deepEqual(await ended, { hasPassed: true, output: 'streaming\nfirst\nzwölf\nthird\nlast\n' })
  const isConfirmed = `SELECT NOT active AND confirmed_flush_lsn > '${beforeLast}' FROM pg_replication_slots`
  await until(`${reader.name} to have confirmed`, async () => (await run(isConfirmed)) === 't')
  await run("SELECT pg_drop_replication_slot('reader')")
}
