/**
 * SCAN, KEYS and RANDOMKEY: ordered range reads over the keys of one database, each at a single point in time. A SCAN
 * cursor is 0, or a letter followed by the lowest key of the next page, so the engine keeps no cursor state. Frontends
 * map these cursors to numbers for their clients. A key that exists from the first page to the last is returned exactly
 * once.
 */
import { type ByteString, fromByteString, readU32, toByteString, writeU32 } from '../../../lib/bytes.ts'
import { globMatches } from '../../../protocol/glob.ts'
import { limits } from '../../../protocol/limits.ts'
import { arrayReply, bulkReply, NULL_REPLY, textReply } from '../../../protocol/reply.ts'
import { type CommandRow, command } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { FIRST_LEVEL, RANGES_LEVEL } from '../../history/versions.ts'
import { INVALID_CURSOR, type Paging, parsePaging } from '../../keyspace/collections/paging.ts'
import { recordRange, userKeyOf } from '../../keyspace/keys.ts'
import { KeyRecord, RECORD_HEADER_SIZE } from '../../keyspace/records.ts'
import { PRICE } from '../../state/work.ts'

/** The cursor of the first page. It is also returned after the last page. */
export const CURSOR_END = '0'
const CURSOR_KEY = 'k'
/** The page size of KEYS, and the minimum number of rows that RANDOMKEY reads from its start key. */
const KEYS_PAGE = 1_000
const RANDOM_ROWS = 64
/** Layout of RANDOMKEY's argument: u32 random number, u32 number of candidate rows, then the start key. */
const START_KEY_OFFSET = 8

type PageOptions = Pick<Paging, 'count' | 'pattern' | 'type'>

interface Page {
  /** The unexpired keys that match. */
  readonly keys: readonly Buffer[]
  /** The key of the last row read, if more rows may follow. */
  readonly last: Buffer | null
}

/** SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]. */
function scan(context: CommandContext, [cursor, ...words]: readonly Buffer[]): Buffer {
  const from = keyOfCursor(cursor as Buffer)
  const paging = parsePaging(words, 'keys')
  if (Buffer.isBuffer(paging)) return paging
  if (from === null) return INVALID_CURSOR
  const { keys, last } = readPage(context, from, paging)
  const next = last === null ? textReply(CURSOR_END) : bulkReply(cursorAfter(last))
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
 * RANDOMKEY, with a random start chosen by the frontend (encodeRandomStart). Returns one of the live keys there, or
 * else a later one, wrapping around the end once.
 */
function randomKey(context: CommandContext, [randomStart]: readonly Buffer[]): Buffer {
  if (randomStart === undefined || randomStart.length < START_KEY_OFFSET) return NULL_REPLY
  const start = toByteString(randomStart.subarray(START_KEY_OFFSET))
  const near = Math.min(readU32(randomStart, 4), limits.scanRows)
  const options = { count: Math.max(near, RANDOM_ROWS), pattern: null, type: null }
  for (let from = start, hasWrapped = false; ;) {
    const { keys, last } = readPage(context, from, options)
    const choice = keys[readU32(randomStart, 0) % Math.min(Math.max(near, 1), keys.length)]
    if (choice !== undefined) return bulkReply(choice)
    if (last === null && hasWrapped) return NULL_REPLY
    if (last === null) hasWrapped = true
    from = last === null ? '' : `${toByteString(last)}\0`
  }
}

/**
 * Encodes the argument of RANDOMKEY. The candidates are about `rows` rows from `key` on, and `draw` (a u32) selects one
 * of them.
 */
export function encodeRandomStart(key: Buffer, rows: number, draw: number): Buffer {
  const out = Buffer.allocUnsafe(START_KEY_OFFSET + key.length)
  writeU32(out, 0, draw)
  writeU32(out, 4, rows)
  key.copy(out, START_KEY_OFFSET)
  return out
}

function readPage(context: CommandContext, from: ByteString, { count, pattern, type }: PageOptions): Page {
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

/** Returns null for a malformed cursor or one that this engine did not produce. */
function keyOfCursor(cursor: Buffer): ByteString | null {
  const text = toByteString(cursor)
  if (text === CURSOR_END) return ''
  return text.startsWith(CURSOR_KEY) ? text.slice(1) : null
}

/** The smallest key above `last` is `last` followed by a zero byte. */
function cursorAfter(last: Buffer): Buffer {
  return fromByteString(`${CURSOR_KEY}${toByteString(last)}\0`)
}

const row = { group: 'generic', does: 'read', level: RANGES_LEVEL, aloneLevel: FIRST_LEVEL } as const

export const scanCommands: readonly CommandRow[] = [
  command(128, 'keys', {
    ...row,
    syntax: 'pattern:pattern',
    since: '1.0.0',
    summary: 'Lists the keys that match a pattern.',
    note: 'Reads in pages, so the result is not a snapshot. A key that exists throughout is listed exactly once. Inside `MULTI` and scripts, the command is atomic.',
    categories: ['@keyspace', '@read', '@slow', '@dangerous'],
    execute: keys,
  }),
  command(129, 'scan', {
    ...row,
    syntax: 'cursor:integer [MATCH pattern:pattern] [COUNT count:integer] [TYPE type:string]',
    since: '2.8.0',
    summary: 'Iterates over the keys in the database.',
    note: 'A cursor that this node did not issue is an error. In scripts, the cursor is a string that must be passed back unchanged.',
    execute: scan,
  }),
  command(130, 'randomkey', {
    ...row,
    syntax: '[place:string]',
    since: '1.0.0',
    summary: 'Returns a random key from the database.',
    note: 'The choice is roughly uniform over stored rows, not over keys. Not available in scripts.',
    flags: ['readonly', 'noscript'],
    execute: randomKey,
  }),
]
