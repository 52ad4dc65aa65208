/** Tests of live queries on the nodes of a cluster, and across a restore. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { LiveQueryMirror } from '../../testing/live/mirror.ts'
import { InMemoryBackup } from '../../testing/node-sim/in-memory-backup.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { restoreOn } from '../../testing/node-sim/restore-helpers.ts'
import { optionsOf, SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { runSql } from '../../testing/node-sim/sql-client.ts'

/** Waits until the subscription has caught up or ended. */
function subscribe(cluster: SmallCluster, machine: Machine, mirror: LiveQueryMirror): LiveQueryMirror {
  const sql = 'SELECT id, n FROM default.t'
  const request = {
    id: 's',
    connection: machine.name,
    sql,
    from: mirror.checkpoint,
    lastRows: null,
    batchRows: 10,
  }
  mirror.resume()
  machine.sim.process.schedule(0, 'subscribe', () => {
    const node = must(machine.node, 'node')
    node.live.open(request, optionsOf(machine, node), mirror)
  })
  cluster.until('it has begun', () => mirror.isComplete || mirror.error !== null)
  return mirror
}

test('every node tells the same changes in one order, and goes on where another one ended', () => {
  const cluster = new SmallCluster()
  const { leader, follower, machines } = cluster
  runSql(
    cluster,
    follower,
    'CREATE TABLE default.t (id INT PRIMARY KEY, n INT); INSERT INTO default.t VALUES (0, 0)',
  )
  const mirrors = machines.map((machine) => subscribe(cluster, machine, new LiveQueryMirror()))
  for (let i = 1; i <= 10; i++)
    runSql(cluster, machines[i % 3] as Machine, `INSERT INTO default.t VALUES (${i}, 0)`)
  cluster.until('all are told', () => mirrors.every(({ changes }) => changes.length === 10))
  const seqs = mirrors.map(({ changes }) => changes.map(({ seq }) => seq))
  assert.deepEqual([seqs[1], seqs[2]], [seqs[0], seqs[0]])

  leader.crash()
  cluster.until('another one leads', () => {
    return machines.some(({ node }) => node?.status().role === 'leader')
  })
  runSql(cluster, follower, 'DELETE FROM default.t WHERE id < 9; UPDATE default.t SET n = 1 WHERE id = 10')
  const left = subscribe(cluster, follower, mirrors[machines.indexOf(leader)] as LiveQueryMirror)
  assert.deepEqual([...left.rows.keys()].sort(), ['10', '9'])
})

test('Q13: a validated ALTER TABLE restarts an affected query when it commits, at every node', () => {
  const cluster = new SmallCluster()
  const { leader, follower } = cluster
  runSql(
    cluster,
    leader,
    'CREATE TABLE default.t (id INT PRIMARY KEY, n INT); INSERT INTO default.t VALUES (1, 1)',
  )
  const connected = subscribe(cluster, follower, new LiveQueryMirror())
  const away = Object.assign(new LiveQueryMirror(), { checkpoint: connected.checkpoint })
  runSql(cluster, leader, 'CREATE INDEX by_n ON default.t (n); INSERT INTO default.t VALUES (2, 2)')
  cluster.until('it continues after the index', () => connected.rows.size === 2)
  runSql(
    cluster,
    leader,
    'ALTER TABLE default.t ALTER COLUMN n TYPE BIGINT, ADD CONSTRAINT positive CHECK (id > 0)',
  )
  cluster.until('it ends', () => connected.error !== null)
  assert.equal(connected.error?.code, 'RESUME_TOO_OLD')
  assert.equal(subscribe(cluster, leader, away).error?.code, 'RESUME_TOO_OLD')
})

test('Q14: nobody goes on in a restored cluster with what he knew of the old one', () => {
  const cluster = new SmallCluster({ names: ['n1'] })
  const source = must(cluster.machines[0], 'machine')
  runSql(
    cluster,
    source,
    'CREATE TABLE default.t (id INT PRIMARY KEY, n INT); INSERT INTO default.t VALUES (1, 0)',
  )
  const mirror = subscribe(cluster, source, new LiveQueryMirror())
  const backup = new InMemoryBackup(cluster, source)
  runSql(cluster, source, 'INSERT INTO default.t VALUES (2, 0)')
  cluster.until('it is told', () => mirror.changes.length === 1)
  source.kill()
  const machine = cluster.machine('new', [])
  cluster.machines.splice(0, 1, machine)
  assert.notEqual(restoreOn(machine, backup), null)
  cluster.startAll()
  assert.equal(subscribe(cluster, machine, mirror).error?.code, 'RESUME_TOO_OLD')
  assert.deepEqual([...subscribe(cluster, machine, mirror).rows.keys()], ['1'])
  assert.equal(subscribe(cluster, machine, mirror).error, null, 'it has another place to go on from now')
})

test('a client that takes nothing for half a minute is told to come back', () => {
  const cluster = new SmallCluster({ names: ['n1'] })
  const machine = must(cluster.machines[0], 'machine')
  runSql(cluster, machine, 'CREATE TABLE default.t (id INT PRIMARY KEY, n INT)')
  const mirror = subscribe(cluster, machine, new LiveQueryMirror())
  const ended = () => mirror.error?.code ?? null
  mirror.hasRoom = false
  cluster.pass(40_000)
  assert.equal(ended(), null, 'there was nothing to take')
  runSql(cluster, machine, 'INSERT INTO default.t VALUES (1, 0)')
  cluster.pass(29_000)
  assert.equal(ended(), null)
  cluster.pass(2_000)
  assert.equal(ended(), 'SLOW_CLIENT')
  mirror.hasRoom = true
  assert.deepEqual([...subscribe(cluster, machine, mirror).rows.keys()], ['1'])
})
