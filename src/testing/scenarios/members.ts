/**
 * Membership scenario: a single node grows to three, one is wiped and replaced, and one is removed. It uses the
 * operator's commands under light load, and every counter must be exact.
 */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { NO_REFUSALS, TestCluster, withCluster } from '../processes/cluster.ts'
import { CounterLoad } from '../processes/counter-load.ts'
import { askKvorum, peerAddress } from '../processes/kvorum.ts'
import type { NodeProcess } from '../processes/node-process.ts'
import { throttled } from '../processes/throttle.ts'
import { until } from '../processes/wait.ts'
import { writeAll } from '../processes/writer.ts'

export interface MembersOptions {
  /** Keys written before the first node joins. */
  readonly writes: number
  readonly clients: number
}

export interface MembersReport extends MembersOptions {
  readonly acknowledged: number
  readonly addMs: readonly number[]
  readonly replaceMs: number
}

const VALUE_BYTES = 100
const ANSWERS = 20

export function members(options: MembersOptions): Promise<MembersReport> {
  return withCluster({ size: 1, flags: NO_REFUSALS }, async (cluster) => {
    const one = cluster.node(0)
    const data = await writeAll(one, { prefix: 'before', count: options.writes, valueBytes: VALUE_BYTES })
    const load = await CounterLoad.start([one], options.clients)
    const addMs: number[] = []
    for (const name of ['n2', 'n3']) {
      const node = await cluster.addProcess(name, TestCluster.members(cluster.nodes))
      await startListening(node)
      addMs.push(await timed(() => askKvorum(one, 'node', 'add', name, peerAddress(node))))
      await node.ready()
      await servesWhile(load, one)
      await throttled(() => data.verify(node))
    }
    assert.deepEqual(await voterNames(one), ['n1', 'n2', 'n3'])
    const three = cluster.node(2)
    await three.kill()
    await rm(three.options.data, { recursive: true })
    await startListening(three)
    const replaceMs = await timed(() =>
      askKvorum(cluster.node(1), 'node', 'replace', 'n3', 'n3', peerAddress(three)),
    )
    await three.ready()
    // The leader has left the joint configuration, but the new node may not have applied that yet.
    assert.deepEqual(await voterNames(one), ['n1', 'n2', 'n3'])
    await until('n3 to know the voters', async () => (await voterNames(three)).join() === 'n1,n2,n3')
    await throttled(() => data.verify(three))
    await servesWhile(load, one)
    await askKvorum(three, 'node', 'remove', 'n2')
    await until('n2 to be gone', async () => (await voterNames(one)).join() === 'n1,n3')
    await servesWhile(load, one)
    await load.stop()
    load.assertNoErrors()
    await load.verify(three, () => 0)
    return { ...options, acknowledged: load.acknowledged, addMs, replaceMs }
  })
}

async function startListening(node: NodeProcess): Promise<void> {
  node.start()
  await throttled(() => until(`${node.name} to listen`, () => node.command('PING')))
}

async function voterNames(node: NodeProcess): Promise<string[]> {
  const { peers } = await node.status()
  return peers
    .filter((peer) => peer.voter)
    .map((peer) => peer.member.name)
    .sort()
}

async function servesWhile(load: CounterLoad, node: NodeProcess): Promise<void> {
  load.mark()
  await load.answers([node], ANSWERS)
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now()
  await work()
  return Math.round(performance.now() - start)
}
