/** The `FIELDS numfields field...` argument of the field TTL commands, which reply with one integer per field. */
import { optionWord } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { arrayReply, errorReply, integerReply } from '../../../protocol/reply.ts'

const NO_FIELDS = errorReply('ERR Mandatory argument FIELDS is missing or not at the right position')
const NOT_POSITIVE = errorReply('ERR Number of fields must be a positive integer')
const WRONG_COUNT = errorReply('ERR The `numfields` parameter must match the number of arguments')
/** The result for a missing field. */
const ABSENT = -2

/** The argument as it appears in the commands' syntax. */
export const FIELDS = 'FIELDS ( numfields:integer field:string... )'

/** Returns the field names or an error reply. `notPositive` is the error for an invalid count. */
export function parseFields(words: readonly Buffer[], notPositive = NOT_POSITIVE): Buffer[] | Buffer {
  const [word, count, ...fields] = words as [Buffer, Buffer, ...Buffer[]]
  if (optionWord(word) !== 'FIELDS') return NO_FIELDS
  const number = parseInteger(count)
  if (number === null || number < 1) return notPositive
  return number === fields.length ? fields : WRONG_COUNT
}

/** `resultOf` returns the integer for a field, or null if the field is missing. */
export function replyPerField(names: readonly Buffer[], resultOf: (name: Buffer) => number | null): Buffer {
  return arrayReply(names.map((name) => integerReply(resultOf(name) ?? ABSENT)))
}
