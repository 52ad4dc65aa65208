/** Tests of outcomes and retries of SQL requests across simulated nodes, also during a rolling upgrade. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { SqlRunResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { RowList } from '../queries/sql-node.ts'
import type { Machine } from './machine.ts'
import { optionsOf, SmallCluster } from './small-cluster.ts'
import { runSql } from './sql-client.ts'

const CREATE = 'CREATE NAMESPACE app; CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 1)'
const FAILING = 'UPDATE t SET n = n - 1 WHERE id = 1 RETURNING 10 / n'
const RENAMING = 'INSERT INTO t (id, n) VALUES (2, 2); ALTER TABLE t RENAME COLUMN n TO m'
const RETURNING = 'INSERT INTO t VALUES (3, 3) RETURNING id, NOW()'

/** The error's code or 'ok', the effect, and the rows of all results. The text is its own idempotency key. */
function ask(cluster: SmallCluster, machine: Machine, text: string): unknown[] {
  const node = must(machine.node, 'node')
  const sinks: RowList[] = []
  const rows = (columns: RowList['columns']) => sinks[sinks.push(new RowList(columns)) - 1] as RowList
  const idempotency = { key: Buffer.from(text), fingerprint: Buffer.from(text) }
  const request = { text, parameters: [], namespace: 'app', idempotency, rows }
  const answers: SqlRunResult[] = []
  machine.sim.process.schedule(0, 'SQL', () =>
    node.sql.run(request, optionsOf(machine, node), (answer) => answers.push(answer)),
  )
  cluster.until('the answer', () => answers.length > 0)
  const { error, effect } = answers[0] as SqlRunResult
  if (error !== null) return [error.kind === 'sql' ? error.failure.code : error.code, effect]
  return ['ok', effect, ...sinks.flatMap((sink) => sink.rows)]
}

test('R13: a repeat through another node gets the first answer, after the first node has died', () => {
  const cluster = new SmallCluster()
  const [n1, n2, n3] = cluster.machines as [Machine, Machine, Machine]
  runSql(cluster, n1, CREATE)
  assert.deepEqual(ask(cluster, n1, FAILING), ['DIVISION_BY_ZERO', 'none'])
  const texts = [RETURNING, 'BEGIN; UPDATE t SET n = n + 1; SELECT SUM(n), NOW() FROM t; COMMIT', RENAMING]
  const first = texts.map((text) => ask(cluster, n1, text))
  assert.deepEqual(
    first.map(([code]) => code),
    ['ok', 'ok', 'ok'],
  )
  n1.kill()
  for (const machine of [n2, n3]) {
    assert.deepEqual(
      texts.map((text) => ask(cluster, machine, text)),
      first,
    )
    assert.deepEqual(runSql(cluster, machine, 'SELECT m FROM t'), [[2], [2], [4]])
  }
})
