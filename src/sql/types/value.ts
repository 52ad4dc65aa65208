/**
 * SQL values in memory, one form for each value, so that equal values are equal on every path.
 *
 *   boolean                  true, false
 *   smallint int bigint      Integer
 *   float double             number; float is kept with the precision of a double
 *   decimal                  Decimal, at the scale of its type
 *   text json file           string; json and file as their text
 *   bytes                    Buffer, never changed
 *   timestamp datetime       Integer, microseconds since 1970 in UTC
 *   date; time               number, days since 1970; microseconds of the day
 *   uuid                     string, 36 characters in small letters
 *   embedding                Float32Array, never changed
 *   interval                 Interval
 */

/** Exact 64-bit integers: a number while it is safe, else a bigint. Never a bigint that a number could hold. */
export type Integer = number | bigint

/** units / 10^scale. */
export interface Decimal {
  readonly units: bigint
  readonly scale: number
}

export interface Interval {
  readonly months: number
  readonly days: number
  readonly micros: Integer
}

export type Value = null | boolean | number | bigint | string | Buffer | Float32Array | Decimal | Interval

/** Longer texts are no number, time, interval or other short value: patterns look at nothing longer. */
export const LONGEST_SHORT_TEXT = 400

/** What messages say of a text. */
export function shortened(text: string): string {
  return text.length > LONGEST_SHORT_TEXT ? `${text.slice(0, LONGEST_SHORT_TEXT)}…` : text
}

/** The characters of a text, or the bytes of a byte string or an embedding; 0 for other values. */
export function extentOf(value: Value): number {
  if (typeof value === 'string') return value.length
  return ArrayBuffer.isView(value) ? value.byteLength : 0
}

/** A row as expressions see it. */
export interface Tuple {
  /** Of a table's row: by the column's id. Of what operators make: by its place, from 0. */
  at(column: number): Value
  /** Is it `text`, in UTF-8 `encoded`? Null: it is NULL. Only where that is quicker than to decode what is there. */
  hasText?(column: number, text: string, encoded: Buffer): boolean | null
}
