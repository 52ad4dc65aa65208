/** Argument parser for XREAD and XREADGROUP: the streams, their start ids and the blocking timeout. */
import { NOT_AN_INTEGER, optionWord, SYNTAX_ERROR } from '../../../protocol/arguments.ts'
import { parseInteger } from '../../../protocol/integers.ts'
import { errorReply } from '../../../protocol/reply.ts'
import type { CommandContext } from '../../context.ts'
import type { Collection } from '../../keyspace/collections/collection.ts'
import { openStream, outerId } from './entries.ts'
import { FIRST_ID, INVALID_ID, idBefore, idText, parseId } from './ids.ts'

const UNBALANCED = errorReply(
  "ERR Unbalanced 'xread' list of streams: for each stream key an ID or '$' must be specified.",
)
const UNBALANCED_FOR_GROUP = errorReply(
  "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified.",
)
const MISSING_GROUP = errorReply('ERR Missing GROUP option for XREADGROUP')
const NO_GROUP = errorReply('ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.')
const NO_ACK = errorReply('ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.')
const NEW_FOR_GROUP = errorReply(
  'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
)
const TIMEOUT_NOT_AN_INTEGER = errorReply('ERR timeout is not an integer or out of range')
const TIMEOUT_NEGATIVE = errorReply('ERR timeout is negative')
const TIMEOUT_OUT_OF_RANGE = errorReply('ERR timeout is out of range')

/** The special ids '$', '+' and '>'. */
const LAST = 0x24
const LAST_ENTRY = 0x2b
const ONLY_NEW = 0x3e
/** Added to the current time, a timeout must still fit in 63 bits. */
const TIMEOUT_MAX = 2n ** 63n - 2n ** 41n

/** The parsed arguments of XREAD. */
export interface StreamRead {
  /** The maximum number of entries per stream; Infinity = all. */
  readonly count: number
  /** BLOCK: how long a client waits if there are no entries; 0 = forever, null = do not block. */
  readonly blockMs: number | null
  readonly streams: readonly StreamCursor[]
}

/** A stream, and the id argument after which it is read. */
export interface StreamCursor {
  readonly key: Buffer
  /** An id; '$' = the current last id; '+' = the id just before the last entry. */
  readonly after: Buffer
}

/** The parsed arguments of XREADGROUP. */
export interface GroupRead extends StreamRead {
  readonly group: Buffer
  readonly consumer: Buffer
  readonly noAck: boolean
}

/** `args` exclude the command name. */
export function parseStreamRead(args: readonly Buffer[]): StreamRead | Buffer {
  return parseRead(args, false)
}

export function parseGroupRead(args: readonly Buffer[]): GroupRead | Buffer {
  const read = parseRead(args, true)
  if (Buffer.isBuffer(read)) return read
  const [group, consumer] = read.names
  return group === undefined || consumer === undefined ? MISSING_GROUP : { ...read, group, consumer }
}

/** Errors are detected in the same order as in Redis. `names` are the two words after GROUP, if it is given. */
function parseRead(
  args: readonly Buffer[],
  isForGroup: boolean,
): (StreamRead & { readonly names: readonly Buffer[]; readonly noAck: boolean }) | Buffer {
  let names: readonly Buffer[] = []
  let noAck = false
  let count = Number.POSITIVE_INFINITY
  let blockMs: number | null = null
  for (let i = 0; i < args.length; i++) {
    const word = optionWord(args[i] as Buffer)
    if (word === 'NOACK') {
      if (!isForGroup) return NO_ACK
      noAck = true
      continue
    }
    const value = args[++i]
    if (value === undefined) return SYNTAX_ERROR
    if (word === 'STREAMS') {
      const streams = pairsOf(args.slice(i))
      if (streams === null) return isForGroup ? UNBALANCED_FOR_GROUP : UNBALANCED
      return { count, blockMs, streams, names, noAck }
    }
    if (word === 'GROUP' && i + 1 < args.length) {
      if (!isForGroup) return NO_GROUP
      names = [value, args[++i] as Buffer]
    } else if (word === 'BLOCK') {
      const timeout = parseTimeout(value)
      if (Buffer.isBuffer(timeout)) return timeout
      blockMs = timeout
    } else if (word === 'COUNT') {
      const parsed = parseInteger(value)
      if (parsed === null) return NOT_AN_INTEGER
      count = parsed > 0 ? Number(parsed) : Number.POSITIVE_INFINITY
    } else return SYNTAX_ERROR
  }
  return SYNTAX_ERROR
}

/** One of the streams, opened and with its start id resolved. */
export interface StartedRead {
  readonly key: Buffer
  /** Null if the stream does not exist. */
  readonly stream: Collection | null
  /** Reading starts after this id. */
  readonly after: Buffer
}

/** Opens each stream and resolves its start id, or returns an error reply. */
export function startRead(context: CommandContext, { streams }: StreamRead): readonly StartedRead[] | Buffer {
  const started: StartedRead[] = []
  for (const { key, after: word } of streams) {
    const stream = openStream(context, key)
    if (Buffer.isBuffer(stream)) return stream
    if (word.length === 1 && word[0] === ONLY_NEW) return NEW_FOR_GROUP
    const after = resolveStartId(stream, word)
    if (after === null) return INVALID_ID
    started.push({ key, stream, after })
  }
  return started
}

/** The resolved start ids as XREAD arguments. A blocked client resumes from these, even after '$' has moved on. */
export function resolveStarts(context: CommandContext, read: StreamRead): readonly Buffer[] | Buffer {
  const started = startRead(context, read)
  return Buffer.isBuffer(started) ? started : started.map(({ after }) => Buffer.from(idText(after), 'latin1'))
}

function resolveStartId(stream: Collection | null, word: Buffer): Buffer | null {
  if (word.length !== 1 || (word[0] !== LAST && word[0] !== LAST_ENTRY)) return parseId(word)
  if (stream === null) return FIRST_ID
  const { lastId } = stream.head
  if (word[0] === LAST) return lastId
  const entry = outerId(stream.order, 'last')
  return entry === null ? lastId : idBefore(entry)
}

/** Pairs the keys with the ids that follow them. Returns null if their numbers differ. */
function pairsOf(words: readonly Buffer[]): StreamCursor[] | null {
  if (words.length % 2 === 1) return null
  const count = words.length / 2
  return words.slice(0, count).map((key, i) => ({ key, after: words[count + i] as Buffer }))
}

function parseTimeout(word: Buffer): number | Buffer {
  const timeout = parseInteger(word)
  if (timeout === null) return TIMEOUT_NOT_AN_INTEGER
  if (timeout < 0) return TIMEOUT_NEGATIVE
  return timeout > TIMEOUT_MAX ? TIMEOUT_OUT_OF_RANGE : Number(timeout)
}
