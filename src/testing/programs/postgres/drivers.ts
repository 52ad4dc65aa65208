/**
 * Runner of the PostgreSQL driver programs in this directory, which know nothing about Kvorum.
 *
 * Each program connects to DATABASE_URL, runs schema.sql, writes and reads the values of values.tsv, and expects the
 * errors of errors.tsv. It then prints `writing`, and inserts rows until the table `stop` has one. No insert may fail,
 * be lost or take effect twice, although the runner kills the leader meanwhile.
 */
import assert from 'node:assert/strict'
import { startPostgres } from '../../bench/postgres.ts'
import { freePorts } from '../../free-ports.ts'
import { WireClient } from '../../postgres/wire-client.ts'
import { withCluster } from '../../processes/cluster.ts'
import { until } from '../../processes/wait.ts'
import { type Application, nodeScript, PACKAGES, PROGRAMS, ROOT, runApplication } from '../applications.ts'

const PYTHON = `${ROOT}.tmp/psycopg/bin/python`
const JDBC = '/usr/share/java/postgresql.jar'
const HOST = '127.0.0.1'
const PASSWORD = 'a-password-for-tests'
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
export async function runDriversOnKvorum(drivers: readonly Application[]): Promise<void> {
  const first = await freePorts(3)
  const nodeFlags = [0, 1, 2].map((at) => ({ 'postgres-port': first + at }))
  await withCluster({ nodeFlags }, async (cluster) => {
    await runOnce(first, 'root', 'postgres', `CREATE USER app WITH PASSWORD '${PASSWORD}' ROLE dba`)
    for (const driver of drivers) {
      const leader = await cluster.leader()
      const at = cluster.nodes.indexOf(leader)
      await runDriver(driver, first + at, 'root')
      await runDriver(driver, first + ((at + 1) % 3), 'root', () => leader.kill())
      leader.start()
      await leader.ready()
    }
  })
}

export async function runDriversOnPostgres(drivers: readonly Application[]): Promise<void> {
  const server = await startPostgres(['fsync=off', 'timezone=UTC'])
  assert.ok(server !== null, 'PostgreSQL is not installed')
  try {
    server.sql('CREATE ROLE app SUPERUSER LOGIN')
    for (const driver of drivers) await runDriver(driver, server.port, 'postgres')
  } finally {
    server.stop()
  }
}

let databases = 0

/** `admin` is an account that needs no password. `disturb` is called while the program writes. */
async function runDriver(
  driver: Application,
  port: number,
  admin: string,
  disturb = async () => {},
): Promise<void> {
  const database = `drivers_${++databases}`
  const run = (text: string): Promise<string> => runOnce(port, admin, database, text)
  await runOnce(port, admin, 'postgres', `CREATE DATABASE ${database}`)
  await run('CREATE TABLE stop (id integer)')
  let [output, hasEnded] = ['', false]
  const env = { DATABASE_URL: `postgres://app:${PASSWORD}@${HOST}:${port}/${database}`, TZ: 'UTC' }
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

/** Returns the first value of the result, if there is one. */
async function runOnce(port: number, user: string, database: string, text: string): Promise<string> {
  const client = await WireClient.open({ host: HOST, port }, { user, database })
  const answer = await client.query(text)
  client.close()
  assert.ok('rows' in answer, `${text}: ${JSON.stringify(answer)}`)
  return answer.rows[0]?.[0] ?? ''
}
