/** F4: what a query does with the rest of its block while another session uses the sequence. */
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as tick } from 'node:timers/promises'
import { LocalSession, RecordedOutput } from '../../testing/postgres/local-session.ts'
import { answerText } from '../../testing/postgres/wire-client.ts'
import { SqlNode } from '../../testing/queries/sql-node.ts'

/** Runs `rival` while `query` waits for its client, after all its calls. Returns the next value of s after both. */
async function nextAfter(query: string, rival: string): Promise<string> {
  const other = new LocalSession(new SqlNode().withBackfill())
  await other.query('CREATE SEQUENCE s; CREATE SEQUENCE t')
  const connection = await new LocalSession(other.node).connection()
  const output = new RecordedOutput(connection)
  output.limit = 10
  const run = connection.query(`${query} UNION ALL SELECT generate_series(1, 5000)`, output)
  while (!output.isFull) await tick()
  assert.ok('rows' in (await other.query(rival)))
  output.limit = Number.POSITIVE_INFINITY
  run.resume()
  assert.equal(await output.ended, null)
  return answerText(await other.query("SELECT nextval('s')"))
}

/** Its last block has the values 4 to 7. */
const drawFour = (name: string): string => `SELECT nextval('${name}') FROM generate_series(1, 4)`

test('F4: returning unused values never undoes a setval', async () => {
  for (const rival of ["SELECT setval('s', 7)", "SELECT setval('s', 6), nextval('s')"])
    assert.equal(await nextAfter(drawFour('s'), rival), '8', rival)
})

test('F4: a draw from another sequence does not cancel a setval', async () => {
  const query = `SELECT setval('s', nextval('s'), false) UNION ALL ${drawFour('t')}`
  assert.equal(await nextAfter(query, "SELECT nextval('t')"), '1')
})

test('F4: a session that is alone sees no gap', async () => {
  const query = `SELECT setval('s', 10) UNION ALL ${drawFour('s')}`
  assert.equal(await nextAfter(query, 'SELECT 1'), '15')
})

test('P6: a query that has sent rows keeps others from altering its sequence until it ends', async () => {
  const other = new LocalSession()
  await other.query('CREATE SEQUENCE s')
  const connection = await new LocalSession(other.node, { processId: 2 }).connection()
  const output = new RecordedOutput(connection)
  output.limit = 10
  const run = connection.query("SELECT nextval('s') FROM generate_series(1, 5000)", output)
  while (!output.isFull) await tick()
  let hasRestarted = false
  const restart = other.query('ALTER SEQUENCE s RESTART').then(() => (hasRestarted = true))
  while (!hasRestarted && !other.node.executor.engine.locks.holders().some(({ waiting }) => waiting))
    await tick()
  output.limit = Number.POSITIVE_INFINITY
  run.resume()
  assert.equal(await output.ended, null)
  assert.deepEqual(output.rows.at(-1), ['5000'])
  await restart
  assert.equal(answerText(await other.query("SELECT nextval('s')")), '1')
})

for (const isInBlock of [false, true])
  test(`P6: a cursor WITH HOLD leaves no lock${isInBlock ? ' after its transaction' : ''}`, async () => {
    const session = new LocalSession()
    await session.query('CREATE SEQUENCE s')
    const declare = "DECLARE c CURSOR WITH HOLD FOR SELECT nextval('s') FROM generate_series(1, 9000)"
    for (const text of isInBlock ? ['BEGIN', declare, 'COMMIT'] : [declare]) await session.query(text)
    assert.equal(answerText(await session.query('FETCH ABSOLUTE 3000 c')), '3000')
    assert.equal(answerText(await session.query('SELECT count(*) FROM pg_locks')), '0')
  })

const MANY_VALUES = "SELECT nextval('s') FROM generate_series(1, 9000)"

test('P13: a query that is dropped releases its own locks, and none of the next statement', async () => {
  const session = new LocalSession()
  const { executor } = session.node
  await session.query('CREATE SEQUENCE s')
  const connection = await session.connection()
  const [first, second] = [new RecordedOutput(connection), new RecordedOutput(connection)]
  first.limit = second.limit = 2
  const run = connection.query(MANY_VALUES, first)
  while (!first.isFull) await tick()
  // The dropped query ends only when it has given back its unused values.
  executor.isHolding = true
  run.drop()
  while (executor.held === 0) await tick()
  executor.isHolding = false
  connection.query(
    'SELECT pg_advisory_xact_lock(7) UNION ALL SELECT NULL FROM generate_series(1, 9000)',
    second,
  )
  // The request may queue behind the held command, so there is no grant to wait for.
  for (let step = 0; step < 10; step++) await tick()
  executor.release()
  while (!second.isFull) await tick()
  const other = new LocalSession(session.node, { processId: 2 })
  assert.equal(answerText(await other.query("SELECT string_agg(locktype, ' ') FROM pg_locks")), 'advisory')
})

for (const isInBlock of [false, true])
  test(`F4: a cursor WITH HOLD${isInBlock ? ' from a block' : ''} delays no other statement`, async () => {
    const session = new LocalSession()
    await session.query('CREATE SEQUENCE s')
    const start = [`DECLARE c CURSOR WITH HOLD FOR ${MANY_VALUES}`, 'FETCH 2 c']
    for (const text of isInBlock ? ['BEGIN', ...start, 'COMMIT'] : start) await session.query(text)
    await new LocalSession(session.node, { processId: 2 }).query('BEGIN; ALTER SEQUENCE s RESTART')
    let answer = ''
    session.query('SELECT pg_try_advisory_lock(4)').then((given) => (answer = answerText(given)))
    while (answer === '' && !session.node.executor.engine.locks.holders().some(({ waiting }) => waiting))
      await tick()
    assert.equal(answer, 't')
  })
