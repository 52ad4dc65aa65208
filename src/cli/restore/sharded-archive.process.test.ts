/** End-to-end test of log archiving and point-in-time recovery with shards, at an encrypted destination. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { extendedTest as test } from '../../testing/extended.ts'
import { withCluster } from '../../testing/processes/cluster.ts'
import { runKvorum, urlOf } from '../../testing/processes/kvorum.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'

async function output(...words: string[]): Promise<string> {
  const { status, stdout, stderr } = await runKvorum(words)
  assert.equal(status, 0, stderr)
  return stdout + stderr
}

test('M21: the archive of a cluster with shards is listed, verified, and restored up to a time', () =>
  withTemporaryFolder('archive', (folder) => {
    const [backups, keyFile] = [join(folder, 'backups'), join(folder, 'key')]
    mkdirSync(backups)
    writeFileSync(keyFile, randomBytes(32).toString('base64'), { mode: 0o600 })
    const flags = { shards: 2, 'backup-to': backups, 'backup-log': 'true', 'backup-key-file': keyFile }
    return withCluster({ size: 1, flags }, async (cluster) => {
      const node = cluster.node(0)
      const sql = (text: string) => output('-u', urlOf(node), 'sql', '-c', text)
      const stop = async (): Promise<void> => {
        node.signal('SIGTERM')
        await node.exited()
      }
      const source = [backups, '--key-file', keyFile]
      while (!readdirSync(backups).includes('log')) await sleep(50)
      // The last statement changes the catalog, and so marks a restore point.
      await sql('CREATE USER TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2); CREATE NAMESPACE n')
      const until = [
        '--until',
        new Date(Math.ceil(Date.now() / 1000 + 1) * 1000).toISOString().replace('.000', ''),
      ]
      await sleep(3_000)
      await sql('DELETE FROM t WHERE id = 1')
      await stop()

      const listed = await output('backup', 'list', ...source)
      const [, end = ''] = / to (\S+); you can restore to any restore point in this range/.exec(listed) ?? []
      assert.match(await output('backup', 'verify', ...source), /and 3 log segments, .* No problems found/)
      const restore = (name: string, ...more: string[]) =>
        output('restore', ...source, '--data', join(folder, name), ...more)
      assert.match(await restore('latest'), /and 1 rows as of .* with 2 shards/)
      assert.match(await restore('wider', ...until, '--shards', '4'), /and 2 rows as of .* with 4 shards/)
      assert.match(await restore('listed', '--until', end), /and 1 rows as of/)
      const late = await runKvorum([
        'restore',
        ...source,
        '--data',
        join(folder, 'late'),
        '--until',
        '2099-01-01 00:00',
      ])
      assert.equal(late.status, 2)
      assert.ok(late.stderr.includes(`--until ${end}`), late.stderr)
      await node.restart()
      assert.match(
        await output('-u', urlOf(node), 'restore', ...source, '--missing', ...until),
        /Rows: 1 restored/,
      )
    })
  }))
