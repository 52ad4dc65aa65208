/** Input functions of COPY: turn the text or the bytes of one field into a value of its column. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import { isSameType } from '../types/compatibility.ts'
import { readPostgresBinary } from '../types/postgres/binary-form.ts'
import { asPostgresType, namedVariant } from '../types/postgres/builtin-types.ts'
import { withoutModifiers } from '../types/postgres/cast-rules.ts'
import { type CastSettings, postgresCast } from '../types/postgres/cast-value.ts'
import { fieldsOfType } from '../types/postgres/interval-fields.ts'
import { readPostgresText } from '../types/postgres/text-form.ts'
import type { TextSettings } from '../types/postgres/text-settings.ts'
import { elementOf, isComposite, type SqlType, type TypeKind } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'

/** Every integer of at most this many digits fits into the type, and into a number. */
const SAFE_DIGITS: Partial<Record<TypeKind, number>> = { smallint: 4, int: 9, bigint: 15 }
const ZERO = 48
const MINUS = 45

/** The input function of the reg types, which needs the catalogs. Throws SqlFailure. */
export type ReadNames = (text: string, type: SqlType) => Value

export class FieldReader {
  readonly #type: SqlType
  /** The type without its length or precision. The fields of an interval stay, because they say how to read it. */
  readonly #base: SqlType
  readonly #needsCast: boolean
  readonly #settings: CastSettings
  readonly #safeDigits: number
  readonly #readNames: ReadNames | undefined

  constructor(type: SqlType, settings: TextSettings, readNames?: ReadNames) {
    this.#readNames = namedVariant(type) === null ? undefined : readNames
    this.#type = type
    const hasFields = fieldsOfType(elementOf(type)) !== ''
    this.#base = hasFields ? type : withoutModifiers(asPostgresType(type))
    this.#needsCast = hasFields || isComposite(elementOf(type)) || !isSameType(this.#base, type)
    const { timeZone, intervalStyle, clock, clusterVersion } = settings
    this.#settings = { timeZone, intervalStyle, clock, clusterVersion, isExplicit: false }
    this.#safeDigits = SAFE_DIGITS[type.kind] ?? 0
  }

  /** Reads a short integer without making a string of it. Returns null for anything else. */
  shortInteger(bytes: Buffer, start: number, end: number): number | null {
    const first = bytes[start] === MINUS ? start + 1 : start
    if (end <= first || end - first > this.#safeDigits) return null
    let value = 0
    for (let at = first; at < end; at++) {
      const digit = (bytes[at] as number) - ZERO
      if (digit < 0 || digit > 9) return null
      value = 10 * value + digit
    }
    return first === start ? value : 0 - value
  }

  /** Throws SqlFailure. */
  ofText(text: string): Value {
    this.#checkLength(text.length)
    if (this.#readNames !== undefined) return this.#readNames(text, this.#base)
    return this.#fitted(readPostgresText(text, this.#base, this.#settings.timeZone, this.#settings))
  }

  /** Throws SqlFailure. */
  ofBinary(bytes: Buffer): Value {
    this.#checkLength(bytes.length)
    return this.#fitted(readPostgresBinary(Buffer.from(bytes), this.#base, this.#settings))
  }

  #fitted(value: Value): Value {
    return this.#needsCast ? postgresCast(value, this.#base, this.#type, this.#settings) : value
  }

  /** The parser of a value cannot pause. */
  #checkLength(length: number): void {
    const limit = limits.postgresParsedLength
    if (length > limit && !isParsedQuickly(this.#base))
      throw new SqlFailure('VALUE_TOO_LONG_TO_PARSE', [`${limit}`])
  }
}

function isParsedQuickly(type: SqlType): boolean {
  if (type.kind === 'array') return isParsedQuickly(type.element)
  if (type.kind === 'record') return type.fields.every((field) => isParsedQuickly(field.type))
  return type.kind === 'text' || type.kind === 'bytes' || type.kind === 'citext'
}
