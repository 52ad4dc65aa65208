/** Tests of the runbook for a log entry that crashes nodes, on real processes with an injected bug. */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { connect } from 'node:net'
import { test } from 'node:test'
import { encodeWords } from '../../client/connection.ts'
import { replyText } from '../../client/reply.ts'
import { httpRequest, type TestHttpResponse } from '../clients/http-client.ts'
import { extendedTest } from '../extended.ts'
import { freePorts } from '../free-ports.ts'
import { NO_REFUSALS, withCluster } from '../processes/cluster.ts'
import { runExecutable } from '../processes/executables.ts'
import { askKvorum, type KvorumResult, peerAddress, runKvorum } from '../processes/kvorum.ts'
import { FAULTY_APPLY_ENTRY, type NodeProcess } from '../processes/node-process.ts'
import { until } from '../processes/wait.ts'

const ALARM = 'This node repeatedly crashes or hangs on the same log entry'

const runFaulty = (...words: string[]): Promise<KvorumResult> =>
  runExecutable(process.execPath, [FAULTY_APPLY_ENTRY, ...words])

/** Sends three commands in one write, so that they share an entry or follow each other closely. */
async function poison(node: NodeProcess, key: string): Promise<void> {
  await node.command('SET', 'acknowledged', 'yes')
  const commands = [
    ['SET', 'before', 'yes'],
    ['SET', key, 'secret-value'],
    ['SET', 'after', 'yes'],
  ]
  const socket = connect(node.options.redisPort, '127.0.0.1')
  // The node is about to crash or be killed.
  socket.on('error', () => {}).unref()
  socket.write(Buffer.concat(commands.map((words) => encodeWords(words))))
}

/** Runs the command that `kvorum inspect` advises. */
async function recoverAsAdvised(node: NodeProcess): Promise<KvorumResult> {
  const inspected = await runKvorum(['inspect', node.options.data])
  assert.equal(inspected.status, 1, inspected.stdout)
  const [, words = '', entry] =
    /kvorum (recover --data \S+ --skip (?:shard\d+:)?(\d+):\d+)$/m.exec(inspected.stdout) ?? []
  assert.match(node.output, new RegExp(`"entry":${entry},.*${ALARM}`))
  const recovered = await runFaulty(...words.split(' '), '--yes')
  assert.equal(recovered.status, 0, recovered.stderr)
  return recovered
}

async function assertKept(node: NodeProcess): Promise<void> {
  for (const key of ['acknowledged', 'before', 'after'])
    assert.equal(replyText(await node.command('GET', key)), 'yes', key)
  assert.equal(replyText(await node.command('DBSIZE')), '3')
}

extendedTest('R21: a command that crashes every node is named and left out, and the cluster is rebuilt', () =>
  withCluster({ flags: NO_REFUSALS, entry: FAULTY_APPLY_ENTRY }, async (cluster) => {
    const leader = await cluster.leader()
    await poison(leader, 'fault:throw\x1b[2J')
    const alarmed = (): NodeProcess[] => cluster.nodes.filter(({ output }) => output.includes(ALARM))
    await until('the alarm', () => {
      // As a service manager does.
      for (const one of cluster.nodes) if (!one.isRunning) one.start()
      // If the other two keep crashing first, the old leader never learns again that the entry is committed.
      return alarmed().includes(leader) || alarmed().length === 2
    })
    const node = alarmed().includes(leader) ? leader : (alarmed()[0] as NodeProcess)
    await Promise.all(cluster.nodes.map((one) => one.kill()))
    const { stdout, stderr } = await recoverAsAdvised(node)
    assert.match(stderr, /will be lost.*\n {2}\d+:\d {2}SET on "fault:throw\\x1b\[2J" \(database 0, root, /)
    assert.ok(!`${stdout}${stderr}`.includes('secret-value'))
    await node.restart()
    const [other] = cluster.nodes.filter((one) => one !== node) as [NodeProcess]
    await rm(other.options.data, { recursive: true })
    other.start()
    await askKvorum(node, 'node', 'add', other.name, peerAddress(other))
    await other.ready()
    await assertKept(other)
  }),
)

test('R21: a single node that hangs at one command and is killed is recovered in the same way', () =>
  withCluster({ size: 1, entry: FAULTY_APPLY_ENTRY }, async ({ nodes }) => {
    const [node] = nodes as [NodeProcess]
    await poison(node, 'fault:hang')
    for (let hangs = 1; !node.output.includes(ALARM); hangs++) {
      assert.ok(hangs <= 4)
      if (!node.isRunning) node.start()
      await until('the node to hang', () => node.output.split('injected hang').length > hangs)
      await node.kill()
    }
    await recoverAsAdvised(node)
    await node.restart()
    await assertKept(node)
  }))

extendedTest('M23: a command that crashes a shard is named and left out', async () => {
  const port = await freePorts(2)
  const flags = { shards: 2, 'redis-cluster-port': port }
  await withCluster({ size: 1, flags, entry: FAULTY_APPLY_ENTRY }, async ({ nodes }) => {
    const [node] = nodes as [NodeProcess]
    const inShard = (...body: string[]): Promise<TestHttpResponse> =>
      httpRequest(node.options.httpPort, '/v1/command?db=shard2', { method: 'POST', body })
    await askKvorum(
      node,
      'sql',
      '-c',
      "CREATE USER TABLE t (id TEXT PRIMARY KEY); INSERT INTO t VALUES ('row')",
    )
    assert.equal((await inShard('SET', '{a}', 'kept')).status, 200)
    await assert.rejects(inShard('SET', 'fault:throw{a}', 'v'))
    await until('the alarm', () => {
      if (!node.isRunning) node.start()
      return node.output.includes(ALARM)
    })
    await node.kill()
    const recover = ['recover', '--data', node.options.data, '--skip']
    const [, flag = ''] =
      /--skip (shard2:\S+)/.exec((await runKvorum(['inspect', node.options.data])).stdout) ?? []
    // A recovery that is not confirmed must not make inspect forget the crash loop.
    assert.match((await runFaulty(...recover, flag)).stderr, /add --yes/)
    const { stdout, stderr } = await recoverAsAdvised(node)
    assert.match(stderr, /will be lost.*\n {2}shard2:\d+:1 {2}SET on "fault:throw\{a\}"/)
    assert.match(stdout, /with 2 shards and the meta group up to entry/)
    await node.restart()
    assert.match((await inShard('GET', '{a}')).text, /kept/)
    assert.match(await askKvorum(node, 'sql', '-c', 'SELECT id FROM t'), /row/)
    assert.match(await askKvorum(node, 'check'), /No problems found/)
  })
})
