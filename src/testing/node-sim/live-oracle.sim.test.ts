/** Tests of the live query oracle. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { must } from '../../lib/assert.ts'
import { LiveOracle } from './live-oracle.ts'
import { SmallCluster } from './small-cluster.ts'
import { runSql } from './sql-client.ts'

test('the oracle stops expecting the old rows as soon as a TRUNCATE is applied, before its entry ends', () => {
  const cluster = new SmallCluster({ names: ['n1'] })
  const run = (text: string) => runSql(cluster, cluster.leader, text)
  const node = must(cluster.leader.node, 'node')
  const { engine } = node
  const oracle = new LiveOracle()
  oracle.follow(node)
  const expected = () => oracle.at(engine.tables.lastSeq)
  run('CREATE TABLE default.live (id BIGINT PRIMARY KEY, kind INT, n BIGINT)')
  run('INSERT INTO default.live VALUES (1, 1, 1)')
  assert.equal(expected()?.length, 1)

  const afterCommands: unknown[] = []
  const executeWrite = engine.executeWrite.bind(engine)
  engine.executeWrite = (...write) => {
    const reply = executeWrite(...write)
    afterCommands.push(expected())
    return reply
  }
  run('TRUNCATE TABLE default.live')
  assert.equal(afterCommands[0], null)

  run('INSERT INTO default.live VALUES (2, 2, 2)')
  assert.deepEqual(
    expected()?.map(([id]) => Number(id)),
    [2],
  )
})
