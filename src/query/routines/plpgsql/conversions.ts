/** Conversions: the casts that assignments and RETURN make in PL/pgSQL, and the text form that RAISE prints. */

import { must } from '../../../lib/assert.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { compile } from '../../../sql/expression/compile.ts'
import type { Evaluate, Expression } from '../../../sql/expression/expression.ts'
import { RECORD_TEXT } from '../../../sql/expression/routine-access.ts'
import { type Pauses, RowCalls, Suspension } from '../../../sql/expression/suspension.ts'
import { callOf } from '../../../sql/expression-binder/call.ts'
import { coerce, withObjectNames } from '../../../sql/expression-binder/coerce.ts'
import { printedType } from '../../../sql/expression-binder/config-names.ts'
import { domainRoutines } from '../../../sql/expression-binder/domain-check.ts'
import { inputsOf } from '../../../sql/expression-binder/inputs.ts'
import { withSessionTimes } from '../../../sql/expression-binder/json-operands.ts'
import { QueryMeter } from '../../../sql/expression-binder/query-meter.ts'
import { checkLength } from '../../../sql/functions/characters.ts'
import { outputCost } from '../../../sql/functions/costs.ts'
import { functionsNamed } from '../../../sql/functions/function-table.ts'
import { checkDomains } from '../../../sql/functions/postgres/domains.ts'
import { isIdenticalType } from '../../../sql/types/compatibility.ts'
import { oidOfType, postgresTypeText } from '../../../sql/types/postgres/builtin-types.ts'
import { canCast } from '../../../sql/types/postgres/cast-rules.ts'
import { postgresText } from '../../../sql/types/postgres/text-form.ts'
import { canGrow, growthOf } from '../../../sql/types/postgres/text-growth.ts'
import { hasDomain, RECORD_JSON, type RowType, type SqlType, UNKNOWN } from '../../../sql/types/sql-type.ts'
import { lengthOf, type Value } from '../../../sql/types/value.ts'
import { type Bindings, countBinding, type Surroundings } from './bindings.ts'

/** Thrown before the check of a domain calls a routine, which can pause. Other conversions thus need no generator. */
const MUST_WAIT = Symbol('must wait')

/** Every method throws SqlFailure. A conversion to a domain needs finish() or suspensionOf() around it. */
export class Conversions {
  readonly #around: Surroundings
  #calls: RowCalls | undefined

  constructor(around: Surroundings) {
    this.#around = around
  }

  /** F4: runs a step with conversions to its end. Repeating the part before a conversion must be harmless. */
  *finish<Result>(step: () => Result): Pauses<Result> {
    try {
      return step()
    } catch (thrown) {
      if (thrown !== MUST_WAIT) throw thrown
      return yield* this.#withCalls(step)
    }
  }

