/** A large UPDATE among other writers of its table, on three nodes and with the real limits (O16). */
import assert from 'node:assert/strict'
import { limits } from '../protocol/limits.ts'
import { extendedTest as test } from '../testing/extended.ts'
import { logInAsRoot, rawClient } from '../testing/postgres/port-fixture.ts'
import { answerText } from '../testing/postgres/wire-client.ts'
import { NO_REFUSALS, withCluster } from '../testing/processes/cluster.ts'
import { until } from '../testing/processes/wait.ts'

const ROWS = 2 * limits.sqlHolderLocks
const CLIENTS = 16
const LARGE = `UPDATE accounts SET visits = visits + 1 WHERE id <= ${ROWS}`

/** Returns the answer's text, or the SQLSTATE of its error. */
type Ask = (text: string) => Promise<string>

function withAccounts(body: (connect: (node: number) => Promise<Ask>) => Promise<void>): Promise<void> {
  return withCluster({ size: 3, flags: { ...NO_REFUSALS, 'postgres-port': 0 } }, async (cluster) => {
    using clients = new DisposableStack()
    const connect = async (at: number): Promise<Ask> => {
      const node = cluster.node(at % 3)
      const port = await until(
        'the port is logged',
        () => Number(/postgresPort\W+(\d+)/.exec(node.output)?.[1] ?? 0) || null,
      )
      const client = clients.adopt(await logInAsRoot(rawClient(port)), (it) => it.close())
      return async (text) => {
        const answer = await client.query(text)
        return 'error' in answer ? `${answer.error.C}` : answerText(answer)
      }
    }
    const ask = await connect(0)
    await ask('CREATE TABLE accounts (id int PRIMARY KEY, code int UNIQUE, balance int, visits int)')
    await ask(`INSERT INTO accounts SELECT n, n, 100, 0 FROM generate_series(1, ${ROWS + 10}) n`)
    await body(connect)
  })
}

test('O16: writers of other rows pass an open large transaction, and those of its rows wait', () =>
  withAccounts(async (connect) => {
    const [large, small, waiter] = await Promise.all([connect(0), connect(1), connect(2)])
    assert.equal(await large(`BEGIN; ${LARGE}`), `UPDATE ${ROWS}`)
    const insert = `INSERT INTO accounts SELECT -n, -n, 0, 0 FROM generate_series(1, ${ROWS}) n`
    assert.equal(await large(insert), `INSERT 0 ${ROWS}`)
    const waited = waiter(`UPDATE accounts SET visits = 10 * visits WHERE id = ${ROWS} RETURNING visits`)
    await until(
      'it waits',
      async () => (await small('SELECT count(*) FROM pg_locks WHERE NOT granted')) === '1',
    )
    await small("SET lock_timeout = '200ms'")
    for (const [text, expected] of [
      [`UPDATE accounts SET balance = 0 WHERE id = ${ROWS + 1}`, 'UPDATE 1'],
      [`BEGIN; DELETE FROM accounts WHERE id = ${ROWS + 2}`, 'DELETE 1'],
      ['INSERT INTO accounts VALUES (0, 0); COMMIT', 'COMMIT'],
      [
        'SELECT min(id) FROM (SELECT id FROM accounts WHERE id > 0 LIMIT 1 FOR UPDATE SKIP LOCKED) s',
        `${ROWS + 1}`,
      ],
      ['DELETE FROM accounts WHERE id = 7', '55P03'],
      [`INSERT INTO accounts VALUES (${2 * ROWS}, -7)`, '55P03'],
    ] as const)
      assert.equal(await small(text), expected, text)
    assert.equal(await large('COMMIT'), 'COMMIT')
    assert.equal(await waited, '10')
    assert.equal(await small('SELECT count(*), sum(visits) FROM accounts'), `${2 * ROWS + 10},${ROWS + 9}`)
  }))

test('O16: a large UPDATE finishes among clients that transfer money between its rows', () =>
  withAccounts(async (connect) => {
    const SUMS = 'SELECT sum(balance), sum(visits) FROM accounts'
    const large = await connect(0)
    let [transfers, isOver] = [0, false]
    const clients = Array.from({ length: CLIENTS }, async (_, client) => {
      const ask = await connect(client)
      for (let round = 1; !isOver; round++) {
        const [from, to] = [7_919, 104_729].map((step) => 1 + (((round * CLIENTS + client) * step) % ROWS))
        let answer = await ask(`BEGIN; UPDATE accounts SET balance = balance - 7 WHERE id = ${from}`)
        if (answer === 'UPDATE 1')
          answer = await ask(`UPDATE accounts SET balance = balance + 7 WHERE id = ${to}`)
        assert.match(`${answer} ${await ask('COMMIT')}`, /^(UPDATE 1 COMMIT|40P01 ROLLBACK)$/)
        if (answer === 'UPDATE 1') transfers++
      }
    })
    try {
      for (const [at, text] of [LARGE, `BEGIN; ${LARGE}`].entries()) {
        const before = transfers
        await until('the clients transfer', () => transfers > before + CLIENTS)
        assert.equal(await large(text), `UPDATE ${ROWS}`)
        if (text !== LARGE) assert.equal(await large('COMMIT'), 'COMMIT')
        assert.equal(await large(SUMS), `${100 * (ROWS + 10)},${(at + 1) * ROWS}`)
      }
    } finally {
      isOver = true
      await Promise.all(clients)
    }
    assert.equal(await large(SUMS), `${100 * (ROWS + 10)},${2 * ROWS}`)
  }))
