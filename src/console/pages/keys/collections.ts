/**
 * How each type of collection is read page by page and changed element by element. An element is replaced only while it
 * is as it was seen: a script looks and writes in one step.
 */
import { randomId } from '../../../client/link/bytes.ts'
import type { Key, Word } from '../../../client/web.ts'
import { bytesOf, written } from '../../text/bytes.ts'

const PAGE = 50

export interface Element {
  readonly name: string
  readonly value: string
}

export interface Page {
  readonly elements: readonly Element[]
  /** Null at the end. */
  readonly next: string | null
}

type Ask = <T>(words: readonly Word[]) => Promise<T>

/** Commands that change something answer 0 when they did not. */
export interface Collection {
  readonly noun: string
  /** Of the columns; null: there is no such one. */
  readonly titles: readonly [name: string, value: string | null]
  /** The same of what a new element is made of. */
  readonly asked: readonly [name: string | null, value: string | null]
  /** `cursor`: '' for the first page. */
  readonly page: (ask: Ask, key: Key, cursor: string) => Promise<Page>
  readonly add: (key: Key, element: Element) => Word[]
  readonly change?: (key: Key, old: Element, value: string) => Word[]
  readonly remove: (key: Key, element: Element) => Word[]
}

const SET_FIELD = `if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
local ends = redis.call('HPEXPIRETIME', KEYS[1], 'FIELDS', 1, ARGV[1])[1]
redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
if ends > 0 then redis.call('HPEXPIREAT', KEYS[1], string.format('%.0f', ends), 'FIELDS', 1, ARGV[1]) end
return 1`
const SET_ITEM = `if redis.call('LINDEX', KEYS[1], ARGV[1]) ~= ARGV[2] then return 0 end
redis.call('LSET', KEYS[1], ARGV[1], ARGV[3])`
const SET_SCORE = `local score = redis.call('ZSCORE', KEYS[1], ARGV[1])
if not score or (score ~= ARGV[2] and tonumber(score) ~= tonumber(ARGV[2])) then return 0 end
redis.call('ZADD', KEYS[1], ARGV[3], ARGV[1])
return 1`

const script =
  (text: string) =>
  (key: Key, { name, value }: Element, next: string): Word[] => [
    'EVAL',
    text,
    1,
    key,
    ...[name, value, next].map(bytesOf),
  ]

export const COLLECTIONS: Readonly<Record<string, Collection>> = {
  hash: {
    noun: 'field',
    titles: ['Field', 'Value'],
    asked: ['Field', 'Value'],
    page: (ask, key, cursor) => scanned(ask(['HSCAN', key, cursor || 0, 'COUNT', PAGE]), pairsOf),
    add: (key, { name, value }) => ['HSETNX', key, bytesOf(name), bytesOf(value)],
    change: script(SET_FIELD),
    remove: (key, { name }) => ['HDEL', key, bytesOf(name)],
  },
  list: {
    noun: 'item',
    titles: ['Index', 'Value'],
    asked: [null, 'Value'],
    page: async (ask, key, cursor) => {
      const from = Number(cursor)
      const values = await ask<Key[]>(['LRANGE', key, from, from + PAGE])
      return paged(
        values.map((value, at) => elementOf(String(from + at), value)),
        () => String(from + PAGE),
      )
    },
    add: (key, { value }) => ['RPUSH', key, bytesOf(value)],
    change: script(`${SET_ITEM}\nreturn 1`),
    // Lists remove by value: the item is given one that no other has.
    remove: (key, element) =>
      script(`${SET_ITEM}\nreturn redis.call('LREM', KEYS[1], 1, ARGV[3])`)(
        key,
        element,
        `removed ${randomId()}`,
      ),
  },
  set: {
    noun: 'member',
    titles: ['Member', null],
    asked: ['Member', null],
    page: (ask, key, cursor) =>
      scanned(ask(['SSCAN', key, cursor || 0, 'COUNT', PAGE]), (names) =>
        names.map((name) => elementOf(name, '')),
      ),
    add: (key, { name }) => ['SADD', key, bytesOf(name)],
    remove: (key, { name }) => ['SREM', key, bytesOf(name)],
  },
  zset: {
    noun: 'member',
    titles: ['Member', 'Score'],
    asked: ['Member', 'Score'],
    page: async (ask, key, cursor) => {
      const from = Number(cursor)
      const pairs = await ask<[Key, number | string][]>(['ZRANGE', key, from, from + PAGE, 'WITHSCORES'])
      return paged(
        pairs.map(([name, score]) => elementOf(name, String(score))),
        () => String(from + PAGE),
      )
    },
    add: (key, { name, value }) => ['ZADD', key, 'NX', value.trim(), bytesOf(name)],
    change: (key, old, value) => script(SET_SCORE)(key, old, value.trim()),
    remove: (key, { name }) => ['ZREM', key, bytesOf(name)],
  },
  stream: {
    noun: 'entry',
    titles: ['Id, newest first', 'Fields'],
    asked: ['Field', 'Value'],
    page: async (ask, key, cursor) => {
      const entries = await ask<[string, Key[]][]>(['XREVRANGE', key, cursor || '+', '-', 'COUNT', PAGE + 1])
      const lines = (words: Key[]): string[] => pairsOf(words).map(({ name, value }) => `${name}: ${value}`)
      return paged(
        entries.map(([name, words]) => ({ name, value: lines(words).join('\n') })),
        ({ name }) => name,
      )
    },
    add: (key, { name, value }) => ['XADD', key, '*', bytesOf(name), bytesOf(value)],
    remove: (key, { name }) => ['XDEL', key, name],
  },
}

function elementOf(name: Key, value: Key): Element {
  return { name: written(name), value: written(value, true) }
}

function pairsOf(words: readonly Key[]): Element[] {
  return words.flatMap((name, at) => (at % 2 === 0 ? [elementOf(name, words[at + 1] ?? '')] : []))
}

async function scanned(
  reply: Promise<[string, Key[]]>,
  elementsOf: (words: Key[]) => Element[],
): Promise<Page> {
  const [cursor, words] = await reply
  return { elements: elementsOf(words), next: cursor === '0' ? null : cursor }
}

/** One more than a page was asked for: it is the first of the next one. */
function paged(elements: readonly Element[], cursorAt: (first: Element) => string): Page {
  const beyond = elements[PAGE]
  return { elements: elements.slice(0, PAGE), next: beyond === undefined ? null : cursorAt(beyond) }
}
