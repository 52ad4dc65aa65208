/**
 * Foreign key enforcement at the end of a query write (P12, F8). One local run does all of it, unless an action can
 * fire a trigger, or there is too much to do (L2). Then the gateway takes the actions one by one, and runs each through
 * the statement's writer, a page of children at a time.
 */

import { StatementFailure } from '../../../api/command-error.ts'
import {
  type DueAction,
  isRestricted,
  type KeyConstraints,
  type KeyProgress,
} from '../../../engine/write-plans/key-constraints.ts'
import { linksOf } from '../../../engine/write-plans/key-link.ts'
import { type KeyCursor, mayLeaveChildren, stepOf } from '../../../engine/write-plans/key-steps.ts'
import type { RowOperation } from '../../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { RowWriter } from '../../../sql/executor/operators/row-writer.ts'
import type { Pauses, Waiter } from '../../../sql/expression/suspension.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { parentOf } from '../../../sql/schema/partitions.ts'
import { withoutValues } from '../../privileges/hidden-values.ts'
import { thrownError } from '../../runtime/outcome.ts'
import type { RunControl } from '../../runtime/run-control.ts'
import { isTooMuchForRun, rowsPerRun, withinRunCost } from '../../transaction/batcher.ts'
import { withoutStatementTriggers } from '../partition-writer.ts'
import { noteChanges, type PendingChanges, type StoredChange } from '../pending-changes.ts'
import type { PlanWork } from '../statement-runs.ts'
import { cascadesToTriggers, type TransactionWriter } from '../writer.ts'

const ALL_STEPS = Number.POSITIVE_INFINITY

interface ActionWriter extends RowWriter {
  /** Fires the AFTER triggers whose names place them before the actions. */
  fireBeforeActions(): Pauses
}

export function* enforceKeys(
  store: TransactionWriter,
  writer: ActionWriter,
  waiter: Waiter,
  { statement: { triggers } }: RunControl,
): Pauses {
  const { unchecked, runs } = store
  if (unchecked.length === 0) return
  yield* writer.fireBeforeActions()
  if (!(yield* enforceAtOnce(store))) {
    // In PostgreSQL an action is itself a trigger, which pg_trigger_depth() counts. AFTER triggers fire outside it.
    const depth = triggers.depth++
    try {
      yield* new KeyActions(store, writer, waiter).run()
    } finally {
      triggers.depth = depth
    }
  }
  for (const pending of unchecked.splice(0)) runs.changes.free(pending)
}

/** Returns false if it has left the work to KeyActions. */
function* enforceAtOnce(store: TransactionWriter): Pauses<boolean> {
  const { unchecked, runs } = store
  if (unchecked.some(({ chunks }) => chunks.length > 1 || chunks[0]?.changes === null)) return false
  const lists = unchecked.map(({ chunks }) => chunks[0]?.changes ?? [])
  const count = lists.reduce((sum, { length }) => sum + length, 0)
  if (count > rowsPerRun()) return false
  // The last attempt has locked every table that it acts on, so it sees a trigger that was created meanwhile.
  const enforce: PlanWork<boolean> = (tables, { context }) => {
    if (unchecked.some(({ write }) => cascadesToTriggers(tables.definitions, write))) return false
    for (const [at, { write }] of unchecked.entries())
      noteChanges(tables.open(write.table.id, write.table.version), lists[at] ?? [])
    tables.keys?.endStatement(context)
    return true
  }
  try {
    return yield* runs.run((tables, frame, local) =>
      withinRunCost(tables.meter, count, () => enforce(tables, frame, local)),
    )
  } catch (thrown) {
    if (thrown instanceof StatementFailure && isTooMuchForRun(thrown.error)) return false
    throw thrown
  }
}

/** The write of an action. It stays open while the same step finds more children. */
interface OpenAction {
  readonly write: RowOperation
  readonly isOneByOne: boolean
}

class KeyActions {
  readonly #store: TransactionWriter
  readonly #writer: ActionWriter
  readonly #waiter: Waiter
  readonly #isAdministrator: boolean
  #open: OpenAction | null = null

  constructor(store: TransactionWriter, writer: ActionWriter, waiter: Waiter) {
    this.#store = store
    this.#writer = writer
    this.#waiter = waiter
    this.#isAdministrator = store.unchecked.some(({ write }) => isRestricted(write.table))
  }

