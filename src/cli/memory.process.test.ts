/**
 * Tests of a node's memory use under writes, reads and clients that do not read their replies. They compare its own
 * accounting with the kernel's, and check --memory under a load that would otherwise exceed it.
 */
import assert from 'node:assert/strict'
import { connect } from 'node:net'
import { replyText } from '../client/reply.ts'
import { limits } from '../protocol/limits.ts'
import { BASELINE_BYTES } from '../server/memory-plan.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { getRequest, keyOf, RandomValues, setRequest } from '../testing/load/requests.ts'
import { respLoad, times } from '../testing/load/resp-load.ts'
import { withCluster } from '../testing/processes/cluster.ts'
import type { NodeProcess } from '../testing/processes/node-process.ts'
import { until } from '../testing/processes/wait.ts'

const MiB = 1024 * 1024
const MEMORY = 512 * MiB
const KEYS = 20_000
const READS = 10_000
const SILENT_CLIENTS = 50
const LARGE_BYTES = MiB

type Memory = Readonly<Record<string, number>>

async function memoryOf(node: NodeProcess): Promise<Memory> {
  const text = replyText(await node.command('INFO', 'memory')) ?? ''
  return Object.fromEntries(
    [...text.matchAll(/^(\w+):(\d+)\r$/gm)].map(([, name, value]) => [name, Number(value)]),
  )
}

/** Runs the load on a new node and returns its INFO memory. */
function memoryAfterLoad(flags: Readonly<Record<string, number>>): Promise<Memory> {
  return withCluster({ size: 1, flags }, async (cluster) => {
    const node = await cluster.leader()
    const { redisPort, host } = node.options
    const values = new RandomValues()
    const set = (n: number): Buffer => setRequest(keyOf(n), Buffer.concat(Array(32).fill(values.of(n))))
    await respLoad(redisPort, 64, { next: times(KEYS, set), pipeline: 16 })
    const read = (n: number): Buffer => getRequest(keyOf((n * 7_919) % KEYS))
    await respLoad(redisPort, 64, { next: times(READS, read), pipeline: 16 })
    await node.command('SETRANGE', 'large', String(LARGE_BYTES - 1), 'x')
    const silent = Array.from({ length: SILENT_CLIENTS }, () => {
      const socket = connect(redisPort, host).pause()
      // The node closes the connections with the largest output buffers.
      socket.on('error', () => {})
      socket.write(Buffer.concat(Array(20).fill(getRequest('large'))))
      return socket
    })
    let held = 0
    const after = await until('replies that nobody takes, and no more of them', async () => {
      const memory = await memoryOf(node)
      const before = held
      held = memory.kvorum_memory_clients ?? 0
      return held > 16 * MiB && held <= before ? memory : null
    })
    for (const socket of silent) socket.destroy()
    return after
  })
}

test('the parts of memory add up to the process, and what none of them counts is bounded', async () => {
  const memory = await memoryAfterLoad({})
  const {
    used_memory_rss: resident = 0,
    used_memory_peak: peak = 0,
    kvorum_memory_program: program = 0,
  } = memory
  const parts = Object.entries(memory).filter(([name]) => name.startsWith('kvorum_memory_'))
  assert.equal(
    parts.reduce((sum, [, bytes]) => sum + bytes, 0),
    resident,
  )
  // Allow for a running flush, and for copies of client buffers that have not been collected yet.
  const most = BASELINE_BYTES + 1.4 * limits.memtableBytes + 0.7 * (memory.kvorum_memory_clients ?? 0)
  assert.ok(program <= most, `${program / MiB} MiB are counted nowhere`)
  assert.ok(peak > MEMORY, `the load takes ${peak / MiB} MiB and proves nothing`)
})

test('a node stays within --memory under a load that takes more without it', async () => {
  const { used_memory_peak: peak = 0 } = await memoryAfterLoad({ memory: MEMORY })
  assert.ok(peak <= MEMORY, `${peak / MiB} MiB`)
})
