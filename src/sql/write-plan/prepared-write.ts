/**
 * Prepared writes: the planner's output for INSERT, UPDATE and DELETE. It is plain data that is cached and executed
 * with different inputs.
 */

import type { TableEvent } from '../binder/fired-triggers.ts'
import type { PlannedItem } from '../binder/select-list.ts'
import type { StatementUses } from '../binder/uses.ts'
import { SqlFailure } from '../errors/failure.ts'
import { chargeKey, pointValues } from '../executor/key-ranges.ts'
import { compileOutput, evaluateOnce, NO_ROW } from '../expression/compile.ts'
import { type EvalFrame, type Evaluate, type Expression, nodesOf } from '../expression/expression.ts'
import { noteLongConstants } from '../expression-binder/hoist.ts'
import type { StatementInputs as PlanInputs } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { StatementSyntax } from '../parser/syntax.ts'
import { encodeKey } from '../rows/key-codec.ts'
import { keyTypesOf } from '../rows/layout.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { Value } from '../types/value.ts'
import type { WriteInputs, WriteTemplate } from '../write-format/write-plan.ts'

/** How the target rows of a statement are found. */
export interface TargetAccess {
  readonly table: TableDefinition
  /** Refers to the values of the plan. */
  readonly condition: Expression | null
  /** The possible values of each primary key column; null if the table must be searched. */
  readonly keys: readonly (readonly Expression[])[] | null
}

export interface PlannedRow {
  /** The source position of the row. */
  readonly at: number
  readonly form: number
  readonly values: readonly Evaluate[]
}

export interface PreparedWrite {
  readonly verb: 'insert' | 'update' | 'delete'
  /** The table whose rows change. */
  readonly table: TableDefinition
  readonly uses: StatementUses
  /** F3: set if it has triggers to fire, and all can follow a local run. */
  readonly afterEvent: TableEvent | undefined
  /** L4: see tablesLockedByKeys(). */
  readonly lockedByKeys: readonly number[]
  readonly template: WriteTemplate
  /** The hoisted expressions, and the same compiled. */
  readonly taken: readonly Expression[]
  readonly values: readonly Evaluate[]
  readonly rows: readonly PlannedRow[]
  /** Null for INSERT … VALUES, which targets no existing rows. */
  readonly access: TargetAccess | null
  /** For an INSERT whose query must be computed beforehand; otherwise null. */
  readonly computed: ComputedRows | null
  /** Empty without RETURNING. */
  readonly returning: readonly PlannedItem[]
}

type SelectStatement = Extract<StatementSyntax, { readonly kind: 'select' }>

export interface ComputedRows {
  readonly select: SelectStatement
  /** Converts a row of the query into the value of each target column. */
  readonly columns: readonly Evaluate[]
  /** Null if the query reads no table whose rows can change. */
  readonly table: TableDefinition | null
  /** The query has no FROM and no set-returning function. */
  readonly isOneRow: boolean
}

export function compileAll(expressions: readonly Expression[], inputs: PlanInputs): readonly Evaluate[] {
  return expressions.map((expression) => {
    // Each may repeat the conditions that guard it (hoist.ts).
    if (expression.kind === 'call') chargeNodes(inputs, nodesOf(expression))
    noteLongConstants(expression, inputs.uses)
    return compileOutput(expression)
  })
}

/** Adds the source position of the offending row. Only rows that are written in the statement have numbers. */
export function failureOfRow(failure: SqlFailure, rows: readonly PlannedRow[]): SqlFailure {
  const { code, values, at, row } = failure
  // F28: a query write and PostgreSQL give this error no position either.
  if (code === 'POLICY_VIOLATION') return new SqlFailure(code, values)
  const position = rows[rows.length === 1 ? 0 : row]?.at ?? -1
  return new SqlFailure(code, values, at === -1 ? position : at, rows.length > 1 ? row : -1)
}

export function evaluateAll(evaluates: readonly Evaluate[], frame: EvalFrame): Value[] {
  // map() would convert its array in a slow call whenever a number has more than 31 bits.
  const values: Value[] = []
  for (const evaluate of evaluates) values.push(evaluate(NO_ROW, frame))
  return values
}

/** All distinct keys that the values combine to, in order. NULL matches nothing. */
export function keysOf({ table, keys }: TargetAccess, frame: EvalFrame): WriteInputs['keys'] {
  let combined: Value[][] = [[]]
  const types = keyTypesOf(table)
  for (const values of pointValues(keys ?? [], types, frame, evaluateOnce)) {
    // Every point write runs this code, so a single value copies nothing.
    if (values.length === 1) {
      for (const before of combined) before.push(values[0] as Value)
      continue
    }
    const longer: Value[][] = []
    for (const before of combined) for (const value of values) longer.push([...before, value])
    combined = longer
  }
  const encoded = combined.map((values) => {
    chargeKey(frame, values)
    return encodeKey(types, values)
  })
  return encoded.length < 2 ? encoded : [...new Set(encoded)].sort()
}
