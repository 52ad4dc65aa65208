/** Value comparisons: the conditions IFEQ, IFNE, IFDEQ and IFDNE, and the commands DIGEST, DELEX and DELIFEQ. */
import { xxh3 } from '../../../lib/xxh3.ts'
import { optionWord, wrongArity } from '../../../protocol/arguments.ts'
import { errorReply, integerReply, NULL_REPLY, textReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { CONDITIONAL_WRITES_LEVEL } from '../../history/versions.ts'
import { PRICE } from '../../state/work.ts'
import { readString } from './strings.ts'

const DIGEST_LENGTH = 16
const INVALID_DIGEST = errorReply(`ERR must be exactly ${DIGEST_LENGTH} hexadecimal characters`)
const INVALID_CONDITION = errorReply('ERR Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE')
const NOT_A_STRING = errorReply('ERR Key should be of string type if conditions are specified')

export const COMPARISON_SYNTAX =
  'IFEQ ifeq-value:string | IFNE ifne-value:string | IFDEQ ifdeq-digest:string | IFDNE ifdne-digest:string'
/** For the `uses` of a command. */
export const IF_COMPARED = 'if IFEQ or IFNE or IFDEQ or IFDNE'

export interface ValueComparison {
  readonly word: 'IFEQ' | 'IFNE' | 'IFDEQ' | 'IFDNE'
  /** A value, or the digest of one. */
  readonly operand: Buffer
}

export function isComparisonWord(word: string): word is ValueComparison['word'] {
  return word === 'IFEQ' || word === 'IFNE' || word === 'IFDEQ' || word === 'IFDNE'
}

/**
 * Whether the condition holds, or an error reply. A missing key, whose `value` is null, differs from everything. As in
 * Redis, only the length of a digest is validated, and only if the key exists.
 */
export function compareValue(
  context: CommandContext,
  value: Buffer | null,
  { word, operand }: ValueComparison,
): boolean | Buffer {
  const wantsEqual = word === 'IFEQ' || word === 'IFDEQ'
  if (value === null) return !wantsEqual
  // The price of the operand's bytes covers comparing them.
  if (word === 'IFEQ' || word === 'IFNE') return value.equals(operand) === wantsEqual
  if (operand.length !== DIGEST_LENGTH) return INVALID_DIGEST
  return (digestOf(context, value) === operand.toString('latin1').toLowerCase()) === wantsEqual
}

function digestOf({ work }: CommandContext, value: Buffer): string {
  work.charge(PRICE.valueDigest)
  work.scan(value.length)
  return xxh3(value)
}

function deleteKey(context: CommandContext, key: Buffer): Buffer {
  if (!context.remove(key)) return integerReply(0)
  context.notify('g', 'del', key)
  return integerReply(1)
}

const row = { group: 'string', isFast: true, since: '8.4.0', level: CONDITIONAL_WRITES_LEVEL } as const

export const digest = command(222, 'digest', {
  ...row,
  syntax: 'key:key',
  does: 'read',
  summary: 'Returns the XXH3 hash of a string value.',
  execute: (context, args) => {
    const record = readString(context, args[0] as Buffer)
    if (Buffer.isBuffer(record)) return record
    return record === null ? NULL_REPLY : textReply(digestOf(context, record.value))
  },
})

/** Without a condition, it deletes a key of any type. Errors are detected in the same order as in Redis. */
export const delex = command(223, 'delex', {
  ...row,
  syntax: `key:key [( ${COMPARISON_SYNTAX} )]`,
  does: 'write',
  uses: `RW delete ${IF_COMPARED}, else RM delete`,
  summary: 'Deletes a key if its value or the digest of its value meets a condition.',
  execute: (context, args) => {
    const [key, condition, operand] = args as [Buffer, Buffer, Buffer]
    if (args.length === 1) return deleteKey(context, key)
    if (args.length !== 3) return wrongArity(context.spec)
    const record = readString(context, key)
    if (record === null) return integerReply(0)
    if (Buffer.isBuffer(record)) return NOT_A_STRING
    const word = optionWord(condition)
    if (!isComparisonWord(word)) return INVALID_CONDITION
    const holds = compareValue(context, record.value, { word, operand })
    if (Buffer.isBuffer(holds)) return holds
    return holds ? deleteKey(context, key) : integerReply(0)
  },
})

/** Valkey's form of DELEX with IFEQ. */
export const delifeq = command(224, 'delifeq', {
  ...row,
  syntax: 'key:key value:string',
  does: 'write',
  since: '9.0.0',
  uses: 'RM delete',
  summary: 'Deletes a key if it has the given string value.',
  note: 'It is as in Valkey. Redis does not have it.',
  execute: (context, args) => {
    const [key, value] = args as [Buffer, Buffer]
    const record = readString(context, key)
    if (Buffer.isBuffer(record)) return record
    return record?.value.equals(value) === true ? deleteKey(context, key) : integerReply(0)
  },
})
