/**
 * Paging and editing of each collection type. An element is replaced or removed only if it is unchanged since it was
 * read, and added only if its key still exists. Where no command does that, a script compares and writes atomically.
 * An account without EVAL compares and writes in two commands, between which another client can write.
 */
import { randomId } from '../../../client/link/bytes.ts'
import { hasCode } from '../../../client/link/error.ts'
import type { Key, Word } from '../../../client/web.ts'
import { bytesOf, editableText, previewText } from '../../text/bytes.ts'

const PAGE = 50
export const SHOWN_CHARACTERS = 500
/** A name search makes at most SCANS_MAX scans per page, each of SCANNED elements. */
const SCANS_MAX = 50
const SCANNED = 1_000
const GLOB_BYTES = [...bytesOf('*?[]\\')]

export interface Element {
  readonly name: string
  readonly value: string
}

export interface SeenElement extends Element {
  /** The fields and values of a stream's entry. */
  readonly words?: readonly string[] | undefined
}

/** An element as read. Its value may be large, so it is decoded only as far as needed. */
export interface ElementRow {
  readonly name: string
  readonly value: Key
  /** All fields of a stream's entry, of which `value` is only a preview. */
  readonly fields?: readonly ElementRow[]
}

export interface ElementPage {
  readonly rows: readonly ElementRow[]
  /** null on the last page. */
  readonly next: string | null
}

type RunCommand = <T>(words: readonly Word[]) => Promise<T>

/** The commands for one collection type. A write command returns 0 if it changed nothing. */
export interface CollectionEditor {
  readonly noun: string
  /** Column titles; null if the column does not exist. */
  readonly titles: readonly [name: string, value: string | null]
  /** The field labels for a new element, likewise. */
  readonly asked: readonly [name: string | null, value: string | null]
  /** The label of the search box for `sought`. */
  readonly finder: string
  /** `cursor`: '' for the first page; `sought`: '' for all. */
  readonly page: (ask: RunCommand, key: Key, cursor: string, sought: string) => Promise<ElementPage>
  /** Adds an element, and creates the key if there is none. */
  readonly create: (key: Key, element: Element) => Word[]
  /** For a type whose elements need not be new: like `create`, but it returns 0 or null if there is no key. */
  readonly append?: (key: Key, element: Element) => Word[]
  readonly change?: (key: Key, old: Element, value: string) => Word[]
  readonly remove: (key: Key, old: SeenElement) => Word[]
  /** What `remove` does, for an account that may not run its script. */
  readonly plainRemove?: {
    readonly isUnchanged: (ask: RunCommand, key: Key, old: SeenElement) => Promise<boolean>
    readonly command: string
  }
}

// A script that is denied halfway is not rolled back, so each first tries its last command as a no-op.
const SET_FIELD = `if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
local ends = redis.call('HPEXPIRETIME', KEYS[1], 'FIELDS', 1, ARGV[1])[1]
local function keep()
  if ends > 0 then redis.call('HPEXPIREAT', KEYS[1], string.format('%.0f', ends), 'FIELDS', 1, ARGV[1]) end
end
keep()
redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
keep()
return 1`
const REMOVE_FIELD = `if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
return redis.call('HDEL', KEYS[1], ARGV[1])`
const SET_ITEM = `if redis.call('LINDEX', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('LSET', KEYS[1], ARGV[1], ARGV[3])
return 1`
/** Lists remove by value, so the item is first set to a unique value. */
const REMOVE_ITEM = `if redis.call('LINDEX', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('LREM', KEYS[1], 1, ARGV[3])
redis.call('LSET', KEYS[1], ARGV[1], ARGV[3])
return redis.call('LREM', KEYS[1], 1, ARGV[3])`
const SAME_SCORE = `local score = redis.call('ZSCORE', KEYS[1], ARGV[1])
if not score or (score ~= ARGV[2] and tonumber(score) ~= tonumber(ARGV[2])) then return 0 end`
const SET_SCORE = `${SAME_SCORE}
redis.call('ZADD', KEYS[1], ARGV[3], ARGV[1])
return 1`
const REMOVE_SCORED = `${SAME_SCORE}
return redis.call('ZREM', KEYS[1], ARGV[1])`
/** An entry never changes, but a stream that was created again can have another one with its ID. */
const REMOVE_ENTRY = `local entry = redis.call('XRANGE', KEYS[1], ARGV[1], ARGV[1])[1]
if not entry or #entry[2] ~= #ARGV - 1 then return 0 end
for at, word in ipairs(entry[2]) do if word ~= ARGV[at + 1] then return 0 end end
return redis.call('XDEL', KEYS[1], ARGV[1])`
const IF_KEY_EXISTS = `if redis.call('EXISTS', KEYS[1]) == 0 then return false end
return redis.call(unpack(ARGV))`

