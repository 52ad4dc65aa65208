/** Conversion of SQL result cells to the JavaScript values that lose the least information. */
import { type Json, readJson, writeJson } from '../../lib/exact-json.ts'
import type { ClientOptions } from '../link/settings.ts'

/** A column of a result. */
export interface Column {
  readonly name: string
  /** `Text`, `BigInt`, `Decimal` and so on. */
  readonly type: string
  /** The `type` of the elements of an `Array`. */
  readonly elementType?: string
  /** PostgreSQL's name of the type, such as `numeric(10,2)`. In `classic`, only types from `postgres` have one. */
  readonly sqlType?: string
}

export interface ColumnJson {
  readonly name: string
  readonly data_type: string | object
  readonly sql_type?: string
}

const DAY_MS = 86_400_000
const MICROS_PER_SECOND = 1_000_000

/** The Gregorian calendar repeats after 400 years. */
const CYCLE_DAYS = 146_097
/** Matches every integer past 2^53. A match inside a string only costs the slower parse. */
const LONG_INTEGER = /[[,:]-?(?:9|\d\d)\d{15}/

/** Parses a response with rows. JSON.parse() would round the timestamps before 1685 and after 2254. */
export function parseRows(text: string): unknown {
  return LONG_INTEGER.test(text) ? readJson(text) : JSON.parse(text)
}

/** The exact value of an integer cell. Past 2^53, the digits of a double count, not its binary value. */
export function exactInteger(cell: Json): bigint {
  return BigInt(Number.isSafeInteger(cell) ? (cell as number) : writeJson(cell))
}

/** `infinity` and `-infinity` are the greatest and the least integer of a type's width. Null for any other value. */
export function infinityIn(value: bigint, bits: 32 | 64): 'infinity' | '-infinity' | null {
  const limit = 1n << BigInt(bits - 1)
  return value === limit - 1n ? 'infinity' : value === -limit ? '-infinity' : null
}

/** As in node-postgres, an infinite timestamp is an infinite number. */
function dateOfMicros(cell: Json): Date | number {
  const micros = exactInteger(cell)
  if (infinityIn(micros, 64) !== null) return Number(micros) * Number.POSITIVE_INFINITY
  return new Date(Number((micros < 0n ? micros - 999n : micros) / 1_000n))
}

/** A SQL date can lie past the last Date, so it is formatted in an earlier cycle. */
function dateText(days: number): string {
  const infinity = infinityIn(BigInt(days), 32)
  if (infinity !== null) return infinity
  const cycles = Math.floor(days / CYCLE_DAYS)
  const text = new Date((days - cycles * CYCLE_DAYS) * DAY_MS).toISOString()
  const year = Number(text.slice(0, 4)) + 400 * cycles
  const sign = year < 0 ? '-' : year > 9_999 ? '+' : ''
  return sign + digits(Math.abs(year), sign === '' ? 4 : 6) + text.slice(4, 10)
}

const READERS: Readonly<Record<string, (cell: never, bigint: ClientOptions['bigint']) => unknown>> = {
  BigInt: (digits: string, bigint = 'bigint') => {
    if (bigint === 'bigint') return BigInt(digits)
    return bigint === 'number' && Number.isSafeInteger(Number(digits)) ? Number(digits) : digits
  },
  // NaN and the infinities are strings.
  Double: Number,
  Float: Number,
  Json: (text: string) => JSON.parse(text),
  Bytes: (bytes: number[]) => Uint8Array.from(bytes),
  Timestamp: dateOfMicros,
  DateTime: dateOfMicros,
  // Dates and times of day stay strings: as a Date they would shift with the time zone.
  Date: dateText,
  Time: (micros: number) => {
    const seconds = Math.floor(micros / MICROS_PER_SECOND)
    const whole = [seconds / 3_600, (seconds / 60) % 60, seconds % 60].map((part) => digits(part, 2))
    return `${whole.join(':')}${`.${digits(micros % MICROS_PER_SECOND, 6)}`.replace(/\.?0*$/, '')}`
  },
}

/** Types that arrive as text although a number holds them exactly. */
const NUMBERS_AS_TEXT = /^(?:real|oid)(?:\[\])?$/

function digits(number: number, count: number): string {
  return String(Math.floor(number)).padStart(count, '0')
}

export function columnsOf(schema: readonly ColumnJson[]): Column[] {
  return schema.map(({ name, data_type: type, sql_type: sqlType }) => ({
    name,
    type: typeName(type),
    ...(typeof type === 'object' &&
      'Array' in type && { elementType: typeName(type.Array as string | object) }),
    ...(sqlType !== undefined && { sqlType }),
  }))
}

function typeName(type: ColumnJson['data_type']): string {
  return typeof type === 'string' ? type : (Object.keys(type)[0] as string)
}

/** `cellOf` returns undefined for a column that the row omits. */
export function rowOf<Row>(
  columns: readonly Column[],
  cellOf: (name: string, at: number) => unknown,
  bigint?: ClientOptions['bigint'],
): Row {
  const members: [string, unknown][] = []
  for (const [at, column] of columns.entries()) {
    const cell = cellOf(column.name, at)
    if (cell !== undefined) members.push([column.name, cellValue(cell, column, column.type, bigint)])
  }
  return Object.fromEntries(members) as Row
}

/** Whether an item of an array cell is a subarray, which is never empty. Bytes are a list too, but of numbers. */
export function isSubarrayCell(item: unknown, hasBytes: boolean): item is readonly unknown[] {
  return Array.isArray(item) && item.length > 0 && !(hasBytes && typeof item[0] === 'number')
}

function cellValue(cell: unknown, column: Column, type: string, bigint: ClientOptions['bigint']): unknown {
  if (cell === null) return null
  const { elementType = '', sqlType } = column
  if (type === 'Array')
    return (cell as unknown[]).map((item) =>
      cellValue(item, column, isSubarrayCell(item, elementType === 'Bytes') ? type : elementType, bigint),
    )
  const read = sqlType !== undefined && NUMBERS_AS_TEXT.test(sqlType) ? Number : READERS[type]
  return read === undefined ? cell : read(cell as never, bigint)
}
