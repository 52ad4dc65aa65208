/** Tests of live queries whose shard is on another node (M26). */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { LiveSubscription } from '../../api/live.ts'
import { must } from '../../lib/assert.ts'
import { LiveQueryMirror } from '../../testing/live/mirror.ts'
import { PlacedCluster } from '../../testing/node-sim/placed-cluster.ts'
import { type ClusterSqlClient, clientOf } from '../../testing/queries/cluster-client.ts'

const serves = ({ machine }: ClusterSqlClient) =>
  machine.isUp && machine.node?.shardMap.localState(1) === 'serving'

/** Three of four nodes have the only shard. */
function setUp() {
  const cluster = new PlacedCluster(1)
  cluster.add('d1')
  cluster.settle()
  clientOf(cluster.nodes).request(`CREATE USER ann WITH PASSWORD 'tea-for-two' ROLE user;
    CREATE USER TABLE notes (id INT PRIMARY KEY, body TEXT, at TIMESTAMP DEFAULT NOW())`)
  const clients = cluster.machines.map((_, at) => clientOf(cluster.nodes, 'ann', at))
  const remote = must(
    clients.find((client) => !serves(client)),
    'client',
  )
  let rows = 0
  const insert = (bytes = 1) => {
    const text = `INSERT INTO notes (id, body) VALUES (${++rows}, repeat('x', ${bytes}))`
    assert.equal(clients.find(serves)?.request(text), 'OK 1')
  }
  const subscribe = (client = remote) => {
    const mirror = new LiveQueryMirror()
    // Rows would go missing if NOW() changed with the node.
    const sql = 'SELECT * FROM notes WHERE id <= $1 OR at > NOW()'
    const request = {
      id: 'a',
      connection: 'c',
      sql,
      parameters: { values: [3], bytes: 1 },
      from: null,
      lastRows: null,
      batchRows: 2,
    }
    const live = cluster.nodes.ask<LiveSubscription>(client.machine, (node, answer) =>
      answer(node.live.open(request, client.options(), mirror)),
    )
    cluster.await('the initial rows', () => mirror.isComplete || mirror.error !== null)
    cluster.nodes.pass(100)
    const drain = () => {
      mirror.hasRoom = true
      client.machine.sim.process.schedule(0, 'drain', () => live.onDrain())
    }
    return Object.assign(mirror, { drain })
  }
  const expectAll = (mirror: LiveQueryMirror) => {
    cluster.await('all rows', () => mirror.rows.size === rows || mirror.error !== null, 10_000)
    assert.deepEqual([mirror.error, mirror.changes.length], [null, rows - 3])
  }
  const tunnels = () => cluster.machines.filter(({ node }) => node?.tunnels.count)
  for (let count = 0; count < 3; count++) insert()
  return { cluster, clients, remote, insert, subscribe, expectAll, tunnels }
}

test('M26: subscriptions follow their shard without a gap or a duplicate', () => {
  const { cluster, clients, insert, subscribe, expectAll } = setUp()
  const mirrors = clients.map(subscribe)
  const stalled = clients.map(subscribe)
  for (const { calls } of mirrors) assert.deepEqual(calls, mirrors[0]?.calls)
  for (const mirror of stalled) mirror.hasRoom = false
  cluster.request({ kind: 'setPlacement', settings: { replicas: 1 } })
  while (cluster.layout[0]?.includes(' ')) {
    cluster.nodes.pass(700)
    insert()
  }
  for (const mirror of stalled) mirror.drain()
  for (const mirror of [...mirrors, ...stalled]) expectAll(mirror)
  // The last replica moves to a node whose subscription has been remote.
  const last = clients.findIndex(serves)
  cluster.remove(must(clients[last], 'client').machine.name)
  cluster.settle()
  insert()
  for (const mirror of mirrors.toSpliced(last, 1)) expectAll(mirror)
})

test('M26: a slow client holds its target back, and resumes elsewhere when that dies', () => {
  const { cluster, remote, insert, subscribe, expectAll, tunnels } = setUp()
  const mirror = subscribe()
  mirror.hasRoom = false
  for (let count = 0; count < 8; count++) insert(100_000)
  assert.equal(mirror.changes.length, 1)
  must(
    tunnels().find((machine) => machine !== remote.machine),
    'target',
  ).kill()
  cluster.nodes.pass(2_000)
  insert()
  mirror.drain()
  expectAll(mirror)
  mirror.hasRoom = false
  insert()
  cluster.await('the end', () => mirror.error !== null)
  assert.equal(mirror.error?.code, 'SLOW_CLIENT')
})

test('M26: a subscription leaves a silent target within a second', () => {
  const { cluster, remote, subscribe, tunnels } = setUp()
  const mirror = subscribe()
  tunnels()
    .find((machine) => machine !== remote.machine)
    ?.sim.process.pause()
  cluster.nodes.pass(800)
  assert.equal(remote.request('DELETE FROM notes WHERE id = 1'), 'OK 1')
  cluster.nodes.pass(100)
  assert.deepEqual([mirror.error, mirror.changes.length], [null, 1])
})

test("M26: the client's node lists a subscription, which KILL and DROP USER end", () => {
  const { cluster, remote, subscribe, tunnels } = setUp()
  const root = clientOf(cluster.nodes, 'root', cluster.machines.indexOf(remote.machine))
  const id = `ann-${remote.machine.name}.c-a`
  for (const [statement, code] of [
    [`KILL LIVE QUERY '${id}'`, 'KILLED'],
    ['DROP USER ann', 'UNAUTHORIZED'],
  ] as const) {
    const mirror = subscribe()
    assert.equal(root.query('SELECT live_id, table_name, status FROM system.live'), `${id}|notes|active`)
    root.request(statement)
    cluster.await('the end', () => mirror.error !== null && tunnels().length === 0)
    assert.equal(mirror.error?.code, code)
  }
})
