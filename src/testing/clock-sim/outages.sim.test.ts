/** Tests of how much of an outage of all nodes counts towards TTLs (R12). */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { Machine } from '../node-sim/machine.ts'
import { SmallCluster } from '../node-sim/small-cluster.ts'

const DAY = 86_400_000
const TTL_DAYS = 2_000
const YEAR_2100 = '4102444800'

function clusterWithKeys(names = ['n1', 'n2', 'n3']): SmallCluster {
  const cluster = new SmallCluster({ names })
  cluster.run(cluster.leader, ['set', 'session', 'v', 'EX', '3600'])
  cluster.run(cluster.leader, ['set', 'long', 'v', 'PX', `${TTL_DAYS * DAY}`])
  cluster.run(cluster.leader, ['set', 'until', 'v', 'EXAT', YEAR_2100])
  return cluster
}

/** Stops all nodes for `days`, then starts `started`. */
function outage(cluster: SmallCluster, days: number, started: readonly Machine[] = cluster.machines): void {
  for (const machine of cluster.machines) if (machine.isUp) machine.kill()
  cluster.pass(days * DAY)
  for (const machine of started) machine.start()
  cluster.until('they are ready', () =>
    started.every(({ node }) => node?.group.replica != null && node.status().ready),
  )
  cluster.pass(2_000)
}

function integer(cluster: SmallCluster, ...words: string[]): number {
  return Number(cluster.run(cluster.leader, words).slice(1))
}

function countedDays(cluster: SmallCluster): number {
  return Math.round(TTL_DAYS - integer(cluster, 'pttl', 'long') / DAY)
}

function warnings(cluster: SmallCluster): string[] {
  return cluster.notes.filter((note) => note.includes('outage_not_counted'))
}

function reportedDays({ machines }: SmallCluster): number[] {
  return machines.map(({ node }) => Math.round((node?.measurements().uncountedOutageMs ?? Number.NaN) / DAY))
}

for (const names of [['n1'], ['n1', 'n2', 'n3']]) {
  test(`R12: an outage of up to 366 days counts in full, with ${names.length} node(s)`, () => {
    for (const days of [8, 366]) {
      const cluster = clusterWithKeys(names)
      outage(cluster, days)
      assert.equal(integer(cluster, 'exists', 'session'), 0)
      assert.equal(countedDays(cluster), days)
      assert.equal(integer(cluster, 'expiretime', 'until'), Number(YEAR_2100))
      assert.deepEqual([warnings(cluster), reportedDays(cluster)], [[], names.map(() => 0)])
    }
  })
}

test('R12: a longer outage is not counted; the log says so, and every node reports it after a restart', () => {
  const cluster = clusterWithKeys()
  outage(cluster, 367)
  assert.deepEqual([integer(cluster, 'exists', 'session'), countedDays(cluster)], [1, 0])
  assert.match(warnings(cluster).join(), /longer than 366 days and --confirm-outage-until/)
  outage(cluster, 1)
  assert.deepEqual([countedDays(cluster), reportedDays(cluster)], [1, [367, 367, 367]])
})

test('R12: a confirmed outage counts, and a confirmation that is left in place confirms no later one', () => {
  const cluster = clusterWithKeys()
  const dateMs = Math.floor(cluster.leader.sim.time.wallMs() / DAY + 500) * DAY
  for (const machine of cluster.machines) machine.confirmOutageUntil = dateMs
  outage(cluster, 500)
  assert.deepEqual([countedDays(cluster), warnings(cluster), reportedDays(cluster)], [500, [], [0, 0, 0]])
  outage(cluster, 400)
  assert.deepEqual([countedDays(cluster), reportedDays(cluster)], [500, [400, 400, 400]])
})

test('R12: a clock that is ahead expires nothing early when only two of three nodes start', () => {
  const cluster = clusterWithKeys()
  const [wrong, right] = cluster.machines as [Machine, Machine]
  wrong.sim.time.jump(200 * DAY)
  for (const machine of cluster.machines) machine.confirmOutageUntil = wrong.sim.time.wallMs() + 500 * DAY
  const leaders = new Set<Machine>()
  for (let days = 4; leaders.size < 2; days += 4) {
    assert.ok(days < 200, 'both nodes lead at some time')
    outage(cluster, 4, [wrong, right])
    leaders.add(cluster.leader)
    assert.equal(countedDays(cluster), days)
  }
})

test('R12: one clock of three that was reset during the outage does not keep it from counting', () => {
  const cluster = clusterWithKeys()
  for (const machine of cluster.machines) machine.kill()
  cluster.machines[0]?.sim.time.jump(-3_000 * DAY)
  outage(cluster, 8)
  assert.deepEqual([integer(cluster, 'exists', 'session'), countedDays(cluster)], [0, 8])
  assert.equal(integer(cluster, 'expiretime', 'until'), Number(YEAR_2100))
})

test('R12: a clock that went back expires nothing early, also at the next restart without its node', () => {
  const cluster = clusterWithKeys()
  const [wrong, right, third] = cluster.machines as [Machine, Machine, Machine]
  for (const machine of cluster.machines) machine.kill()
  wrong.sim.time.jump(-30 * DAY)
  outage(cluster, 20, [wrong, right])
  assert.match(warnings(cluster).join(), /a clock shows a time before the last write/)
  cluster.run(right, ['set', 'lock', 'v', 'EX', '3600'])
  outage(cluster, 0, [right, third])
  assert.deepEqual([integer(cluster, 'exists', 'lock'), countedDays(cluster)], [1, 0])
})
