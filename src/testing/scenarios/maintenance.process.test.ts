/** Tests of BACKUP DATABASE and of the password rules on a real node, with the settings that enable them. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { httpRequest } from '../clients/http-client.ts'
import { askSql, rowsOf, runSql } from '../clients/sql-request.ts'
import { extendedTest as test } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { runKvorum, runKvorumOrThrow } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { withTemporaryFolder } from '../processes/temporary-folder.ts'
import { until } from '../processes/wait.ts'

/** Returns the status and message of the job once it has ended. */
async function backUp(node: NodeProcess, path: string): Promise<string> {
  const { message = '' } = await runSql(node, `BACKUP DATABASE TO '${path}'`)
  const id = message.slice(-15)
  assert.equal(message, `Database backup started to '${path}'. Job ID: ${id}`)
  const query = `SELECT status, message FROM system.jobs WHERE job_id = '${id}' AND finished_at IS NOT NULL`
  return until(`${id} to end`, async () => (await rowsOf(node, query))[0]?.join(': ') ?? false)
}

async function checkBackups(node: NodeProcess, at: (name: string) => string): Promise<void> {
  await runSql(node, 'CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2), (3)')
  assert.match(await backUp(node, at('root/daily/monday')), /^completed: Wrote backup .*monday on n1$/)
  for (const path of ['link', 'link/below', 'dangling'])
    assert.match(await backUp(node, path), /^failed: .* is a file or a symbolic link/)
  assert.match(await backUp(node, 'scheduled/below'), /^failed: .* is reserved/)
  assert.deepEqual([readdirSync(at('outside')), existsSync(at('root/scheduled/below'))], [[], false])
  assert.match(
    (await askSql(node, `BACKUP DATABASE TO '${at('root')}/../outside'`)).error?.message ?? '',
    /'\.\.'/,
  )

  await runSql(node, "CREATE USER app WITH PASSWORD 'p' ROLE service")
  for (const sql of ["BACKUP DATABASE TO 'a'", 'CLUSTER SNAPSHOT', 'CLUSTER LIST', "KILL JOB 'x'"])
    assert.equal((await askSql(node, sql, { login: 'app:p' })).error?.sqlstate, '42501', sql)
  const restore = ['restore', at('root/daily/monday'), '--data', at('copy')]
  assert.notEqual((await runKvorum(restore)).status, 0)
  assert.match(await runKvorumOrThrow(...restore, '--key-file', at('key')), /^Restored 0 keys and 3 rows/)
}

/** Restarts the node with password rules and without a backup root. */
async function checkPasswordRules(node: NodeProcess): Promise<void> {
  const errorOf = async (sql: string, login = 'root:') =>
    (await askSql(node, sql, { login })).error?.message ?? ''
  await runSql(node, "CREATE USER old WITH PASSWORD 'p'")
  await node.command('ACL', 'SETUSER', 'open', 'on', 'nopass')
  const rules = {
    'min-password-length': 8,
    'max-password-length': 12,
    'enforce-password-complexity': 'true',
  }
  Object.assign(node.options.flags, rules)
  Reflect.deleteProperty(node.options.flags, 'backup-root')
  await node.kill()
  await node.restart()
  assert.match(await errorOf("BACKUP DATABASE TO 'a'"), /has no backup root/)

  for (const [password, problem] of [
    ['Ab1!ééé', /at least 8 characters/],
    ['Ab1!'.repeat(4), /at most 12 characters/],
    ['abcdef1!', /one uppercase letter/],
    ['ABCDEF1!', /one lowercase letter/],
    ['Abcdefg!', /one digit/],
    ['Abcdefg1', /one special character/],
  ] as const) {
    assert.match(await errorOf(`CREATE USER ann WITH PASSWORD '${password}'`), problem)
    assert.match(await errorOf(`ALTER USER old SET PASSWORD '${password}'`, 'old:p'), problem)
    await assert.rejects(node.command('ACL', 'SETUSER', 'ann', '>Abcdef1!', `>${password}`), problem)
  }
  await assert.rejects(node.command('ACL', 'SETUSER', 'old', 'nopass'), /do not allow nopass/)
  const hash = createHash('sha256').update('p').digest('hex')
  await assert.rejects(node.command('ACL', 'SETUSER', 'old', `#${hash}`), /cannot be checked for a hash/)
  await node.command('ACL', 'SETUSER', 'open', '+get')
  assert.equal(await errorOf("ALTER USER old SET EMAIL 'old@example.com'", 'old:p'), '')
  assert.equal(await errorOf("CREATE USER ann WITH PASSWORD 'Ab1éééé€€€€€'"), '')

  const oidc = await httpRequest(node.options.httpPort, '/v1/api/auth/oidc/device/start', {
    method: 'POST',
    body: {},
  })
  assert.deepEqual([oidc.status, JSON.parse(oidc.text).error], [501, 'not_supported'])
}

test('a node with the settings for maintenance', async (context) => {
  await withTemporaryFolder('backup-root', async (folder) => {
    const at = (name: string): string => join(folder, name)
    for (const name of ['root/scheduled', 'outside']) mkdirSync(at(name), { recursive: true })
    symlinkSync(at('outside'), at('root/link'))
    symlinkSync(at('outside/missing'), at('root/dangling'))
    writeFileSync(at('key'), 'k'.repeat(32))
    const flags = {
      'backup-root': at('root'),
      'backup-to': at('root/scheduled'),
      'backup-key-file': at('key'),
    }
    await withCluster({ size: 1, flags }, async (cluster) => {
      const node = cluster.node(0)
      await context.test('writes backups only below its root, which kvorum restore reads', () =>
        checkBackups(node, at),
      )
      await context.test('applies password rules on every path', () => checkPasswordRules(node))
    })
  })
})
