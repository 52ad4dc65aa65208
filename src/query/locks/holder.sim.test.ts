/** Lock holders in a cluster whose nodes fail, lag or are cut off. */

import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster, type SmallClusterOptions } from '../../testing/node-sim/small-cluster.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

const INCREMENT = 'UPDATE t SET n = n + 1 WHERE id = 1'

/** `owner` has locked the row in an open transaction. It and `other` are connected to different followers. */
function setUp(options: SmallClusterOptions = {}) {
  const cluster = new SmallCluster(options)
  const [ownerNode, otherNode] = cluster.machines.filter((each) => each !== cluster.leader) as [
    Machine,
    Machine,
  ]
  const owner = new SimSqlConnection(cluster, ownerNode)
  const other = new SimSqlConnection(cluster, otherNode)
  owner.run('CREATE TABLE t (id int PRIMARY KEY, n int)')
  owner.run('INSERT INTO t VALUES (1, 0)')
  assert.equal(owner.run(`BEGIN; ${INCREMENT}`), 'BEGIN,UPDATE 1')
  const stats = () => must(cluster.leader.node, 'node').group.state.locks.stats
  const sendAndQueue = (text: string): void => {
    other.send(text)
    cluster.until('the statement waits', () => stats().waiters === 1)
  }
  return { cluster, owner, ownerNode, other, otherNode, stats, sendAndQueue }
}

test('P18: open transactions and their waiters survive the death of the leader, at any moment', () => {
  for (const delayMs of [0, 1, 2, 4, 8]) {
    const { cluster, owner, other, stats, sendAndQueue } = setUp({ seed: delayMs })
    const { leader } = cluster
    sendAndQueue(`BEGIN; ${INCREMENT}`)
    cluster.world.schedule(delayMs, 'crash', () => leader.crash())
    assert.equal(owner.run('INSERT INTO t VALUES (2, 0); SELECT sum(n) FROM t'), '1')
    assert.equal(owner.run('COMMIT'), 'COMMIT')
    assert.equal(other.wait(), 'BEGIN,UPDATE 1')
    assert.equal(other.run('COMMIT; SELECT sum(n) FROM t'), '2')
    assert.equal(stats().holders, 0)
  }
})

test('P18: an idle transaction keeps its lease, also through a short loss of the quorum', () => {
  const { cluster, owner, ownerNode } = setUp()
  cluster.pass(2 * limits.sqlHolderLeaseMs)
  cluster.network.isolate(ownerNode.name)
  cluster.pass(1_500)
  owner.send('COMMIT')
  cluster.pass(500)
  cluster.network.heal()
  assert.equal(owner.wait(), 'COMMIT')
  assert.equal(owner.run('SELECT n FROM t'), '1')
})

test('P18: a grant that arrives in a snapshot ends the wait', () => {
  const params = {
    segmentBytes: 65_536,
    memtableBytes: 32_768,
    memtableLogBytes: 65_536,
    trailingLogBytes: 0,
  }
  const { cluster, owner, other, otherNode, sendAndQueue } = setUp({ params })
  sendAndQueue(INCREMENT)
  cluster.network.isolate(otherNode.name)
  owner.run('COMMIT')
  for (let key = 0; key < 400; key++) cluster.run(cluster.leader, ['set', `k${key}`, 'v'.repeat(1_000)])
  cluster.network.heal()
  assert.equal(other.wait(), 'UPDATE 1')
  assert.ok(cluster.notes.some((note) => note.includes('Installed a snapshot')))
  assert.equal(other.run('SELECT sum(n) FROM t'), '2')
})

test('P18: a node that is cut off closes an idle connection before anyone else gets its locks', () => {
  const { cluster, owner, ownerNode, other, stats, sendAndQueue } = setUp()
  const bystander = new SimSqlConnection(cluster, ownerNode)
  sendAndQueue(INCREMENT)
  cluster.network.isolate(ownerNode.name)
  cluster.until('the connection is closed', () => owner.closedBecause !== null)
  assert.match(owner.closedBecause ?? '', /lost contact/)
  assert.equal(other.answer, null)
  assert.equal(other.wait(), 'UPDATE 1')
  assert.equal(other.run('SELECT n FROM t'), '1')
  assert.equal(stats().holders, 0)
  assert.equal(bystander.closedBecause, null)
})

