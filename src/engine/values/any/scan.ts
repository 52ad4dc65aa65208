/**
 * SCAN, KEYS and RANDOMKEY: ranges of the keys of one database, in their order, at one moment. A cursor of SCAN is 0,
 * or a letter and the lowest key of the next page, so that the engine keeps none; doors give their clients numbers for
 * them. What is there from the first page to the last is given exactly once.
 */
import { type ByteString, fromByteString, readU32, toByteString, writeU32 } from '../../../lib/bytes.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, bulkReply, NULL_REPLY, textReply } from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import { globMatches } from '../../commands/glob.ts'
import type { CommandContext } from '../../context.ts'
import { INVALID_CURSOR, type Paging, parsePaging } from '../../keyspace/collections/paging.ts'
import { recordRange, userKeyOf } from '../../keyspace/keys.ts'
import { KeyRecord, RECORD_HEADER_SIZE } from '../../keyspace/records.ts'
import { FIRST_LEVEL, RANGES_LEVEL } from '../../level.ts'
import { PRICE } from '../../state/work.ts'

/** The first page, and the cursor that says that there is none behind. */
export const CURSOR_END = '0'
const CURSOR_KEY = 'k'
/** Rows that KEYS reads together, and that RANDOMKEY looks at from its place on, at least. */
const KEYS_PAGE = 1_000
const RANDOM_ROWS = 64
/** A place: what draws, how many rows are one choice, then the key from which on they lie. */
const PLACE_KEY_AT = 8

type Wanted = Pick<Paging, 'count' | 'pattern' | 'type'>

interface Page {
  /** Living keys that match. */
  readonly keys: readonly Buffer[]
  /** The last row, when there may be more behind it. */
  readonly last: Buffer | null
}

/** SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]. */
function scan(context: CommandContext, [cursor, ...words]: readonly Buffer[]): Buffer {
  const from = keyOfCursor(cursor as Buffer)
  const paging = parsePaging(words, 'keys')
  if (Buffer.isBuffer(paging)) return paging
  if (from === null) return INVALID_CURSOR
  const { keys, last } = readPage(context, from, paging)
  const next = last === null ? textReply(CURSOR_END) : bulkReply(cursorBehind(last))
  return arrayReply([next, arrayReply(keys.map(bulkReply))])
}

/** KEYS pattern. */
function keys(context: CommandContext, [pattern]: readonly Buffer[]): Buffer {
  const options = { count: KEYS_PAGE, pattern: pattern as Buffer, type: null }
  const found: Buffer[] = []
  let from: ByteString | null = ''
  while (from !== null) {
    const page: Page = readPage(context, from, options)
    context.work.objects(page.keys.length)
    context.work.allocate(2 * page.keys.reduce((sum, { length }) => sum + length, 0))
    for (const key of page.keys) found.push(bulkReply(key))
    from = page.last === null ? null : `${toByteString(page.last)}\0`
  }
  return arrayReply(found)
}

/**
 * RANDOMKEY, with a place that the door has drawn (encodePlace): one of the living keys there, or the next one behind,
 * round the end once.
 */
function randomKey(context: CommandContext, [place]: readonly Buffer[]): Buffer {
  if (place === undefined || place.length < PLACE_KEY_AT) return NULL_REPLY
  const start = toByteString(place.subarray(PLACE_KEY_AT))
  const near = Math.min(readU32(place, 4), limits.scanRows)
  const options = { count: Math.max(near, RANDOM_ROWS), pattern: null, type: null }
  for (let from = start, isRound = false; ; ) {
    const { keys, last } = readPage(context, from, options)
    const choice = keys[readU32(place, 0) % Math.min(Math.max(near, 1), keys.length)]
    if (choice !== undefined) return bulkReply(choice)
    if (last === null && isRound) return NULL_REPLY
    if (last === null) isRound = true
    from = last === null ? '' : `${toByteString(last)}\0`
  }
}

/**
 * The argument of RANDOMKEY: from `key` on, about `rows` rows are one choice, and `draw` (a u32) chooses among them.
 */
export function encodePlace(key: Buffer, rows: number, draw: number): Buffer {
  const out = Buffer.allocUnsafe(PLACE_KEY_AT + key.length)
  writeU32(out, 0, draw)
  writeU32(out, 4, rows)
  key.copy(out, PLACE_KEY_AT)
  return out
}

function readPage(context: CommandContext, from: ByteString, { count, pattern, type }: Wanted): Page {
  const range = recordRange(context.databases.idOf(context.database), from)
  const rows = context.rows.range(range.from, range.to, count, RECORD_HEADER_SIZE)
  const found: Buffer[] = []
  for (const { key, value } of rows) {
    const record = new KeyRecord(value)
    if (context.hides(record.expiresAt) || (type !== null && type !== record.typeName)) continue
    context.work.charge(PRICE.object + key.length)
    const name = userKeyOf(key)
    if (pattern === null || globMatches(pattern, name, context.work)) found.push(name)
  }
  const last = rows[count - 1]
  return { keys: found, last: last === undefined ? null : userKeyOf(last.key) }
}

/** Null = a syntax error, or a cursor that this engine did not make. */
function keyOfCursor(cursor: Buffer): ByteString | null {
  const text = toByteString(cursor)
  if (text === CURSOR_END) return ''
  return text.startsWith(CURSOR_KEY) ? text.slice(1) : null
}

/** The smallest key above `last` is itself with a zero byte. */
function cursorBehind(last: Buffer): Buffer {
  return fromByteString(`${CURSOR_KEY}${toByteString(last)}\0`)
}

const row = { group: 'generic', does: 'read', level: RANGES_LEVEL, aloneLevel: FIRST_LEVEL } as const

export const scanCommands: readonly CommandRow[] = [
  command(128, 'keys', {
    ...row,
    syntax: 'pattern:pattern',
    since: '1.0.0',
    summary: 'Lists the keys that match a pattern.',
    note: `by itself read in pages: no single moment, but what stays there is listed exactly once; within \`MULTI\` and scripts one step`,
    categories: ['@keyspace', '@read', '@slow', '@dangerous'],
    execute: keys,
  }),
  command(129, 'scan', {
    ...row,
    syntax: 'cursor:integer [MATCH pattern:pattern] [COUNT count:integer] [TYPE type:string]',
    since: '2.8.0',
    summary: 'Goes through the keys of the database in pages.',
    note: 'a cursor that this node did not give is an error; within scripts it is a text: pass it on as it is',
    execute: scan,
  }),
  command(130, 'randomkey', {
    ...row,
    syntax: '[place:string]',
    since: '1.0.0',
    summary: 'Gives some key of the database.',
    note: 'about uniform over stored rows, not over keys (see below); not within scripts',
    flags: ['readonly', 'noscript'],
    execute: randomKey,
  }),
]
