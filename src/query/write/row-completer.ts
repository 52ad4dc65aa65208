/**
 * RowCompleter (F15): evaluates the gateway expressions of the rows that one statement writes to a table. A row is an
 * array indexed by column id. Replicas store the results as they are, so nodes need not agree on them.
 */

import { checkRow, checkViolation } from '../../engine/write-plans/constraints.ts'
import {
  type CheckShape,
  checkShapeOf,
  orderedChecks,
  shapeOf,
  type TableShape,
} from '../../engine/write-plans/table-shape.ts'
import { drawnTooLate } from '../../sql/binder/draw-order.ts'
import { bindStored } from '../../sql/binder/gateway-expression.ts'
import type { WrittenCell } from '../../sql/binder/write-operation.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { RowCheck } from '../../sql/executor/operators/row-writer.ts'
import { compile } from '../../sql/expression/compile.ts'
import type { Waiter } from '../../sql/expression/expression.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { RowCalls } from '../../sql/expression/suspension.ts'
import { mayUseTables } from '../../sql/plpgsql/table-use.ts'
import type {
  CheckDefinition,
  ColumnDefinition,
  Definitions,
  IndexDefinition,
  TableDefinition,
} from '../../sql/schema/definition.ts'
import type { StoredExpression } from '../../sql/schema/definition-parts.ts'
import { hiddenColumnsOf, isGateway, routinesUsedBy } from '../../sql/schema/gateway-expressions.ts'
import { ROOT_AUTHOR } from '../../sql/schema/objects.ts'
import type { Tuple, Value } from '../../sql/types/value.ts'
import type { TransactionCall } from '../call.ts'
import { cached } from '../runtime/cached.ts'
import { waiterOfAuthor } from './triggers/trigger-waiter.ts'

/** Makes rows without generated columns. In place of a gateway default, they have the values that it has drawn. */
export const proposalShape = cached((shape: TableShape): TableShape => {
  const defaults = [...shape.defaults]
  for (const { id, default: stored } of shape.columns) {
    if (!isGateway(stored)) continue
    const draws = stored.expression.args.map((arg) => compile(arg))
    defaults[id] = { evaluate: (row, frame) => draws.map((draw) => draw(row, frame)), values: [] }
  }
  return { ...shape, defaults, generated: [] }
})

export function rowTuple(values: readonly Value[]): Tuple {
  return { at: (column) => values[column] ?? null }
}

