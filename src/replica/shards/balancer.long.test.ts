/** Tests of the balancer on generated clusters, whose shards carry out every move at once. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import {
  movedReplicas,
  NO_PLACEMENT,
  type PlacedReplica,
  type Placement,
  replicaId,
} from '../../engine/shards/placement.ts'
import { SeededRandom } from '../../lib/random.ts'
import { planShards } from './balancer.ts'
import { leaderCount } from './preferred-leaders.ts'

const ID_STEP = 1_000_000

/** Grows a cluster from its first three nodes. Node i is in the domain `domains[i]`. */
function grow(count: number, domains: readonly number[]) {
  const nodes = domains.map((domain, at) => ({ node: (at + 1) * ID_STEP, domain: `${domain}` }))
  const spreadOf = (replicas: readonly PlacedReplica[]) =>
    new Set(replicas.map(({ node }) => domains[node / ID_STEP - 1])).size
  const all = new Set(nodes.map(({ node }) => node))
  const replicas = [...all].slice(0, 3).map((node) => ({ node, generation: 1 }))
  const settings = { ...NO_PLACEMENT.settings, replicas: 3 }
  let shards: Placement['shards'] = Array(count).fill({
    replicas,
    move: null,
    generation: 1,
    preferredLeader: ID_STEP,
  })
  for (let round = 0; round === 0 || shards.some(({ move }) => move); round++) {
    assert.ok(round <= 6 * count, 'The moves do not end')
    const reports = shards.map((shard) => ({
      version: 0,
      configuration: { index: 1, voters: movedReplicas(shard).map(replicaId), learners: [] },
    }))
    shards = planShards(
      { ...NO_PLACEMENT, settings, nodes, shards },
      { reports, stalled: [], reachable: all, eligible: all },
    )
    assert.ok(shards.filter(({ move }) => move).length <= Math.max(1, nodes.length / 4))
    const ends = shards.flatMap(({ move }) => (move ? [move.from?.node, move.to?.node] : []))
    assert.equal(new Set(ends).size, ends.length)
    for (const shard of shards) assert.ok(spreadOf(movedReplicas(shard)) >= spreadOf(shard.replicas))
  }
  for (const shard of shards) assert.equal(spreadOf(shard.replicas), Math.min(3, new Set(domains).size))
  const loads = [...all].map(
    (id) => shards.filter((shard) => shard.replicas.some(({ node }) => node === id)).length,
  )
  return { loads, leaders: [...all].map((node) => leaderCount(shards, node)) }
}

test('M24: no move narrows a shard to fewer domains, and the nodes of a domain end within one replica', () => {
  const random = new SeededRandom(1)
  for (let run = 0; run < 300; run++) {
    const domains = Array.from({ length: 3 + random.below(8) }, () => random.below(1 + (run % 5)))
    const { loads } = grow(1 + random.below(16), domains)
    for (const domain of domains) {
      const own = loads.filter((_, at) => domains[at] === domain)
      assert.ok(Math.max(...own) - Math.min(...own) <= 1, `${domains}: ${loads}`)
    }
  }
})

test('M24: 64 shards spread evenly over 32 nodes', () => {
  const { loads, leaders } = grow(
    64,
    Array.from({ length: 32 }, (_, at) => at % 4),
  )
  assert.deepEqual([new Set(loads), new Set(leaders)], [new Set([6]), new Set([2])])
})
