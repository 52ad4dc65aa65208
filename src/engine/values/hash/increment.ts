/** HINCRBY and HINCRBYFLOAT: arithmetic on hash fields. The field keeps its TTL. */
import { fromByteString } from '../../../lib/bytes.ts'
import { NOT_AN_INTEGER, OVERFLOW, refuseLongNames } from '../../../protocol/arguments.ts'
import { addIntegers, parseInteger } from '../../../protocol/integers.ts'
import { bulkReply, errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { COLLECTIONS_LEVEL } from '../../history/versions.ts'
import { NOT_A_FLOAT, NOT_FINITE, parseOperand } from '../string/increment-float.ts'
import { addLongDoubles, formatLongDouble, INFINITE, ZERO } from '../string/long-double.ts'
import { bytesOfValue, findField, openOrNewHash } from './fields.ts'
import { storeFields } from './write.ts'

const VALUE_NOT_AN_INTEGER = errorReply('ERR hash value is not an integer')
const VALUE_NOT_A_FLOAT = errorReply('ERR hash value is not a float')
const INFINITE_INCREMENT = errorReply('ERR value is NaN or Infinity')

/** HINCRBY key field increment: replies with the new value. */
function hincrby(context: CommandContext, args: readonly Buffer[]): Buffer {
  const amount = parseInteger(args[2] as Buffer)
  if (amount === null) return NOT_AN_INTEGER
  const sum = change(context, args, (value) => {
    const before = value === null ? 0 : parseInteger(value)
    return before === null ? VALUE_NOT_AN_INTEGER : (addIntegers(before, amount) ?? OVERFLOW)
  })
  if (Buffer.isBuffer(sum)) return sum
  context.notify('h', 'hincrby', args[0] as Buffer)
  return integerReply(sum)
}

/** HINCRBYFLOAT key field increment: replies with the new value as stored. */
function hincrbyfloat(context: CommandContext, args: readonly Buffer[]): Buffer {
  const amount = parseOperand(context, args[2] as Buffer)
  if (amount === null) return NOT_A_FLOAT
  if (amount === INFINITE) return INFINITE_INCREMENT
  const sum = change(context, args, (value) => {
    const before = value === null ? ZERO : parseOperand(context, value)
    if (before === null) return VALUE_NOT_A_FLOAT
    const after = before === INFINITE ? before : addLongDoubles(before, amount)
    return after === INFINITE ? NOT_FINITE : formatLongDouble(after)
  })
  if (Buffer.isBuffer(sum)) return sum
  context.notify('h', 'hincrbyfloat', args[0] as Buffer)
  return bulkReply(Buffer.from(sum, 'latin1'))
}

/** Passes the field's value (null if missing) to `next`, and stores the result or returns its error reply. */
function change<T extends number | bigint | string>(
  context: CommandContext,
  [key, name]: readonly Buffer[],
  next: (value: Buffer | null) => T | Buffer,
): T | Buffer {
  const refused = refuseLongNames([name as Buffer])
  if (refused !== null) return refused
  const hash = openOrNewHash(context, key as Buffer)
  if (Buffer.isBuffer(hash)) return hash
  const field = findField(context, hash, name as Buffer)
  const after = next(field === null ? null : bytesOfValue(hash, field.value))
  if (Buffer.isBuffer(after)) return after
  const words = [name as Buffer, fromByteString(`${after}`)]
  storeFields(context, hash, words, field?.expiresAt)
  return after
}

const row = { group: 'hash', does: 'grow', isFast: true, level: COLLECTIONS_LEVEL } as const

export const incrementCommands = [
  command(412, 'hincrby', {
    ...row,
    syntax: 'key:key field:string increment:integer',
    since: '2.0.0',
    summary: 'Increments a hash field by an integer.',
    execute: hincrby,
  }),
  command(413, 'hincrbyfloat', {
    ...row,
    syntax: 'key:key field:string increment:double',
    since: '2.6.0',
    summary: 'Increments a hash field by a floating-point number.',
    execute: hincrbyfloat,
  }),
]
