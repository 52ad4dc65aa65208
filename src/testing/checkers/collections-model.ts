/**
 * Linearizability model of hashes, sets and HyperLogLogs. It covers a group of keys, because commands rename and move
 * between them. Its state is the set of all possible contents: SPOP picks a random member and a field with a TTL may
 * expire at any time, so only the replies reveal the actual contents.
 */
import { ILLEGAL, type SequentialModel } from './linearizability-models.ts'

export type CollectionsReply = string | number | null | readonly CollectionsReply[]

/** Commands that take effect atomically, as argument lists with lowercase command names. */
export interface CollectionsInput {
  readonly kind: 'collections'
  readonly commands: readonly (readonly string[])[]
}

export interface CollectionsOutput {
  readonly kind: 'replies'
  readonly replies: readonly CollectionsReply[]
}

/** An `expired` field is invisible but still counted until it is removed. Set members have no value. */
interface Field {
  readonly value: string
  readonly life: 'stays' | 'expires' | 'expired'
}
type Fields = ReadonlyMap<string, Field>

const READS = new Set(['hget', 'hgetall', 'hlen', 'sismember', 'smembers', 'scard', 'pfcount'])
const NO_FIELDS: Fields = new Map()

/** The contents of all keys. No stored collection is empty. */
class Contents {
  readonly #keys: ReadonlyMap<string, Fields>
  /** Canonical form: equal if and only if the contents are equal. */
  readonly name: string

  constructor(keys: ReadonlyMap<string, Fields>) {
    this.#keys = keys
    const texts = [...keys].map(([key, fields]) => `${key}:${[...fields].map(fieldText).sort()}`)
    this.name = texts.sort().join(';')
  }

  of(key: string): Fields {
    return this.#keys.get(key) ?? NO_FIELDS
  }

