/**
 * LongRows: a sample of the rows of one table, on which a rehearsal tries the limit on the size of keys. A dump creates
 * its indexes after its rows, so the sample keeps the row with the longest value of each column, and the longest row.
 */
import { limits } from '../../protocol/limits.ts'
import type { DumpRow } from './dump-records.ts'

/** Beyond this, a value is too long for any key, even if it is written in hexadecimal. */
const VALUE_BYTES = 2 * limits.sqlKeyBytes + 4
/** Longer values are cut, so that the sample stays small. */
const CUT_LENGTH = 64 * 1024

/** Whether a key of the row could exceed the limit. The margin is for what the encoding of a key adds. */
export function isLong({ values }: DumpRow): boolean {
  const most = limits.sqlKeyBytes / 2
  let length = 0
  for (const value of values) length += value?.length ?? 0
  // A code unit takes at most three bytes.
  return 3 * length > most && values.reduce((sum, value) => sum + Buffer.byteLength(value ?? ''), 0) > most
}

export class LongRows {
  /** By column, and then for the whole row. */
  readonly #longest: { readonly bytes: number; readonly row: DumpRow }[] = []

  get rows(): ReadonlySet<DumpRow> {
    return new Set(this.#longest.map(({ row }) => row))
  }

  /** Adds the row if it is the longest in some way, unless `refusalOf` returns something for it. */
  async offer<T>(given: DumpRow, refusalOf: (row: DumpRow) => Promise<T | null>): Promise<T | null> {
    const sizes = given.values.map((value) => Math.min(VALUE_BYTES, Buffer.byteLength(value ?? '')))
    sizes.push(sizes.reduce((sum, bytes) => sum + bytes, 0))
    const isLongest = (bytes: number, at: number): boolean => bytes > (this.#longest[at]?.bytes ?? -1)
    if (!sizes.some(isLongest)) return null
    const row = { ...given, values: given.values.map(shortened) }
    const refusal = await refusalOf(row)
    if (refusal !== null) return refusal
    for (const [at, bytes] of sizes.entries()) if (isLongest(bytes, at)) this.#longest[at] = { bytes, row }
    return null
  }
}

/** An array or JSON document cannot be cut, and becomes an empty one. A copy does not keep its line in memory. */
function shortened(value: DumpRow['values'][number]): DumpRow['values'][number] {
  if (value == null || value.length <= CUT_LENGTH) return value
  return /^[[{]/.test(value) ? '{}'.padEnd(CUT_LENGTH) : Buffer.from(value.slice(0, CUT_LENGTH)).toString()
}
