/**
 * Runner of the PostgreSQL driver programs in this directory, which know nothing about Kvorum.
 *
 * Each program connects to DATABASE_URL, runs schema.sql, writes and reads the values of values.tsv, and expects the
 * errors of errors.tsv, and uses its driver's transactions, cursors and notifications. It then prints `writing`, and
 * inserts rows until the table `stop` has one. No insert may fail, be lost or take effect twice, although the runner
 * kills the leader meanwhile.
 */
import assert from 'node:assert/strict'
import { until } from '../../processes/wait.ts'
import { type Application, nodeScript, PACKAGES, PROGRAMS, ROOT, runApplication } from '../applications.ts'
import {
  createDatabase,
  databaseUrl,
  runOnce,
  type TestEndpoint,
  withKvorum,
  withPostgres,
} from './servers.ts'

const PYTHON = `${ROOT}.tmp/psycopg/bin/python`
export const JDBC = '/usr/share/java/postgresql.jar'
/** The rows that a program must insert before the leader is killed, and again afterward. */
const ROWS = 20

export const DRIVERS: readonly Application[] = [
  { name: 'psql', needs: '/usr/bin/psql', ...nodeScript('postgres/psql.mjs') },
  { name: 'node-postgres', needs: `${PACKAGES}pg`, ...nodeScript('postgres/node-postgres.mjs') },
  { name: 'postgres.js', needs: `${PACKAGES}postgres`, ...nodeScript('postgres/postgres-js.mjs') },
  { name: 'psycopg', needs: PYTHON, command: PYTHON, args: [`${PROGRAMS}postgres/psycopg_uses.py`] },
  { name: 'jdbc', needs: JDBC, command: 'java', args: ['-cp', JDBC, `${PROGRAMS}postgres/JdbcUses.java`] },
]

/** Runs each driver through the leader of a three-node cluster, and through a follower while the leader is killed. */
export function runDriversOnKvorum(drivers: readonly Application[]): Promise<void> {
  return withKvorum(async (endpoint, cluster) => {
    for (const driver of drivers) {
      await runDriver(driver, await endpoint(0))
      const leader = await cluster.leader()
      await runDriver(driver, await endpoint(1), () => leader.kill())
      leader.start()
      await leader.ready()
    }
  })
}

export function runDriversOnPostgres(drivers: readonly Application[]): Promise<void> {
  return withPostgres(async (server) => {
    for (const driver of drivers) await runDriver(driver, server)
  })
}

/** `disturb` is called while the program writes. */
async function runDriver(driver: Application, server: TestEndpoint, disturb = async () => {}): Promise<void> {
  const database = await createDatabase(server)
  const run = (text: string): Promise<string> => runOnce(server, database, text)
  await run('CREATE TABLE stop (id integer)')
  let [output, hasEnded] = ['', false]
  const env = { DATABASE_URL: databaseUrl(server.port, database), TZ: 'UTC' }
  const ended = runApplication(driver, env, (text) => {
    output += text
  }).finally(() => {
    hasEnded = true
  })
  const moreRows = async (): Promise<void> => {
    const count = async (): Promise<number> => Number(await run('SELECT count(*) FROM counted'))
    const goal = hasEnded ? 0 : (await count()) + ROWS
    await until(`${driver.name} to insert rows`, async () => hasEnded || (await count()) >= goal || null)
  }
  try {
    await until(`${driver.name} to write`, async () => hasEnded || output.includes('writing\n') || null)
    await moreRows()
    await disturb()
    await moreRows()
  } finally {
    await run('INSERT INTO stop VALUES (1)')
  }
  assert.ok((await ended).hasPassed, `${driver.name} failed:\n${output}`)
}
