/**
 * Linearizability model of lists, sorted sets and streams. It covers a group of keys of one type, because commands
 * rename and move between them. All commands are deterministic, so there is only one possible state.
 */
import type { CollectionsOutput, CollectionsReply } from './collections-model.ts'
import { numberOf, onGroups } from './consumer-groups-model.ts'
import { ILLEGAL, type SequentialModel } from './linearizability-models.ts'

/** Commands that take effect atomically, as argument lists with lowercase command names. */
export interface OrderedCollectionsInput {
  readonly kind: 'orders'
  readonly commands: readonly (readonly string[])[]
}

/** List elements, sorted members with scores, or a stream's last id followed by its ids and values. */
type Items = readonly (readonly string[])[]
type Contents = ReadonlyMap<string, Items>

const READS = new Set([
  'lrange',
  'llen',
  'lindex',
  'zrange',
  'zrank',
  'zcount',
  'zcard',
  'xrange',
  'xlen',
  'xpending',
])
const NONE: Items = []
const FAILED = 'ERR'
const FAILURE = /^(ERR|NOGROUP|BUSYGROUP)/
const GROUP_COMMANDS = /^x(group|readgroup|ack|pending|claim|autoclaim)/
/** Marks the items of a stream that are rows of its groups. */
const GROUP = 'group'

export const orderedCollectionsModel: SequentialModel<Contents, OrderedCollectionsInput, CollectionsOutput> =
  {
    initial: new Map(),
    step(state, { commands }, output) {
      let contents = state
      for (const [i, words] of commands.entries()) {
        const reply = output?.replies[i]
        if (typeof reply === 'string' && reply.startsWith('OOM ')) continue
        const [after, expected] = run(contents, words)
        if (output !== null && textOf(expected) !== textOf(reply ?? null)) return ILLEGAL
        contents = after
      }
      return contents
    },
    keyOf: (state) => JSON.stringify([...state].sort()),
    isRead: ({ commands }) => commands.every(([name = '']) => READS.has(name)),
  }

/** Normalizes a reply, since transactions and scripts represent maps and numbers differently. */
function textOf(reply: CollectionsReply): string {
  const plain = (one: CollectionsReply): CollectionsReply[] =>
    Array.isArray(one) ? one.flatMap(plain) : [one]
  return plain(reply)
    .map((one) => (typeof one === 'string' && FAILURE.test(one) ? FAILED : String(one)))
    .join(' ')
}

function run(contents: Contents, words: readonly string[]): [Contents, CollectionsReply] {
  const [name = '', key = '', ...args] = withKeyFirst(words)
  const items = contents.get(key) ?? NONE
  const change = (next: Items, reply: CollectionsReply): [Contents, CollectionsReply] => [
    with_(contents, key, next),
    reply,
  ]
  if (name === 'del') return change(NONE, items.length === 0 ? 0 : 1)
  if (name === 'set') return change([[args[0] ?? '']], 'OK')
  if (name === 'rename') {
    if (items.length === 0) return [contents, FAILED]
    return [with_(with_(contents, key, NONE), args[0] ?? '', items), 'OK']
  }
  if (name === 'lmove') return move(contents, key, args)
  if (name.startsWith('l') || name.startsWith('r')) return change(...onList(items, name, args))
  return change(...(name.startsWith('z') ? onSortedSet(items, name, args) : withGroups(items, name, args)))
}

/** XREADGROUP GROUP group … key id names its key late. */
function withKeyFirst(words: readonly string[]): readonly string[] {
  return words[0] === 'xreadgroup' ? ['xreadgroup', words.at(-2) ?? '', ...words.slice(2)] : words
}

function withGroups(items: Items, name: string, args: readonly string[]): [Items, CollectionsReply] {
  const stream = items.filter(([first]) => first !== GROUP)
  const marked = items.slice(stream.length)
  if (!GROUP_COMMANDS.test(name)) {
    const [next, reply] = onStream(stream, name, args)
    return [[...next, ...marked], reply]
  }
  if (items.length === 0 && name !== 'xgroup|create') return [items, name === 'xack' ? 0 : FAILED]
  const [last = ['0-0'], ...entries] = stream
  const [rows, reply] = onGroups(
    entries,
    marked.map((row) => row.slice(1)),
    name,
    args,
  )
  return [[last, ...entries, ...rows.map((row) => [GROUP, ...row])], reply]
}

function with_(contents: Contents, key: string, items: Items): Contents {
  const next = new Map(contents)
  if (items.length === 0) next.delete(key)
  else next.set(key, items)
  return next
}

