/** Per-type commands that read a collection in pages and write it in parts that are safe to retry. */
import type { Argument } from '../../client/connection.ts'
import type { Reply } from '../../client/reply.ts'

/** One entry as arguments: an element, a member, a field and value, or a stream ID with fields and values. */
export type CollectionEntry = readonly Buffer[]
type Words = readonly Argument[]

export interface CollectionCopier {
  readonly read: (key: Buffer, position: CollectionCursor, limit: number) => readonly (string | Buffer)[]
  readonly entriesIn: (reply: Reply) => readonly CollectionEntry[]
  /** The position of the next page, or null after the last one. */
  readonly next: (
    reply: Reply,
    position: CollectionCursor,
    entries: readonly CollectionEntry[],
  ) => CollectionCursor | null
  /** `written` is the number of entries written so far. */
  readonly write: (name: Buffer, entries: readonly CollectionEntry[], written: number) => readonly Words[]
}

/** The read position within a collection. */
export interface CollectionCursor {
  /** The scan cursor, or the ID of the last stream entry. */
  readonly cursor: Buffer
  /** The number of entries read so far. */
  readonly count: number
}

export const BEGINNING: CollectionCursor = { cursor: Buffer.from('0'), count: 0 }
const END = Buffer.from('0')
/** An idempotent RPUSH. */
const APPEND = `if redis.call('LLEN', KEYS[1]) == tonumber(ARGV[1]) then
  redis.call('RPUSH', KEYS[1], unpack(ARGV, 2)) end`
/** The error that a repeated XADD returns. */
export const DUPLICATE_STREAM_ID = /^ERR The ID specified in XADD is equal or smaller/

function scanned(command: string, width: 1 | 2, write: CollectionCopier['write']): CollectionCopier {
  return {
    read: (key, { cursor }, limit) => [command, key, cursor, 'COUNT', String(limit)],
    entriesIn: (reply) => entriesOf(itemsOf(itemsOf(reply)[1]).map(bulkBytes), width),
    next: (reply, { count }, entries) => {
      const cursor = bulkBytes(itemsOf(reply)[0])
      return cursor.equals(END) ? null : { cursor, count: count + entries.length }
    },
    write,
  }
}

/** Keyed by the type name that TYPE returns. */
export const copiers: Readonly<Record<string, CollectionCopier>> = {
  hash: scanned('HSCAN', 2, (name, entries) => [['HSET', name, ...entries.flat()]]),
  set: scanned('SSCAN', 1, (name, entries) => [['SADD', name, ...entries.flat()]]),
  zset: scanned('ZSCAN', 2, (name, entries) => [
    ['ZADD', name, ...entries.flatMap(([member, score]) => [score as Buffer, member as Buffer])],
  ]),
  list: {
    read: (key, { count }, limit) => ['LRANGE', key, String(count), String(count + limit - 1)],
    entriesIn: (reply) => itemsOf(reply).map((item) => [bulkBytes(item)]),
    next: (_reply, { cursor, count }, { length }) =>
      length === 0 ? null : { cursor, count: count + length },
    write: (name, entries, written) => [['EVAL', APPEND, 1, name, written, ...entries.flat()]],
  },
  stream: {
    read: (key, { cursor, count }, limit) => [
      'XRANGE',
      key,
      count === 0 ? '-' : `(${cursor.toString('latin1')}`,
      '+',
      'COUNT',
      String(limit),
    ],
    entriesIn: (reply) =>
      itemsOf(reply).map((entry) => {
        const [id, words] = itemsOf(entry)
        return [bulkBytes(id), ...itemsOf(words).map(bulkBytes)]
      }),
    next: (_reply, { count }, entries) => {
      const last = entries.at(-1)
      return last === undefined ? null : { cursor: last[0] as Buffer, count: count + entries.length }
    },
    write: (name, entries) => entries.map((words) => ['XADD', name, ...words]),
  },
}

/** The XSETID command that restores a stream's metadata. */
export function streamMetadataCommand(name: Buffer, info: Reply): Words {
  const fields = fieldsIn(info)
  const field = (of: string): Argument => {
    const value = fields.get(of)
    return value?.kind === 'integer' ? String(value.value) : bulkBytes(value)
  }
  const added = ['ENTRIESADDED', field('entries-added'), 'MAXDELETEDID', field('max-deleted-entry-id')]
  return ['XSETID', name, field('last-generated-id'), ...added]
}

/** The values of a map reply by name, in RESP2 or RESP3. */
export function fieldsIn(reply: Reply): ReadonlyMap<string, Reply | undefined> {
  const items = reply.kind === 'map' ? reply.pairs.flat() : itemsOf(reply)
  return new Map(items.flatMap((name, at) => (at % 2 === 0 ? [[`${bulkBytes(name)}`, items[at + 1]]] : [])))
}

function entriesOf(words: readonly Buffer[], width: number): readonly CollectionEntry[] {
  return Array.from({ length: words.length / width }, (_, i) => words.slice(width * i, width * (i + 1)))
}

export function itemsOf(reply: Reply | undefined): readonly Reply[] {
  return reply?.kind === 'array' || reply?.kind === 'set' ? reply.items : []
}

export function bulkBytes(reply: Reply | undefined): Buffer {
  return reply?.kind === 'bulk' ? reply.bytes : Buffer.alloc(0)
}
