/** Tests of a real node under an imitation of Windows (testing/processes/fake-windows.ts). */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { replyText } from '../client/reply.ts'
import { rowsOf, runSql } from '../testing/clients/sql-request.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { withCluster } from '../testing/processes/cluster.ts'
import { runCli } from '../testing/processes/run-cli.ts'
import { until } from '../testing/processes/wait.ts'
import { testDirectory } from '../testing/test-directory.ts'

const NODE_OPTIONS = `--import=${new URL('../testing/processes/fake-windows.ts', import.meta.url)}`

test('as on Windows, a node locks its directory, writes, backs up, exports and survives a kill', {
  skip: process.platform !== 'linux',
}, async () => {
  const cwd = testDirectory()
  const cli = (...words: string[]) => runCli(words, { cwd, env: { NODE_OPTIONS } })
  const config = join(cwd, 'kvorum.toml')
  writeFileSync(config, '')
  const hosts = [{ host: '127.0.0.1', prefix: ['env', `NODE_OPTIONS=${NODE_OPTIONS}`] }]
  await withCluster({ size: 1, hosts, flags: { config, 'backup-root': cwd } }, async (cluster) => {
    const node = cluster.node(0)
    await node.command('SET', 'key', 'value')
    await node.command('CONFIG', 'SET', 'maxclients', '77')
    await node.command('CONFIG', 'REWRITE')
    assert.match(readFileSync(config, 'utf8'), /77/)

    await runSql(
      node,
      `CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1);
       STORAGE FLUSH TABLE t; BACKUP DATABASE TO 'backups'`,
    )
    const jobs = await until('the jobs to end', async () => {
      const rows = await rowsOf(node, 'SELECT status, message FROM system.jobs')
      return rows.every(([status]) => status !== 'queued' && status !== 'running') && rows
    })
    assert.deepEqual(
      jobs.map(([status]) => status),
      ['completed', 'completed'],
      `${jobs}`,
    )

    symlinkSync(node.options.data, join(cwd, 'link'))
    const [backup] = readdirSync(join(cwd, 'backups')).filter((name) => name.endsWith('.backup'))
    const [rival, restore, local] = await Promise.all([
      cli('start', '--data=link', '--redis-port=0', '--http-port=0', '--peer-port=0'),
      cli('restore', `backups\\${backup}`, '--data=restored'),
      cli('cluster', 'start', '--data=local'),
    ])
    assert.match(rival.stdout + rival.stderr, new RegExp(`in use by process ${node.pid} `))
    assert.equal(restore.status, 0, restore.stderr)
    assert.match(local.stderr, /cannot be managed on Windows/)

    await node.kill()
    await node.restart()
    assert.equal(replyText(await node.command('GET', 'key')), 'value')
  })
})
