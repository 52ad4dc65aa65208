/**
 * Target rows: the rows that a statement changes, determined before its first change.
 *
 * Q6: if the gateway node searched for the rows, the targets are those that it found and that are unchanged since, plus
 * those that changed since and match now. Together they are exactly what a full scan would find at apply time.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { EvalFrame } from '../../sql/expression/expression.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { type Definitions, isOwned } from '../../sql/schema/definition.ts'
import { isCheckedAfterWrites } from '../../sql/schema/index-keys.ts'
import { routesOf } from '../../sql/schema/topics.ts'
import type { WritePlanHeader } from '../../sql/write-format/codec.ts'
import { PLAN_AGAIN, SEARCH_AGAIN } from '../../sql/write-format/outcome.ts'
import type { ReadBasis, SearchSnapshot, WriteInputs } from '../../sql/write-format/write-plan.ts'
import { accountKey, accountOf, isActiveIncarnation } from '../accounts/account.ts'
import { FIXES_17_LEVEL } from '../history/versions.ts'
import { TableLog } from '../replication/table-log.ts'
import { checkOwnRows } from '../shards/own-rows.ts'
import { CommandAborted } from '../state/abort.ts'
import { TableFeed } from '../topics/table-feed.ts'
import { COST, OBJECT_BYTES, type WriteBudget } from './budget.ts'
import type { CompiledTarget } from './compiled.ts'
import { KeyConstraints } from './key-constraints.ts'
import { hasLinks } from './key-link.ts'
import type { ReturnedRow } from './returned-rows.ts'
import { TableRows } from './table-rows.ts'
import { shapeOf } from './table-shape.ts'
import { floorOf } from './tombstone-gc.ts'
import type { WriteContext } from './write-context.ts'

/** The tables that a write plan uses, by id. */
export class WritePlanTables {
  readonly budget: WriteBudget
  /** D4: the ids of the tables whose rows a commit only copies, and which are therefore not logged. */
  copied: ReadonlySet<number> | null = null
  readonly #context: WriteContext
  readonly #owner: string
  readonly #user: string
  readonly #isPostgres: boolean
  readonly #rows = new Map<number, TableRows>()
  #keys: KeyConstraints | null = null

  /** Q12: in tables with owners, the plan reaches only the rows of `owner`. */
  constructor(
    context: WriteContext,
    {
      owner,
      user = '',
      isPostgres = false,
    }: Pick<WritePlanHeader, 'owner' | 'isPostgres'> & { readonly user?: string },
    budget: WriteBudget,
  ) {
    this.#isPostgres = isPostgres
    this.#context = context
    this.#owner = owner
    this.#user = user
    this.budget = budget
    context.meter.reportCharges()
    context.replicated?.merges.beginWrite()
  }

  /** See CostMeter.expect(). The early error can replace that of a row, so older entries must not get it. */
  expectCost(units: number): void {
    const { replicated, meter } = this.#context
    if (replicated === null || replicated.engineLevel >= FIXES_17_LEVEL) meter.expect(units)
  }

  get meter(): WriteContext['meter'] {
    return this.#context.meter
  }

  get locks(): WriteContext['locks'] {
    return this.#context.locks
  }

  get definitions(): Definitions {
    return this.#context.tables.definitions
  }

  /** Null until a table is opened that has foreign keys or deferrable unique constraints, or is referenced. */
  get keys(): KeyConstraints | null {
    return this.#keys
  }

