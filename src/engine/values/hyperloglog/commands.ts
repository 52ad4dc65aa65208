/** The HyperLogLog commands. */
import { optionWord } from '../../../protocol/arguments.ts'
import {
  arrayReply,
  bulkReply,
  errorReply,
  integerReply,
  OK_REPLY,
  simpleReply,
} from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { HYPERLOGLOG_LEVEL } from '../../history/versions.ts'
import type { KeyRecord } from '../../keyspace/records.ts'
import type { Work } from '../../state/work.ts'
import { readString, replaceString } from '../string/strings.ts'
import { hashElement } from './element-hash.ts'
import {
  cachedCount,
  EMPTY_HYPERLOGLOG,
  isDense,
  isHyperLogLog,
  markCountStale,
  REGISTERS,
} from './format.ts'
import {
  countRegisters,
  countValue,
  denseOf,
  mergeInto,
  newRegisters,
  PASS_PRICE,
  SketchEditor,
  toDense,
} from './sketch.ts'
import { forEachRun } from './sparse.ts'

const NOT_A_HYPERLOGLOG = errorReply('WRONGTYPE Key is not a valid HyperLogLog string value.')
const CORRUPTED = errorReply('INVALIDOBJ Corrupted HLL object detected')
const NO_SUCH_KEY = errorReply('ERR The specified key does not exist')
const NOT_SPARSE = errorReply('ERR HLL encoding is not sparse')
const SHOWN_BYTES = 128

/** The HyperLogLog at `key`, null if there is none, or the error reply for any other value. */
function readHyperLogLog(context: CommandContext, key: Buffer): KeyRecord | null | Buffer {
  const record = readString(context, key)
  return record === null || Buffer.isBuffer(record) || isHyperLogLog(record.value)
    ? record
    : NOT_A_HYPERLOGLOG
}

function store(context: CommandContext, key: Buffer, before: KeyRecord | null, value: Buffer): void {
  markCountStale(value)
  replaceString(context, key, before, value)
  context.notify('$', 'pfadd', key)
}

/** PFADD key [element ...]. */
function pfadd(context: CommandContext, args: readonly Buffer[]): Buffer {
  const key = args[0] as Buffer
  const record = readHyperLogLog(context, key)
  if (Buffer.isBuffer(record)) return record
  const sketch = new SketchEditor(context, record?.value ?? EMPTY_HYPERLOGLOG)
  for (const element of args.slice(1)) {
    context.work.scan(element.length)
    const { index, rank } = hashElement(element)
    if (!sketch.raise(index, rank)) return CORRUPTED
  }
  if (record !== null && !sketch.isChanged) return integerReply(0)
  store(context, key, record, sketch.value)
  return integerReply(1)
}

/** PFCOUNT key [key ...]. Redis caches the count in the value. Here that would make every count a replicated write. */
function pfcount(context: CommandContext, keys: readonly Buffer[]): Buffer {
  if (keys.length > 1) {
    const union = unionOf(context, keys)
    return Buffer.isBuffer(union) ? union : integerReply(countRegisters(context.work, union.registers))
  }
  const record = readHyperLogLog(context, keys[0] as Buffer)
  if (record === null) return integerReply(0)
  if (Buffer.isBuffer(record)) return record
  const count = cachedCount(record.value) ?? countValue(context.work, record.value)
  return count === null ? CORRUPTED : integerReply(count)
}

/** PFMERGE destkey [sourcekey ...]. The destination is one of the sources. */
function pfmerge(context: CommandContext, keys: readonly Buffer[]): Buffer {
  const union = unionOf(context, keys)
  if (Buffer.isBuffer(union)) return union
  const key = keys[0] as Buffer
  const record = context.read(key)
  const before = record?.value ?? EMPTY_HYPERLOGLOG
  const { registers, hasDense } = union
  const merged = hasDense ? denseOf(context.work, before, registers) : raisedTo(context, before, registers)
  if (merged === null) return CORRUPTED
  store(context, key, record, merged)
  return OK_REPLY
}

function raisedTo(context: CommandContext, value: Buffer, registers: Uint8Array): Buffer | null {
  context.work.charge(PASS_PRICE)
  const sketch = new SketchEditor(context, value)
  for (let index = 0; index < REGISTERS; index++) {
    const rank = registers[index] as number
    if (rank === 0) continue
    context.work.look(1)
    if (!sketch.raise(index, rank)) return null
  }
  return sketch.value
}

