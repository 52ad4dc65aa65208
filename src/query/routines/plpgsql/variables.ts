/** Variables: the values and types in one call of a PL/pgSQL routine, and their memory. */

import { SqlFailure } from '../../../sql/errors/failure.ts'
import { detached } from '../../../sql/expression/compile.ts'
import { NO_FIELD, type TypedValue } from '../../../sql/expression-binder/inputs.ts'
import { checkLength } from '../../../sql/functions/characters.ts'
import { extensible } from '../../../sql/functions/postgres/arrays.ts'
import { assignedOffset } from '../../../sql/functions/postgres/subscripts.ts'
import type { PlReference, PlVariable } from '../../../sql/plpgsql/syntax.ts'
import { mapList } from '../../../sql/types/array-shape.ts'
import { isIdenticalType } from '../../../sql/types/compatibility.ts'
import { isAnyRecord } from '../../../sql/types/postgres/cast-rules.ts'
import { elementOf, type RowType, type SqlType, UNKNOWN } from '../../../sql/types/sql-type.ts'
import { weightOf } from '../../../sql/types/type-weight.ts'
import {
  contentBytesOf,
  ELEMENT_EXTENT,
  extentWithElement,
  isList,
  putElement,
  type Value,
} from '../../../sql/types/value.ts'
import { type RoutineRun, VALUE_BYTES } from '../routine-run.ts'
import type { Conversions } from './conversions.ts'
import type { UpdatableVariables } from './in-place-updates.ts'

export const MEMORY_OWNER = 'The PL/pgSQL block'
/** The type `record`, which a variable keeps only until it is given a row. */
export const ANY_RECORD: RowType = { kind: 'record', fields: [] }

/** More than a program can have variables, because each takes a token. */
const FIELD_FACTOR = 2 ** 18

/** The memory with which the runtime links a piece to a string. */
const PIECE_BYTES = 96

/** Values of these types have no contents. */
const FIXED_KINDS: ReadonlySet<string> = new Set(['boolean', 'smallint', 'int', 'bigint', 'real', 'double'])

/** A closure reads a variable as a column. Every method throws SqlFailure. */
export class Variables implements UpdatableVariables {
  /** The current type in each slot. */
  readonly types: SqlType[] = []
  typeChanges = 0
  /** Set while an expression with routines is evaluated. */
  calls: object | undefined = undefined
  /** The last type whose value each variable took unchanged. */
  readonly #accepted: (SqlType | null)[] = []
  readonly #declared: SqlType[] = []
  readonly #values: Value[] = []
  /** The memory of each value's contents. */
  readonly #bytes: number[] = []
  /** The slots that were last updated in place, and have not been shared since. */
  #unshared: Set<number> | null = null
  readonly #run: RoutineRun
  readonly #conversions: Conversions

  constructor(slots: number, run: RoutineRun, conversions: Conversions) {
    this.#run = run
    this.#conversions = conversions
    run.memory.take(VALUE_BYTES * slots, MEMORY_OWNER)
    run.slice.weigh?.(slots)
    for (let slot = 0; slot < slots; slot++) {
      this.types.push(UNKNOWN)
      this.#declared.push(UNKNOWN)
      this.#values.push(null)
      this.#bytes.push(0)
      this.#accepted.push(null)
    }
  }

  at(column: number): Value {
    if (column < FIELD_FACTOR) return this.#values[column] as Value
    const row = this.#values[column % FIELD_FACTOR] as readonly Value[] | null
    return row?.[Math.floor(column / FIELD_FACTOR) - 1] ?? null
  }

  /** It is valid while the variable keeps its type. */
  columnOf({ variable, field }: PlReference): { readonly column: number; readonly type: SqlType } {
    const { slot } = variable
    const type = this.types[slot] as SqlType
    if (field === null) return { column: slot, type }
    const index = this.#indexOf(variable, field)
    return {
      column: slot + FIELD_FACTOR * (index + 1),
      type: (type as RowType).fields[index]?.type as SqlType,
    }
  }

