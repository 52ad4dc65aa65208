/**
 * TargetKeySearch (Q6): finds the keys of the rows that a statement matches when it does not name them. After a long
 * scan it repeatedly reads what has changed meanwhile, until so few changes remain that apply can evaluate the rest.
 */

import { StatementFailure } from '../../api/command-error.ts'
import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Slice } from '../../lib/slice.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { EvalFrame, Evaluate, StatementContext } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { type RowLimitName, tooManyRows } from '../../sql/write-format/row-limit.ts'
import type { SearchSnapshot } from '../../sql/write-format/write-plan.ts'
import type { TargetAccess } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { guardKeyspace, type ReadableState } from '../scans/keyspace-guard.ts'
import { metered, type QueryExecution } from '../scans/query-task.ts'
import { RangeScan } from '../scans/range-scan.ts'
import type { FoundInputs, InputFinder, WriteDeps } from './statement-part.ts'

/** The most catch-up rounds. A table that needs more changes faster than it can be read. */
const ROUNDS = 20

export class TargetKeySearch implements InputFinder {
  readonly #deps: WriteDeps
  readonly #call: StatementCall
  readonly #access: TargetAccess
  readonly #frame: EvalFrame
  readonly #matches: Evaluate
  readonly #keys = new Set<ByteString>()
  #found: SearchSnapshot = { seq: 0, changes: 0 }
  #rounds = 0
  readonly #isRead: boolean
  readonly #limit: RowLimitName

  /** `frame` has the values of the plan. */
  constructor(
    deps: WriteDeps,
    call: StatementCall,
    access: TargetAccess,
    frame: EvalFrame,
    limit: RowLimitName | 'read',
  ) {
    this.#isRead = limit === 'read'
    this.#limit = limit === 'read' ? 'sqlChangedRows' : limit
    this.#deps = deps
    this.#call = call
    this.#access = access
    this.#frame = frame
    this.#matches = access.condition === null ? () => true : compile(access.condition)
  }

  *begin(): Pauses<FoundInputs> {
    const { table, condition } = this.#access
    // Matches beyond the limit of one statement are counted but not kept.
    let count = 0
    let bytes = 0
    this.#found = yield* this.#deps.reads.searchRows({
      call: this.#call,
      table,
      condition,
      from: '',
      frame: this.#frame,
      begin: () => {
        this.#keys.clear()
        count = 0
        bytes = 0
      },
      visit: (storageKey, { size }) => {
        bytes += size
        if (++count <= limits[this.#limit]) this.#keys.add(keySuffix(storageKey))
        return true
      },
    })
    this.#checkCount(count)
    // Every node holds all these rows in memory at once when it applies the write plan.
    if (bytes > limits.sqlFoundBytes)
      throw new StatementFailure(new SqlFailure('TOO_MUCH_FOUND', [`${bytes}`, `${limits.sqlFoundBytes}`]))
    return yield* this.follow()
  }

  /** Brings the keys up to date. Also called when too much had changed by the time the write plan was applied. */
  *follow(): Pauses<FoundInputs> {
    const { table } = this.#access
    const { tables } = this.#deps.host.group.state
    const changesSince = (): number => tables.changesOf(table.id) - this.#found.changes
    let changes = changesSince()
    // P15: in a transaction, rows that have come to match since the search are not targets.
    while (changes >= limits.sqlChangesSince / 2 && this.#call.transaction === null) {
      if (++this.#rounds > ROUNDS)
        throw new StatementFailure(new SqlFailure('SEARCH_OVERTAKEN', [table.name]))
      const read = yield* this.#readChanges()
      // The table's counter includes other owners, so this round's number of changes is the estimate.
      changes = isOwned(table) ? read : changesSince()
    }
    return { rows: [], keys: [...this.#keys].sort(), found: this.#found }
  }

  /** One round. Returns the number of changes. */
  *#readChanges(): Pauses<number> {
    const { table } = this.#access
    const { tables } = this.#deps.host.group.state
    const keyspace = TableKeyspace.visibleTo(this.#call.actor.owner, table)
    const { context } = this.#frame
    const matches = (row: StoredRow): boolean => this.#matches(row, this.#frame) === true
    let state = this.#found
    let rows: ChangesSinceSearch | null = null
    yield* this.#deps.reads.pinned(this.#call, table, (pinned, ready) => {
      state = { seq: tables.lastSeq, changes: tables.changesOf(table.id) }
      rows = new ChangesSinceSearch(pinned, table, keyspace, this.#found.seq, matches, context, ready)
      return metered(rows, context)
    })
    const { changed, matching } = must<ChangesSinceSearch>(rows, 'changed rows')
    for (const key of changed) this.#keys.delete(key)
    for (const key of matching) this.#keys.add(key)
    this.#found = state
    this.#checkCount(this.#keys.size)
    return changed.length
  }

  #checkCount(count: number): void {
    const most = limits[this.#limit]
    if (count <= most) return
    throw new StatementFailure(
      this.#isRead
        ? new SqlFailure('TOO_MANY_READ', [`${count}`, `${most}`])
        : tooManyRows(this.#limit, count),
    )
  }
}

/** Finds the keys of a table that changed after a search, and those of them that match now. */
class ChangesSinceSearch implements QueryExecution {
  readonly changed: ByteString[] = []
  readonly matching: ByteString[] = []
  readonly #changes: QueryExecution
  readonly #makeRows: () => QueryExecution
  #rows: QueryExecution | null = null

  /** `seq` is the last one that the search saw. */
  constructor(
    pinned: ReadableState,
    table: TableDefinition,
    keyspace: TableKeyspace,
    seq: number,
    matches: (row: StoredRow) => boolean,
    context: StatementContext,
    ready: () => void,
  ) {
    const liveKeys: ByteString[] = []
    const state = guardKeyspace(keyspace, pinned)
    const changes = { ...keyspace.changes(seq), reverse: false }
    this.#changes = new RangeScan(
      state,
      [changes],
      ({ value }) => {
        const { isDeletion, key } = readChange(value)
        this.changed.push(key)
        if (!isDeletion) liveKeys.push(keyspace.row(key))
        if (this.changed.length <= limits.sqlFollowedChanges) return true
        throw new SqlFailure('SEARCH_OVERTAKEN', [table.name])
      },
      ready,
    )
    this.#makeRows = () => {
      const row = new StoredRow(context.meter)
      const ranges = liveKeys.map((storageKey) => ({
        from: storageKey,
        to: `${storageKey}\0`,
        reverse: false,
      }))
      const visit = ({ key, value }: { readonly key: ByteString; readonly value: Buffer }): boolean => {
        context.beginRow?.()
        if (matches(row.set(table, key, value))) this.matching.push(keySuffix(key))
        return true
      }
      return new RangeScan(state, ranges, visit, ready)
    }
  }

  step(slice: Slice): 'again' | 'waiting' | 'done' | Error {
    if (this.#rows === null) {
      const outcome = this.#changes.step(slice)
      if (outcome !== 'done') return outcome
      this.#rows = this.#makeRows()
    }
    return this.#rows.step(slice)
  }
}
