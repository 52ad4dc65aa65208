/** The progress and cancellation of a large transaction, over sockets. */

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { eventually } from '../../testing/frontends/frontend-fixture.ts'
import { lowerLimits } from '../../testing/node-sim/transactions/row-limit.ts'
import { postgresFixtureFor } from '../../testing/postgres/port-fixture.ts'

test('L6: others see each phase, a cancel rolls back until the commit, and later only ends the wait', async (t) => {
  const fixture = await postgresFixtureFor(t)
  const { executor } = fixture
  const [client, other] = [await fixture.root(), await fixture.root()]
  const rowsOf = async (text: string): Promise<string> => {
    const answer = await other.query(text)
    assert.ok('rows' in answer, JSON.stringify(answer))
    return answer.rows.join(';')
  }
  await other.query(
    'CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t SELECT generate_series(1, 900), 0',
  )
  t.after(lowerLimits({ sqlLayerCost: 0, sqlLayerBlockBytes: 100 }))
  const progress = 'SELECT phase, tuples_changed, tuples_staged FROM pg_stat_progress_write'
  const cancel = 'SELECT pg_cancel_backend(pid) FROM pg_stat_progress_write'

  await client.query('BEGIN; UPDATE t SET v = 1')
  assert.equal(await rowsOf(progress), 'changing rows,900,0')
  const execute = executor.execute.bind(executor)
  let resume: (() => void) | null = null
  executor.execute = (command, ...rest) => {
    if (!command.args.some(({ length }) => length > 5_000)) return execute(command, ...rest)
    resume = () => execute(command, ...rest)
    executor.execute = execute
  }
  const canceled = client.query('COMMIT')
  await eventually(() => resume !== null)
  assert.equal(await rowsOf(progress), 'staging,900,500')
  assert.equal(await rowsOf(cancel), 't')
  ;(resume as unknown as () => void)()
  assert.match(JSON.stringify(await canceled), /57014/)
  assert.deepEqual([await rowsOf(progress), await rowsOf('SELECT sum(v) FROM t')], ['', '0'])
  assert.deepEqual(executor.engine.locks.holders(), [])

  executor.holdsMerges = true
  const committed = client.query('UPDATE t SET v = 2 FROM (SELECT 1) one')
  await eventually(() => executor.engine.layers.merging.length > 0)
  assert.equal(await rowsOf(progress), 'merging,900,900')
  assert.equal(await rowsOf(cancel), 't')
  assert.match(JSON.stringify(await committed), /UPDATE 900/)
  assert.deepEqual([await rowsOf(progress), await rowsOf('SELECT sum(v) FROM t')], ['', '1800'])
})