  /** The value of a statement's parameter. */
  get(reference: PlReference): TypedValue {
    if (reference.field !== null && this.types[reference.variable.slot]?.kind !== 'record') return NO_FIELD
    const { column, type } = this.columnOf(reference)
    this.share(column)
    return { type, value: this.at(column) }
  }

  share(column: number): void {
    this.#unshared?.delete(column)
  }

  /** The runtime links the pieces. Once the links take much memory, the assignment copies the text as usual. */
  appendText(slot: number, suffix: Value): Value {
    const before = this.#values[slot]
    if (typeof before !== 'string' || typeof suffix !== 'string') return null
    checkLength(before.length + suffix.length)
    const text = before + detached(suffix)
    const counted = this.#bytes[slot] as number
    const characterBytes = counted > 0 && counted >= 2 * before.length ? 2 : 1
    const added = characterBytes * suffix.length + PIECE_BYTES
    const isWider = contentBytesOf(suffix) > characterBytes * suffix.length
    if (isWider || counted + added > (characterBytes + 0.25) * text.length) return text
    this.#putUpdated(slot, text, added)
    return text
  }

  #putUpdated(slot: number, value: Value, addedBytes: number): void {
    this.#run.memory.take(addedBytes, MEMORY_OWNER)
    this.#unshared ??= new Set()
    this.#unshared.add(slot)
    this.#bytes[slot] = (this.#bytes[slot] as number) + addedBytes
    this.#values[slot] = value
  }

  setElement(slot: number, index: Value | undefined, from: SqlType, given: Value): Value {
    const before = (this.#values[slot] ?? []) as Value[]
    const at = assignedOffset(before, index === undefined ? extensible(before).length + 1 : index)
    const item = detached(this.#conversions.convert(given, from, elementOf(this.types[slot] as SqlType)))
    checkLength(extentWithElement(before, at, item))
    const added = ELEMENT_EXTENT * Math.max(at + 1 - before.length, 0) + contentBytesOf(item)
    const removed = contentBytesOf(before[at] ?? null)
    const items = this.#unshared?.has(slot) ? before : before.slice()
    this.#run.slice.weigh?.(added + removed + (items === before ? 0 : ELEMENT_EXTENT * items.length))
    this.#putUpdated(slot, items, added - removed)
    putElement(items, at, item)
    return items
  }

  declaredType(reference: PlReference): SqlType {
    return reference.field === null
      ? (this.#declared[reference.variable.slot] as SqlType)
      : this.columnOf(reference).type
  }

  /** Gives a variable its type, and a value that has that type already. */
  declare({ slot }: PlVariable, type: SqlType, value: Value): void {
    // The lower bound of TG_ARGV is that of the value, and does not apply to one that is assigned later.
    const isZeroBased = type.kind === 'array' && type.variant === 'zero-based'
    this.#declared[slot] = isZeroBased ? { kind: 'array', element: type.element } : type
    this.#accepted[slot] = type
    this.#put(slot, type, value, contentBytesOf(value))
  }

  set({ variable, field }: PlReference, from: SqlType, given: Value): void {
    if (field !== null) return this.#setField(variable, field, from, given)
    const { slot } = variable
    if (typeof given === 'number' && from === this.#accepted[slot]) this.#values[slot] = given
    else this.#setWhole(variable, from, given)
  }

  #setWhole(variable: PlVariable, from: SqlType, given: Value): void {
    const { slot } = variable
    // An update in place has already stored its result.
    if (this.#unshared?.has(slot) && given === this.#values[slot]) return
    const declared = this.#declared[slot] as SqlType
    const type = keepsType(from, declared) ? from : declared
    const isAccepted = isIdenticalType(from, type)
    if (isAccepted) this.#accepted[slot] = from
    const value = isAccepted ? given : this.#conversions.convert(given, from, type)
    if (value === null && variable.isRequired) throw new SqlFailure('VARIABLE_NOT_NULL', [variable.name])
    this.#store(slot, type, value)
  }

  /** Assigns a row to one variable with fields, or its columns to the targets. Missing values are NULL. */
  setRow(targets: readonly PlReference[], type: RowType, row: readonly Value[] | undefined): void {
    const { fields } = type
    const first = targets[0] as PlReference
    if (targets.length === 1 && first.field === null && this.declaredType(first).kind === 'record')
      return this.set(first, type, row ?? fields.map(() => null))
    this.setEach(targets, type, row)
  }

  setEach(targets: readonly PlReference[], { fields }: RowType, row: readonly Value[] | undefined): void {
    for (const [at, target] of targets.entries())
      this.set(target, (row && fields[at]?.type) ?? UNKNOWN, row?.[at] ?? null)
  }

  #setField(variable: PlVariable, field: string, from: SqlType, given: Value): void {
    const { slot } = variable
    const index = this.#indexOf(variable, field)
    const type = this.types[slot] as RowType
    const value = this.#conversions.convert(given, from, type.fields[index]?.type as SqlType)
    const row = ((this.#values[slot] as readonly Value[] | null) ?? type.fields.map(() => null)).with(
      index,
      value,
    )
    if (type.domain !== undefined) this.#conversions.checkDomains(row, type)
    this.#store(slot, type, row)
  }

  #indexOf({ slot, name }: PlVariable, field: string): number {
    const type = this.types[slot] as SqlType
    if (type.kind !== 'record') throw new SqlFailure('UNKNOWN_SOURCE', [name])
    if (isAnyRecord(type)) throw new SqlFailure('UNASSIGNED_RECORD', [name])
    const index = type.fields.findIndex((each) => each.name === field)
    if (index === -1) throw new SqlFailure('UNKNOWN_RECORD_FIELD', [name, field])
    return index
  }

  /** A value may be a part of a larger one, which it would keep in memory. So whatever is new gets copied. */
  #store(slot: number, type: SqlType, value: Value): void {
    const before = this.#values[slot] as Value
    if (type.kind === 'array' && isList(value) && FIXED_KINDS.has(type.element.kind))
      return this.#put(slot, type, value, ELEMENT_EXTENT * value.length)
    if (!isList(value) || !isList(before) || value.length < before.length) {
      const copy = detached(value)
      return this.#put(slot, type, copy, contentBytesOf(copy))
    }
    let bytes = (this.#bytes[slot] as number) + ELEMENT_EXTENT * (value.length - before.length)
    const items = mapList(value, (item, at) => {
      const old = before[at] ?? null
      if (Object.is(item, old)) return old
      bytes += contentBytesOf(item) - contentBytesOf(old)
      return detached(item)
    })
    this.#put(slot, type, items, bytes)
  }

  #put(slot: number, type: SqlType, value: Value, bytes: number): void {
    const before = this.types[slot] as SqlType
    let growth = bytes - (this.#bytes[slot] as number)
    if (type !== before) {
      growth += bytesOfType(type) - bytesOfType(before)
      this.typeChanges++
    }
    if (growth !== 0) this.#run.memory.take(growth, MEMORY_OWNER)
    if (bytes > 0) this.#run.slice.weigh?.(bytes)
    this.share(slot)
    this.#bytes[slot] = bytes
    this.types[slot] = type
    this.#values[slot] = value
  }
}

/** A named type belongs to the schema. */
export function bytesOfType(type: SqlType): number {
  return type.kind === 'record' && type.named === undefined ? 2 * VALUE_BYTES * weightOf(type) : 0
}

/** The fields of a `record` and the lower bound of TG_ARGV belong to the value, but only a type can carry them. */
function keepsType(from: SqlType, declared: SqlType): boolean {
  if (declared.kind === 'record') return from.kind === 'record' && isAnyRecord(declared)
  if (declared.kind !== 'array' || from.kind !== 'array') return false
  return from.variant === 'zero-based' && declared.element.kind === 'text'
}