  *run(): Pauses {
    const { unchecked, runs } = this.#store
    const unverified: PendingChanges[] = []
    // Each action adds its own changes to the list.
    for (let pending = unchecked.shift(); pending !== undefined; pending = unchecked.shift()) {
      for (const [first, last] of this.#stepsOf(pending)) {
        for (const chunk of pending.chunks)
          yield* this.#actOn(pending.write, yield* runs.changes.read(chunk), first, last)
        yield* this.#endAction()
      }
      yield* this.#writer.fireBeforeActions()
      if (this.#needsChecks(pending.write)) unverified.push(pending)
      else runs.changes.free(pending)
    }
    for (const pending of unverified) {
      for (const chunk of pending.chunks) {
        const changes = yield* runs.changes.read(chunk)
        for (let cursor: KeyCursor | undefined = this.#cursorAt(0); cursor !== undefined;) {
          const from: KeyCursor = cursor
          cursor = (yield* this.#step(pending.write, changes, (keys) => keys.endActions(from)))?.next
        }
      }
      runs.changes.free(pending)
    }
  }

  #cursorAt(step: number): KeyCursor {
    return { step, ranges: null, pageSize: rowsPerRun() }
  }

  /** The changes of a write are one set, so each step must take all its chunks before the next begins. */
  #stepsOf({ write, chunks }: PendingChanges): readonly (readonly [first: number, last: number])[] {
    if (chunks.length === 1) return [[0, ALL_STEPS]]
    if (write.verb === 'insert' && !write.conflict?.update) return []
    return this.#linksTo(write)
      .map((link) => stepOf(link, write.verb === 'delete'))
      .map((step) => [step, step])
  }

  #linksTo({ table }: RowOperation): ReturnType<typeof linksOf>['incoming'] {
    const { definitions } = this.#store
    return linksOf(definitions, definitions.tableById(table.id) ?? table, true).incoming
  }

  #needsChecks(write: RowOperation): boolean {
    if (write.verb !== 'delete') return true
    return this.#linksTo(write).some((link) => mayLeaveChildren(link, link.key.onDelete))
  }

  /** Takes the steps from `first` to `last`. */
  *#actOn(write: RowOperation, changes: readonly StoredChange[], first: number, last: number): Pauses {
    for (let cursor = this.#cursorAt(first); cursor.step <= last;) {
      const from = cursor
      const progress = yield* this.#step(write, changes, (keys) => keys.nextAction(from, last))
      if (progress === null) return
      const { action, next } = progress
      const mayContinue = next.ranges !== null || last !== ALL_STEPS
      if (action !== null) yield* this.#write(action, mayContinue)
      if (!mayContinue) yield* this.#endAction()
      cursor = next
    }
  }

  *#step(
    { table }: RowOperation,
    changes: readonly StoredChange[],
    take: (keys: KeyConstraints) => KeyProgress | null,
  ): Pauses<KeyProgress | null> {
    const { runs } = this.#store
    if (!this.#waiter.slice.shouldContinue()) yield 'again'
    return yield* runs.run((tables) => {
      const rows = tables.open(table.id, table.version)
      tables.keys?.beginActions(this.#isAdministrator)
      noteChanges(rows, changes)
      return tables.keys && take(tables.keys)
    })
  }

  *#write({ table, key, assignments, children }: DueAction, mayContinue: boolean): Pauses {
    const store = this.#store
    const writer = this.#writer
    store.isLarge ||= mayContinue
    try {
      if (this.#open === null) {
        const cells = (assignments ?? []).map(({ column, value }, index) => ({
          column,
          index: value && index,
        }))
        const parent = key.inheritedFrom === undefined ? null : parentOf(store.definitions, table)
        const write: RowOperation = {
          verb: assignments ? 'update' : 'delete',
          ...(parent === null ? { table } : { table: withoutStatementTriggers(table), parent }),
          forms: [cells],
          conflict: null,
        }
        store.beginAction()
        this.#open = { write, isOneByOne: yield* writer.beginWrite(write, this.#waiter) }
      }
      const { write, isOneByOne } = this.#open
      const [cells = []] = write.forms
      for (let at = 0; at < children.length;) {
        const count = isOneByOne ? 1 : store.isLarge ? store.batchRows : children.length
        const rows = children.slice(at, at + count).map((child) => ({ ...child, cells }))
        yield* writer.change(write, rows)
        at += count
        if (store.isLarge && (!isOneByOne || at === children.length)) yield* store.endBatch()
      }
    } catch (thrown) {
      throw this.#withoutHiddenValues(table, thrown)
    }
  }

  *#endAction(): Pauses {
    if (this.#open === null) return
    const { write } = this.#open
    this.#open = null
    try {
      yield* this.#writer.endWrite(write)
    } catch (thrown) {
      throw this.#withoutHiddenValues(write.table, thrown)
    }
    this.#store.endAction(write)
    yield* this.#store.runs.makeRoom()
  }

  #withoutHiddenValues(table: TableDefinition, thrown: unknown): unknown {
    const error = thrownError(thrown)
    if (error?.kind !== 'sql') return thrown
    const { state } = error.failure.form
    // Q12: the writer may not be allowed to read this table. An error with a report comes from a trigger.
    const showsRow = error.report === undefined && /^2[23]/.test(state)
    if (showsRow && isRestricted(table) && !this.#isAdministrator)
      return new StatementFailure(new SqlFailure('HIDDEN_CASCADE'))
    // F29: a data error does not name its table, so only the action knows whose values it shows.
    const showsValues = state.startsWith('22') && !this.#store.mayReadAllRows(table)
    return showsValues ? new StatementFailure(withoutValues(error.failure)) : thrown
  }
}
