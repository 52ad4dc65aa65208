/**
 * Foreign key enforcement at the end of a query write (P12, F8). One local run does all of it, unless an action can
 * fire a trigger. Then the gateway takes the actions one by one, and runs each through the statement's writer.
 */

import { StatementFailure } from '../../../api/command-error.ts'
import {
  type DueAction,
  isRestricted,
  type KeyConstraints,
} from '../../../engine/write-plans/key-constraints.ts'
import type { WritePlanTables } from '../../../engine/write-plans/targets.ts'
import type { RowOperation } from '../../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { RowWriter } from '../../../sql/executor/operators/row-writer.ts'
import type { Pauses, Waiter } from '../../../sql/expression/suspension.ts'
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import { withoutValues } from '../../privileges/hidden-values.ts'
import { thrownError } from '../../runtime/outcome.ts'
import type { RunControl } from '../../runtime/run-control.ts'
import { keyBatches } from '../in-place-batches.ts'
import { cascadesToTriggers, type TransactionWriter, type UncheckedChanges } from '../transaction-writer.ts'

export function* enforceKeys(
  store: TransactionWriter,
  writer: RowWriter,
  waiter: Waiter,
  { statement: { triggers } }: RunControl,
): Pauses {
  const { unchecked } = store
  const [first] = unchecked
  if (first === undefined) return
  if (unchecked.length === 1) {
    // O16: these batches can only need checks. The last one takes the general path.
    const { table } = first.write
    const batches = keyBatches(store.definitions, table, first.changes).slice(0, -1)
    for (const changes of batches) {
      yield* store.run((tables, { context }) => {
        tables.open(table.id, table.version).onChange?.(changes)
        tables.keys?.endStatement(context)
      })
      first.changes.splice(0, changes.length)
    }
  }
  // The last attempt has locked every table that it acts on, so it sees a trigger that was created meanwhile.
  const isEnforced = yield* store.run((tables, { context }) => {
    if (unchecked.some(({ write }) => cascadesToTriggers(tables.definitions, write))) return false
    for (const { write, changes } of unchecked)
      tables.open(write.table.id, write.table.version).onChange?.(changes)
    tables.keys?.endStatement(context)
    return true
  })
  // In PostgreSQL an action is itself a trigger, which pg_trigger_depth() counts. AFTER triggers fire outside it.
  const depth = triggers.depth++
  try {
    if (!isEnforced) yield* new KeyActions(store, writer, waiter).run()
  } finally {
    triggers.depth = depth
  }
  unchecked.length = 0
}

class KeyActions {
  readonly #store: TransactionWriter
  readonly #writer: RowWriter
  readonly #waiter: Waiter
  readonly #isAdministrator: boolean

  constructor(store: TransactionWriter, writer: RowWriter, waiter: Waiter) {
    this.#store = store
    this.#writer = writer
    this.#waiter = waiter
    this.#isAdministrator = store.unchecked.some(({ write }) => isRestricted(write.table))
  }

  *run(): Pauses {
    const store = this.#store
    // Each action adds its own changes to the list.
    for (const changed of store.unchecked) yield* this.#actOn(changed, 0)
    for (const changed of store.unchecked) {
      if (!this.#waiter.slice.shouldContinue()) yield 'again'
      yield* store.run((tables) => this.#keysOf(tables, changed)?.endActions())
    }
  }

  /** Takes the actions from step `first` on. There can be thousands, so only the halves of `changes` may recurse. */
  *#actOn(changed: UncheckedChanges, first: number): Pauses {
    const store = this.#store
    const { write, changes } = changed
    for (let step = first; ; ) {
      if (!this.#waiter.slice.shouldContinue()) yield 'again'
      let action: DueAction | null
      try {
        action = yield* store.run((tables) => this.#keysOf(tables, changed)?.nextAction(step) ?? null)
      } catch (thrown) {
        const half = changes.length >> 1
        if (half === 0 || !(thrown instanceof StatementFailure && store.isTooLarge(thrown.error)))
          throw thrown
        yield* this.#actOn({ write, changes: changes.slice(0, half) }, step)
        return yield* this.#actOn({ write, changes: changes.slice(half) }, step)
      }
      if (action === null) return
      step = action.step + 1
      yield* this.#write(action)
    }
  }

  #keysOf(tables: WritePlanTables, { write: { table }, changes }: UncheckedChanges): KeyConstraints | null {
    const rows = tables.open(table.id, table.version)
    tables.keys?.beginActions(this.#isAdministrator)
    rows.onChange?.(changes)
    return tables.keys
  }

  *#write({ table, assignments, children }: DueAction): Pauses {
    const store = this.#store
    const writer = this.#writer
    const cells = (assignments ?? []).map(({ column, value }, index) => ({ column, index: value && index }))
    const write: RowOperation = {
      verb: assignments ? 'update' : 'delete',
      table,
      forms: [cells],
      conflict: null,
    }
    const rows = children.map((child) => ({ ...child, cells }))
    store.beginAction()
    try {
      const isOneByOne = yield* writer.beginWrite(write, this.#waiter)
      for (const part of isOneByOne ? rows.map((row) => [row]) : [rows]) yield* writer.change(write, part)
      yield* writer.endWrite(write)
    } catch (thrown) {
      throw this.#withoutHiddenValues(table, thrown)
    }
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
