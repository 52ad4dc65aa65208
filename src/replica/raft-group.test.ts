/** Tests of the Group interface on a simulated cluster: read barriers, snapshots and leader jobs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../lib/assert.ts'
import { SmallCluster } from '../testing/node-sim/small-cluster.ts'

test('R3: after a read barrier a follower has every acknowledged write; without a majority it fails', () => {
  const cluster = new SmallCluster()
  const { leader, follower } = cluster
  const barrier = () =>
    cluster.ask<number | string>(follower, ({ group }, answer) =>
      group.readBarrier(group.ownReadOptions('linearizable'), (error) =>
        answer(error ?? group.state.revision),
      ),
    )
  cluster.run(leader, ['set', 'k', 'v'])
  assert.equal(barrier(), 1)
  for (const machine of cluster.machines) if (machine !== follower) machine.kill()
  assert.equal(barrier(), 'NO_QUORUM')
})

test('a protected snapshot waits for room until its deadline; others never wait', (t) => {
  const cluster = new SmallCluster()
  const { follower } = cluster
  const { store } = must(follower.node, 'node').storage
  let roomAtMs = cluster.world.nowMs + 1_000
  t.mock.getter(store, 'hasPinRoom', () => cluster.world.nowMs >= roomAtMs)
  const open = (isProtected: boolean) =>
    cluster.ask<string>(follower, ({ group }, answer) =>
      group.snapshot({ ...group.ownReadOptions('linearizable'), isProtected }, (snapshot) => {
        if (typeof snapshot === 'string') return answer(snapshot)
        snapshot.release()
        answer('opened')
      }),
    )
  assert.equal(open(true), 'opened')
  assert.ok(cluster.world.nowMs >= roomAtMs)
  roomAtMs = Number.POSITIVE_INFINITY
  assert.equal(open(true), 'OVERLOADED')
  assert.equal(open(false), 'opened')
  assert.equal(store.status().pins, 0)
})

test('a leader job runs only on the leader, moves with the leadership, and has metrics', () => {
  const cluster = new SmallCluster()
  const ranOn = new Set<string>()
  for (const { name, node } of cluster.machines) {
    must(node, 'node').group.addLeaderJob({
      name: 'probe',
      intervalMs: 100,
      *run(pass) {
        yield* pass.sleep(0)
        ranOn.add(name)
      },
    })
  }
  const first = cluster.leader
  cluster.run(first, ['set', 'k', 'v', 'PX', '10'])
  cluster.pass(1_000)
  assert.deepEqual([...ranOn], [first.name])
  const { jobs } = must(first.node, 'node').measurements()
  assert.deepEqual(
    jobs.find(({ name }) => name === 'key_expiry'),
    { name: 'key_expiry', rowsRead: 1, commands: 1, failures: 0 },
  )
  first.kill()
  cluster.until('it runs on the next leader', () => ranOn.size > 1)
  assert.deepEqual([...ranOn], [first.name, cluster.leader.name])
})