test('P18: a commit behind a backlog gets its answer, unless its session has other locks or is cut off', () => {
  for (const event of ['none', 'session lock', 'cut off']) {
    const { cluster, owner, ownerNode } = setUp()
    const { leader, network, world } = cluster
    if (event === 'session lock') owner.run('SELECT pg_advisory_lock(1)')
    network.setLink(leader.name, ownerNode.name, { bytesPerMs: 50 })
    for (let key = 0; key < 90; key++) cluster.run(leader, ['set', `k${key}`, 'v'.repeat(4_000)])
    const sentMs = world.nowMs
    owner.send('COMMIT')
    if (event === 'cut off') world.schedule(2_000, event, () => network.isolate(ownerNode.name))
    const answer = owner.wait()
    assert.ok(world.nowMs - sentMs > 4_000 && world.nowMs - sentMs < limits.sqlHolderLeaseMs)
    assert.match(answer, event === 'none' ? /^COMMIT$/ : /08007/)
    assert.equal(owner.closedBecause === null, event === 'none')
  }
})

test('P18: a commit behind a backlog does not shorten the wait of a new transaction on its node', () => {
  const { cluster, owner, ownerNode } = setUp()
  const { leader, network } = cluster
  const late = new SimSqlConnection(cluster, ownerNode)
  late.run('BEGIN; TABLE t')
  network.setLink(leader.name, ownerNode.name, { bytesPerMs: 50 })
  for (let key = 0; key < 90; key++) cluster.run(leader, ['set', `k${key}`, 'v'.repeat(4_000)])
  owner.send('COMMIT')
  cluster.pass(5_500)
  assert.equal(late.run('INSERT INTO t VALUES (2, 0)'), 'INSERT 0 1')
  assert.equal(owner.wait(), 'COMMIT')
  assert.equal(late.run('COMMIT'), 'COMMIT')
})

test('P18: a node that returns before its lease expires ends the holders that it has given up', () => {
  const { cluster, owner, ownerNode, other, sendAndQueue } = setUp()
  sendAndQueue(INCREMENT)
  cluster.network.isolate(ownerNode.name)
  cluster.until('the connection is closed', () => owner.closedBecause !== null)
  cluster.network.heal()
  // The node's other clients now renew its lease.
  const neighbor = new SimSqlConnection(cluster, ownerNode)
  cluster.pass(2_000)
  neighbor.run('SELECT pg_advisory_lock(1)')
  assert.equal(other.answer, 'UPDATE 1')
})

test('P18: a connection that lost an advisory lock during a pause cannot write', () => {
  const { cluster, owner, ownerNode, other } = setUp()
  owner.run('ROLLBACK; SELECT pg_advisory_lock(1)')
  ownerNode.sim.process.pause()
  other.run('SELECT pg_advisory_lock(1)')
  owner.send(INCREMENT)
  ownerNode.sim.process.resume()
  cluster.pass(2_000)
  assert.match(owner.wait(), /^(FATAL|ERROR) (57P01|08007)$/)
  assert.notEqual(owner.closedBecause, null)
  assert.equal(other.run('SELECT n FROM t'), '0')
})

test('P18: a rollback releases its locks before the next statement relies on them', () => {
  const { owner, other, sendAndQueue, cluster, stats } = setUp()
  owner.run('ROLLBACK; SELECT pg_advisory_lock(1)')
  owner.run(`BEGIN; SAVEPOINT s; ${INCREMENT}`)
  sendAndQueue(`BEGIN; ${INCREMENT}`)
  owner.send(`ROLLBACK TO s; ${INCREMENT}`)
  assert.equal(other.wait(), 'BEGIN,UPDATE 1')
  cluster.until('the first session waits', () => stats().waiters === 1)
  other.run('COMMIT')
  owner.wait()
  assert.equal(owner.run('COMMIT; SELECT n FROM t'), '2')
})

test('P16: pg_advisory_lock that times out during its round trip leaves no lock', () => {
  const { cluster, other, otherNode } = setUp()
  other.run("SET statement_timeout = '20ms'")
  cluster.network.block(cluster.leader.name, otherNode.name)
  cluster.world.schedule(50, 'heal', () => cluster.network.heal())
  assert.equal(other.run('SELECT pg_advisory_lock(1)'), 'ERROR 57014')
  assert.equal(other.run('SELECT pg_advisory_unlock(1)'), 'f')
})