  *#withCalls<Result>(step: () => Result): Pauses<Result> {
    const { run, context } = this.#around
    const frame = { values: [], context }
    this.#calls = new RowCalls({ frame, slice: run.slice, ready: run.ready, batchMemory: run.memory })
    try {
      return yield* this.#calls.finish(step)
    } finally {
      this.#calls = undefined
      this.#around.forget()
    }
  }

  /** For a caller that cannot pause: returns a Suspension that finishes `step`, unless that has thrown an error. */
  suspensionOf(thrown: unknown, step: () => void): unknown {
    return thrown === MUST_WAIT ? new Suspension(this.#withCalls(step)) : thrown
  }

  #callsFor(type: SqlType): RowCalls | undefined {
    if (this.#calls !== undefined || !hasDomain(type)) return this.#calls
    if (domainRoutines(type, this.#around.bindings.definitions).length > 0) throw MUST_WAIT
    return undefined
  }

  /** As in PostgreSQL, a value goes through its text form where there is no assignment cast. */
  convert(value: Value, from: SqlType, to: SqlType): Value {
    if (isIdenticalType(from, to)) return value
    if (value === null) return hasDomain(to) ? this.checkDomains(null, to) : null
    if (to.kind === 'record' && from.kind === 'record')
      return this.#convertRow(value as readonly Value[], from, to)
    if (to === RECORD_TEXT && from.kind === 'record') {
      const text = this.print(value, from)
      this.#around.run.shared.records?.add(text, value, from)
      return text
    }
    const cast = this.#castOf(from, to)
    return cast === null
      ? this.convert(this.print(value, from), UNKNOWN, to)
      : this.#apply(cast, value, this.#callsFor(to))
  }

  checkDomains(value: Value, type: SqlType): Value {
    const { context } = this.#around
    context.beginRow()
    checkDomains(value, type, context, this.#callsFor(type))
    return value
  }

  /** `value` must not be NULL. */
  print(value: Value, type: SqlType): string {
    const { timeZone, intervalStyle } = this.#around.bindings.environment
    const named = printedType(type, this.#around.bindings)
    const shown =
      named === type
        ? value
        : this.#apply(
            compile(withObjectNames({ kind: 'column', type, column: 0 }, -1, this.#around.bindings)),
            value,
          )
    const { context } = this.#around
    const length = lengthOf(shown) + (canGrow(named) ? growthOf(shown, named) : 0)
    checkLength(length)
    context.beginRow()
    context.meter.charge(length * outputCost(named.kind))
    return postgresText(shown, named, timeZone, intervalStyle)
  }

  /** Fields are assigned by position, and missing ones are NULL. */
  #convertRow(row: readonly Value[], from: RowType, to: RowType): Value {
    const fields = to.fields.map(({ type }, at) =>
      this.convert(row[at] ?? null, from.fields[at]?.type ?? UNKNOWN, type),
    )
    return to.domain === undefined ? fields : this.checkDomains(fields, to)
  }

  #castOf(from: SqlType, to: SqlType): Evaluate | null {
    const { bindings } = this.#around
    const casts = bindings.casts.get(from) ?? new WeakMap<SqlType, Evaluate>()
    let cast = casts.get(to)
    if (cast !== undefined) return cast
    const isToJson = to === RECORD_JSON && from.kind === 'record'
    if (!isToJson && from.kind !== 'unknown' && !canCast(from, to, 'assignment')) return null
    const operand: Expression = { kind: 'column', type: from, column: 0 }
    cast = compile(isToJson ? jsonOf(operand, bindings) : coerce(operand, to, 'assignment', -1, bindings))
    countBinding()
    bindings.casts.set(from, casts.set(to, cast))
    return cast
  }

  #apply(cast: Evaluate, value: Value, calls?: RowCalls): Value {
    const { context } = this.#around
    context.beginRow()
    return cast({ at: () => value, calls }, { values: [], context })
  }
}

function jsonOf(record: Expression, { environment, definitions }: Bindings): Expression {
  const inputs = inputsOf([], [], new QueryMeter(), environment, definitions)
  const args = [withSessionTimes('to_json', record, inputs)]
  return must(callOf(functionsNamed('to_json', 'postgres'), args, -1, inputs), 'call of to_json')
}

/** Unlike an assignment, a returned row must have exactly the expected types. Throws SqlFailure. */
export function checkRowStructure({ fields: given }: RowType, { fields }: RowType, message: string): void {
  if (given === fields) return
  for (const [at, { type }] of fields.entries()) {
    const found = given[at]?.type ?? type
    if (oidOfType(found) === oidOfType(type)) continue
    const [returned, expected] = [postgresTypeText(found), postgresTypeText(type)]
    const detail = `Returned type ${returned} does not match expected type ${expected} in column ${at + 1}.`
    throw new SqlFailure('RETURNED_STRUCTURE', [message, detail])
  }
  if (given.length === fields.length) return
  const detail = `Number of returned columns (${given.length}) does not match expected column count (${fields.length}).`
  throw new SqlFailure('RETURNED_STRUCTURE', [message, detail])
}
