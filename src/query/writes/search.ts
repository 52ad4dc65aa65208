/**
 * TargetKeySearch (Q6): finds the keys of the rows that a statement matches when it does not name them. After a long
 * scan it repeatedly reads what has changed meanwhile, until so few changes remain that apply can evaluate the rest.
 */

import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { Evaluate, Frame } from '../../sql/expression/expression.ts'
import { ownPart, TablePlaces } from '../../sql/rows/places.ts'
import type { StoredRow } from '../../sql/rows/row-codec.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import type { Access } from '../../sql/write-plan/plan.ts'
import type { Found } from '../../sql/write-plan/program.ts'
import type { StatementCall } from '../host.ts'
import { weighed } from '../reads/query-task.ts'
import { ChangedRows } from './changed-rows.ts'
import { type Finder, type FinderDone, type FinderOutcome, failed, type Tools } from './part.ts'

/** The most catch-up rounds. A table that needs more changes faster than it can be read. */
const ROUNDS = 20

export class Search implements Finder {
  readonly #tools: Tools
  readonly #call: StatementCall
  readonly #access: Access
  readonly #frame: Frame
  readonly #matches: Evaluate
  readonly #keys = new Set<ByteString>()
  /** Matches beyond the limit of one statement are counted but not kept. */
  #count = 0
  #bytes = 0
  #found: Found = { seq: 0, changes: 0 }
  #rounds = 0
  readonly #refusal: 'TOO_MANY_ROWS' | 'TOO_MANY_READ'

  /** `frame` has the values of the plan. */
  constructor(tools: Tools, call: StatementCall, access: Access, frame: Frame, isRead = false) {
    this.#refusal = isRead ? 'TOO_MANY_READ' : 'TOO_MANY_ROWS'
    this.#tools = tools
    this.#call = call
    this.#access = access
    this.#frame = frame
    this.#matches = access.condition === null ? () => true : compile(access.condition)
  }

  begin(done: FinderDone): void {
    const { table, condition } = this.#access
    const search = {
      call: this.#call,
      table,
      condition,
      from: '',
      frame: this.#frame,
      begin: () => {
        this.#keys.clear()
        this.#count = 0
        this.#bytes = 0
      },
      visit: (place: ByteString, { size }: StoredRow) => {
        this.#count++
        this.#bytes += size
        if (this.#count <= limits.sqlChangedRows) this.#keys.add(ownPart(place))
        return true
      },
    }
    this.#tools.reads.searchRows(search, (outcome, state) => {
      if (outcome.kind !== 'done') return done(outcome)
      this.#found = state
      if (this.#count > limits.sqlChangedRows) return done(this.#tooMany(this.#count))
      if (this.#bytes > limits.sqlFoundBytes) {
        // Every node holds all these rows in memory at once when it applies the write plan.
        const values = [`${this.#bytes}`, `${limits.sqlFoundBytes}`]
        return done(failed(new SqlFailure('TOO_MUCH_FOUND', values)))
      }
      this.follow(done)
    })
  }

  /** Brings the keys up to date. Also called when too much had changed by the time the write plan was applied. */
  follow(done: FinderDone): void {
    const { tables } = this.#tools.host.group.state
    this.#follow(tables.changesOf(this.#access.table.id) - this.#found.changes, done)
  }

  /** `changes` is the approximate number of changes since the last round. */
  #follow(changes: number, done: FinderDone): void {
    const { table } = this.#access
    const { tables } = this.#tools.host.group.state
    if (changes < limits.sqlChangesSince / 2) {
      return done({ kind: 'found', inputs: { rows: [], keys: [...this.#keys].sort(), found: this.#found } })
    }
    if (++this.#rounds > ROUNDS) return done(failed(new SqlFailure('SEARCH_OVERTAKEN', [table.name])))
    const places = TablePlaces.reachedBy(this.#call.actor.owner, table)
    const { moment } = this.#frame
    let state = this.#found
    let rows: ChangedRows | null = null
    this.#tools.reads.pinned(
      this.#call,
      table,
      (pinned, ready) => {
        state = { seq: tables.lastSeq, changes: tables.changesOf(table.id) }
        const matches = (row: StoredRow): boolean => this.#matches(row, this.#frame) === true
        rows = new ChangedRows(pinned, table, places, this.#found.seq, matches, moment, ready)
        return weighed(rows, moment)
      },
      (outcome) => {
        if (outcome.kind !== 'done') return done(outcome)
        const { changed, matching } = must(rows, 'changed rows')
        for (const key of changed) this.#keys.delete(key)
        for (const key of matching) this.#keys.add(key)
        this.#found = state
        const { size } = this.#keys
        if (size > limits.sqlChangedRows) return done(this.#tooMany(size))
        // The table's counter includes other owners, so this round's number of changes is the estimate.
        if (isOwned(table)) this.#follow(changed.length, done)
        else this.follow(done)
      },
    )
  }

  #tooMany(count: number): FinderOutcome {
    return failed(new SqlFailure(this.#refusal, [`${count}`, `${limits.sqlChangedRows}`]))
  }
}
