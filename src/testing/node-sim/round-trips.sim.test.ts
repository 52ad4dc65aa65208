/**
 * The number of round trips between nodes that each kind of request waits for (R22, P28). The links are so slow, and
 * the disks so fast, that a latency divided by the round trip gives that number. A new feature must not raise one.
 */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bind, describe, execute, parse, run, SYNC } from '../postgres/messages.ts'
import { SimWireClient } from '../postgres/sim-wire-client.ts'
import { exchangesOf, WEB_REQUESTS, WEB_SCHEMA } from '../postgres/web-requests.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster, type SmallClusterOptions } from './small-cluster.ts'
import { startSql } from './sql-client.ts'

const RTT_MS = 40
/** The first requests also reserve sequence values, ids and a lease. */
const [WARM_UPS, RUNS] = [2, 5]

type Counts = Record<string, number>

function farApart(options: SmallClusterOptions = {}): SmallCluster {
  const link = { latencyMs: RTT_MS / 2, jitterMs: 0, tailRate: 0 }
  return new SmallCluster({ link, ...options, params: { syncMs: 0.1, ...options.params } })
}

/** The most round trips of any run. */
function roundTrips({ world }: SmallCluster, request: (run: number) => void): number {
  let most = 0
  for (let run = 0; run < WARM_UPS + RUNS; run++) {
    const beganMs = world.nowMs
    request(run)
    if (run >= WARM_UPS) most = Math.max(most, Math.round((world.nowMs - beganMs) / RTT_MS))
  }
  return most
}

function exchange(client: SimWireClient, ...messages: Buffer[]): void {
  assert.doesNotMatch(client.exchange(...messages), /E\(/)
}

function overHttp(cluster: SmallCluster, machine: Machine, text: string): void {
  const [error] = cluster.ask<unknown[]>(machine, (node, answer) =>
    startSql(node, 'default', text, optionsOf(machine, node), (result) => answer([result.error])),
  )
  assert.equal(error, null)
}

function webCounts(cluster: SmallCluster, machine: Machine): Counts {
  const client = new SimWireClient(cluster, machine)
  const counts: Counts = {
    GET: roundTrips(cluster, () => assert.doesNotMatch(cluster.run(machine, ['get', 'k']), /^-/)),
    SET: roundTrips(cluster, () => assert.match(cluster.run(machine, ['set', 'k', 'v']), /OK/)),
  }
  for (const name of WEB_REQUESTS)
    counts[name] = roundTrips(cluster, (at) => {
      for (const messages of exchangesOf(name, at)) exchange(client, ...messages)
    })
  return counts
}

function withWebSchema(cluster: SmallCluster): SmallCluster {
  new SimWireClient(cluster, cluster.leader).run(WEB_SCHEMA)
  return cluster
}

const AT_LEADER: Counts = {
  GET: 1,
  SET: 1,
  'SELECT by key': 1,
  INSERT: 1,
  'BEGIN, INSERT, UPDATE, COMMIT': 3,
  'Seven statements in a transaction': 9,
}

test('R22, P28: with three nodes, a follower waits no longer than the leader', () => {
  const cluster = withWebSchema(farApart())
  assert.deepEqual(webCounts(cluster, cluster.leader), AT_LEADER)
  assert.deepEqual(webCounts(cluster, cluster.follower), AT_LEADER)
})

test('P28: with five nodes, a follower waits twice as long', () => {
  const cluster = withWebSchema(farApart({ names: ['n1', 'n2', 'n3', 'n4', 'n5'] }))
  const doubled = Object.entries(AT_LEADER).map(([name, count]) => [name, 2 * count])
  assert.deepEqual(webCounts(cluster, cluster.leader), AT_LEADER)
  assert.deepEqual(webCounts(cluster, cluster.follower), Object.fromEntries(doubled))
})

test('P28: other ways to send a statement take one round trip on every node, and some take none', () => {
  const cluster = withWebSchema(farApart())
  const insert = 'INSERT INTO events (issue_id, kind) VALUES ($1, $2)'
  const select = 'SELECT * FROM users WHERE id = $1'
  for (const machine of [cluster.leader, cluster.follower]) {
    const client = new SimWireClient(cluster, machine)
    const count = (...messages: Buffer[]): number => roundTrips(cluster, () => exchange(client, ...messages))
    const row = [bind('', ['1', 'a']), execute()]
    const counts = {
      describe: count(parse('', select), describe('S'), parse('', insert), describe('S'), SYNC),
      describedAndExecuted: count(parse('', select), describe('S'), bind('', ['1']), execute(), SYNC),
      batch: count(parse('', insert), ...row, ...row, ...row, SYNC),
      pipeline: count(run(insert, '1', 'a'), run('UPDATE users SET name = $1 WHERE id = 1', 'b'), SYNC),
      constant: count(run('SELECT 1'), SYNC),
      utility: count(
        run('BEGIN'),
        run('SET LOCAL lock_timeout = 5'),
        run('SAVEPOINT a'),
        run('COMMIT'),
        SYNC,
      ),
    }
    const one = { describe: 1, describedAndExecuted: 1, batch: 1, pipeline: 1 }
    assert.deepEqual(counts, { ...one, constant: 0, utility: 0 }, machine.name)
  }
})

test('R22: SQL over HTTP takes one round trip on every node, also in a shard', () => {
  const cluster = farApart({ params: { shards: 2 } })
  overHttp(cluster, cluster.leader, 'CREATE SHARED TABLE everyone (id INT PRIMARY KEY, n INT)')
  overHttp(cluster, cluster.leader, 'CREATE USER TABLE own (id INT PRIMARY KEY, n INT)')
  let id = 0
  for (const machine of cluster.machines)
    for (const table of ['everyone', 'own']) {
      const counts = [
        roundTrips(cluster, () => overHttp(cluster, machine, `INSERT INTO ${table} VALUES (${++id}, 0)`)),
        roundTrips(cluster, () => overHttp(cluster, machine, `SELECT n FROM ${table} WHERE id = 1`)),
      ]
      assert.deepEqual(counts, [1, 1], `${table} at ${machine.name}`)
    }
})
