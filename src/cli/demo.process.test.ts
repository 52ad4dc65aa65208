/** Tests of `kvorum demo` with real nodes: on a temporary cluster, and on one from `cluster start --compat s1`. */

import assert from 'node:assert/strict'
import { describe } from 'node:test'
import { fileURLToPath } from 'node:url'
import { extendedTest as test } from '../testing/extended.ts'
import { freePorts } from '../testing/free-ports.ts'
import { runCli, startCli } from '../testing/processes/run-cli.ts'
import { testDirectory } from '../testing/test-directory.ts'

const program = fileURLToPath(new URL('../testing/processes/node-main.js', import.meta.url))

describe('kvorum demo', () => {
  const folder = testDirectory()
  // Long timeouts, so that a stall on a busy machine does not fail a scene.
  const env = {
    KVORUM_NODE_PROGRAM: program,
    KVORUM_SILENCE_MS: '15000',
    KVORUM_HOLD_MS: '30000',
    HOME: folder,
  }
  const run = (args: readonly string[], input = '') => runCli(args, { cwd: folder, env, input })

  test('starts a temporary cluster when none runs, and removes it', async () => {
    const { status, stdout, stderr } = await run(['demo', 'types', '--port', String(await freePorts(1))])
    assert.equal(status, 0, stdout + stderr)
    assert.match(stdout, /^Starting a temporary cluster/)
    assert.match(stdout, /✓ digits -> \{"status":"OK","value":"42"\}/)
    assert.match(stdout, /Removed the temporary cluster and its data/)
  })

  test('removes it when it is interrupted', async () => {
    const child = startCli(['demo', 'tour', '--port', String(await freePorts(1))], { cwd: folder, env })
    let text = ''
    child.stdout?.on('data', (chunk) => {
      text += chunk
      // A second signal would end the process at once.
      if (/=== tour ===/.test(text) && !child.killed) child.kill('SIGINT')
    })
    const status = await new Promise((resolve) => child.once('close', resolve))
    assert.equal(status, 130, text)
    assert.match(text, /Removed the temporary cluster and its data/)
  })

  test('shows every scene, and takes commands, on a cluster for the clients of the first system', async () => {
    const port = await freePorts(9)
    const ports = [
      '--redis-port',
      `${port}`,
      '--http-port',
      `${port + 3}`,
      '--peer-port',
      `${port + 6}`,
      '--postgres-port=off',
    ]
    const started = await run(['cluster', 'start', '--compat', 's1', ...ports])
    assert.equal(started.status, 0, started.stdout + started.stderr)
    assert.match(started.stdout, new RegExp(`Starting node1 on port ${port} \\(PRIMARY\\)`))
    try {
      const all = await run(['demo', '--port', `${port + 1}`])
      assert.equal(all.status, 0, all.stdout + all.stderr)
      for (const scene of ['tour', 'basic', 'replication', 'types', 'restrictions', 'concurrent']) {
        assert.match(all.stdout, new RegExp(`=== ${scene} ===`))
      }
      assert.ok(!all.stdout.includes('✗'))
      assert.match(all.stdout, /node[23] is the new leader/)
      assert.match(all.stdout, /✓ visits seen by the watch, none missed -> \d{3}/)
      const typed = await run(
        ['demo', 'interactive', '--port', `${port}`],
        'set k [1,2]\nget k\nget\nfly\nquit\n',
      )
      assert.equal(typed.status, 0, typed.stdout + typed.stderr)
      assert.match(typed.stdout, /\{"status":"OK","value":\[1,2\]\}/)
      assert.match(typed.stdout, /Usage: get KEY/)
      assert.match(typed.stdout, /Unknown command: fly/)
    } finally {
      await run(['cluster', 'stop'])
    }
  })

  test('says what to do when something else listens there', async () => {
    const port = await freePorts(9)
    const ports = [
      '--redis-port',
      `${port}`,
      '--http-port',
      `${port + 3}`,
      '--peer-port',
      `${port + 6}`,
      '--postgres-port=off',
    ]
    await run(['cluster', 'start', '--nodes', '1', '--data', 'one', ...ports])
    const { status, stderr } = await run(['demo', '--port', `${port}`])
    await run(['cluster', 'stop', '--data', 'one'])
    assert.equal(status, 1)
    assert.match(stderr, /does not reply in JSON.*[\s\S]*cluster start --compat s1/)
  })
})
