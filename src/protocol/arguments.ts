/** Argument helpers shared by commands: option words, and the error texts that Redis clients expect. */
import { toByteString } from '../lib/bytes.ts'
import { type CommandSpec, DATABASE_COUNT } from './commands.ts'
import { parseInteger } from './integers.ts'
import { limits } from './limits.ts'
import { errorCodeReply, errorReply } from './reply.ts'

/** For options that are unknown, contradict each other, or lack a value. */
export const SYNTAX_ERROR = errorReply('ERR syntax error')
/** An argument or a stored value is not an integer, or does not fit 64 bits. */
export const NOT_AN_INTEGER = errorReply('ERR value is not an integer or out of range')
/** The result would not fit 64 bits. */
export const OVERFLOW = errorReply('ERR increment or decrement would overflow')
/** The key holds a value of another type. */
export const WRONG_TYPE = errorCodeReply('WRONG_TYPE')

/** The result is too large for one reply. */
export const REPLY_TOO_LARGE = errorCodeReply(
  'TOO_LARGE',
  `the reply exceeds ${limits.multipleReplyBytes} bytes; request fewer keys or elements`,
)

const DATABASE_OUT_OF_RANGE = errorReply('ERR DB index is out of range')
const INT32_MAX = 2 ** 31 - 1
const NOT_AN_INT32 = errorReply(
  `ERR value is out of range, value must between ${-INT32_MAX - 1} and ${INT32_MAX}`,
)

/** Option words are short, so a longer argument is not worth decoding. */
const WORD_BYTES_MAX = 16

/** An option word in upper case, '' when it is too long to be one. */
export function optionWord(argument: Buffer): string {
  return argument.length > WORD_BYTES_MAX ? '' : toByteString(argument).toUpperCase()
}

/** The error for a wrong number of arguments. A subcommand is named 'config|get', as in Redis. */
export function wrongArity({ name }: Pick<CommandSpec, 'name'>): Buffer {
  return errorReply(`ERR wrong number of arguments for '${name}' command`)
}

/** The error for the first field or member name that exceeds the key size limit, or null. */
export function refuseLongNames(names: readonly Buffer[]): Buffer | null {
  const long = names.find(({ length }) => length > limits.keyBytes)
  if (long === undefined) return null
  return errorCodeReply('TOO_LARGE', `name is ${long.length} bytes, limit is ${limits.keyBytes}`)
}

/** The error for an expiry time that must be positive and is not, or is too large (expiry-time.ts). */
export function invalidExpireTime(spec: CommandSpec): Buffer {
  return errorReply(`ERR invalid expire time in '${spec.name}' command`)
}

/** The logical database that `argument` names, or an error reply: `notInteger` if it is not a 32-bit integer. */
export function databaseOf(argument: Buffer, notInteger: Buffer | null = null): number | Buffer {
  const index = parseInteger(argument)
  if (index === null) return notInteger ?? NOT_AN_INTEGER
  if (index < -INT32_MAX - 1 || index > INT32_MAX) return notInteger ?? NOT_AN_INT32
  return index >= 0 && index < DATABASE_COUNT ? Number(index) : DATABASE_OUT_OF_RANGE
}
