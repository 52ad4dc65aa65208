/** Tests that a local cluster does not lose its password silently. */
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { freePorts } from '../../testing/free-ports.ts'
import { runCli } from '../../testing/processes/run-cli.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'

test('R19: a node that had a password does not start without one, until that is confirmed', () =>
  withTemporaryFolder('cluster-password', async (cwd) => {
    const port = await freePorts(3)
    const ports = ['redis', 'http', 'peer'].map((name, at) => `--${name}-port=${port + at}`)
    const isRefused = async (env: NodeJS.ProcessEnv, ...flags: string[]): Promise<boolean> => {
      const words = ['cluster', 'start', '--nodes=1', '--postgres-port=off', ...ports, ...flags]
      const { status, stderr } = await runCli(words, { cwd, env })
      await runCli(['cluster', 'kill', '1'], { cwd })
      if (status !== 0) assert.match(stderr, /had a password.* --insecure/s)
      return status !== 0
    }
    assert.equal(await isRefused({ KVORUM_PASSWORD: 'tea-for-two' }), false)
    assert.equal(await isRefused({}), true)
    assert.equal(await isRefused({ KVORUM_PUBLISHED_ON: '127.0.0.1' }), true)
    assert.equal(await isRefused({}, '--', '--insecure'), false)
    assert.equal(await isRefused({}), false)
    // Release 18 recorded it in the layout alone.
    const layout = join(cwd, 'kvorum-data/cluster/cluster.json')
    writeFileSync(layout, JSON.stringify({ ...JSON.parse(readFileSync(layout, 'utf8')), hadPassword: true }))
    assert.equal(await isRefused({}), true)
    assert.equal(await isRefused({}, '--', '--insecure'), false)
    assert.equal(await isRefused({}), false)
  }))
