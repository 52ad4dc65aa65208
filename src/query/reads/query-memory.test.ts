/** Tests of the memory limits of queries. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { limits } from '../../protocol/limits.ts'
import { QueryMemoryPool } from './query-memory.ts'

test('Q11: one query, and all of a node, keep no more than their limits, and the operator is named', () => {
  const node = new QueryMemoryPool()
  const first = node.open()
  first.take(limits.queryBytes, 'ORDER BY')
  assert.throws(() => first.take(1, 'GROUP BY'), { code: 'QUERY_TOO_LARGE', message: /^GROUP BY needs more/ })
  const others = Array.from({ length: 3 }, () => node.open())
  for (const other of others) other.take(limits.queryBytes, 'ORDER BY')
  const last = node.open()
  assert.throws(() => last.take(1, 'ORDER BY'), { code: 'QUERIES_TOO_LARGE' })
  first.take(-10, 'ORDER BY')
  last.take(10, 'ORDER BY')
  for (const query of [first, last, ...others]) query.release()
  assert.equal(node.bytes, 0)
})
