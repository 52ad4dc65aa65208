/** Tests of the lifetime and the ownership of interactive transactions over HTTP, on one in-process node. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import { WebSocket } from 'ws'
import type { SqlRunResult } from '../../../api/sql.ts'
import { limits } from '../../../protocol/limits.ts'
import { MULTIPLEX_PATH } from '../../../protocol/multiplex.ts'
import { FakeExecutor } from '../../../testing/frontends/fake-executor.ts'
import { type FrontendFixture, openFixture } from '../../../testing/frontends/frontend-fixture.ts'
import { realClock } from '../../../testing/frontends/real-clock.ts'
import { lowerLimits } from '../../../testing/node-sim/transactions/row-limit.ts'
import type { EnvelopeError } from './envelope.ts'

interface Answer extends Pick<SqlRunResult, 'transaction'> {
  readonly results: readonly { readonly rows?: unknown[][] }[]
  readonly error: EnvelopeError | null
}

const WRITE = 'BEGIN; UPDATE t SET n = 1'
const PASSWORD = 'a long Password 1'

let fixture: FrontendFixture

before(async () => {
  fixture = await openFixture({}, new FakeExecutor({ clock: realClock }))
  await fixture.sql(`CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0);
    CREATE USER ann WITH PASSWORD '${PASSWORD}' ROLE dba`)
})
after(() => fixture.close())

async function post(sql: string, transaction?: string, user = '', params: unknown[] = []): Promise<Answer> {
  const response = await fetch(`http://127.0.0.1:${fixture.frontends.httpPort}/v1/api/sql`, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      ...(user && { authorization: `Basic ${btoa(`${user}:${PASSWORD}`)}` }),
    },
    body: JSON.stringify({ sql, params, transaction, dialect: 'postgres' }),
  })
  return (await response.json()) as Answer
}

async function begin(sql: string, user = ''): Promise<string> {
  const { transaction, error } = await post(sql, 'new', user)
  assert.equal(error, null)
  return transaction?.id ?? ''
}

/** Waits for the lock of the transaction. */
async function assertRolledBack(): Promise<void> {
  assert.deepEqual((await post('SELECT n FROM t FOR UPDATE')).results[0]?.rows, [[0]])
}

test('only its account can use a transaction, and COMMIT after an error says that it rolls back', async () => {
  const id = await begin(WRITE)
  assert.equal((await post('COMMIT', id, 'ann')).error?.sqlstate, '25P01')
  assert.deepEqual((await post('', id)).transaction, { id, status: 'open' })
  assert.deepEqual((await post('SELECT FROM WHERE', id)).transaction, { id, status: 'failed' })
  const { error, transaction } = await post('COMMIT', id)
  assert.deepEqual([error?.sqlstate, error?.effect, transaction], ['25P02', 'none', null])
  await assertRolledBack()
})

test('nothing runs before BEGIN or after COMMIT', async () => {
  for (const sql of ['UPDATE t SET n = 1', 'BEGIN; COMMIT; UPDATE t SET n = 1', ''])
    assert.equal((await post(sql, 'new')).error?.sqlstate, '25000')
  await assertRolledBack()
})

test('P18: an idle transaction times out', async () => {
  const id = await begin(`${WRITE}; SET idle_in_transaction_session_timeout = 10`)
  await assertRolledBack()
  assert.equal((await post('COMMIT', id)).error?.sqlstate, '25P01')
})

test('P18: a transaction ends with its multiplexed connection', async () => {
  const socket = new WebSocket(`ws://127.0.0.1:${fixture.frontends.httpPort}${MULTIPLEX_PATH}`)
  await once(socket, 'message')
  socket.send(`\n1 POST /v1/api/sql - ${JSON.stringify({ sql: WRITE, transaction: 'new' })}`)
  assert.match(String(await once(socket, 'message')), /"status":"open"/)
  socket.terminate()
  assert.equal((await post("SET lock_timeout = '10s'; SELECT n FROM t FOR UPDATE")).error, null)
  await assertRolledBack()
})

test('P18: a transaction ends with its account', async () => {
  await begin(WRITE, 'ann')
  await fixture.sql('DROP USER ann')
  assert.equal((await post("SET lock_timeout = '10s'; SELECT n FROM t FOR UPDATE")).error, null)
  await assertRolledBack()
})

