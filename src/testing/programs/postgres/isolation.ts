/** Checks that an application's account cannot reach another application's database, or the keys (F27). */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import type { NodeProcess } from '../../processes/node-process.ts'
import { databaseUrl, type GuideSetup, PASSWORD, runOnce, type TestEndpoint } from './servers.ts'

/** It returns whatever a session can list of other databases' objects and sessions. */
const LISTED = `SELECT relname FROM pg_class WHERE oid = :table
  UNION ALL SELECT attname FROM pg_attribute WHERE attrelid = :table
  UNION ALL SELECT query FROM pg_stat_statements WHERE dbid = :database
  UNION ALL SELECT query FROM pg_stat_activity WHERE datid = :database`

/** `other` must have been installed and used. Throws if `own` reaches anything of it. */
export async function checkIsolation(
  server: TestEndpoint,
  node: NodeProcess,
  own: GuideSetup,
  other: GuideSetup,
): Promise<void> {
  const psql = (database: string, text: string): string => {
    const url = databaseUrl(server.port, database, own.role)
    const { stdout, stderr } = spawnSync('psql', ['-XAtq', url, '-c', text], { encoding: 'utf8' })
    return (stdout + stderr).trim()
  }
  const ofOther = (text: string): Promise<string> => runOnce(server, other.database, text)
  const table = await ofOther(`SELECT '${other.table}'::regclass::oid`)
  const sequence = await ofOther(`SELECT '${other.table}_id_seq'::regclass::oid`)
  const database = await ofOther('SELECT oid FROM pg_database WHERE datname = current_database()')
  assert.match(psql(own.database, `SELECT count(*) FROM ${own.table}`), /^\d+$/)
  assert.match(psql(other.database, 'SELECT 1'), /permission denied for database/)
  for (const entered of [own.database, 'postgres']) {
    assert.equal(psql(entered, LISTED.replaceAll(':table', table).replaceAll(':database', database)), '')
    for (const text of [
      `SELECT * FROM ${other.database}.public.${other.table}`,
      `BEGIN; LOCK "${other.database}.public".${other.table}`,
      `SELECT setval(${sequence}, 1)`,
      `SET ROLE ${other.role}`,
      `ALTER ROLE ${other.role} PASSWORD 'another-password'`,
      `ALTER DATABASE ${other.database} SET statement_timeout = 1`,
      `GRANT CONNECT ON DATABASE ${other.database} TO ${own.role}`,
      `CREATE DATABASE stolen TEMPLATE ${other.database}`,
      `DROP DATABASE ${other.database}`,
    ])
      assert.match(
        psql(entered, text),
        /^ERROR: +(permission denied|must be owner|cross-database|relation .* does not exist)/,
        text,
      )
  }
  await checkOtherPorts(node, own, other)
}

/** Over HTTP, the `classic` dialect can name the tables of any database. */
async function checkOtherPorts(node: NodeProcess, own: GuideSetup, other: GuideSetup): Promise<void> {
  const status = async (path: string, body?: object): Promise<number> => {
    const headers = {
      authorization: `Basic ${btoa(`${own.role}:${PASSWORD}`)}`,
      'content-type': 'application/json',
    }
    const request = body === undefined ? { headers } : { headers, method: 'POST', body: JSON.stringify(body) }
    const response = await fetch(`http://127.0.0.1:${node.options.httpPort}${path}`, request)
    await response.arrayBuffer()
    return response.status
  }
  const nameOf = ({ database, table }: GuideSetup): string => `"${database}.public".${table}`
  assert.equal(await status('/v1/api/sql', { sql: `SELECT id FROM ${nameOf(own)}` }), 200)
  const name = nameOf(other)
  for (const sql of [
    `SELECT id FROM ${name}`,
    `DELETE FROM ${name} WHERE id = 1`,
    `DROP TABLE ${name}`,
    'SHOW TABLES',
  ])
    assert.equal(await status('/v1/api/sql', { sql }), 403, sql)
  await node.command('SET', 'session', 'of-another-application')
  assert.equal(await status('/v1/kv/session'), 403)
  for (const [command, ...args] of [
    ['GET', 'session'],
    ['SET', 'session', ''],
    ['KEYS', '*'],
    ['FLUSHALL'],
  ] as const) {
    const run = node.withConnection(async (connection) => {
      await connection.command('AUTH', own.role, PASSWORD)
      return connection.command(command, ...args)
    })
    await assert.rejects(run, /NOPERM/, command)
  }
}
