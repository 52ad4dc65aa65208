/**
 * User fixtures: users with roles, passwords and ACL rules, and each user's own rows, for the data directories and
 * backups from cluster version 7 on. The checks log in as these users.
 */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { replyText } from '../../client/reply.ts'
import { PASSWORD_HASHES_LEVEL } from '../../engine/history/versions.ts'
import { httpRequest } from '../clients/http-client.ts'
import { LinesClient } from '../clients/lines-client.ts'
import { rowsOf, runSql } from '../clients/sql-request.ts'
import type { NodeEndpoint } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'
import { plain } from './contents.ts'

const ANN = 'ann:tea for two'
const BOB = 'bob:hunter2'
const AUTH = '/v1/api/auth'

const CREATE = `CREATE USER 'ann' WITH PASSWORD 'tea for two' ROLE user EMAIL 'ann@example.com';
  CREATE USER 'bob' WITH PASSWORD 'hunter2' ROLE service;
  CREATE USER 'carl' WITH PASSWORD 'x' ROLE dba;
  CREATE USER 'dropped' WITH PASSWORD 'x';
  CREATE USER 'purged' WITH PASSWORD 'x';
  CREATE USER TABLE shop.notes (id INT PRIMARY KEY, text TEXT UNIQUE);
  CREATE STREAM TABLE shop.events (kind TEXT, n INT) WITH (TTL_SECONDS = 3000000000)`
const RULES = [
  ['ann', '~cart:*', '%R~stock:*', '&news', '+@read', '+set', '-getrange'],
  ['bob', '>another one', 'allkeys', '+@all', '-@dangerous'],
]
/** The last change is a deletion. */
const ROWS = `INSERT INTO shop.notes VALUES (1, 'one of ' || CURRENT_USER()), (2, 'two'), (3, 'three');
  INSERT INTO shop.events VALUES ('click', 1), ('click', 2), ('move', NULL);
  DELETE FROM shop.events WHERE n = 2; UPDATE shop.notes SET text = 'changed' WHERE id = 2;
  DELETE FROM shop.notes WHERE id = 3`
const NOTES = 'SELECT *, _seq FROM shop.notes ORDER BY id'

const SEEN_BY_ROOT = [
  `SELECT user_id, role, email, created_at, updated_at, deleted_at, incarnation FROM system.users
    WHERE user_id <> 'root' ORDER BY user_id`,
  "SELECT timestamp, action, target, details FROM system.audit_log WHERE action = 'CREATE_USER' ORDER BY target",
]
const SEEN_BY_USERS = [NOTES, 'SELECT *, _seq FROM shop.events ORDER BY _seq']

/** Must run after the tables of tables.ts are created. */
export async function fillUsers(node: NodeEndpoint, level: number): Promise<void> {
  await runSql(node, CREATE)
  const connection = await node.connect()
  for (const rules of RULES) await connection.command('ACL', 'SETUSER', ...rules)
  if (level >= PASSWORD_HASHES_LEVEL) {
    // From here on, bob's logins check a password that was set by its hash.
    const hash = createHash('sha256').update('hunter2').digest('hex')
    await connection.command('ACL', 'SETUSER', 'bob', '<hunter2', `#${hash}`)
  }
  for (const login of [ANN, BOB]) await runSql(node, ROWS, { login })
  await flush(node)
  await runSql(node, "UPDATE shop.notes SET text = 'later' WHERE id = 2", { login: BOB })
  await runSql(
    node,
    "DROP USER dropped; DROP USER purged PURGE; EXECUTE AS USER 'ann' (SELECT id FROM shop.notes)",
  )
  await until('the end of the purge', async () => {
    return (await rowsOf(node, "SELECT 1 FROM system.users WHERE user_id = 'purged'")).length === 0
  })
  const [user, password] = ANN.split(':')
  const answer = await httpRequest(node.options.httpPort, `${AUTH}/login`, {
    method: 'POST',
    body: { user, password },
  })
  await connection.command('SET', 'cart:token', String(answer.json().refresh_token))
  connection.close()
}

/** Exports the current rows to Parquet files. Later changes are in no file yet. */
async function flush(node: NodeEndpoint): Promise<void> {
  for (const table of ['pairs', 'notes']) await runSql(node, `FLUSH TABLE shop.${table}`)
  await until('the end of the flushes', async (saw) => {
    const rows = await rowsOf(node, "SELECT status FROM system.jobs WHERE job_type = 'flush'")
    saw(rows)
    return rows.length >= 2 && rows.every(([status]) => status === 'completed')
  })
}

/** Returns the results, keyed by query. */
export async function usersOf(node: NodeEndpoint): Promise<Readonly<Record<string, unknown>>> {
  const seen: Record<string, unknown> = {}
  for (const sql of SEEN_BY_ROOT) seen[sql] = await rowsOf(node, sql)
  for (const login of [ANN, BOB])
    for (const sql of SEEN_BY_USERS) seen[`${login}: ${sql}`] = await rowsOf(node, sql, { login })
  const connection = await node.connect()
  for (const [name = ''] of RULES)
    seen[`rules of ${name}`] = plain(await connection.command('ACL', 'GETUSER', name))
  connection.close()
  return seen
}

/**
 * Checks state that no other cluster has, not even a restored one: a user can return with an earlier token and is
 * notified of rows deleted since then, and the exported files are still valid.
 */
export async function verifyReturningUser(node: NodeEndpoint): Promise<void> {
  const connection = await node.connect()
  const token = replyText(await connection.command('GET', 'cart:token'))
  connection.close()
  const { httpPort } = node.options
  const headers = { authorization: `Bearer ${token}` }
  const { status, text, json } = await httpRequest(httpPort, `${AUTH}/refresh`, { method: 'POST', headers })
  assert.equal(status, 200, text)
  // All three rows existed at this sequence number.
  const [[resumeSeq] = []] = await rowsOf(node, 'SELECT _seq + 2 FROM shop.notes WHERE id = 1', {
    login: ANN,
  })
  const client = await LinesClient.connect(httpPort)
  const query = new URLSearchParams({
    format: 'ndjson',
    from: String(resumeSeq),
    sql: 'SELECT id FROM shop.notes',
  })
  const authorization = `Bearer ${json().access_token}`
  client.send(`GET /v1/live?${query} HTTP/1.0\r\nHost: localhost\r\nAuthorization: ${authorization}\r\n\r\n`)
  let line = ''
  while (!line.includes('"change_type":"delete"')) line = await client.line()
  client.close()
  assert.match(line, /"old_values":\[\{"id":3,/)
  const files =
    "SELECT sync_state, manifest_json LIKE '%batch-0%' FROM system.manifest WHERE table_name = 'pairs'"
  assert.deepEqual(await rowsOf(node, files), [['in_sync', true]])
}
