/** RoutineResult: what RETURN, RETURN NEXT and RETURN QUERY produce, in the type that the caller expects. */

import { SqlFailure } from '../../../sql/errors/failure.ts'
import { detached } from '../../../sql/expression/compile.ts'
import type { PlQuery, PlVariable } from '../../../sql/plpgsql/syntax.ts'
import type { RowType, SqlType } from '../../../sql/types/sql-type.ts'
import { contentBytesOf, type Value } from '../../../sql/types/value.ts'
import { type Routine, VALUE_BYTES } from '../routine-run.ts'
import { checkRowStructure } from './conversions.ts'
import { type Evaluator, rowTypeOf } from './evaluator.ts'

const OWNER = 'The result of the function'

/** Every method throws SqlFailure. */
export class RoutineResult {
  readonly #evaluator: Evaluator
  readonly #type: SqlType
  readonly #outputs: readonly PlVariable[]
  readonly #rows: Value[] = []

  constructor(evaluator: Evaluator, type: SqlType, outputs: readonly PlVariable[]) {
    this.#evaluator = evaluator
    this.#type = type
    this.#outputs = outputs
  }

  /** `value` is that of RETURN, and was evaluated last. It is undefined if the body has ended without one. */
  end(value: Value | undefined): Value {
    const { returns, returnsSet } = this.#evaluator.program.header
    if (returnsSet) return this.#rows
    if (returns === 'trigger' && value !== undefined)
      return this.#converted(
        value,
        'returned row structure does not match the structure of the triggering table',
      )
    return this.#current(value, 'returned record type does not match expected record type')
  }

  addNext(value: Value): void {
    const row = this.#current(value, 'wrong record type supplied in RETURN NEXT')
    this.#add(
      row === null && this.#type.kind === 'record' ? this.#type.fields.map(() => null) : detached(row),
    )
  }

  *addQuery(query: PlQuery): Routine {
    const evaluator = this.#evaluator
    const { run, conversions } = evaluator
    const result = yield* evaluator.query(query, Number.POSITIVE_INFINITY)
    const from = rowTypeOf(result, 'RETURN QUERY')
    const type = this.#type
    // A caller that does not know the fields of a record asks for its text or JSON.
    const isWhole = type.kind === 'record' || evaluator.program.header.returns === 'record'
    const to: SqlType = isWhole ? type : { kind: 'record', fields: [{ name: '', type }] }
    if (to.kind === 'record')
      checkRowStructure(from, to, 'structure of query does not match function result type')
    // The rows that still wait for their conversion count too.
    let waiting = result.bytes
    run.memory.take(waiting, OWNER)
    try {
      for (const given of result.rows) {
        if (run.isDue()) yield* evaluator.pause()
        const row = (yield* conversions.finish(() =>
          conversions.convert(given, from, to),
        )) as readonly Value[]
        const bytes = Math.min(waiting, VALUE_BYTES + contentBytesOf(given))
        run.memory.take(-bytes, OWNER)
        waiting -= bytes
        this.#add(isWhole ? row : (row[0] as Value))
      }
    } finally {
      run.memory.take(-waiting, OWNER)
    }
    evaluator.rowCount = result.rows.length
    evaluator.setFound(result.rows.length > 0)
  }

  #add(row: Value): void {
    const { memory, slice } = this.#evaluator.run
    const bytes = VALUE_BYTES + contentBytesOf(row)
    memory.take(bytes, OWNER)
    slice.weigh?.(bytes)
    this.#rows.push(row)
  }

  #current(value: Value | undefined, mismatch: string): Value {
    const { program, variables, conversions } = this.#evaluator
    const { returns, isProcedure } = program.header
    if (returns === 'void') return isProcedure ? null : ''
    if (returns === 'outputs') {
      const types = outputTypes(this.#type, this.#outputs.length, isProcedure)
      const values = this.#outputs.map(({ slot }, at) =>
        conversions.convert(variables.at(slot), variables.types[slot] as SqlType, types[at] as SqlType),
      )
      return values.length === 1 && !isProcedure ? (values[0] as Value) : values
    }
    if (value === undefined)
      throw new SqlFailure('NO_RETURN', [returns === 'trigger' ? 'trigger procedure' : 'function'])
    return this.#converted(value, mismatch)
  }

  #converted(value: Value, mismatch: string): Value {
    const { type: from, conversions, program } = this.#evaluator
    const to = this.#type
    if (value !== null && (to.kind === 'record' || program.header.returns === 'record')) {
      if (from.kind !== 'record')
        throw new SqlFailure('ROUTINE_TYPE', [
          'cannot return non-composite value from function returning composite type',
        ])
      if (to.kind === 'record') checkRowStructure(from, to, mismatch)
    }
    return conversions.convert(value, from, to)
  }
}

/** The types of the OUT parameters. Only the one of a function is not a field of its result. */
export function outputTypes(result: SqlType, count: number, isProcedure: boolean): readonly SqlType[] {
  if (count === 0) return []
  return count === 1 && !isProcedure ? [result] : (result as RowType).fields.map(({ type }) => type)
}