export class RowCompleter {
  /** Assigns a whole row. */
  readonly cells: readonly WrittenCell[]
  /** F7: one of its routines must see the earlier rows of the statement. */
  readonly mayUseTables: boolean
  readonly #call: TransactionCall
  readonly #waiter: Waiter
  readonly #authorWaiters = new Map<number, Waiter>()
  readonly #definitions: Definitions
  /** It has no checks. */
  readonly #shape: TableShape
  readonly #generated: readonly ColumnDefinition[]
  readonly #checks: readonly CheckDefinition[]
  readonly #indexes: readonly {
    readonly index: IndexDefinition
    readonly hidden: readonly ColumnDefinition[]
  }[]

  /** Frozen expressions are evaluated too, since those in `due` may rely on them. Throws SqlFailure. */
  constructor(
    call: TransactionCall,
    waiter: Waiter,
    table: TableDefinition,
    due: ReadonlySet<StoredExpression>,
  ) {
    const definitions = call.transaction.schema.newest
    const isDue = (stored?: StoredExpression): boolean =>
      stored !== undefined && (!stored.gateway || due.has(stored))
    for (const stored of due) checkAuthors(table, stored, definitions)
    this.#call = call
    this.#waiter = waiter
    this.#definitions = definitions
    this.#shape = { ...shapeOf(table), checks: [] }
    this.#generated = this.#shape.columns.filter(({ generated }) => isDue(generated))
    this.#checks = orderedChecks(table).filter(({ condition }) => isDue(condition))
    this.#indexes = table.indexes
      .map((index) => ({ index, hidden: hiddenColumnsOf(table, index) }))
      .filter(({ hidden }) => isDue(hidden[0]?.generated))
    this.cells = this.#shape.stored.map(({ id }) => ({ column: id, index: id }))
    this.mayUseTables = mayUseTables(
      definitions,
      [...due].flatMap((stored) => routinesUsedBy(stored, definitions)),
    )
  }

  /** `proposed` must have been made with proposalShape(). */
  *withDefaults(proposed: Tuple, isDefault: (column: number) => boolean): Pauses<Value[]> {
    const values = new Array<Value>(this.#shape.size).fill(null)
    for (const column of this.#shape.stored) {
      const { id, default: stored } = column
      values[id] = proposed.at(id)
      if (!isGateway(stored) || !isDefault(id)) continue
      const seen = this.#seenAfter(stored)
      values[id] = yield* this.#evaluate(stored, rowTuple(values[id] as Value[]))
      if (this.#seenAfter(stored) !== seen) throw drawnTooLate(column)
    }
    return values
  }

  /** P6: the session's values of the sequences that the columns after this default have already used. */
  #seenAfter(stored: StoredExpression): string {
    const { control, session } = this.#call
    const used = control.statement.usedAfterDefault?.get(stored)
    if (used === undefined) return ''
    return [...session.sequenceValues].filter(([oid]) => used.has(oid) || used.has(0)).join()
  }

  /** As in PostgreSQL, a row that violates a constraint never reaches the expressions of an index. */
  *complete(values: Value[], checkPolicies?: RowCheck): Pauses {
    const shape = this.#shape
    const row = rowTuple(values)
    const isPostgres = this.#call.environment.dialect === 'postgres'
    for (const { id, generated } of this.#generated)
      values[id] = yield* this.#evaluate(generated as StoredExpression, row)
    if (checkPolicies !== undefined) yield* checkPolicies(row)
    checkRow(row, { shape, isPostgres }, this.#waiter.frame.context)
    const broken = yield* this.brokenCheck(row)
    if (broken !== null) throw checkViolation(row, broken, shape, isPostgres)
    if (this.#indexes.length > 0) yield* this.computeHidden(row, values)
  }

  /** Assigns the due hidden columns in `values`, from which `row` must read them. */
  *computeHidden(row: Tuple, values: Value[]): Pauses {
    for (const { index, hidden } of this.#indexes) {
      for (const { id, generated } of hidden) {
        const predicate = index.columns.includes(id) ? index.predicate : undefined
        const isNeeded = predicate === undefined || (yield* this.#evaluate(predicate, row)) === true
        values[id] = isNeeded ? yield* this.#evaluate(generated as StoredExpression, row) : null
      }
    }
  }

  /** F10: an assigned value must fit its domain, even if a BEFORE trigger then replaces it or skips the row. */
  *checkDomains(row: Tuple, cells: readonly WrittenCell[]): Pauses {
    const shape = this.#shape
    const checks = this.#checks.filter(
      ({ copyOf }) => copyOf && cells.some(({ column, index }) => column === copyOf.column && index !== null),
    )
    const broken = yield* this.brokenCheck(row, checks)
    if (broken !== null)
      throw checkViolation(row, broken, shape, this.#call.environment.dialect === 'postgres')
  }

  *brokenCheck(row: Tuple, checks = this.#checks): Pauses<CheckShape | null> {
    for (const check of checks)
      if ((yield* this.#evaluate(check.condition, row)) === false)
        return checkShapeOf(this.#shape.table, check)
    return null
  }

  *#evaluate(stored: StoredExpression, row: Tuple): Pauses<Value> {
    if (!this.#waiter.slice.shouldContinue()) yield 'again'
    const { control, environment } = this.#call
    if (control.failure !== null) throw control.failure
    const author = stored.gateway?.author ?? ROOT_AUTHOR
    const waiter = this.#authorWaiters.get(author) ?? waiterOfAuthor(author, this.#call, this.#waiter)
    this.#authorWaiters.set(author, waiter)
    const { context } = waiter.frame
    const { evaluate, values } = bindStored(stored, { definitions: this.#definitions, environment })
    const calls = new RowCalls(waiter)
    return yield* calls.finish(() => {
      context.beginSlice?.(waiter.slice)
      return evaluate({ at: (column) => row.at(column), calls }, { values, context })
    })
  }
}

/** F26: a routine sees the values of the table, whose access level can change later. Throws SqlFailure. */
function checkAuthors(table: TableDefinition, stored: StoredExpression, definitions: Definitions): void {
  if (table.options.accessLevel !== 'dba') return
  for (const { author, name } of routinesUsedBy(stored, definitions))
    if (author !== ROOT_AUTHOR || (stored.gateway?.author ?? ROOT_AUTHOR) !== ROOT_AUTHOR)
      throw new SqlFailure('EXPRESSION_OF_SERVICE', [name, table.name])
}