/** The highest rank of each register among the keys, or an error reply. */
function unionOf(
  context: CommandContext,
  keys: readonly Buffer[],
): { readonly registers: Uint8Array; readonly hasDense: boolean } | Buffer {
  const registers = newRegisters(context.work)
  let hasDense = false
  for (const key of keys) {
    const record = readHyperLogLog(context, key)
    if (record === null) continue
    if (Buffer.isBuffer(record)) return record
    if (!mergeInto(context.work, registers, record.value)) return CORRUPTED
    hasDense ||= isDense(record.value)
  }
  return { registers, hasDense }
}

/** PFDEBUG subcommand key. */
function pfdebug(context: CommandContext, args: readonly Buffer[]): Buffer {
  const [subcommand, key] = args as [Buffer, Buffer]
  const record = readHyperLogLog(context, key)
  if (record === null) return NO_SUCH_KEY
  if (Buffer.isBuffer(record)) return record
  const { value } = record
  const word = optionWord(subcommand)
  if (word === 'ENCODING') return simpleReply(isDense(value) ? 'dense' : 'sparse')
  if (word === 'DECODE') return isDense(value) ? NOT_SPARSE : runsReply(context.work, value)
  if (word !== 'TODENSE' && word !== 'GETREG')
    return errorReply(`ERR Unknown PFDEBUG subcommand '${subcommand.toString('latin1', 0, SHOWN_BYTES)}'`)
  // As in Redis, GETREG also converts the value.
  const dense = toDense(context.work, value)
  if (dense === null) return CORRUPTED
  if (!isDense(value)) replaceString(context, key, record, dense)
  return word === 'GETREG' ? registersReply(context.work, dense) : integerReply(isDense(value) ? 0 : 1)
}

function runsReply(work: Work, sparse: Buffer): Buffer {
  const runs: string[] = []
  const isValid = forEachRun(work, sparse, (_first, length, rank, size) => {
    work.objects(1)
    runs.push(rank > 0 ? `v:${rank},${length}` : `${size === 1 ? 'z' : 'Z'}:${length}`)
  })
  return isValid ? bulkReply(Buffer.from(runs.join(' '))) : CORRUPTED
}

function registersReply(work: Work, dense: Buffer): Buffer {
  const registers = newRegisters(work)
  mergeInto(work, registers, dense)
  work.objects(REGISTERS)
  return arrayReply(Array.from(registers, (rank) => integerReply(rank)))
}

const shared = { group: 'hyperloglog', since: '2.8.9', level: HYPERLOGLOG_LEVEL }

export const hyperLogLogCommands: readonly CommandRow[] = [
  command(350, 'pfadd', {
    ...shared,
    syntax: 'key:key [element:string]...',
    does: 'grow',
    isFast: true,
    summary: 'Adds elements to a HyperLogLog, and creates it if it does not exist.',
    uses: 'RW insert',
    execute: pfadd,
  }),
  command(351, 'pfcount', {
    ...shared,
    syntax: 'key:key...',
    does: 'read',
    summary: 'Estimates the number of distinct elements in the union of HyperLogLogs.',
    note: 'Does not store the count in the value; see [HyperLogLog](#hyperloglog-values).',
    uses: 'RW access',
    execute: pfcount,
  }),
  command(352, 'pfmerge', {
    ...shared,
    syntax: 'destkey:key [sourcekey:key]...',
    does: 'grow',
    summary: 'Merges HyperLogLogs into the first one.',
    uses: 'RW access insert, RO access',
    execute: pfmerge,
  }),
  command(353, 'pfdebug', {
    ...shared,
    syntax: 'subcommand:string key:key',
    does: 'grow',
    summary: 'Shows the encoding, runs or registers of a HyperLogLog, or makes it dense.',
    note: '`DECODE` refuses a corrupted value.',
    uses: 'RW access',
    flags: ['write', 'denyoom', 'admin'],
    categories: ['@write', '@hyperloglog', '@admin', '@slow', '@dangerous'],
    execute: pfdebug,
  }),
]
