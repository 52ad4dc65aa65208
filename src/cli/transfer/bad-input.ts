/** What is wrong with a record of the input, where it stands, and what mends it. */
import { quote } from '../format-reply.ts'

const SHOWN_LENGTH = 60

/** Among the records of a reader it stands for one of them; thrown by a reader, nothing behind it can be read. */
export class BadInput extends Error {
  override readonly name = 'BadInput'
  readonly remedy: string
  /** Line, row or offset; 0 until who knows it has said. */
  place: number

  constructor(message: string, remedy = '', place = 0) {
    super(message)
    this.remedy = remedy
    this.place = place
  }
}

/** What an input consists of. */
export interface Placed {
  readonly place: number
}

/** In the order of the input, some thousand or a megabyte at a time. */
export type Records<T> = AsyncIterable<readonly (T | BadInput)[]>

/** `error` as one of that place, unless it has its own. Other errors are thrown on. */
export function placed(error: unknown, place: number): BadInput {
  if (!(error instanceof BadInput)) throw error
  error.place ||= place
  return error
}

/** Each record as another one. `convert` may throw BadInput, and gives null for what is left out. */
export async function* converted<T extends Placed, U>(
  records: Records<T>,
  convert: (record: T) => U | null,
): Records<U> {
  for await (const batch of records) {
    const results: (U | BadInput)[] = []
    for (const record of batch) {
      try {
        const result = record instanceof BadInput ? record : convert(record)
        if (result !== null) results.push(result)
      } catch (error) {
        results.push(placed(error, record.place))
      }
    }
    yield results
  }
}

/** A value in a message: quoted, and cut when it is long. */
export function shown(value: string | Buffer): string {
  const isLong = value.length > SHOWN_LENGTH
  const part =
    typeof value === 'string' ? Buffer.from(value.slice(0, SHOWN_LENGTH)) : value.subarray(0, SHOWN_LENGTH)
  return `${quote(part)}${isLong ? '…' : ''}`
}