const script =
  (text: string) =>
  (key: Key, { name, value }: Element, next = ''): Word[] => [
    'EVAL',
    text,
    1,
    key,
    ...[name, value, next].map(bytesOf),
  ]

export const COLLECTIONS: Readonly<Record<string, CollectionEditor>> = {
  hash: {
    noun: 'field',
    titles: ['Field', 'Value'],
    asked: ['Field', 'Value'],
    finder: 'Filter fields',
    page: scan('HSCAN', pairsOf),
    create: (key, { name, value }) => ['HSETNX', key, bytesOf(name), bytesOf(value)],
    change: script(SET_FIELD),
    remove: script(REMOVE_FIELD),
    plainRemove: {
      isUnchanged: async (ask, key, { name, value }) => {
        const now = await ask<Key | null>(['HGET', key, bytesOf(name)])
        return now !== null && editableText(now, true) === value
      },
      command: 'HDEL',
    },
  },
  list: {
    noun: 'item',
    titles: ['Index', 'Value'],
    asked: [null, 'Value'],
    finder: 'Start at index',
    page: async (ask, key, cursor, sought) => {
      if (!/^\d*$/.test(sought)) throw new Error('The index must be a non-negative integer')
      const from = Number(cursor || sought)
      const values = await ask<Key[]>(['LRANGE', key, from, from + PAGE])
      return paged(
        values.map((value, at) => rowOf(String(from + at), value)),
        () => String(from + PAGE),
      )
    },
    create: (key, { value }) => ['RPUSH', key, bytesOf(value)],
    append: (key, { value }) => ['RPUSHX', key, bytesOf(value)],
    change: script(SET_ITEM),
    remove: (key, element) => script(REMOVE_ITEM)(key, element, `removed ${randomId()}`),
  },
  set: {
    noun: 'member',
    titles: ['Member', null],
    asked: ['Member', null],
    finder: 'Filter members',
    page: scan('SSCAN', (names) => names.map((name) => rowOf(name, ''))),
    create: (key, { name }) => ['SADD', key, bytesOf(name)],
    remove: (key, { name }) => ['SREM', key, bytesOf(name)],
  },
  zset: {
    noun: 'member',
    titles: ['Member', 'Score'],
    asked: ['Member', 'Score'],
    finder: 'Filter members',
    page: async (ask, key, cursor, sought) => {
      if (sought !== '') return scan('ZSCAN', pairsOf)(ask, key, cursor, sought)
      const from = Number(cursor)
      const pairs = await ask<[Key, number | string][]>(['ZRANGE', key, from, from + PAGE, 'WITHSCORES'])
      return paged(
        pairs.map(([name, score]) => rowOf(name, String(score))),
        () => String(from + PAGE),
      )
    },
    create: (key, { name, value }) => ['ZADD', key, 'NX', value.trim(), bytesOf(name)],
    change: (key, old, value) => script(SET_SCORE)(key, old, value.trim()),
    remove: script(REMOVE_SCORED),
    plainRemove: {
      isUnchanged: async (ask, key, { name, value }) => {
        const now = await ask<number | string | null>(['ZSCORE', key, bytesOf(name)])
        return now === value || now === Number(value)
      },
      command: 'ZREM',
    },
  },
  stream: {
    noun: 'entry',
    titles: ['ID (newest first)', 'Fields'],
    asked: ['Field', 'Value'],
    finder: 'Start at ID',
    page: async (ask, key, cursor, sought) => {
      const entries = await ask<[string, Key[]][]>([
        'XREVRANGE',
        key,
        cursor || sought || '+',
        '-',
        'COUNT',
        PAGE + 1,
      ])
      return paged(
        entries.map(([id, words]) => entryOf(id, pairsOf(words))),
        ({ name }) => name,
      )
    },
    create: (key, { name, value }) => ['XADD', key, '*', bytesOf(name), bytesOf(value)],
    append: (key, { name, value }) => ['XADD', key, 'NOMKSTREAM', '*', bytesOf(name), bytesOf(value)],
    remove: (key, { name, words = [] }) => ['EVAL', REMOVE_ENTRY, 1, key, name, ...words.map(bytesOf)],
    plainRemove: {
      isUnchanged: async (ask, key, { name, words }) => {
        const [[, now] = []] = await ask<[string, Key[]][]>(['XRANGE', key, name, name])
        return JSON.stringify(now?.map((word) => editableText(word))) === JSON.stringify(words)
      },
      command: 'XDEL',
    },
  },
}

