/** BITOP: AND, OR, XOR and NOT of whole strings. Shorter strings are padded with zeros to the longest. */
import { optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { errorReply, integerReply } from '../../../protocol/reply.ts'
import { command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { RecordType } from '../../keyspace/records.ts'
import { bytesOf, grown, readString } from '../string/strings.ts'

const FIRST_SOURCE = 2
const BYTE_PRICE = 2.5
const ONE_SOURCE = errorReply('ERR BITOP NOT must be called with a single source key.')

/** Combines another source into `into`, in place. */
type Combine = (into: Buffer, source: Buffer) => void

const OPERATIONS: Readonly<Record<string, Combine>> = {
  AND: (into, source) => {
    for (let i = 0; i < source.length; i++) into[i] = (into[i] as number) & (source[i] as number)
    into.fill(0, source.length)
  },
  OR: (into, source) => {
    for (let i = 0; i < source.length; i++) into[i] = (into[i] as number) | (source[i] as number)
  },
  XOR: (into, source) => {
    for (let i = 0; i < source.length; i++) into[i] = (into[i] as number) ^ (source[i] as number)
  },
}

/** Replies with the length of the result. An empty result deletes `destkey`. */
export const bitop = command(304, 'bitop', {
  syntax: '( AND | OR | XOR | NOT ) destkey:key key:key...',
  group: 'bitmap',
  does: 'grow',
  since: '2.6.0',
  summary: 'Performs a bitwise operation on strings and stores the result.',
  uses: 'OW update, RO access',
  execute: (context, args) => {
    const [name, target] = args as [Buffer, Buffer]
    const word = optionWord(name)
    const combine = Object.hasOwn(OPERATIONS, word) ? (OPERATIONS[word] as Combine) : null
    if (combine === null && word !== 'NOT') return SYNTAX_ERROR
    if (word === 'NOT' && args.length !== FIRST_SOURCE + 1) return ONE_SOURCE
    const sources: Buffer[] = []
    for (let i = FIRST_SOURCE; i < args.length; i++) {
      const record = readString(context, args[i] as Buffer)
      if (Buffer.isBuffer(record)) return record
      const bytes = bytesOf(record)
      context.scannedBytes += bytes.length
      context.work.charge(bytes.length * BYTE_PRICE)
      sources.push(bytes)
    }
    const size = sources.reduce((most, source) => Math.max(most, source.length), 0)
    context.work.allocate(size)
    // AND clears what lies after each shorter source.
    if (word === 'AND') context.work.copy((sources.length * size) / 8)
    const result = combine === null ? inverted(sources[0] as Buffer) : combined(sources, size, combine)
    store(context, target, result)
    return integerReply(result.length)
  },
})

function store(context: CommandContext, target: Buffer, result: Buffer): void {
  if (result.length > 0) {
    context.put(target, RecordType.string, result, 0)
    context.notify('$', 'set', target)
  } else if (context.remove(target)) {
    context.notify('g', 'del', target)
  }
}

function combined(sources: readonly Buffer[], size: number, combine: Combine): Buffer {
  const result = grown(sources[0] as Buffer, size)
  for (const source of sources.slice(1)) combine(result, source)
  return result
}

function inverted(source: Buffer): Buffer {
  const result = Buffer.allocUnsafe(source.length)
  for (let i = 0; i < source.length; i++) result[i] = ~(source[i] as number)
  return result
}
