/** Exported snapshots (D6) in a cluster whose nodes lag and fail. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { query } from '../../testing/postgres/messages.ts'
import { SimWireClient } from '../../testing/postgres/sim-wire-client.ts'

const BEGIN = 'BEGIN ISOLATION LEVEL REPEATABLE READ'
const CONTENTS = "SELECT string_agg(t::text, '' ORDER BY id) || pg_current_snapshot() FROM t"

function setUp(options: ConstructorParameters<typeof SmallCluster>[0] = {}) {
  const cluster = new SmallCluster(options)
  const connect = (machine = cluster.leader): SimWireClient => new SimWireClient(cluster, machine)
  const writer = connect()
  writer.run('CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0), (2, 0)')
  return { cluster, connect, writer }
}

function exportFrom(client: SimWireClient, begin = BEGIN): string {
  client.run(begin)
  return must(/[0-9A-F-]{43}/.exec(client.run('SELECT pg_export_snapshot()')), 'name')[0]
}

function importing(name: string, begin = BEGIN): string {
  return `${begin}; SET TRANSACTION SNAPSHOT '${name}'`
}

function assertFails(client: SimWireClient, text: string, state: string): void {
  assert.match(client.exchange(query(text)), new RegExp(`E\\(.*${state}`), text)
  client.run('ROLLBACK')
}

function pinsOf({ node }: Machine): number {
  return must(node?.stores[0], 'store').status().pins
}

test('D6: every node shows the rows, definitions and ids of the export, also after the exporter has ended', () => {
  const { cluster, connect, writer } = setUp()
  const exporter = connect(cluster.follower)
  writer.run('BEGIN; UPDATE t SET n = 1 WHERE id = 1')
  const name = exportFrom(exporter)
  const expected = exporter.run(CONTENTS)
  assert.match(expected, /\(1,0\)\(2,0\)/)
  assert(exporter.run('SELECT pg_export_snapshot()').includes(name))
  writer.run('COMMIT; ALTER TABLE t ADD COLUMN note text; DELETE FROM t WHERE id = 2')
  const importers = cluster.machines.map((machine) => connect(machine))
  for (const importer of importers) importer.run(importing(name))
  exporter.run('COMMIT')
  cluster.pass(2_000)
  for (const importer of importers) assert.equal(importer.run(CONTENTS), expected)
  assertFails(writer, importing(name), '22023')
  for (const importer of importers) assertFails(importer, 'UPDATE t SET n = 2 WHERE id = 1', '40001')
  cluster.pass(2_000)
  assert.deepEqual(cluster.machines.map(pinsOf), [0, 0, 0])
})

test('D6: with shards, it covers the shared tables', () => {
  const { cluster, connect, writer } = setUp({ params: { shards: 1 } })
  const name = exportFrom(connect())
  writer.run('DELETE FROM t')
  assert.match(connect(cluster.follower).run(`${importing(name)}; ${CONTENTS}`), /\(1,0\)\(2,0\)/)
})

test('D6: a node that has not applied the export yet waits for it', () => {
  const { cluster, connect, writer } = setUp()
  const importer = connect(cluster.follower)
  cluster.network.block(cluster.leader.name, cluster.follower.name)
  const name = exportFrom(connect())
  writer.run('DELETE FROM t')
  cluster.world.schedule(50, 'heal', () => cluster.network.heal())
  assert.match(importer.run(`${importing(name)}; ${CONTENTS}`), /\(1,0\)\(2,0\)/)
})

test('D6: it outlasts flushes and the time limit of other snapshots, but not a restart or its exporter', (t) => {
  t.after(lowerLimits({ sqlPausedMs: 500 }))
  const { cluster, connect, writer } = setUp({ params: { memtableBytes: 8 * 1024 } })
  const [gateway, other] = cluster.machines.filter((machine) => machine !== cluster.leader) as [
    Machine,
    Machine,
  ]
  const name = exportFrom(connect(gateway))
  const [importer, plain] = [connect(other), connect(other)]
  importer.run(importing(name))
  plain.run(`${BEGIN}; SELECT 1`)
  for (let n = 1; n <= 10; n++)
    writer.run(`INSERT INTO t SELECT ${n}000 + i, i FROM generate_series(1, 100) i`)
  cluster.pass(2_000)
  assertFails(plain, CONTENTS, '72000')
  assert.match(importer.run(CONTENTS), /\(1,0\)\(2,0\)\d/)
  other.sim.kill()
  cluster.startAll()
  assertFails(connect(other), importing(name), '72000')
  gateway.sim.kill()
  cluster.until(
    'the end of the lease',
    cluster.world.polled(() => pinsOf(cluster.leader) === 0),
  )
  assertFails(writer, importing(name), '22023')
})

test('D6: exports and imports are refused as in PostgreSQL, and beyond their limits', (t) => {
  const { connect, writer } = setUp()
  const serializable = 'BEGIN ISOLATION LEVEL SERIALIZABLE'
  const name = exportFrom(connect(), 'BEGIN')
  const ofReader = exportFrom(connect(), `${serializable} READ ONLY`)
  for (const [text, state] of [
    [importing(name, 'BEGIN'), '0A000'],
    [importing(name, `${BEGIN}; SELECT 1`), '25001'],
    [importing(name, `${BEGIN}; SAVEPOINT s`), '25001'],
    [importing(name, importing(name)), '25001'],
    [`${importing(name)}; SET TRANSACTION ISOLATION LEVEL SERIALIZABLE`, '25001'],
    [importing(name, serializable), '0A000'],
    [importing(ofReader, serializable), '0A000'],
    [importing(ofReader, `${serializable} READ ONLY DEFERRABLE`), '0A000'],
    [importing(name.replace(/0$/, '2'), serializable), '22023'],
    [importing('00000003-00000002-1'), '22023'],
    ['BEGIN; SAVEPOINT s; SELECT pg_export_snapshot()', '25001'],
    [`${BEGIN}; SELECT * FROM t; SELECT pg_export_snapshot()`, '0A000'],
    [`${importing(name)}; SELECT pg_export_snapshot()`, '0A000'],
  ] as const)
    assertFails(writer, text, state)
  writer.run(`${importing(ofReader, `${serializable} READ ONLY`)}; COMMIT`)
  assert.doesNotMatch(writer.run('SELECT * FROM pg_locks'), new RegExp(name))
  t.after(lowerLimits({ exportedSnapshots: 3 }))
  for (let count = 0; count < limits.exportedSnapshots; count++) writer.run('SELECT pg_export_snapshot()')
  exportFrom(connect())
  assertFails(writer, 'SELECT pg_export_snapshot()', '53400')
})

test('D6: a snapshot stays in its database, and a role without CONNECT cannot export one', () => {
  const { cluster, connect, writer } = setUp()
  writer.run('CREATE DATABASE other')
  const name = exportFrom(connect())
  const elsewhere = new SimWireClient(cluster, cluster.leader, undefined, 'other')
  assertFails(elsewhere, importing(name), '0A000')
  writer.run('CREATE ROLE guest')
  assertFails(writer, 'BEGIN; SET LOCAL ROLE guest; SELECT pg_export_snapshot()', '42501')
})
