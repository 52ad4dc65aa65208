/** INCRBYFLOAT: floating-point addition on a string. The key keeps its TTL. */
import { bulkReply, errorReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { PRICE } from '../../state/work.ts'
import {
  addLongDoubles,
  formatLongDouble,
  INFINITE,
  type Infinite,
  type LongDouble,
  parseLongDouble,
  ZERO,
} from './long-double.ts'
import { readString, replaceString } from './strings.ts'

export const NOT_A_FLOAT = errorReply('ERR value is not a valid float')
export const NOT_FINITE = errorReply('ERR increment would produce NaN or Infinity')

const SHORT_BYTES = 64
const EXPONENT = /[ep]/i

/** Parses one side of a sum, and charges its share of computing and printing the sum. */
export function parseOperand({ work }: CommandContext, text: Buffer): LongDouble | Infinite | null {
  const isLarge = text.length > SHORT_BYTES || EXPONENT.test(text.toString('latin1'))
  work.charge(isLarge ? PRICE.largeFloatOperand : PRICE.floatOperand)
  return parseLongDouble(text)
}

/** Replies with the new value as stored. */
export const incrbyfloat = command(220, 'incrbyfloat', {
  syntax: 'key:key increment:double',
  group: 'string',
  does: 'grow',
  isFast: true,
  since: '2.6.0',
  summary: 'Increments the value of a key by a floating-point number.',
  execute: (context, args) => {
    const [key, increment] = args as [Buffer, Buffer]
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    const before = record === null ? ZERO : parseOperand(context, record.value)
    const amount = parseOperand(context, increment)
    if (before === null || amount === null) return NOT_A_FLOAT
    if (before === INFINITE || amount === INFINITE) return NOT_FINITE
    const sum = addLongDoubles(before, amount)
    if (sum === INFINITE) return NOT_FINITE
    const value = Buffer.from(formatLongDouble(sum), 'latin1')
    replaceString(context, key, record, value)
    context.notify('$', 'incrbyfloat', key)
    return bulkReply(value)
  },
})
