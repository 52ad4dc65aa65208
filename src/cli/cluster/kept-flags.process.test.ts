/** Tests that a local cluster starts a node again with the backup schedule that it had. */
import assert from 'node:assert/strict'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { extendedTest as test } from '../../testing/extended.ts'
import { freePorts } from '../../testing/free-ports.ts'
import { runCli } from '../../testing/processes/run-cli.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'

test('the backup flags are kept, unless a node cannot start with them or the destination is removed', () =>
  withTemporaryFolder('kept-flags', async (cwd) => {
    const port = await freePorts(3)
    const [data, archive] = [join(cwd, 'data'), join(cwd, 'archive')]
    mkdirSync(archive)
    const ports = ['redis', 'http', 'peer'].map((name, at) => `--${name}-port=${port + at}`)
    const start = ['cluster', 'start', `--data=${data}`, '--nodes=1', '--postgres-port=off', ...ports]
    /** The destination and the retention of the node that it starts; null if the start fails. */
    const scheduleAfter = async (directory: string, ...flags: string[]): Promise<unknown> => {
      const { status } = await runCli([...start, ...flags], { cwd: directory })
      const list = ['-u', `redis://127.0.0.1:${port}`, '--', 'KVORUM', 'BACKUP', 'LIST']
      const { stdout } = await runCli(list, { cwd })
      await runCli(['cluster', 'kill', '1', `--data=${data}`], { cwd })
      if (status !== 0) return null
      const listed = JSON.parse(stdout)
      return listed === null ? 'none' : [listed.place, listed.keep]
    }
    const first = [
      '--backup-to',
      'archive',
      '--backup-keep=5',
      '--metrics-open',
      '--cluster-secret=tea-for-two-and-two-for-tea',
    ]
    assert.deepEqual(await scheduleAfter(cwd, '--', ...first), [archive, 5])
    assert.doesNotMatch(readFileSync(join(data, 'cluster.json'), 'utf8'), /tea-for-two|metrics-open/)
    assert.deepEqual(await scheduleAfter(data, '--', '--backup-keep', '7'), [archive, 7])
    assert.equal(await scheduleAfter(cwd, '--', '--backup-keep=many'), null)
    assert.deepEqual(await scheduleAfter(cwd), [archive, 7])
    assert.equal(await scheduleAfter(cwd, '--', '--backup-to='), 'none')
    assert.equal(await scheduleAfter(cwd), 'none')
  }))
