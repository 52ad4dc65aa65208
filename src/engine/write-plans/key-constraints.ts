/**
 * Enforcement of the constraints that are due after a statement: foreign keys (P12), deferrable unique ones (F14), and
 * exclusion constraints (F36).
 *
 * Row changes are noted as they happen. At the end of a statement, the keys that parents have lost are processed in a
 * queue, to which the cascades add their own. Then the new unique values and references are checked.
 *
 * A child locks its parent's key FOR KEY SHARE, which conflicts with deleting or changing it. A parent locks each child
 * that it acts on or fails for, and so waits for a transaction that is deleting that child.
 */

import type { ByteString } from '../../lib/bytes.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { ForeignKeyDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint, KeyAction } from '../../sql/schema/definition-parts.ts'
import { checkReplicaIdentity } from '../../sql/schema/publications.ts'
import { isIdentical } from '../../sql/types/compare.ts'
import { postgresCast } from '../../sql/types/postgres/cast-value.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import { objectLock, rowLock } from '../locks/lock-request.ts'
import { OBJECT_BYTES, type WriteBudget } from './budget.ts'
import { type CascadeOrigin, isOverflow, mostFrequent, rowCascadeTooLarge } from './cascade-limits.ts'
import { checkRow } from './constraints.ts'
import { DeferrableKeys } from './deferrable-keys.ts'
import { ExclusionChecks } from './exclusion-checks.ts'
import { type KeyLink, linksOf } from './key-link.ts'
import { type ChildPage, KeyLookups, type ReferencingRow } from './key-lookups.ts'
import { type KeyCursor, mayLeaveChildren, stepOf } from './key-steps.ts'
import { isSame, NewRow } from './new-row.ts'
import type { KeyedChange, ReturnedRow, RowChange } from './returned-rows.ts'
import type { TableRows } from './table-rows.ts'
import type { WriteContext } from './write-context.ts'

/** A parent row that was deleted, or whose referenced columns have changed. */
interface LostKey {
  readonly stored: ReturnedRow
  readonly before: Tuple
  readonly after: Tuple | null
}

/** What one change of a table has taken from the keys that reference it. */
interface Losses {
  readonly links: readonly KeyLink[]
  /** By the id of the referenced index. */
  readonly byIndex: Map<number, LostKey[]>
  /** The first action of the cascade that has made the change; null if the statement itself has. */
  readonly origin: CascadeOrigin | null
}

interface ActionAssignment {
  readonly column: number
  /** Null means the column's default. */
  readonly value: (() => Value) | null
}

/** F8: an action that the gateway runs itself. */
export interface DueAction {
  readonly table: TableDefinition
  readonly key: ForeignKeyDefinition
  /** Null if the children are deleted. */
  readonly assignments: readonly ActionAssignment[] | null
  /** Their storage keys, and a value for each assignment. They are locked. */
  readonly children: readonly { readonly key: ByteString; readonly values: readonly Value[] }[]
}

export interface KeyProgress {
  /** Null if a check has yet to read more. */
  readonly action: DueAction | null
  readonly next: KeyCursor
}

type KeyFilter = (key: DeferrableConstraint) => boolean

/** Meter charges: for resolving a link, whether or not it is cached, and for considering it for a change. */
const RESOLVE_COST = 5_000
const LINK_COST = 200
const ASSIGNMENT = { timeZone: 'UTC', isExplicit: false }

export class KeyConstraints {
  readonly #context: WriteContext
  readonly #owner: string
  readonly #budget: WriteBudget
  readonly #open: (table: TableDefinition) => TableRows
  readonly #lookups: KeyLookups
  readonly #unique: DeferrableKeys
  readonly #exclusions: ExclusionChecks
  readonly #resolved = new Set<TableDefinition>()
  #queue: Losses[] = []
  /** The primary keys of the rows whose parents have yet to be checked. */
  #unchecked = new Map<KeyLink, Set<ByteString>>()
  /** The lost keys that wait for a deferred check. */
  #deferred: Map<KeyLink, LostKey[]> | null = null
  #isCascading = false
  /** That of the running action. */
  #origin: CascadeOrigin | null = null
  #notedRows = 0
  /** L2: set while a step reads its children in pages. */
  #page: ChildPage | null = null
  /** A statement has changed a table that only administrators may use. */
  #isAdministrator = false

