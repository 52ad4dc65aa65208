/** Variables: the values of a running PL/pgSQL block, and the conversions that assignments make. */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TypedValue } from '../../sql/expression-binder/inputs.ts'
import type { PlReference, PlVariable } from '../../sql/plpgsql/syntax.ts'
import { regVariant } from '../../sql/types/postgres/builtin-types.ts'
import { canCast } from '../../sql/types/postgres/cast-rules.ts'
import { postgresCast } from '../../sql/types/postgres/cast-value.ts'
import { postgresText } from '../../sql/types/postgres/text-form.ts'
import type { SessionClock } from '../../sql/types/postgres/text-settings.ts'
import { type RowType, type SqlType, TEXT } from '../../sql/types/sql-type.ts'
import { contentBytesOf, type Value } from '../../sql/types/value.ts'
import { textSettingsOf } from '../session/text-settings.ts'
import { type RoutineRun, VALUE_BYTES } from './routine-run.ts'

interface VariableSlot {
  /** Null for a `record`, which takes the type of each row that it is given. */
  readonly declared: SqlType | null
  /** Null for a `record` that has had no row. */
  readonly current: TypedValue | null
  readonly bytes: number
}

export class Variables {
  readonly #clock: SessionClock | undefined
  readonly #run: RoutineRun
  readonly #slots = new Map<PlVariable, VariableSlot>()

  constructor(run: RoutineRun) {
    this.#run = run
    this.#clock = textSettingsOf(run).clock
  }

  /** Every method throws SqlFailure. */
  declare(variable: PlVariable, type: SqlType | null, initial: TypedValue | null): void {
    if (type !== null && regVariant(type) !== null)
      throw new SqlFailure('NOT_SUPPORTED', [`a variable of the type ${regVariant(type)}`, 'use oid or text'])
    this.#store(variable, type, initial ?? (type && { type, value: null }))
  }

  get({ variable, field }: PlReference): TypedValue {
    const { current } = this.#slot(variable)
    if (current === null) throw new SqlFailure('UNASSIGNED_RECORD', [variable.name])
    if (field === null) return current
    const fields = current.type.kind === 'record' ? current.type.fields : []
    const at = fields.findIndex(({ name }) => name === field)
    const type = fields[at]?.type
    if (type === undefined) throw new SqlFailure('UNKNOWN_RECORD_FIELD', [variable.name, field])
    return { type, value: (current.value as readonly Value[] | null)?.[at] ?? null }
  }

  #hasFields(variable: PlVariable): boolean {
    const { declared } = this.#slot(variable)
    return declared === null || declared.kind === 'record'
  }

  set(target: PlReference, given: TypedValue): void {
    const { variable, field } = target
    const { declared } = this.#slot(variable)
    if (field === null) return this.#store(variable, declared, given)
    const value = this.convert(given, this.get(target).type)
    const type = this.get({ variable, field: null }).type as RowType
    const row = type.fields.map(({ name }) =>
      name === field ? value : this.get({ variable, field: name }).value,
    )
    this.#store(variable, declared, { type, value: row })
  }

  /** Assigns a row to one variable with fields, or its columns to the targets. Missing values are NULL. */
  setRow(targets: readonly PlReference[], fields: RowType['fields'], row: readonly Value[] = []): void {
    const first = targets[0] as PlReference
    if (targets.length === 1 && first.field === null && this.#hasFields(first.variable)) {
      const type = { kind: 'record', fields: fields.map(({ name, type }) => ({ name, type })) } as const
      return this.set(first, { type, value: fields.map((_, at) => row[at] ?? null) })
    }
    for (const [at, target] of targets.entries())
      this.set(target, { type: fields[at]?.type ?? TEXT, value: fields[at] ? (row[at] ?? null) : null })
  }

  /** As in PostgreSQL, a value goes through its text form where there is no assignment cast. */
  convert({ type, value }: TypedValue, to: SqlType): Value {
    if (value === null) return null
    if (to.kind === 'record') {
      if (type.kind !== 'record') throw notComposite()
      return to.fields.map((field, at) => {
        const from = type.fields[at]?.type
        return from
          ? this.convert({ type: from, value: (value as readonly Value[])[at] ?? null }, field.type)
          : null
      })
    }
    const { timeZone, intervalStyle } = this.#run.session
    const settings = { timeZone, intervalStyle, clock: this.#clock, isExplicit: false }
    if (canCast(type, to, 'assignment')) return postgresCast(value, type, to, settings)
    return postgresCast(postgresText(value, type, timeZone, intervalStyle), TEXT, to, settings)
  }

  #slot(variable: PlVariable): VariableSlot {
    return must(this.#slots.get(variable), 'declared variable')
  }

  #store(variable: PlVariable, declared: SqlType | null, given: TypedValue | null): void {
    let current = given
    if (given !== null && declared !== null)
      current = { type: declared, value: this.convert(given, declared) }
    else if (given !== null && given.type.kind !== 'record') {
      if (given.value !== null) throw notComposite()
      current = null
    }
    const value = current?.value ?? null
    if (value === null && variable.isRequired === true)
      throw new SqlFailure('NULL_IN_ROUTINE', [`variable "${variable.name}" is declared NOT NULL, and`])
    const fields = current?.type.kind === 'record' ? current.type.fields.length : 0
    const bytes = VALUE_BYTES * (1 + 2 * fields) + contentBytesOf(value)
    this.#run.memory.take(bytes - (this.#slots.get(variable)?.bytes ?? 0), 'The PL/pgSQL block')
    this.#slots.set(variable, { declared, current, bytes })
  }
}

function notComposite(): SqlFailure {
  return new SqlFailure('ROUTINE_TYPE', ['cannot assign non-composite value to a record variable'])
}
