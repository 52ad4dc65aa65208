/** The progress and cancellation of an index build in a transaction, over sockets. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'

test('Q22: pg_stat_progress_create_index shows a build, and a cancel rolls it back', async (t) => {
  const fixture = await postgresFixtureFor(t)
  const { executor } = fixture
  const [client, other] = [await fixture.root(), await fixture.root()]
  const rowsOf = async (text: string): Promise<string> => {
    const answer = await other.query(text)
    assert.ok('rows' in answer, JSON.stringify(answer))
    return answer.rows.join(';')
  }
  await other.query(
    'CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 2000), 0',
  )
  // An entry has 22 bytes.
  t.after(lowerLimits({ sqlEntryBatchBytes: 500 * 22 }))
  const { mock } = t.mock.method(internalCommands.storeEntries, 'execute')
  const execute = executor.execute.bind(executor)
  const held: (() => void)[] = []
  executor.execute = (command, ...rest) => {
    const isThird = mock.callCount() === 2 && command.args.some(({ length }) => length > 5_000)
    if (isThird) held.push(() => execute(command, ...rest))
    else execute(command, ...rest)
  }
  const canceled = client.query('BEGIN; CREATE INDEX i ON t (v)')
  await eventually(() => held.length > 0)
  const progress = `SELECT relid::regclass, command, phase, blocks_done, tuples_done, tuples_total
    FROM pg_stat_progress_create_index`
  assert.equal(await rowsOf(progress), 't,CREATE INDEX,building index: loading tuples in tree,0,1000,2000')
  assert.equal(await rowsOf('SELECT pg_cancel_backend(pid) FROM pg_stat_progress_create_index'), 't')
  held[0]?.()
  assert.match(JSON.stringify(await canceled), /57014/)
  await client.query('ROLLBACK')
  assert.equal(mock.callCount(), 3)
  assert.deepEqual([await rowsOf(progress), await rowsOf("SELECT to_regclass('i') IS NULL")], ['', 't'])
})
