/**
 * Redis Cluster benchmark (`npm run bench -- --redis-cluster`): SET on three shards, interleaved with a Redis Cluster
 * of three masters with two replicas each, which syncs every write and gets WAIT 1 after each. As with a cluster
 * client, every write goes straight to the master of its slot.
 */
import { must } from '../../lib/assert.ts'
import { SeededRandom } from '../../lib/random.ts'
import { keySlot, shardOfSlot } from '../../protocol/shards.ts'
import { SYNC_ALWAYS, WAIT_REQUEST } from '../../testing/load/redis-replicas.ts'
import { RandomValues, scatteredKeyOf, setRequest } from '../../testing/load/requests.ts'
import { RespLoad, within } from '../../testing/load/resp-load.ts'
import {
  type SlotCluster,
  THREE,
  withKvorumSlots,
  withRedisSlots,
} from '../../testing/processes/slot-clusters.ts'
import { cpuUs, machineInfo } from '../../testing/processes/statistics.ts'
import { interleave } from './interleave.ts'
import { type Print, printTable, withCommas } from './markdown-table.ts'

const KEYS = 100_000
const CONNECTIONS = 256
/** Code that runs once per entry is compiled only after about 5 000 entries. */
const WARM_UPS = 3

export function redisClusterBench(rounds: number, ms: number, print: Print): Promise<object[]> {
  const measure = setLoad(ms)
  return withKvorumSlots({}, (kvorum) =>
    withRedisSlots({ redisOptions: SYNC_ALWAYS }, async (redis) => {
      for (let run = 0; run < WARM_UPS; run++) await measure(kvorum)
      const results = await interleave(rounds, [kvorum, redis], measure)
      const rows = results.map(([{ name }, stats]) => ({ name, ...stats, ...machineInfo() }))
      const cells = rows.map(({ name, perSecond, p50Ms, p99Ms, cpuUs }) => [
        name,
        `${withCommas(perSecond)}/s`,
        `${p50Ms}, ${p99Ms}`,
        cpuUs.toFixed(1),
        (must(rows[0], 'Kvorum').perSecond / perSecond).toFixed(2),
      ])
      const head = ['rate', 'p50, p99 ms of the slowest shard', 'CPU us', "Kvorum's rate relative to it"]
      printTable([`SET, ${CONNECTIONS} connections`, ...head], cells, print)
      return rows
    }),
  )
}

function setLoad(ms: number) {
  const [values, random] = [new RandomValues(), new SeededRandom(1)]
  const all = Array.from({ length: KEYS }, (_, n) => scatteredKeyOf(n))
  const keysOf = THREE.map((at) => all.filter((key) => shardOfSlot(keySlot(Buffer.from(key)), 3) === at + 1))
  return async (cluster: SlotCluster) => {
    const [suffix, replies] = cluster.name === 'Kvorum' ? ['', 1] : [WAIT_REQUEST, 2]
    const masters = await cluster.balance()
    const loads = await Promise.all(
      masters.map(({ port }, shard) => RespLoad.open(port, Math.floor((CONNECTIONS + shard) / 3))),
    )
    const run = (load: RespLoad, shard: number) => {
      const keys = must(keysOf[shard], 'keys')
      const request = (): Buffer => {
        const n = random.below(keys.length)
        return setRequest(keys[n] as string, values.of(3 * n + shard), suffix)
      }
      return load.run({ next: within(ms, request), replies }).finally(() => load.close())
    }
    const [beforeUs, sinceMs] = [cpuUs(cluster.pids()), performance.now()]
    const shards = await Promise.all(loads.map(run))
    const operations = shards.reduce((sum, shard) => sum + shard.operations, 0)
    return {
      perSecond: (1_000 * operations) / (performance.now() - sinceMs),
      p50Ms: Math.max(...shards.map(({ p50Ms }) => p50Ms)),
      p99Ms: Math.max(...shards.map(({ p99Ms }) => p99Ms)),
      cpuUs: (cpuUs(cluster.pids()) - beforeUs) / operations,
    }
  }
}
