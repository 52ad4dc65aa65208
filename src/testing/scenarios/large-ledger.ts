/**
 * Workload of large transactions: each one moves amounts from every row in the first half of a table to its mirror
 * image in the second half, and records its number in a small table. The total is wrong between its statements.
 */
import assert from 'node:assert/strict'
import type { Client } from './transactions.ts'

const BALANCE = 1_000
/** The first and the last statement change this many rows. */
const EDGE = 1_000

export class LargeLedger {
  readonly table: string
  /** An even number. */
  readonly rows: number

  constructor(table: string, rows: number) {
    this.table = table
    this.rows = rows
  }

  async create(client: Client): Promise<void> {
    const { table, rows } = this
    await client.run(`CREATE TABLE ${table}_moves (id int PRIMARY KEY)`)
    await client.run(`CREATE TABLE ${table} (id int PRIMARY KEY, amount int, balance int, move int)`)
    await client.run(`CREATE INDEX ON ${table} (balance)`)
    const amount = `CASE WHEN n < ${rows / 2} THEN -1 - n % 7 ELSE 1 + (${rows - 1} - n) % 7 END`
    await client.run(
      `INSERT INTO ${table} SELECT n, ${amount}, ${BALANCE}, 0 FROM generate_series(0, ${rows - 1}) n`,
    )
  }

  /** The statements between BEGIN and COMMIT. The second changes most rows. `move` must grow with each call. */
  statements(move: number): readonly [string, string, string] {
    const { table, rows } = this
    const update = (from: number, to: number): string =>
      `UPDATE ${table} SET balance = balance + amount, move = ${move} WHERE id >= ${from} AND id < ${to}`
    return [
      update(0, EDGE),
      update(EDGE, rows - EDGE),
      `${update(rows - EDGE, rows)}; INSERT INTO ${table}_moves VALUES (${move})`,
    ]
  }

  /** Returns the committed moves. It fails unless one snapshot of the rows and of the index has all of each. */
  async read(client: Client): Promise<number[]> {
    const { table, rows } = this
    const answer = await client.run(`
      WITH done AS (SELECT count(*) AS moves, coalesce(max(id), 0) AS latest,
        string_agg(id::text, ' ' ORDER BY id) AS list FROM ${table}_moves)
      SELECT (SELECT list FROM done), count(*), sum(balance),
        count(*) FILTER (WHERE move = (SELECT latest FROM done)
          AND balance = ${BALANCE} + amount * (SELECT moves FROM done)),
        (SELECT count(*) FROM ${table} WHERE balance >= ${BALANCE})
          + (SELECT count(*) FROM ${table} WHERE balance < ${BALANCE})
      FROM ${table}`)
    const [list = '', ...totals] = answer.split(',')
    assert.deepEqual(
      totals.map(Number),
      [rows, rows * BALANCE, rows, rows],
      `${table} after the moves ${list}`,
    )
    return list === '' ? [] : list.split(' ').map(Number)
  }

  /** Whether a row is as the committed `moves` leave it. */
  isCurrent({ amount, balance, move }: Readonly<Record<string, unknown>>, moves: readonly number[]): boolean {
    return move === (moves.at(-1) ?? 0) && balance === BALANCE + Number(amount) * moves.length
  }
}
