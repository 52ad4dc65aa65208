/** The fill of hidden columns (F16) in a cluster whose nodes fail. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Machine } from '../../testing/node-sim/machine.ts'
import { SmallCluster } from '../../testing/node-sim/small-cluster.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { SimSqlConnection } from '../../testing/postgres/sim-connection.ts'

const ROWS = 400
const WORDS = "to_tsvector('english', body)"
const BUILD = `CREATE INDEX CONCURRENTLY i ON t USING gin (${WORDS})`

const tableOn = ({ node }: Machine): TableDefinition =>
  must(must(node, 'node').engine.tables.definitions.table('default', 't'), 'table')
const isComputing = (machine: Machine): boolean => tableOn(machine).indexes[0]?.state === 'computing'

/** Returns a cluster in which a follower has begun to fill the column, in batches of ten rows. */
function beginFill(after: (cleanUp: () => void) => void) {
  const cluster = new SmallCluster()
  const { leader, follower: gateway } = cluster
  const third = must(
    cluster.machines.find((machine) => machine !== leader && machine !== gateway),
    'third node',
  )
  const [builder, writer] = [new SimSqlConnection(cluster, gateway), new SimSqlConnection(cluster, third)]
  writer.run('CREATE TABLE t (id int PRIMARY KEY, n int, body text)')
  writer.run(`INSERT INTO t SELECT n, 0, 'cats ' || n FROM generate_series(1, ${ROWS}) n`)
  // Every node must apply the rows under the same limits.
  cluster.pass(100)
  after(lowerLimits({ sqlChangedRows: 10, sqlCommitRows: 20, sqlLayerCost: 0 }))
  builder.send(BUILD)
  cluster.until('the fill to begin', () => isComputing(third))
  return { cluster, leader, gateway, third, builder, writer }
}

function verify(cluster: SmallCluster, cats: number): void {
  const search = `SELECT count(*) FROM t WHERE ${WORDS} @@ 'cat'`
  for (const machine of cluster.machines) {
    const reader = new SimSqlConnection(cluster, machine)
    reader.run('SET enable_seqscan = off')
    assert.match(reader.run(`EXPLAIN ${search}`), /\bi\b/)
    assert.equal(reader.run(search), `${cats}`)
    assert.match(reader.run('CHECK DATABASE'), /^(CHECK.*|SELECT 0|)$/)
  }
}

test('F16: a fill survives the death of the leader, and writes and layers around it', (context) => {
  const { cluster, leader, third, builder, writer } = beginFill((cleanUp) => context.after(cleanUp))
  assert.equal(writer.run("UPDATE t SET body = 'dogs' WHERE id IN (1, 399)"), 'UPDATE 2')
  assert.ok(isComputing(third))
  leader.kill()
  assert.equal(writer.run('UPDATE t SET n = 1 WHERE id % 10 = 0'), 'UPDATE 40')
  assert.equal(
    writer.run("DELETE FROM t WHERE id = 398; INSERT INTO t VALUES (0, 0, 'a cat')"),
    'DELETE 1,INSERT 0 1',
  )
  assert.ok(isComputing(third))
  assert.equal(builder.wait(), 'CREATE INDEX')
  for (const machine of cluster.machines) if (machine.node !== null) machine.crash()
  cluster.startAll()
  verify(cluster, ROWS - 2)
})

test('F16: the leader removes the index of a dead node, for which a new attempt waits', (context) => {
  const { cluster, gateway, third, writer } = beginFill((cleanUp) => context.after(cleanUp))
  assert.equal(writer.run('UPDATE t SET n = 1 WHERE id = 400'), 'UPDATE 1')
  gateway.kill()
  writer.send(BUILD)
  cluster.until('the index to be removed', () => !isComputing(third))
  assert.ok(tableOn(third).columns.every(({ isHidden, droppedIn }) => !isHidden || droppedIn > 0))
  assert.equal(writer.wait(), 'CREATE INDEX')
  cluster.startAll()
  verify(cluster, ROWS)
})

test('F16: a closed connection leaves no index', (context) => {
  const { cluster, gateway, third, builder } = beginFill((cleanUp) => context.after(cleanUp))
  gateway.sim.process.schedule(0, 'close', () => builder.connection.close())
  cluster.until('the index to be removed', () => tableOn(third).indexes.length === 0)
  cluster.until('the locks to be released', () => third.node?.engine.locks.holders().length === 0)
})