/** Adds an element to a key that exists. Creating the key again would revive it, and without its TTL. */
export async function addElement(
  ask: RunCommand,
  { noun, create, append }: CollectionEditor,
  key: Key,
  element: Element,
): Promise<void> {
  const words = create(key, element)
  const reply = append
    ? await ask(append(key, element))
    : await ask(['EVAL', IF_KEY_EXISTS, 1, key, ...words]).catch(async (error) => {
        if (!hasCode(error, 'FORBIDDEN')) throw error
        return (await ask(['EXISTS', key])) === 0 ? null : ask(words)
      })
  if (reply === 0 && append === undefined) throw new Error(`This ${noun} already exists`)
  if (!reply) throw new Error('Not added: the key was deleted or has expired')
}

/** Returns 0 if the element has changed. */
export function removeElement(
  ask: RunCommand,
  { remove, plainRemove }: CollectionEditor,
  key: Key,
  old: SeenElement,
): Promise<unknown> {
  return ask(remove(key, old)).catch(async (error) => {
    if (plainRemove === undefined || !hasCode(error, 'FORBIDDEN')) throw error
    const { isUnchanged, command } = plainRemove
    return (await isUnchanged(ask, key, old)) ? ask([command, key, bytesOf(old.name)]) : 0
  })
}

function entryOf(id: string, fields: readonly ElementRow[]): ElementRow {
  const lines = fields.map(({ name, value }) => `${name}: ${previewText(value, SHOWN_CHARACTERS)}`)
  return { name: id, value: lines.join('\n'), fields }
}

function rowOf(name: Key, value: Key): ElementRow {
  return { name: editableText(name), value }
}

function pairsOf(words: readonly Key[]): ElementRow[] {
  return words.flatMap((name, at) => (at % 2 === 0 ? [rowOf(name, words[at + 1] ?? '')] : []))
}

function scan(command: string, rowsOf: (words: Key[]) => ElementRow[]): CollectionEditor['page'] {
  return async (ask, key, cursor, sought) => {
    const options = sought === '' ? ['COUNT', PAGE] : ['MATCH', containing(sought), 'COUNT', SCANNED]
    let next = cursor || '0'
    for (let scans = 0; scans < SCANS_MAX; scans++) {
      const [after, words] = await ask<[string, Key[]]>([command, key, next, ...options])
      if (after === '0') return { rows: rowsOf(words), next: null }
      if (words.length > 0) return { rows: rowsOf(words), next: after }
      next = after
    }
    return { rows: [], next }
  }
}

/** Returns a glob pattern that matches every name containing `part`. */
function containing(part: string): Uint8Array {
  const literal = [...bytesOf(part)].flatMap((byte) => (GLOB_BYTES.includes(byte) ? [0x5c, byte] : [byte]))
  return Uint8Array.from([0x2a, ...literal, 0x2a])
}

/** One extra row was fetched; it is the first row of the next page. */
function paged(rows: readonly ElementRow[], cursorAt: (first: ElementRow) => string): ElementPage {
  const beyond = rows[PAGE]
  return { rows: rows.slice(0, PAGE), next: beyond === undefined ? null : cursorAt(beyond) }
}
