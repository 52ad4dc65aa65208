/** Worst-case transactions for the commands that lock, commit and cascade, and for local runs. */

import { list } from '../queries/expensive-queries.ts'

export interface TransactionCase {
  readonly name: string
  /** Each is sent by the session with this number, after the one before has been answered. */
  readonly messages: readonly (readonly [session: number, text: string])[]
}

function alone(name: string, ...texts: string[]): TransactionCase {
  return { name, messages: texts.map((text) => [0, text]) }
}

function series(count: number): string {
  return `generate_series(1, ${Math.floor(count)}) n`
}

/** With 5,000 `rows`, the cases are near the limits. */
export function transactionCases(rows: number): TransactionCase[] {
  return [...rowCases(rows), ...otherCases(rows)]
}

function rowCases(rows: number): TransactionCase[] {
  return [
    alone(
      'rows with three unique indexes',
      'CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int UNIQUE, c int UNIQUE)',
      `BEGIN; INSERT INTO t SELECT n, n, n, n FROM ${series(rows - 1)}`,
      'COMMIT; BEGIN; SELECT FROM t FOR UPDATE',
      'ROLLBACK',
    ),
    alone(
      'long keys',
      'CREATE TABLE t (id text PRIMARY KEY)',
      `BEGIN; INSERT INTO t SELECT repeat('k', 3900) || n FROM ${series(rows / 5)}`,
      'COMMIT; BEGIN; DELETE FROM t',
      'ROLLBACK',
    ),
    alone(
      'rows with many foreign keys',
      `CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (${list(60, (at) => `c${at} int REFERENCES p`)})`,
      `INSERT INTO p SELECT n FROM ${series(rows / 5)}`,
      `BEGIN; INSERT INTO c SELECT ${list(60, () => 'n')} FROM ${series(rows / 5)}`,
      'COMMIT',
    ),
    alone(
      'a chain of cascades',
      'CREATE TABLE t (id int PRIMARY KEY, parent int REFERENCES t ON DELETE CASCADE)',
      `INSERT INTO t SELECT n, nullif(n - 1, 0) FROM ${series(rows)}`,
      'BEGIN; DELETE FROM t WHERE id = 1',
      'ROLLBACK',
      'DELETE FROM t WHERE id = 1',
    ),
    alone(
      'a parent with many child tables',
      `CREATE TABLE p (id int PRIMARY KEY); ${list(rows / 50, (at) => `CREATE TABLE c${at} (id int REFERENCES p)`, ';')}`,
      `INSERT INTO p SELECT n FROM ${series(rows / 10)}`,
      'BEGIN; DELETE FROM p',
      'COMMIT',
    ),
  ]
}

function otherCases(rows: number): TransactionCase[] {
  return [
    alone(
      'new tables',
      `BEGIN; ${list(rows / 10, (at) => `CREATE TABLE t${at} (id serial PRIMARY KEY)`, ';')}`,
      'COMMIT',
    ),
    alone(
      'audit notes',
      'CREATE TABLE t (id int)',
      `BEGIN; ${list(rows, (at) => `COMMENT ON TABLE t IS '${at}'`, ';')}`,
      'COMMIT',
    ),
    alone(
      'notifications',
      `BEGIN; LISTEN c; SELECT count(pg_notify('c', n::text)) FROM ${series(5 * rows)}`,
      'COMMIT',
    ),
    {
      name: 'serializable reads',
      messages: [
        [
          0,
          `CREATE TABLE t (id int PRIMARY KEY, n int); CREATE INDEX ON t (n); INSERT INTO t SELECT n, n FROM ${series(rows / 5)}`,
        ],
        [
          0,
          `BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT FROM t WHERE id IN (${list(rows, (at) => `${-2 * at}`)})`,
        ],
        [0, 'SELECT FROM t WHERE n = -1; INSERT INTO t VALUES (-1, 0)'],
        [1, 'UPDATE t SET n = n + 1'],
        [0, 'COMMIT'],
      ],
    },
    {
      name: 'locks with many holders',
      messages: [
        [0, `CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t SELECT n FROM ${series(rows / 50)}`],
        ...Array.from({ length: rows / 10 }, (_none, at) => [at, 'BEGIN; SELECT FROM t FOR SHARE'] as const),
        [0, 'ROLLBACK; BEGIN; SELECT FROM t FOR UPDATE SKIP LOCKED'],
        [1, 'COMMIT'],
      ],
    },
  ]
}