test('F27: the settings of ALTER ROLE ALL apply to a request and to a transaction', async () => {
  assert.equal((await post("ALTER ROLE ALL SET timezone = 'Asia/Tokyo'")).error, null)
  const id = await begin('BEGIN')
  for (const transaction of [undefined, id])
    assert.deepEqual((await post('SHOW timezone', transaction)).results[0]?.rows, [['Asia/Tokyo']])
  await post('ROLLBACK', id)
  await post('ALTER ROLE ALL RESET ALL')
})

test('COPY takes its input from the parameter, with the privileges of an INSERT', async () => {
  await fixture.sql(`CREATE TABLE copied (id INT PRIMARY KEY, note TEXT);
    CREATE USER bob WITH PASSWORD '${PASSWORD}' ROLE user`)
  const copy = 'COPY copied FROM STDIN (FORMAT csv)'
  const id = await begin('BEGIN')
  assert.equal((await post(copy, id, '', ['1,"a,b"\n2,\n'])).error, null)
  await post('COMMIT', id)
  const rows = (await post('SELECT * FROM copied ORDER BY id')).results[0]?.rows
  assert.deepEqual(rows, [
    [1, 'a,b'],
    [2, null],
  ])
  const stateOf = async (params: unknown[], start = 'BEGIN', user = ''): Promise<string | undefined> => {
    const other = await begin(start, user)
    const { error, transaction } = await post(copy, other, user, params)
    assert.equal(transaction?.status, 'failed')
    await post('ROLLBACK', other, user)
    return error?.sqlstate
  }
  assert.equal(await stateOf(['3,x\n1,y\n']), '23505')
  assert.equal(await stateOf(['x,y\n']), '22P02')
  assert.equal(await stateOf([]), '57014')
  assert.equal(await stateOf(['3,x\n'], 'BEGIN READ ONLY'), '25006')
  assert.equal(await stateOf(['3,x\n'], 'BEGIN', 'bob'), '42501')
  assert.equal((await post(copy, undefined, '', ['3,x\n'])).error?.sqlstate, '0A000')
})

test('the isolation level cannot change after a COPY', async () => {
  await fixture.sql('CREATE TABLE early (id INT PRIMARY KEY)')
  const id = await begin('BEGIN')
  assert.equal((await post('COPY early FROM STDIN', id, '', ['1\n'])).error, null)
  assert.equal((await post('SET TRANSACTION ISOLATION LEVEL SERIALIZABLE', id)).error?.sqlstate, '25001')
  await post('ROLLBACK', id)
})

test('P23: a COPY finds the keys of an earlier one, and those that were written between the two', async (t) => {
  t.after(lowerLimits({ sqlChangedRows: 50 }))
  await fixture.sql('CREATE TABLE loaded (id INT PRIMARY KEY)')
  const rows = limits.sqlChangedRows + 1
  const copy = (id: string, first: number): Promise<Answer> =>
    post('COPY loaded FROM STDIN', id, '', [Array.from({ length: rows }, (_, at) => first + at).join('\n')])
  for (const [between, first] of [
    ['SELECT', rows],
    [`INSERT INTO loaded VALUES (${rows + 9})`, rows + 1],
  ] as const) {
    const id = await begin('BEGIN')
    assert.deepEqual([(await copy(id, 1)).error, (await post(between, id)).error], [null, null])
    assert.equal((await copy(id, first)).error?.sqlstate, '23505')
    await post('ROLLBACK', id)
  }
})

test('P23: a COPY finds duplicates in a unique index that was created after an earlier one', async (t) => {
  t.after(lowerLimits({ sqlChangedRows: 50 }))
  await fixture.sql('CREATE TABLE indexed (id INT PRIMARY KEY, u INT)')
  const id = await begin('BEGIN')
  const copy = (first: number): Promise<Answer> =>
    post('COPY indexed FROM STDIN', id, '', [
      Array.from({ length: 60 }, (_, at) => `${first + at}\t${at}\n`).join(''),
    ])
  assert.equal((await copy(0)).error, null)
  assert.equal((await post('CREATE UNIQUE INDEX ON indexed (u)', id)).error, null)
  assert.equal((await copy(60)).error?.sqlstate, '23505')
  await post('ROLLBACK', id)
})
