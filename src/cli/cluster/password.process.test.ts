/** Tests that a local cluster does not lose its password silently. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { freePorts } from '../../testing/free-ports.ts'
import { withTemporaryFolder } from '../../testing/processes/temporary-folder.ts'
import { runCli } from '../testing/run-cli.ts'

test('every start without the earlier password warns, until that is confirmed', () =>
  withTemporaryFolder('cluster-password', async (cwd) => {
    const port = await freePorts(3)
    const ports = ['redis', 'http', 'peer'].map((name, at) => `--${name}-port=${port + at}`)
    const warns = async (env: NodeJS.ProcessEnv, ...flags: string[]): Promise<boolean> => {
      const words = ['cluster', 'start', '--nodes=1', '--postgres-port=off', ...ports, ...flags]
      const { status, stderr } = await runCli(words, { cwd, env })
      await runCli(['cluster', 'kill', '1'], { cwd })
      assert.equal(status, 0, stderr)
      return /had a password.* node1 /.test(stderr)
    }
    assert.equal(await warns({ KVORUM_PASSWORD: 'tea-for-two' }), false)
    assert.equal(await warns({}), true)
    assert.equal(await warns({}), true)
    assert.equal(await warns({}, '--', '--insecure'), false)
    assert.equal(await warns({}), false)
  }))
