/** A row that a statement has built but not yet stored. */

import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import type { EvalFrame, StatementContext } from '../../sql/expression/expression.ts'
import { DELETED_COLUMN } from '../../sql/schema/definition.ts'
import { compareValues } from '../../sql/types/compare.ts'
import { Jsonb } from '../../sql/types/jsonb.ts'
import { isObjectValue, type ObjectValue } from '../../sql/types/object-value.ts'
import { extentOf, isList, type Tuple, type Value } from '../../sql/types/value.ts'
import { COST, OBJECT_BYTES, type WriteBudget } from './budget.ts'
import type { CompiledAssignment } from './compiled.ts'
import type { BoundExpression, TableShape } from './table-shape.ts'
import type { WriteContext } from './write-context.ts'

export class NewRow implements Tuple {
  readonly #shape: TableShape
  /** By column id. */
  readonly #values: Value[]

  private constructor(shape: TableShape, values: Value[]) {
    this.#shape = shape
    this.#values = values
  }

  /** Every column gets its default, except those in `assignments`, whose expressions read `source`. */
  static inserted(
    shape: TableShape,
    assignments: readonly CompiledAssignment[],
    source: Tuple,
    frame: EvalFrame,
  ): NewRow {
    const values = emptyValues(shape, frame.context)
    let given = 0
    for (const { column, value } of assignments) {
      if (value === null) continue
      values[column] = value(source, frame)
      given++
    }
    const row = new NewRow(shape, values)
    if (given < shape.stored.length) row.#fill(assignments, frame.context)
    return row.#withGenerated(frame.context)
  }

  /** A copy of `before` with the assigned columns replaced. Their expressions read `source`. */
  static updated(
    shape: TableShape,
    before: Tuple,
    assignments: readonly CompiledAssignment[],
    source: Tuple,
    frame: EvalFrame,
  ): NewRow {
    const values = emptyValues(shape, frame.context)
    for (const { id } of shape.stored) values[id] = before.at(id)
    const row = new NewRow(shape, values)
    for (const { column, value } of assignments) {
      values[column] = value === null ? row.#defaultOf(column, frame.context) : value(source, frame)
    }
    if (shape.generated.length === 0 || (frame.context.clusterVersion ?? 0) < RELEASE_19_LEVEL)
      return row.#withGenerated(frame.context)
    const due = shape.generated.filter(({ inputs }) =>
      assignments.some(({ column }) => inputs.includes(column)),
    )
    return row.#withGenerated(frame.context, due)
  }

  /** The row has no `_seq` until the whole statement is validated. */
  at(column: number): Value {
    return column === DELETED_COLUMN ? false : (this.#values[column] ?? null)
  }

  #withGenerated(context: StatementContext, due = this.#shape.generated): this {
    this.#clearZeroSigns()
    for (const { column, evaluate, values } of due) this.#values[column] = evaluate(this, { values, context })
    this.#clearZeroSigns()
    return this
  }

  /** A key stores -0 as 0. What is computed from it must be the same now as when the row is read back. */
  #clearZeroSigns(): void {
    for (const id of this.#shape.floatKeys) if (this.#values[id] === 0) this.#values[id] = 0
  }

  #fill(assignments: readonly CompiledAssignment[], context: StatementContext): void {
    const { columns, defaults } = this.#shape
    const isGiven: boolean[] = new Array(this.#values.length)
    for (const { column, value } of assignments) if (value !== null) isGiven[column] = true
    for (const { id } of columns) {
      if (defaults[id] !== null && isGiven[id] !== true) this.#values[id] = this.#defaultOf(id, context)
    }
  }

  #defaultOf(column: number, context: StatementContext): Value {
    const found = this.#shape.defaults[column] as BoundExpression | null
    return found === null ? null : found.evaluate(this, { values: found.values, context })
  }
}

function emptyValues({ size }: TableShape, { meter }: StatementContext): Value[] {
  meter?.charge(COST.column * size)
  meter?.hold(OBJECT_BYTES + 8 * size)
  // For the few columns of a row, fill() takes several times as long.
  const values: Value[] = new Array(size)
  for (let at = 0; at < size; at++) values[at] = null
  return values
}

/** Whether the assignments leave the row as it is. Such a row does not count as changed. */
export function isSame(
  before: Tuple,
  after: Tuple,
  assignments: readonly CompiledAssignment[],
  meter: Meter,
): boolean {
  return assignments.every(({ column }) => {
    const held = meter.heldBytes
    const [old, value] = [before.at(column), after.at(column)]
    meter.release(meter.heldBytes - held)
    meter.charge(COST.column + COST.comparedByte * Math.min(extentOf(old), extentOf(value)))
    return isEqual(old, value)
  })
}

function isEqual(a: Value, b: Value): boolean {
  if (a === b) return true
  return a !== null && b !== null && compareValues(a, b) === 0 && !differsInForm(a, b)
}

/**
 * Whether two equal values differ at any depth, such as in the case of a citext or the weights of a tsquery. Released
 * log entries depend on ignoring the scale of numbers, also in jsonb.
 */
function differsInForm(a: Value, b: Value): boolean {
  if (isObjectValue(a)) return !(a instanceof Jsonb || a.isIdentical(b as ObjectValue))
  return isList(a) && isList(b) && a.some((item, at) => differsInForm(item, b[at] as Value))
}

/** The columns of `row` for encodeRow(). Each is charged first, and a row that is too large is refused unfinished. */
export function chargedColumns(
  row: Tuple,
  { meter, isMetered }: WriteContext,
  budget: WriteBudget,
): (column: number) => Value {
  let bytes = 0
  return (column) => {
    const value = row.at(column)
    const extent = extentOf(value)
    const isObject = typeof value === 'object' && value !== null
    meter.charge((isObject ? COST.encodedObject : COST.encodedColumn) + COST.encodedByte * extent)
    if (extent > LONG_VALUE && isMetered) {
      bytes += typeof value === 'string' ? Buffer.byteLength(value) : extent
      budget.expectBytes(bytes)
    }
    return value
  }
}

/** A row of shorter values is small enough to be built before it is counted. */
const LONG_VALUE = 1_024
