/** Input errors of an import: what is wrong with a record, its position, and how to fix it. */
import { quote } from '../remote/format-reply.ts'

const SHOWN_LENGTH = 60

/** When a reader yields it, it replaces one record. When a reader throws it, the rest is unreadable. */
export class BadInput extends Error {
  override readonly name = 'BadInput'
  readonly remedy: string
  /** The position in the input: a line, row or offset. 0 until a caller that knows it sets it. */
  position: number

  constructor(message: string, remedy = '', position = 0) {
    super(message)
    this.remedy = remedy
    this.position = position
  }
}

/** A record of an input. Its position is a line, row or offset. */
export interface InputRecord {
  readonly position: number
}

/** Records in input order, in batches of a few thousand or about a megabyte. */
export type RecordBatches<T> = AsyncIterable<readonly (T | BadInput)[]>

/** Sets the position of a BadInput, unless it has one. Rethrows other errors. */
export function withInputPosition(error: unknown, position: number): BadInput {
  if (!(error instanceof BadInput)) throw error
  error.position ||= position
  return error
}

/** Maps each record. `convert` may throw BadInput, or return null to skip the record. */
export async function* mapRecords<T extends InputRecord, U>(
  records: RecordBatches<T>,
  convert: (record: T) => U | null,
): RecordBatches<U> {
  for await (const batch of records) {
    const results: (U | BadInput)[] = []
    for (const record of batch) {
      try {
        const result = record instanceof BadInput ? record : convert(record)
        if (result !== null) results.push(result)
      } catch (error) {
        results.push(withInputPosition(error, record.position))
      }
    }
    yield results
  }
}

/** Quotes a value for a message, and truncates it if it is long. */
export function quoteValue(value: string | Buffer): string {
  const isLong = value.length > SHOWN_LENGTH
  const part =
    typeof value === 'string' ? Buffer.from(value.slice(0, SHOWN_LENGTH)) : value.subarray(0, SHOWN_LENGTH)
  return `${quote(part)}${isLong ? '…' : ''}`
}
