/** Tests of a real node's system call count, from the kernel. A busy machine slows the calls but does not add any. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { extendedTest as test } from '../extended.ts'
import { systemCalls } from '../load/costs.ts'
import { getRequest, keyOf } from '../load/requests.ts'
import { respLoad, times } from '../load/resp-load.ts'
import { withCluster } from '../processes/cluster.ts'
import { ENTRY } from '../processes/node-process.ts'

const SPLIT_WRITES = fileURLToPath(new URL('../load/split-writes-main.ts', import.meta.url))
const READS = 10_000
/** One read of the request and one write of the reply, plus an allowance for the node's background work. */
const MOST = 2.6
const skip = existsSync('/proc/self/io') ? false : 'this system does not count them'

/** Read and write system calls per GET, on one connection without pipelining. */
function callsOfGet(entry: string): Promise<number> {
  return withCluster({ size: 1, entry }, async (cluster) => {
    const { options, pid } = await cluster.leader()
    const read = (count: number): Promise<unknown> =>
      respLoad(options.redisPort, 1, { next: times(count, (n) => getRequest(keyOf(n))) })
    await read(READS / 10)
    const before = systemCalls(pid)
    await read(READS)
    return (systemCalls(pid) - before) / READS
  })
}

test('a GET is one read and one write of its socket', { skip }, async () => {
  const calls = await callsOfGet(ENTRY)
  assert.ok(calls <= MOST, `${calls} calls`)
})

test('the planted mistake of replies in two pieces is found', { skip }, async () => {
  const calls = await callsOfGet(SPLIT_WRITES)
  assert.ok(calls > MOST, `${calls} calls`)
})
