/** Tests of waiting for a schema change whose job never runs. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { realClock } from '../../testing/frontends/real-clock.ts'
import { until } from '../../testing/live/live-node.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

test('R15: a request stops waiting for a job when its client is gone', async () => {
  const node = new SqlNode({ clock: realClock })
  await node.rows('CREATE TABLE t (id INT PRIMARY KEY, u INT); INSERT INTO t VALUES (1, 1)')
  const options = node.options({ deadlineMs: realClock.monotonicMs() + 10_000 })
  const answer = node.answer('CREATE UNIQUE INDEX by_u ON t (u)', [], options)
  await until(() => node.executor.engine.tables.definitions.tables.some(({ pending }) => pending))
  node.executor.closeSession(options.session)
  await answer
  assert.ok(realClock.monotonicMs() < options.deadlineMs)
})