test('R17: a node that shuts down releases its locks at once', () => {
  const { cluster, ownerNode, other, sendAndQueue } = setUp()
  sendAndQueue(INCREMENT)
  const beganMs = cluster.world.nowMs
  const node = must(ownerNode.node, 'node')
  ownerNode.sim.process.schedule(0, 'shut down', () => node.leave(1_000, () => node.close(() => {})))
  assert.equal(other.wait(), 'UPDATE 1')
  assert.ok(cluster.world.nowMs - beganMs < 2_000)
})

test('pg_try_advisory_lock at a lagging node sees a lock that was released through another', () => {
  const { cluster, owner, other, otherNode } = setUp()
  owner.run('ROLLBACK; SELECT pg_advisory_lock(1)')
  assert.equal(other.run('SELECT pg_try_advisory_lock(1)'), 'f')
  const behind = (text: string): void => {
    cluster.network.block(cluster.leader.name, otherNode.name)
    owner.run(text)
    cluster.world.schedule(50, 'heal', () => cluster.network.heal())
  }
  behind('SELECT pg_advisory_unlock(1)')
  assert.equal(other.run('SELECT pg_try_advisory_lock(1)'), 't')
  behind('SELECT pg_advisory_lock(3)')
  // The node does not know yet that 3 is taken.
  assert.equal(
    other.run('SELECT n FROM generate_series(2, 9) n WHERE pg_try_advisory_lock(n) LIMIT 2'),
    '2;4',
  )
  assert.equal(other.run('SELECT pg_advisory_unlock(n) FROM unnest(ARRAY[2, 2, 3, 4, 5]) n'), 't;f;f;t;f')
})

const { commandCost } = limits
/** What a command at the cost limit takes on a machine that is half as fast as the meter assumes. */
const SLOW_MS = (2 * commandCost) / 1e6
const ENDLESS = 'while true do end'

/** With a lower limit, an endless script ends soon. A pause then stands for the time that it would have taken. */
function setUpExpensive(t: TestContext) {
  Object.assign(limits, { commandCost: commandCost / 500 })
  t.after(() => Object.assign(limits, { commandCost }))
  const fixture = setUp()
  const { cluster } = fixture
  const stall = (machines: readonly Machine[], ms: number): void => {
    for (const { sim } of machines) sim.process.pause()
    cluster.pass(ms)
    for (const { sim } of machines) sim.process.resume()
  }
  const runEndless = (machine: Machine): void => {
    assert.match(cluster.run(machine, ['eval', ENDLESS, '0']), /CPU time/)
    cluster.pass(100)
  }
  return { ...fixture, stall, runEndless }
}

test('P18: locks survive commands at the cost limit on slow machines, one by one or pipelined', (t) => {
  const { cluster, owner, other, otherNode, sendAndQueue, stall, runEndless } = setUpExpensive(t)
  sendAndQueue(INCREMENT)
  for (const count of [1, 1, 4]) {
    for (let sent = 0; sent < count; sent++) runEndless(otherNode)
    stall(cluster.machines, count * SLOW_MS)
  }
  cluster.pass(2_000)
  assert.deepEqual([owner.closedBecause, other.answer], [null, null])
  assert.equal(owner.run('COMMIT'), 'COMMIT')
  assert.equal(other.wait(), 'UPDATE 1')
})

test('P18: locks survive an expensive read on their node, which still gets the whole cost limit', (t) => {
  const { cluster, owner, ownerNode, stall } = setUpExpensive(t)
  cluster.run(ownerNode, ['set', 'a', 'a'.repeat(1_000)])
  assert.equal(cluster.run(ownerNode, ['lcs', 'a', 'a', 'len']), ':1000\r\n')
  stall([ownerNode], SLOW_MS)
  cluster.pass(2_000)
  assert.equal(owner.run('COMMIT'), 'COMMIT')
})

test('P18: under expensive commands, a node that is cut off still gives up first, and its locks end', (t) => {
  for (const isLoadEndless of [false, true]) {
    const { cluster, owner, ownerNode, other, otherNode, sendAndQueue, runEndless } = setUpExpensive(t)
    runEndless(otherNode)
    cluster.network.isolate(ownerNode.name)
    const sinceMs = cluster.world.nowMs
    sendAndQueue(INCREMENT)
    while (other.answer === null) {
      assert.ok(cluster.world.nowMs - sinceMs < limits.sqlHolderLeaseMs + limits.sqlHolderExtensionMs + 1_000)
      const isClosed = owner.closedBecause !== null
      if (isLoadEndless) runEndless(otherNode)
      cluster.pass(3_000)
      assert.ok(isClosed || other.answer === null)
    }
    assert.equal(other.answer, 'UPDATE 1')
  }
})
