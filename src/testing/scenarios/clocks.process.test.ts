/**
 * Tests of R12 with real processes: one clock is a thousand days ahead, on a different node after each full restart.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { replyText } from '../../client/reply.ts'
import { httpRequest } from '../clients/http-client.ts'
import { extendedTest } from '../extended.ts'
import { withCluster } from '../processes/cluster.ts'
import { type NodeProcess, WRONG_CLOCK_ENTRY } from '../processes/node-process.ts'

const KEYS = 20
const WEEK_S = 604_800
const DAY_MS = 86_400_000
const ROUNDS = 3
/** An upper bound on the time that all restarts take on a busy machine. */
const TEST_S = 600

/** In seconds. */
async function timeLeft(node: NodeProcess, key: string): Promise<number> {
  return Number(replyText(await node.command('TTL', key)))
}

extendedTest(
  'R12: a wrong clock ends no lifetime, and a right one says what a time of day means',
  async () => {
    await withCluster({}, async (cluster) => {
      const rightEntry = cluster.node(0).entry
      for (let i = 0; i < KEYS; i++) await cluster.node(i % 3).command('SET', `k${i}`, 'v', 'EX', `${WEEK_S}`)
      for (let round = 0; round < ROUNDS; round++) {
        await Promise.all(cluster.nodes.map((node) => node.kill()))
        for (const [i, node] of cluster.nodes.entries()) {
          node.entry = i === round % 3 ? WRONG_CLOCK_ENTRY : rightEntry
          node.start()
        }
        await cluster.ready()
        for (let i = 0; i < KEYS; i++) {
          const leftS = await timeLeft(cluster.node((i + round) % 3), `k${i}`)
          assert.ok(leftS > WEEK_S - TEST_S && leftS <= WEEK_S, `k${i} has ${leftS} s left in round ${round}`)
        }
        const inAnHour = `${Math.floor(Date.now() / 1000) + 3_600}`
        await cluster.node(round % 3).command('SET', 'lock', 'x', 'EXAT', inAnHour)
        const leftS = await timeLeft(cluster.node((round + 1) % 3), 'lock')
        assert.ok(leftS > 3_600 - TEST_S && leftS <= 3_602, `the lock has ${leftS} s left in round ${round}`)
      }
    })
  },
)

test('R12: when a key was written stays what it was, after an outage too long to believe and back', async () => {
  await withCluster({ size: 1 }, async (cluster) => {
    const node = cluster.node(0)
    const rightEntry = node.entry
    const writtenMs = async (key: string): Promise<number[]> => {
      const answer = await httpRequest(node.options.httpPort, `/v1/kv/${key}?format=json`)
      const { created_at, updated_at } = answer.json<Record<string, string>>()
      return [Date.parse(created_at ?? ''), Date.parse(updated_at ?? '')]
    }
    await node.command('SET', 'before', 'v')
    const before = await writtenMs('before')
    await node.kill()
    node.entry = WRONG_CLOCK_ENTRY
    await node.restart()
    assert.deepEqual(await writtenMs('before'), before)
    await node.command('SET', 'after', 'v')
    const after = await writtenMs('after')
    assert.ok((after[0] ?? 0) - (before[0] ?? 0) >= 999 * DAY_MS, `${after} is not long after ${before}`)
    await node.kill()
    node.entry = rightEntry
    await node.restart()
    assert.deepEqual([await writtenMs('before'), await writtenMs('after')], [before, after])
  })
})