function move(contents: Contents, from: string, args: readonly string[]): [Contents, CollectionsReply] {
  const [to = '', fromEnd = '', toEnd] = args
  const items = contents.get(from) ?? NONE
  const item = fromEnd === 'LEFT' ? items[0] : items.at(-1)
  if (item === undefined) return [contents, null]
  const taken = with_(contents, from, fromEnd === 'LEFT' ? items.slice(1) : items.slice(0, -1))
  const target = taken.get(to) ?? NONE
  return [with_(taken, to, toEnd === 'LEFT' ? [item, ...target] : [...target, item]), item[0] ?? '']
}

function onList(items: Items, name: string, args: readonly string[]): [Items, CollectionsReply] {
  const [first = '', second = '', third = ''] = args
  switch (name) {
    case 'lpush':
    case 'rpush': {
      const added = args.map((arg) => [arg])
      const next = name === 'rpush' ? [...items, ...added] : [...added.reverse(), ...items]
      return [next, next.length]
    }
    case 'lpop':
      return [items.slice(1), items[0]?.[0] ?? null]
    case 'rpop':
      return [items.slice(0, -1), items.at(-1)?.[0] ?? null]
    case 'ltrim':
      return [items.slice(Number(first), Number(second) + 1), 'OK']
    case 'lrem':
      return [items.filter(([item]) => item !== second), items.filter(([item]) => item === second).length]
    case 'linsert': {
      const at = items.findIndex(([item]) => item === second)
      if (at < 0) return [items, items.length === 0 ? 0 : -1]
      return [items.toSpliced(at, 0, [third]), items.length + 1]
    }
    case 'lset':
      return Number(first) < items.length ? [items.with(Number(first), [second]), 'OK'] : [items, FAILED]
    case 'lindex':
      return [items, items[Number(first)]?.[0] ?? null]
    default:
      return [items, name === 'llen' ? items.length : items.flat()]
  }
}

function onSortedSet(items: Items, name: string, args: readonly string[]): [Items, CollectionsReply] {
  const [first = '', second = ''] = args
  const rank = items.findIndex(([member]) => member === first)
  switch (name) {
    case 'zadd': {
      const next = new Map(items as readonly (readonly [string, string])[])
      for (let i = 0; i < args.length; i += 2) next.set(args[i + 1] as string, args[i] as string)
      return [inOrder([...next]), next.size - items.length]
    }
    case 'zincrby': {
      const score = String(Number(items.find(([member]) => member === second)?.[1] ?? 0) + Number(first))
      return [inOrder([...items.filter(([member]) => member !== second), [second, score]]), score]
    }
    case 'zrem': {
      const next = items.filter(([member = '']) => !args.includes(member))
      return [next, items.length - next.length]
    }
    case 'zpopmin':
      return [items.slice(1), items[0] ?? []]
    case 'zremrangebyrank': {
      const next = items.filter((_, i) => i < Number(first) || i > Number(second))
      return [next, items.length - next.length]
    }
    case 'zrank':
      return [items, rank < 0 ? null : rank]
    case 'zcount':
      return [
        items,
        items.filter((item) => scoreOf(item) >= Number(first) && scoreOf(item) <= Number(second)).length,
      ]
    default:
      return [items, name === 'zcard' ? items.length : items.flat()]
  }
}

function scoreOf([, score]: readonly string[]): number {
  return Number(score)
}

function inOrder(items: Items): Items {
  return items.toSorted((a, b) => scoreOf(a) - scoreOf(b) || ((a[0] as string) < (b[0] as string) ? -1 : 1))
}

/** The first item is the last id that the stream assigned. */
function onStream(items: Items, name: string, args: readonly string[]): [Items, CollectionsReply] {
  const [first = '', second = '', third = ''] = args
  const [last = ['0-0'], ...entries] = items
  switch (name) {
    case 'xadd':
      if (numberOf(first) <= numberOf(last[0] as string)) return [items, FAILED]
      return [[[first], ...entries, [first, second, third]], first]
    case 'xdel': {
      const next = entries.filter(([id = '']) => !args.includes(id))
      return [items.length === 0 ? items : [last, ...next], entries.length - next.length]
    }
    case 'xtrim': {
      const next = entries.slice(Math.max(0, entries.length - Number(third)))
      return [items.length === 0 ? items : [last, ...next], entries.length - next.length]
    }
    default:
      return [items, name === 'xlen' ? entries.length : entries.flat()]
  }
}
