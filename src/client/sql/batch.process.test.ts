/** Tests of batch() against real nodes: its results and errors, and exact totals through the death of a leader. */
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { openCluster, type TestCluster } from '../../testing/processes/cluster.ts'
import { until } from '../../testing/processes/wait.ts'
import { type Client, connect, KvorumError, type Query, sql } from '../web.ts'

const OPTIONS = { timeoutMs: 100_000 }

let cluster: TestCluster
let addresses: string[]
let db: Client

before(async () => {
  cluster = await openCluster({ size: 3 })
  addresses = cluster.nodes.map(({ options }) => `127.0.0.1:${options.httpPort}`)
  db = await connect(addresses, OPTIONS)
})

after(async () => {
  await db.close()
  await cluster.close()
})

test('each statement has its own rows, count and columns', async () => {
  await db.query('CREATE SCHEMA shop; CREATE TABLE shop.items (id BIGINT PRIMARY KEY, name TEXT)')
  const [inserted, updated, found] = await db.batch(
    [
      sql`INSERT INTO items VALUES (${1n}, ${"O'Hara"}), (${2n}, ${null}) RETURNING id`,
      { text: 'UPDATE items SET name = $1 WHERE name IS NULL', params: ['tea'] },
      'SELECT name FROM items ORDER BY id',
    ],
    { namespace: 'shop' },
  )
  assert.deepEqual(
    [inserted, updated, found],
    [[{ id: 1n }, { id: 2n }], [], [{ name: "O'Hara" }, { name: 'tea' }]],
  )
  assert.deepEqual([inserted.count, updated.count, found.count], [2, 1, 2])
  assert.deepEqual([inserted.columns[0]?.name, updated.columns, found.columns[0]?.name], ['id', [], 'name'])
  assert.deepEqual(await db.batch([]), [])

  const failing = db.batch([sql`DELETE FROM shop.items`, sql`SELECT nam FROM shop.items WHERE id = ${1}`])
  await assert.rejects(failing, (error) => {
    assert.ok(error instanceof KvorumError)
    const { statement_index, line, column, sqlstate } = error.details
    assert.deepEqual([error.outcome, statement_index, line, column, sqlstate], ['none', 1, 1, 8, '42703'])
    return true
  })
  const running = db.sql`SELECT 1`
  await assert.rejects(db.batch([running as unknown as Query]), {
    name: 'TypeError',
    message: /db\.sql runs/,
  })
  await running

  const both = await db.sql`BEGIN; UPDATE shop.items SET name = ${'a'} WHERE id = ${1};
    DELETE FROM shop.items WHERE id = ${2}; SELECT name FROM shop.items; COMMIT`
  assert.deepEqual([both, both.count], [[{ name: 'a' }], 2])
})

test('concurrent transfers are atomic and applied once, through lost responses and a leader kill', async () => {
  await db.query(
    'CREATE TABLE accounts (id INT PRIMARY KEY, n INT); INSERT INTO accounts VALUES (1, 0), (2, 0)',
  )
  const leader = await cluster.leader()
  const first = cluster.nodes.indexOf(leader)
  let responses = 0
  const losing: typeof fetch = async (url, init) => {
    const response = await fetch(url, init)
    if (!String(url).includes('/sql') || ++responses % 50 !== 0) return response
    await response.arrayBuffer()
    throw new Error('The response was lost')
  }
  const clients = [await connect(addresses, { ...OPTIONS, fetch: losing })]
  // This client has requests in flight on the leader when it dies.
  clients.push(await connect([...addresses.slice(first), ...addresses.slice(0, first)], OPTIONS))
  type Balance = { n: number }
  const credits: number[] = []
  let isOver = false
  const transfer = async (client: Client): Promise<void> => {
    while (!isOver) {
      const [debit, , credit] = await client.batch<[Balance, unknown, Balance]>([
        sql`UPDATE accounts SET n = n - ${1} WHERE id = ${1} RETURNING n`,
        sql`UPDATE accounts SET n = n + ${1} WHERE id = ${2}`,
        sql`SELECT n FROM accounts WHERE id = ${2}`,
      ])
      assert.equal(debit[0]?.n, -(credit[0]?.n ?? Number.NaN))
      credits.push(credit[0]?.n ?? Number.NaN)
    }
  }
  const audit = async (client: Client): Promise<void> => {
    while (!isOver) {
      const both = await client.batch<Balance[]>(
        [1, 2].map((id) => sql`SELECT n FROM accounts WHERE id = ${id}`),
      )
      assert.equal(
        both.flat().reduce((sum, { n }) => sum + n, 0),
        0,
      )
    }
  }
  const kill = async (): Promise<void> => {
    await until('transfers', async () => credits.length >= 150 || null)
    await leader.kill()
    const killedAt = credits.length
    await until('transfers after the kill', async () => credits.length >= killedAt + 150 || null)
    isOver = true
  }
  try {
    await Promise.all([
      kill(),
      ...clients.flatMap((one) => [audit(one), transfer(one), transfer(one), transfer(one)]),
    ])
  } finally {
    isOver = true
    await Promise.all(clients.map((client) => client.close()))
  }
  assert.ok(responses >= 50)
  assert.deepEqual(
    credits.toSorted((a, b) => a - b),
    credits.map((_, at) => at + 1),
  )
  assert.deepEqual(await db.sql`SELECT n FROM accounts ORDER BY id`, [
    { n: -credits.length },
    { n: credits.length },
  ])
})
