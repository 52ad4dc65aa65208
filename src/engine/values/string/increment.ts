/** INCR, INCRBY, DECR and DECRBY: treat a string as a signed 64-bit counter. The key keeps its TTL. */
import { NOT_AN_INTEGER, OVERFLOW, WRONG_TYPE } from '../../../protocol/arguments.ts'
import { addIntegers, type Int64, negateInteger, parseInteger } from '../../../protocol/integers.ts'
import { errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../../keyspace/records.ts'
import { replaceString } from './strings.ts'

const row = { group: 'string', does: 'grow', isFast: true, since: '1.0.0' } as const

const DECREMENT_OVERFLOW = errorReply('ERR decrement would overflow')

export const incr = command(202, 'incr', {
  ...row,
  syntax: 'key:key',
  summary: 'Increments the integer value of a key by one.',
  execute: (context, args) => add(context, args[0] as Buffer, 1),
})

export const decr = command(204, 'decr', {
  ...row,
  syntax: 'key:key',
  summary: 'Decrements the integer value of a key by one.',
  execute: (context, args) => add(context, args[0] as Buffer, -1),
})

export const incrby = command(203, 'incrby', {
  ...row,
  syntax: 'key:key increment:integer',
  summary: 'Increments the integer value of a key by the given amount.',
  execute: (context, args) => {
    const amount = parseInteger(args[1] as Buffer)
    return amount === null ? NOT_AN_INTEGER : add(context, args[0] as Buffer, amount)
  },
})

export const decrby = command(205, 'decrby', {
  ...row,
  syntax: 'key:key decrement:integer',
  summary: 'Decrements the integer value of a key by the given amount.',
  execute: (context, args) => {
    const amount = parseInteger(args[1] as Buffer)
    if (amount === null) return NOT_AN_INTEGER
    const negated = negateInteger(amount)
    return negated === null ? DECREMENT_OVERFLOW : add(context, args[0] as Buffer, negated)
  },
})

function add(context: CommandContext, key: Buffer, amount: Int64): Buffer {
  const record = context.read(key)
  if (record !== null && record.type !== RecordType.string) return WRONG_TYPE
  const before = record === null ? 0 : parseInteger(record.value)
  if (before === null) return NOT_AN_INTEGER
  const sum = addIntegers(before, amount)
  if (sum === null) return OVERFLOW
  const value = Buffer.from(String(sum), 'latin1')
  replaceString(context, key, record, value)
  context.notify('$', 'incrby', key)
  return integerReply(sum)
}
