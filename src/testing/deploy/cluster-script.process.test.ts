/** Tests of scripts/cluster.sh --local: every subcommand, on the test's own ports and directory. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe } from 'node:test'
import { extendedTest as test } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { SHARD_FLAGS } from '../kalamdb/case-runner.ts'
import { type ProcessResult, runWithInput } from '../processes/executables.ts'
import { makeTemporaryFolder } from '../processes/temporary-folder.ts'
import { DEPLOY_DIRECTORY } from './prometheus.ts'

const SCRIPT = join(DEPLOY_DIRECTORY, '..', 'scripts', 'cluster.sh')

describe('scripts/cluster.sh --local', () => {
  let folder = ''
  let settings: string[] = []

  function script(args: readonly string[], input = ''): Promise<ProcessResult> {
    return runWithInput('env', [...settings, 'bash', SCRIPT, ...args], input)
  }

  before(async () => {
    folder = await makeTemporaryFolder('script')
    const port = await freePorts(9)
    settings = [
      // On a busy machine any node may stall, and that must not cause commands to be refused.
      'KVORUM_SILENCE_MS=15000',
      'KVORUM_HOLD_MS=30000',
      `KVORUM_SHARDS=${SHARD_FLAGS.shards ?? ''}`,
      `CLUSTER_DATA=${join(folder, 'data')}`,
      `CLUSTER_REDIS_PORT=${port}`,
      'CLUSTER_POSTGRES_PORT=off',
      `CLUSTER_HTTP_PORT=${port + 3}`,
      `CLUSTER_PEER_PORT=${port + 6}`,
    ]
  })

  after(async () => {
    await script(['--yes', 'clean'])
    await rm(folder, { recursive: true, force: true })
  })

  test('starts a cluster, tests it, and says how it is', async () => {
    const tested = await script(['full'])
    assert.equal(tested.status, 0, tested.output)
    const said = [
      'Cluster Ready!\n[\\s\\S]*Node 1: http://127\\.0\\.0\\.1:\\d+\n',
      'node 2 has restarted and caught up',
      'node 3 has reconnected and caught up',
      'node 3 inserts, updates, reads and deletes rows',
      'all nodes agree on the members and the leader\nAll 18 checks passed.\n',
    ]
    assert.match(tested.output, new RegExp(said.map((line) => `✓ ${line}`).join('[\\s\\S]*')))
    assert.match((await script(['smoke'])).output, /✓ node \d inserts, .*\nAll 2 checks passed\.\n$/)
    const { output } = await script(['status'])
    assert.equal(output.match(/● Healthy/g)?.length, 3)
    assert.equal(output.match(/\(leader\)/g)?.length, 1)
    assert.match((await script(['logs', '1'])).output, /"node":"node1"/)
    assert.match((await script(['sql', '2'], 'SELECT 41 + 1;\n')).output, /42/)
  })

  test('case 127 of KalamDB: clean asks first and leaves an empty cluster, while stop keeps the data', async () => {
    assert.match((await script(['sql', '1'], 'CREATE NAMESPACE old;\n')).output, /created successfully/)
    const refused = await script(['clean'], 'n\n')
    assert.deepEqual([refused.status, refused.output], [1, 'cluster.sh: nothing was removed\n'])
    assert.equal((await script(['stop'])).status, 0)
    assert.match((await script(['status'])).output, /Node 1 \(port \d+\): ✗ Not running\n/)
    assert.ok(existsSync(join(folder, 'data', 'node1')))
    const agreed = await script(['clean'], 'y\n')
    assert.equal(agreed.status, 0, agreed.output)
    assert.ok(!existsSync(join(folder, 'data', 'node1')))
    assert.equal((await script(['start'])).status, 0)
    assert.match((await script(['sql', '1'], 'USE old;\n')).output, /'old' (not found|does not exist)/)
  })

  test('says what it wanted when it is misused', async () => {
    for (const args of [
      ['nonsense'],
      ['shell'],
      ['shell', '9'],
      ['sql'],
      ['--what'],
      ['stop', '2'],
      ['smoke', '2'],
      ['logs', '1', '2'],
    ]) {
      const { status, output } = await script(args)
      assert.equal(status, 2, args.join(' '))
      assert.match(output, /^cluster\.sh: .*\n\nUsage: scripts\/cluster\.sh/)
    }
  })
})