  constructor(
    context: WriteContext,
    owner: string,
    budget: WriteBudget,
    open: (table: TableDefinition) => TableRows,
  ) {
    this.#context = context
    this.#owner = owner
    this.#budget = budget
    this.#open = open
    this.#lookups = new KeyLookups(context, owner)
    this.#unique = new DeferrableKeys(context)
    this.#exclusions = new ExclusionChecks(context, (key) => this.#isDeferred(key))
  }

  note(rows: TableRows, changes: readonly KeyedChange[]): void {
    const {
      shape: { table },
      keyspace,
    } = rows
    const { meter, tables, replicated } = this.#context
    const { outgoing, incoming, referenced } = linksOf(tables.definitions, table, replicated === null)
    if (!this.#resolved.has(table)) meter.charge(RESOLVE_COST * (outgoing.length + incoming.length))
    this.#resolved.add(table)
    this.#notedRows += changes.length
    this.#isAdministrator ||= !this.#isCascading && isRestricted(table)
    meter.hold(OBJECT_BYTES * changes.length)
    if (changes.length === 0 && this.#context.engineLevel >= RELEASE_19_LEVEL) return
    const befores = changes.map(
      ({ before }) => before && new StoredRow(meter).set(table, keyspace.row(before.key), before.bytes),
    )
    this.#unique.note(rows, changes, befores)
    this.#exclusions.note(rows, changes, befores)
    for (const link of outgoing) this.#noteReferences(link, changes, befores)
    if (incoming.length === 0 || befores.every((before) => before === null)) return
    // The changes of one statement form a set, even if it makes them row by row.
    const last = this.#queue.at(-1)
    const losses =
      last?.links === incoming && !this.#isCascading
        ? last
        : { links: incoming, byIndex: new Map(), origin: this.#origin }
    if (losses !== last) this.#queue.push(losses)
    meter.charge(LINK_COST * incoming.length)
    for (const [index, columns] of referenced) {
      const lost: LostKey[] = losses.byIndex.get(index) ?? []
      losses.byIndex.set(index, lost)
      for (const [at, { before: stored, after }] of changes.entries()) {
        const before = befores[at]
        if (stored && before && (after === null || !this.#keepsKey(before, after, columns)))
          lost.push({ stored, before, after })
      }
    }
  }

  #noteReferences(link: KeyLink, changes: readonly KeyedChange[], befores: readonly (Tuple | null)[]): void {
    const { meter } = this.#context
    const keys = this.#unchecked.get(link) ?? new Set()
    this.#unchecked.set(link, keys)
    meter.charge(LINK_COST * changes.length)
    const entered = changes.filter(({ before, after, key }, at) => {
      const wasUnchecked = before !== null && keys.delete(before.key)
      if (after === null) return false
      if (before === null || wasUnchecked) return true
      // A row that moves could escape a validation scan, and is a new row to the commit. It could also escape
      // the check of an enclosing statement.
      if (
        before.key !== key &&
        (link.key.state !== 'not valid' || this.#context.mayAwaitCheck?.(link.table, before))
      )
        return true
      return !this.#isSame(link.view(befores[at] as Tuple), link.view(after), link.key.columns)
    })
    meter.hold(OBJECT_BYTES * entered.length)
    for (const { key } of entered) keys.add(key)
  }

  /** As in PostgreSQL, an equal value of another form, such as 2.10 for 2.1, is a new key to the actions. */
  #keepsKey(before: Tuple, after: Tuple, columns: readonly number[]): boolean {
    if (!this.#isSame(before, after, columns)) return false
    if (this.#context.engineLevel < RELEASE_19_LEVEL) return true
    return columns.every((id) => typeof after.at(id) !== 'object' || isIdentical(before.at(id), after.at(id)))
  }

  #isSame(before: Tuple, after: Tuple, columns: readonly number[]): boolean {
    return isSame(
      before,
      after,
      columns.map((column) => ({ column, value: null })),
      this.#context.meter,
    )
  }

  /** Runs the actions, and the checks that are not deferred. Throws SqlFailure. */
  endStatement(statement: StatementContext): void {
    const budget = this.#budget
    const isOneRow = budget.rowLimit === 'sqlCommitRows' && this.#notedRows === 1 && budget.rows <= 1
    this.#isCascading = true
    this.#drain((link, lost, origin) => {
      for (const [action, part] of byAction(link, lost)) {
        if (!this.#act(link, action, part)) continue
        this.#origin = origin ?? { link, isDeleted: part[0]?.after === null }
        try {
          this.#concealing(link.table, () => this.#cascade(link, action, part, statement))
        } catch (thrown) {
          const failure = budget.blameSize(thrown)
          throw isOneRow && isOverflow(failure) ? rowCascadeTooLarge(this.#origin) : failure
        }
      }
    })
    this.#origin = null
    this.#isCascading = false
    this.#checkUnique((key) => !this.#isDeferred(key))
    this.#checkReferences(({ key }) => !this.#isDeferred(key))
  }

  /** F8: must precede note() if the gateway runs the actions, since the changes may be those of an action. */
  beginActions(isAdministrator: boolean): void {
    this.#isCascading = true
    this.#isAdministrator = isAdministrator
  }

  /**
   * Runs the checks of one noted change from `from` on, up to the next action or the end of step `last`. Returns null
   * if nothing is left to do. Throws SqlFailure.
   */
  nextAction(from: KeyCursor, last: number): KeyProgress | null {
    return this.#takeSteps(from, last, (link, action, lost) => {
      let due: DueAction | null = null
      if (this.#act(link, action, lost))
        this.#concealing(link.table, () => {
          due = this.#dueAction(link, action, lost)
        })
      return due
    })
  }

  /** After the last action: fails if a trigger has skipped or undone one, or a row lacks its parent. */
  endActions(from: KeyCursor): KeyProgress | null {
    this.#checkUnique((key) => !this.#isDeferred(key))
    const progress = this.#takeSteps(from, Number.POSITIVE_INFINITY, (link, action, lost) => {
      if (mayLeaveChildren(link, action) && !this.#isDeferred(link.key)) this.#restrict(link, lost, true)
      return null
    })
    if (progress === null) this.#checkReferences(({ key }) => !this.#isDeferred(key))
    return progress
  }

  /** Stops after a step that has an action, or more children than one page. */
  #takeSteps(
    from: KeyCursor,
    last: number,
    take: (link: KeyLink, action: KeyAction, lost: readonly LostKey[]) => DueAction | null,
  ): KeyProgress | null {
    const { pageSize } = from
    let progress: KeyProgress | null = null
    this.#drain((link, lost) => {
      if (progress !== null || stepOf(link, false) < from.step || stepOf(link, true) > last) return
      const referenced = lost.filter(({ before }) => !valuesOf(link, before).includes(null))
      for (const [i, [action, part]] of byAction(link, referenced).entries()) {
        const step = stepOf(link, i === 0)
        if (progress !== null || step < from.step || step > last || part.length === 0) continue
        const given = step === from.step ? from.ranges : null
        const page = { size: pageSize, ranges: given }
        this.#page = page
        const due = take(link, action, part)
        const ranges = page.ranges !== given && page.ranges?.length ? page.ranges : null
        if (due !== null || ranges !== null)
          progress = { action: due, next: { step: ranges === null ? step + 1 : step, ranges, pageSize } }
      }
    })
    return progress
  }

  /**
   * L2: whether the noted changes need nothing at the end of their statement, because they have lost no key and pass
   * their checks already. Whatever the statement does to their parents later is enforced from that side.
   */
  areSettled(): boolean {
    const isDue = (key: DeferrableConstraint): boolean => !this.#isDeferred(key)
    if (this.#queue.some(({ byIndex }) => [...byIndex.values()].some((lost) => lost.length > 0))) return false
    return this.#firstConflict(isDue) === null && this.#firstOrphan(({ key }) => isDue(key)) === null
  }

  #dueAction(link: KeyLink, action: KeyAction, lost: readonly LostKey[]): DueAction {
    const { after } = lost[0] as LostKey
    const isDelete = action === 'cascade' && after === null
    const rows = this.#open(link.table)
    // Statement triggers fire even if there are no children.
    rows.lockTable()
    const children = [...this.#affected(link, lost)].map(([key, position]) => {
      rows.lock(key, isDelete ? 'update' : 'no key update')
      const assignments = assignmentsOf(link, action, (lost[position] as LostKey).after)
      return { key: rows.keyspace.row(key), values: assignments.map(({ value }) => value?.() ?? null) }
    })
    return {
      table: link.table,
      key: link.key,
      assignments: isDelete ? null : assignmentsOf(link, action, after),
      children,
    }
  }

  /** Runs the deferred checks. Throws SqlFailure. */
  endCommand(): void {
    this.#checkUnique(() => true)
    for (const [link, lost] of this.#deferred ?? []) this.#restrict(link, lost, true)
    this.#checkReferences(() => true)
  }

  /**
   * Checks the noted changes against the keys that `isDue` selects, and runs no actions. They are the net changes of a
   * transaction. Its statements have enforced every key whose index is not ready, and every key that cannot be
   * deferred. The former are skipped for parents, and the latter if old rows may violate them. Throws SqlFailure.
   */
  verify(isDue: KeyFilter): void {
    this.#checkUnique(isDue)
    const isChecked = ({ key }: KeyLink): boolean =>
      isDue(key) && (key.timing !== 'immediate' || key.state !== 'not valid')
    this.#drain((link, lost) => {
      if (isChecked(link) && link.children !== null && !link.isPending) this.#restrict(link, lost, true)
    })
    this.#checkReferences(isChecked)
  }

  #firstConflict(isDue: KeyFilter): ReturnType<DeferrableKeys['check']> {
    return this.#unique.check(isDue) ?? this.#exclusions.check(isDue)
  }

  #checkUnique(isDue: KeyFilter): void {
    const violation = this.#firstConflict(isDue)
    if (violation === null) return
    this.#concealing(violation[0].table, () => {
      throw violation[1]
    })
  }

  #isDeferred(key: DeferrableConstraint): boolean {
    return this.#context.isDeferred?.(key) ?? key.timing === 'deferred'
  }

  #drain(handle: (link: KeyLink, lost: readonly LostKey[], origin: CascadeOrigin | null) => void): void {
    const { meter } = this.#context
    for (const { links, byIndex, origin } of this.#queue) {
      meter.charge(LINK_COST * links.length)
      for (const link of links) {
        const lost = byIndex.get(link.key.parentIndex) ?? []
        meter.charge(LINK_COST * lost.length)
        if (lost.length > 0) handle(link, lost, origin)
      }
    }
    this.#queue = []
  }

  /** Runs or defers a check. Returns true if the action changes the children instead, which is left to the caller. */
  #act(link: KeyLink, declared: KeyAction, lost: readonly LostKey[]): boolean {
    const action = this.#context.skipsActions ? 'no action' : declared
    if (lost.length === 0) return false
    if (link.isPending || action === 'restrict') this.#restrict(link, lost, false)
    else if (action !== 'no action') return true
    else if (this.#isDeferred(link.key)) {
      // The statement can wait for the index, but a commit cannot. The lock keeps the index from being dropped.
      this.#lockTable(link)
      if (link.children === null) throw link.notReadyFailure()
      this.#context.meter.hold(8 * lost.length)
      this.#deferred ??= new Map()
      const deferred: LostKey[] = this.#deferred.get(link) ?? []
      const keyspace = TableKeyspace.visibleTo(this.#owner, link.parent)
      for (const each of lost) {
        deferred.push(each)
        this.#context.noteLost?.(keyspace, each.stored)
      }
      this.#deferred.set(link, deferred)
    } else this.#restrict(link, lost, true)
    return false
  }

  /** Throws SqlFailure if a row references a lost key. With `allowsOthers`, another parent may have taken that key. */
  #restrict(link: KeyLink, lost: readonly LostKey[], allowsOthers: boolean): void {
    if (!this.#hasRows(link)) return
    const all = lost.map(({ before }) => valuesOf(link, before))
    const keys = allowsOthers ? this.#lookups.absent(link, all) : all
    const [first] = this.#children(link, keys, 0)
    if (first === undefined) return
    // An action of a key that may never exist must not run, and neither may the change leave an orphan.
    if (link.isPending) throw link.notReadyFailure()
    const [child, position] = first
    const keyspace = TableKeyspace.visibleTo(this.#owner, link.table)
    this.#context.locks.require(rowLock(keyspace.row(child), 'key share'))
    this.#concealing(link.parent, () => {
      throw link.referencedFailure(keys[position] as readonly Value[])
    })
  }

  /** The children that an action changes, each with the position of its parent in `lost`. */
  #affected(link: KeyLink, lost: readonly LostKey[]): ReadonlyMap<ByteString, number> {
    if (!this.#hasRows(link)) return new Map()
    const keys = lost.map(({ before }) => valuesOf(link, before))
    const most = limits[this.#budget.rowLimit]
    const found = this.#children(link, keys, most)
    if (found.size === 0) return found
    if (found.size > most && this.#page === null)
      throw this.#tooManyChildren(link, lost[mostFrequent(found.values())] as LostKey)
    if (this.#context.snapshot?.suits(link.table) === false)
      throw new SqlFailure('CONCURRENT_UPDATE', ['schema change'])
    return found
  }

  /** O17: `parent` has the most children so far, and may have too many by itself. */
  #tooManyChildren(link: KeyLink, parent: LostKey): SqlFailure {
    const { rowLimit } = this.#budget
    const most = limits[rowLimit]
    if (rowLimit === 'sqlChangedRows') return new SqlFailure('CASCADE_TOO_LARGE', [link.key.name, `${most}`])
    if (this.#children(link, [valuesOf(link, parent.before)], most).size > most)
      return rowCascadeTooLarge({ link, isDeleted: parent.after === null })
    return new SqlFailure('CASCADE_EXCEEDS_COMMIT', [link.key.name, `${most}`, `${link.table.oid}`])
  }

  #cascade(link: KeyLink, action: KeyAction, lost: readonly LostKey[], context: StatementContext): void {
    for (const { after } of lost) {
      const operation = action === 'cascade' && after === null ? 'delete' : 'update'
      checkReplicaIdentity(this.#context.tables.definitions, link.table, operation)
    }
    const found = this.#affected(link, lost)
    if (found.size === 0) return
    const rows = this.#open(link.table)
    rows.needSome([...found.keys()])
    const row = new StoredRow(rows.meter)
    const changes = [...found].map(([key, position]): RowChange => {
      const before = { key, bytes: rows.get(key) as Buffer }
      const parent = (lost[position] as LostKey).after
      if (action === 'cascade' && parent === null) return { before, after: null }
      row.set(link.table, rows.keyspace.row(key), before.bytes)
      const after = NewRow.updated(rows.shape, row, assignmentsOf(link, action, parent), row, {
        values: [],
        context,
      })
      checkRow(after, rows, context)
      return { before, after }
    })
    rows.change(changes)
    if (action !== 'set default') return
    // The default may be the very key that was lost.
    const referenced = new Set(found.values())
    this.#restrict(
      link,
      lost.filter((_key, position) => referenced.has(position)),
      true,
    )
  }

  #lockTable({ table }: KeyLink): void {
    const { locks } = this.#context
    if (locks.isChecking) locks.require(objectLock(table.oid ?? 0, 'shared'))
  }

  #hasRows({ table }: KeyLink): boolean {
    return this.#context.tables.rowsOf(table.id) > 0
  }

  #children(
    link: KeyLink,
    keys: readonly (readonly Value[])[],
    most: number,
  ): ReadonlyMap<ByteString, number> {
    if (keys.length === 0) return new Map()
    this.#lockTable(link)
    if (link.children === null) return this.#lookups.scan(link, keys, this.#open(link.table))
    return this.#page === null
      ? this.#lookups.children(link, keys, most)
      : this.#lookups.pageOfChildren(link, keys, this.#page)
  }

  #checkReferences(isDue: (link: KeyLink) => boolean): void {
    const orphan = this.#firstOrphan(isDue)
    if (orphan === null) return
    this.#concealing(orphan.link.table, () => {
      throw orphan.link.orphanFailure(orphan.row)
    })
  }

  /** A row is checked as it is now, because an action or a later statement may have changed it again. */
  #firstOrphan(isDue: (link: KeyLink) => boolean): ReferencingRow | null {
    if (this.#unchecked.size === 0) return null
    const { meter } = this.#context
    const referencing: ReferencingRow[] = []
    meter.charge(LINK_COST * this.#unchecked.size)
    // Each deletion would make the Map reallocate its table.
    const unchecked = this.#unchecked
    this.#unchecked = new Map()
    for (const [link, keys] of unchecked) {
      if (!isDue(link)) {
        this.#unchecked.set(link, keys)
        continue
      }
      const rows = this.#open(link.table)
      meter.hold(2 * OBJECT_BYTES * keys.size)
      for (const key of keys) {
        const bytes = rows.get(key)
        // A nested statement or an action at the gateway may have deleted it.
        if (bytes === null) continue
        const row = new StoredRow(meter).set(link.table, rows.keyspace.row(key), bytes)
        referencing.push({ link, row })
      }
    }
    return this.#lookups.firstOrphan(referencing, true)
  }

  /** Q12: an action may reach a table that the writer may not read. Errors must not show its rows. */
  #concealing(table: TableDefinition, work: () => void): void {
    try {
      work()
    } catch (error) {
      const showsRow = error instanceof SqlFailure && error.form.isStatementLevel !== true
      if (!showsRow) throw error
      if (isRestricted(table) && !this.#isAdministrator) throw new SqlFailure('HIDDEN_CASCADE')
      // F29: a data error does not name its table, which the gateway needs to apply grants and policies.
      const { state, number } = error.form
      if (!state.startsWith('22') || !this.#context.tables.definitions.hasPrivileges) throw error
      throw new SqlFailure('CASCADE_DATA_ERROR', [`${table.oid}`, `${number}`, ...error.values])
    }
  }
}

/** Whoever may write to a shared table may read all others, except these. */
export function isRestricted({ kind, options }: TableDefinition): boolean {
  return kind === 'shared' && options.accessLevel === 'dba'
}

function byAction({ key }: KeyLink, lost: readonly LostKey[]): readonly [KeyAction, readonly LostKey[]][] {
  return [
    [key.onDelete, lost.filter(({ after }) => after === null)],
    [key.onUpdate, lost.filter(({ after }) => after !== null)],
  ]
}

function valuesOf({ key }: KeyLink, parent: Tuple): readonly Value[] {
  return key.parentColumns.map((id) => parent.at(id))
}

/** `parent` is the new version of the referenced row, or null if it was deleted. */
function assignmentsOf(link: KeyLink, action: KeyAction, parent: Tuple | null): readonly ActionAssignment[] {
  const { key, columns, parentColumns } = link
  if (action !== 'cascade' || parent === null) {
    const assigned = (parent === null && key.deleteColumns) || key.columns
    return assigned.map((column) => ({ column, value: action === 'set null' ? () => null : null }))
  }
  return parentColumns.map(({ id, type }, at) => ({
    column: key.columns[at] as number,
    value: () => postgresCast(parent.at(id), type, columns[at]?.type as SqlType, ASSIGNMENT),
  }))
}
