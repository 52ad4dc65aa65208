/** Tests of the memory limits of queries. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ROOT } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import { extendedTest } from '../../testing/extended.ts'
import { list } from '../../testing/queries/expensive-queries.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'
import { queryMemoryPool } from './query-memory.ts'

test('Q11: one query, and all of a node, keep no more than their limits, and the operator is named', () => {
  const node = queryMemoryPool()
  const first = node.open(ROOT)
  first.take(limits.queryBytes, 'ORDER BY')
  assert.throws(() => first.take(1, 'GROUP BY'), { code: 'QUERY_TOO_LARGE', message: /^GROUP BY needs more/ })
  const others = Array.from({ length: 3 }, () => node.open(ROOT))
  for (const other of others) other.take(limits.queryBytes, 'ORDER BY')
  const last = node.open(ROOT)
  assert.throws(() => last.take(1, 'ORDER BY'), { code: 'QUERIES_TOO_LARGE' })
  first.take(-10, 'ORDER BY')
  last.take(10, 'ORDER BY')
  for (const query of [first, last, ...others]) query.release()
  assert.equal(node.bytes, 0)
})

extendedTest('Q11: an index scan whose keys would not fit switches to a table scan', async () => {
  const node = new SqlNode()
  await node.rows('CREATE TABLE t (k TEXT PRIMARY KEY, n INT); CREATE INDEX t_n ON t (n)')
  const batches = Math.ceil(limits.queryBytes / 4_000 / 1_000)
  for (let batch = 0; batch < batches; batch++)
    await node.rows(
      `INSERT INTO t SELECT REPEAT('k', 3990) || '${batch} ' || n, 1 FROM generate_series(1, 1000) n`,
    )
  // In a table of this size, the number of keys alone would not cause the switch.
  node.executor.engine.tables.rowsOf = () => 10_000_000
  const text = `SELECT COUNT(*) FROM t WHERE n IN (${list(20, String)})`
  assert.match(`${await node.rows(`EXPLAIN ${text}`)}`, /using index t_n/)
  assert.deepEqual(await node.rows(text), [[1_000 * batches]])
})
