/**
 * Restore benchmark (`npm run bench -- --restore`), with 16-byte keys and values of 128 random bytes. It backs up one
 * node, destroys it, and times the restore, the first start and the catch-up of a second node.
 */
import assert from 'node:assert/strict'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { replyText } from '../../client/reply.ts'
import { keyOf, RandomValues } from '../../testing/load/requests.ts'
import { TestCluster, withCluster } from '../../testing/processes/cluster.ts'
import { askKvorum, peerAddress, runKvorumOrThrow, urlOf } from '../../testing/processes/kvorum.ts'
import { NodeProcess } from '../../testing/processes/node-process.ts'
import { machineInfo } from '../../testing/processes/statistics.ts'
import type { Print } from './markdown-table.ts'

export interface RestoreRow {
  readonly step: string
  readonly keys: number
  readonly seconds: number
  readonly load1: number
}

const KEYS_EACH = 500
/** Commands in flight. */
const DEPTH = 8
const SAMPLES = 1_000

/** `print` gets one line per step. */
export function restoreBench(keys: number, print: Print): Promise<RestoreRow[]> {
  const rows: RestoreRow[] = []
  const timed = async <T>(step: string, work: () => Promise<T>): Promise<T> => {
    const startMs = performance.now()
    const result = await work()
    const seconds = Math.round((performance.now() - startMs) / 100) / 10
    const { load1 } = machineInfo()
    rows.push({ step, keys, seconds, load1 })
    print(`${step.padEnd(12)} ${seconds.toFixed(1).padStart(7)} s (load ${load1})`)
    return result
  }
  return withCluster({ size: 1 }, async (cluster) => {
    const values = new RandomValues()
    const node = cluster.node(0)
    const [destination, data] = [join(cluster.folder, 'backups'), join(cluster.folder, 'restored')]
    await timed('write', () => write(node, keys, values))
    await timed('backup', () => runKvorumOrThrow('-u', urlOf(node), 'backup', '--to', destination))
    await node.kill()
    await rm(node.options.data, { recursive: true })
    await timed('restore', () => runKvorumOrThrow('restore', destination, '--data', data))
    const restored = new NodeProcess({ ...node.options, data })
    cluster.nodes.push(restored)
    await timed('first start', () => restored.restart())
    await verify(restored, keys, values)
    const second = await cluster.addProcess('n2', TestCluster.members([restored]))
    second.start()
    await timed('node add', () => askKvorum(restored, 'node', 'add', 'n2', peerAddress(second)))
    return rows
  })
}

async function write(node: NodeProcess, keys: number, values: RandomValues): Promise<void> {
  const connection = await node.connect()
  const flights: Promise<unknown>[] = []
  for (let from = 0; from < keys; from += KEYS_EACH) {
    const words: (string | Buffer)[] = []
    for (let key = from; key < Math.min(keys, from + KEYS_EACH); key++) words.push(keyOf(key), values.of(key))
    flights.push(connection.command('MSET', ...words))
    if (flights.length >= DEPTH) await flights.shift()
  }
  await Promise.all(flights)
  connection.close()
}

/** Checks the key count and reads a sample of the keys. */
async function verify(node: NodeProcess, keys: number, values: RandomValues): Promise<void> {
  const connection = await node.connect()
  const size = await connection.command('DBSIZE')
  assert.equal(size.kind === 'integer' && Number(size.value), keys)
  for (let sample = 0; sample < SAMPLES; sample++) {
    const key = Math.floor((sample * keys) / SAMPLES)
    const reply = await connection.command('GET', keyOf(key))
    assert.ok(
      reply.kind === 'bulk' && reply.bytes.equals(values.of(key)),
      `${keyOf(key)}: ${replyText(reply)}`,
    )
  }
  connection.close()
}