  with(key: string, fields: Fields): Contents {
    const keys = new Map(this.#keys)
    if (fields.size === 0) keys.delete(key)
    else keys.set(key, fields)
    return new Contents(keys)
  }
}

type PossibleStates = readonly Contents[]

export const collectionsModel: SequentialModel<PossibleStates, CollectionsInput, CollectionsOutput> = {
  initial: [new Contents(new Map())],
  step(state, { commands }, output) {
    let possible = state
    for (const [i, words] of commands.entries()) {
      const next = new Map<string, Contents>()
      for (const contents of possible) {
        for (const after of execute(contents, words, output?.replies[i])) next.set(after.name, after)
      }
      possible = [...next.values()]
    }
    return possible.length === 0 ? ILLEGAL : possible
  },
  keyOf: (state) =>
    state
      .map(({ name }) => name)
      .sort()
      .join('|'),
  isRead: ({ commands }) => commands.every(([name = '']) => READS.has(name)),
}

/** The possible contents after a command that returned `reply` (undefined if the reply is unknown). */
function execute(
  contents: Contents,
  words: readonly string[],
  reply: CollectionsReply | undefined,
): Contents[] {
  if (typeof reply === 'string' && reply.startsWith('OOM ')) return [contents]
  if (words[0] === 'hlen') return isCountOf(contents.of(words[1] ?? ''), reply) ? [contents] : []
  const found: Contents[] = []
  for (const [before, decided] of nondeterministicChoices(contents, words, reply)) {
    const [after, answer] = run(before, decided)
    if (reply === undefined || same(decided, answer, reply)) found.push(after)
  }
  return found
}

/** HLEN counts fields that have expired until they are removed. */
function isCountOf(fields: Fields, reply: CollectionsReply | undefined): boolean {
  const least = [...fields.values()].filter(({ life }) => life === 'stays').length
  return reply === undefined || (Number(reply) >= least && Number(reply) <= fields.size)
}

type Choice = readonly [Contents, readonly string[]]

/** The random choices and expirations that may have preceded the command, as far as they affect it. */
function nondeterministicChoices(
  contents: Contents,
  words: readonly string[],
  reply: CollectionsReply | undefined,
): Choice[] {
  const [name = '', key = ''] = words
  const fields = contents.of(key)
  const asIs: Choice = [contents, words]
  switch (name) {
    case 'spop': {
      if (words.length > 2 || fields.size === 0) return [asIs]
      const members = reply === undefined ? [...fields.keys()] : [String(reply)]
      return members.map((member) => [contents, ['spop', key, member]])
    }
    case 'del':
    case 'rename': {
      const isDoubtful = fields.size > 0 && [...fields.values()].every(({ life }) => life !== 'stays')
      return isDoubtful ? [asIs, [contents.with(key, NO_FIELDS), words]] : [asIs]
    }
    case 'hgetall': {
      if (!Array.isArray(reply)) return [asIs]
      const seen = new Set(reply.filter((_, i) => i % 2 === 0))
      return [
        [
          contents.with(
            key,
            expired(fields, (field) => !seen.has(field)),
          ),
          words,
        ],
      ]
    }
    default:
      return namedFields(words).reduce<Choice[]>(
        (all, field) => all.flatMap((one) => [one, ...withoutField(one, key, field)]),
        [asIs],
      )
  }
}

/** Hash fields that the command looks up. */
function namedFields([name, , ...args]: readonly string[]): readonly string[] {
  if (name === 'hset') return args.filter((_, i) => i % 2 === 0)
  if (name === 'hdel') return args
  if (name === 'hget' || name === 'hincrby') return args.slice(0, 1)
  return name === 'hpexpire' ? args.slice(3) : []
}

/** The choices in which the field has expired or been removed. HSET and HDEL may or may not count it. */
function withoutField([contents, words]: Choice, key: string, field: string): Choice[] {
  const fields = contents.of(key)
  const life = fields.get(field)?.life ?? 'stays'
  if (life === 'stays') return []
  const isCounted = words[0] === 'hset' || words[0] === 'hdel'
  if (!isCounted && life === 'expired') return []
  const left = contents.with(
    key,
    expired(fields, (name) => name === field),
  )
  if (!isCounted) return [[left, words]]
  const gone: Choice = [contents.with(key, without(fields, [field])), words]
  // HDEL leaves an expired field to be removed later.
  return words[0] === 'hset' ? [gone] : [gone, [left, words.filter((word, i) => i < 2 || word !== field)]]
}

function expired(fields: Fields, isGone: (name: string) => boolean): Fields {
  return new Map(
    [...fields].map(([name, field]) => {
      const isNew = field.life === 'expires' && isGone(name)
      return [name, isNew ? { value: '', life: 'expired' } : field]
    }),
  )
}

/** Executes a command once all choices are made. SPOP carries the chosen member as an argument. */
function run(contents: Contents, words: readonly string[]): [Contents, CollectionsReply] {
  const [name, key = '', ...args] = words
  const [first = '', second = ''] = args
  const fields = contents.of(key)
  const change = (next: Fields, reply: CollectionsReply): [Contents, CollectionsReply] => [
    contents.with(key, next),
    reply,
  ]
  switch (name) {
    case 'hset':
    case 'sadd': {
      const next = added(fields, name === 'sadd' ? args.flatMap((member) => [member, '']) : args)
      return change(next, next.size - fields.size)
    }
    case 'hdel':
    case 'srem': {
      const next = without(fields, args)
      return change(next, fields.size - next.size)
    }
    case 'hincrby': {
      const { value, life } = fields.get(first) ?? { value: '', life: 'stays' }
      const sum = Number(value) + Number(second)
      const stays = life === 'expired' ? 'stays' : life
      return change(new Map([...fields, [first, { value: String(sum), life: stays }]]), sum)
    }
    case 'hpexpire': {
      const field = args[3] ?? ''
      const found = visible(fields, field)
      if (found === null) return [contents, [-2]]
      return change(new Map([...fields, [field, { value: found, life: 'expires' }]]), [1])
    }
    case 'spop':
      if (fields.size === 0) return [contents, first === '' ? null : []]
      if (first === ALL) return change(NO_FIELDS, [...fields.keys()])
      return fields.has(first) ? change(without(fields, [first]), first) : [contents, null]
    case 'smove': {
      if (!fields.has(second)) return [contents, 0]
      const from = contents.with(key, without(fields, [second]))
      return [from.with(first, added(from.of(first), [second, ''])), 1]
    }
    case 'pfadd': {
      const next = added(
        fields,
        [SKETCH, ...args].flatMap((element) => [element, '']),
      )
      return change(next, next.size > fields.size ? 1 : 0)
    }
    case 'pfmerge':
      return change(union(contents, [key, ...args]), 'OK')
    case 'pfcount':
      return [contents, union(contents, [key, ...args]).size - 1]
    case 'rename':
      if (fields.size === 0) return [contents, NO_SUCH_KEY]
      return [contents.with(key, NO_FIELDS).with(first, fields), 'OK']
    case 'set':
      return change(new Map([['', { value: first, life: 'stays' }]]), 'OK')
    case 'del':
      return change(NO_FIELDS, fields.size === 0 ? 0 : 1)
    default:
      return [contents, read(fields, words)]
  }
}

/**
 * A HyperLogLog is a set that also holds this marker, because it can exist without elements. Its count is exact as long
 * as it has few elements, each in a register of its own.
 */
const SKETCH = ''

function union(contents: Contents, keys: readonly string[]): Fields {
  return added(new Map(keys.flatMap((key) => [...contents.of(key)])), [SKETCH, ''])
}

/** A SPOP count larger than any set in a history, so SPOP removes all members. */
export const ALL = '1000'
export const NO_SUCH_KEY = 'ERR no such key'

function read(fields: Fields, [name, , first = '']: readonly string[]): CollectionsReply {
  switch (name) {
    case 'hget':
      return visible(fields, first)
    case 'hgetall':
      return [...fields].flatMap(([field, { value, life }]) => (life === 'expired' ? [] : [field, value]))
    case 'sismember':
      return fields.has(first) ? 1 : 0
    case 'smembers':
      return [...fields.keys()]
    default:
      return fields.size
  }
}

function visible(fields: Fields, name: string): string | null {
  const field = fields.get(name)
  return field === undefined || field.life === 'expired' ? null : field.value
}

function same([name]: readonly string[], expected: CollectionsReply, reply: CollectionsReply): boolean {
  return JSON.stringify(ordered(name, expected)) === JSON.stringify(ordered(name, reply))
}

/** Sorts a reply, since hashes and sets return their contents in no defined order. */
function ordered(name: string | undefined, reply: CollectionsReply): CollectionsReply {
  if (!Array.isArray(reply)) return reply
  if (name !== 'hgetall') return reply.toSorted()
  return reply.flatMap((field, i) => (i % 2 === 0 ? [JSON.stringify([field, reply[i + 1]])] : [])).sort()
}

function added(fields: Fields, pairs: readonly string[]): Fields {
  const next = new Map(fields)
  for (let i = 0; i < pairs.length; i += 2) {
    next.set(pairs[i] as string, { value: pairs[i + 1] as string, life: 'stays' })
  }
  return next
}

function without(fields: Fields, names: readonly string[]): Fields {
  const next = new Map(fields)
  for (const name of names) next.delete(name)
  return next
}

function fieldText([name, { value, life }]: readonly [string, Field]): string {
  return `${name}=${value}${life === 'stays' ? '' : life === 'expires' ? '~' : '!'}`
}