  /** Q5: the write plan must have been made for the table's current schema version. */
  open(id: number, version: number): TableRows {
    const known = this.#rows.get(id)
    if (known?.shape.table.version === version) return known
    const { tables, snapshot, replicated } = this.#context
    const table = tables.definitions.tableById(id)
    if (table === null || (table.version !== version && !snapshot?.suits(table, version)))
      throw new CommandAborted(PLAN_AGAIN)
    if (known?.shape.table === table) return known
    if (replicated !== null) checkOwnRows(replicated.sharding, table, this.#owner)
    if (isOwned(table)) checkOwner(this.#context, this.#owner)
    this.#context.meter.charge(COST.tableColumn * table.columns.length)
    const rows = new TableRows(
      this.#context,
      shapeOf(table),
      TableKeyspace.visibleTo(this.#owner, table),
      this.budget,
      this.#isPostgres,
    )
    const routes = routesOf(tables.definitions, table)
    replicated?.merges.checkOpened(rows.keyspace.all, routes.length > 0)
    if (hasLinks(tables.definitions, table) || table.indexes.some(isCheckedAfterWrites)) {
      this.#keys ??= new KeyConstraints(this.#context, this.#owner, this.budget, (other) =>
        this.open(other.id, other.version),
      )
      rows.onChange = (changes) => this.#keys?.note(rows, changes)
    }
    if (routes.length > 0 && (replicated !== null || this.#context.forecast)) {
      const user = isOwned(table) ? accountOf(this.#owner).name : this.#user
      rows.feed = new TableFeed(this.#context, rows.shape, routes, user)
    }
    const logged = this.#context.replication.logged(tables.definitions, table)
    if (logged !== null && !this.copied?.has(id))
      rows.log = new TableLog(this.#context, rows.shape, rows.keyspace, logged)
    this.#rows.set(id, rows)
    return rows
  }

  /** Q10: values that were computed from a table are valid only while nothing in it has changed. */
  checkUnchanged({ table, version }: ReadBasis, { found }: WriteInputs): void {
    const { shape, keyspace } = this.open(table, version)
    const { rows, tables } = this.#context
    if (found?.changes === tables.changesOf(table)) return
    // The changes may belong to other owners.
    if (isOwned(shape.table) && found !== null) {
      const { from, to } = keyspace.changes(found.seq)
      if (rows.range(from, to, 1, 1).length === 0 && floorOf(rows.get(keyspace.metadataKey)) <= found.seq)
        return
    }
    throw new CommandAborted(SEARCH_AGAIN)
  }

  /** The target rows of a statement, in key order. */
  find(target: CompiledTarget, { keys, found }: WriteInputs, frame: EvalFrame): readonly ReturnedRow[] {
    const rows = this.open(target.table, target.version)
    // Each of the many statements in a transaction may match many rows.
    this.#context.work.legacy?.rows(keys.length)
    const { meter } = rows
    meter.charge(COST.foundRow * keys.length)
    meter.hold(OBJECT_BYTES * keys.length)
    rows.needSome(keys)
    if (this.#context.snapshot) for (const key of keys) rows.observe(key)
    const row = new StoredRow(meter)
    const matches = (key: ByteString, bytes: Buffer): boolean => {
      if (target.condition === null) return target.accepts?.(bytes) ?? true
      const held = meter.heldBytes
      const result = target.condition(row.set(rows.shape.table, rows.keyspace.row(key), bytes), frame)
      meter.release(meter.heldBytes - held)
      return result === true
    }
    const isTarget = (key: ByteString, bytes: Buffer): boolean =>
      found === null ? matches(key, bytes) : seqOf(bytes) <= found.seq
    const targets = take(rows, keys, isTarget)
    const changed = found === null ? [] : this.#changedSince(rows, found)
    if (changed.length === 0) return targets
    meter.charge(COST.foundRow * changed.length)
    rows.needSome(changed)
    return [...targets, ...take(rows, changed, matches)].sort((a, b) => (a.key < b.key ? -1 : 1))
  }

  /** The keys of the rows written since the search, including by this write plan. */
  #changedSince(
    { shape, keyspace, earlierChanges }: TableRows,
    { seq, changes }: SearchSnapshot,
  ): readonly ByteString[] {
    const { rows, tables, replicated } = this.#context
    const { id } = shape.table
    // Each change has left at most one change log entry.
    const all = tables.changesOf(id) - changes
    if (all === 0) return []
    const own = tables.changesOf(id) - earlierChanges
    const most = limits.sqlChangesSince + own
    // In a table with owners the counter covers all of them, so only this owner's change log can decide.
    if (all > most && !isOwned(shape.table)) throw new CommandAborted(SEARCH_AGAIN)
    const { from, to } = keyspace.changes(seq)
    if (replicated?.merges.hidesChanges({ from, to }, seq)) throw new CommandAborted(SEARCH_AGAIN)
    const changed = rows.range(from, to, Math.min(all, most + 1), Number.POSITIVE_INFINITY)
    if (changed.length > most) throw new CommandAborted(SEARCH_AGAIN)
    return changed
      .map(({ value }) => readChange(value))
      .filter(({ isDeletion }) => !isDeletion)
      .map(({ key }) => key)
  }
}

/** The owner was resolved before the plan was proposed. Nothing may be written for a user who was dropped since. */
function checkOwner({ rows }: WriteContext, owner: string): void {
  const { name, incarnation } = accountOf(owner)
  const account = rows.get(accountKey(name))
  // Rows may be written for a user who does not exist yet.
  if (account === null ? incarnation === 0 : isActiveIncarnation(account, incarnation)) return
  throw new SqlFailure('INVALID_USER', [name, 'was dropped'])
}

function take(
  rows: TableRows,
  keys: readonly ByteString[],
  isTarget: (key: ByteString, bytes: Buffer) => boolean,
): ReturnedRow[] {
  const targets: ReturnedRow[] = []
  for (const key of keys) {
    const bytes = rows.get(key)
    if (bytes !== null && isTarget(key, bytes)) targets.push({ key, bytes })
  }
  return targets
}
