/** Test fixture for plans: a PostgreSQL session that counts the records that statements read from the store. */

import assert from 'node:assert/strict'
import type { ByteString } from '../../lib/bytes.ts'
import { kinds } from '../../sql/rows/storage-keys.ts'
import type { PinnedState, VisitBorrowedRow } from '../../storage/lsm/types.ts'
import { LocalSession } from '../postgres/local-session.ts'
import { SqlNode } from './sql-node.ts'

/** A record counts each time that it is read. Lookups that find nothing do not count. */
export interface RecordsRead {
  readonly tableRows: number
  readonly indexEntries: number
  readonly total: number
}

type AnswerRows = readonly (readonly (string | null)[])[]

export class CountingSession {
  readonly node: SqlNode
  readonly query: LocalSession['query']
  readonly connection: LocalSession['connection']
  #tableRows = 0
  #indexEntries = 0

  constructor(node = new SqlNode().withBackfill()) {
    const session = new LocalSession(node)
    this.node = node
    this.query = (text) => session.query(text)
    this.connection = () => session.connection()
    const { store } = node.executor
    const [get, range, pin] = [store.get.bind(store), store.range.bind(store), store.pin.bind(store)]
    store.get = (key) => {
      const value = get(key)
      if (value !== null) this.#count(key)
      return value
    }
    store.range = (...args) => {
      const rows = range(...args)
      for (const { key } of rows) this.#count(key)
      return rows
    }
    store.pin = () => this.#counting(pin())
  }

  /** Runs each text as one message, and returns the rows of the last statement. Any error fails the test. */
  async run(...texts: readonly string[]): Promise<AnswerRows> {
    let rows: AnswerRows = []
    for (const text of texts) {
      const answer = await this.query(text)
      rows = 'error' in answer ? assert.fail(`${answer.error.M}: ${text}`) : answer.rows
    }
    return rows
  }

  /** Counts what the node reads while `work` runs: in any session, at apply and in the background. */
  async reads(work: string | (() => Promise<unknown>)): Promise<RecordsRead> {
    this.#tableRows = 0
    this.#indexEntries = 0
    await (typeof work === 'string' ? this.run(work) : work())
    const [tableRows, indexEntries] = [this.#tableRows, this.#indexEntries]
    return { tableRows, indexEntries, total: tableRows + indexEntries }
  }

  /** Returns the rows of a statement, which may read at most `most` rows and index entries together. */
  async assertReads(text: string, most: number): Promise<AnswerRows> {
    let rows: AnswerRows = []
    const { tableRows, indexEntries, total } = await this.reads(async () => {
      rows = await this.run(text)
    })
    if (total <= most) return rows
    const plan = await this.query(`EXPLAIN ${text}`)
    const read = `read ${tableRows} rows and ${indexEntries} index entries; the limit is ${most} in all`
    return assert.fail([text, read, ...('rows' in plan ? plan.rows : [])].join('\n'))
  }

  #counting(state: PinnedState): PinnedState {
    return {
      ...state,
      walk: (range, visit, ready) => {
        const counted: VisitBorrowedRow = (row) => {
          this.#count(row.key)
          return visit(row)
        }
        counted.span = (rows) => {
          const consumed = visit.span?.(rows) ?? 0
          this.#count(range.from, consumed)
          return consumed
        }
        return state.walk(range, counted, ready)
      },
      get: (keys, visit, ready) =>
        state.get(
          keys,
          (value, at) => {
            if (value !== null) this.#count(keys[at] as ByteString)
            return visit(value, at)
          },
          ready,
        ),
    }
  }

  #count(key: ByteString, records = 1): void {
    // The kind follows the table's id and the owner's terminator.
    const kind = key.charCodeAt(key.indexOf('\0\x01', 4) + 2)
    if (kind === kinds.row) this.#tableRows += records
    if (kind === kinds.index) this.#indexEntries += records
  }
}
