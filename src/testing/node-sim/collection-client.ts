/**
 * Collection workload: single commands, transactions and scripts on keys that are constantly renamed, overwritten and
 * deleted. Simulated nodes use tiny collection limits, so a hundred commands split and merge buckets and tree nodes.
 * Half of the clients use hashes, sets and HyperLogLogs, the others ordered collections.
 */

import { transactionCommand } from '../../engine/transactions/transaction-command.ts'
import type { Random } from '../../lib/random.ts'
import { ALL, type CollectionsReply, NO_SUCH_KEY } from '../checkers/collections-model.ts'
import { pick } from '../random-choice.ts'
import { BatchSender } from './batch-sender.ts'
import { command, type ParsedReply, paddedValue, withoutPadding } from './commands.ts'
import type { SimClientConnection, SimRequest } from './connection.ts'
import {
  CONSUMER_NAMES,
  GROUP_NAMES,
  type OrderedKind,
  randomOrderedCommand,
  readAllCommand,
} from './ordered-commands.ts'
import type { ClientWorld } from './workload.ts'

/** The first client id that this workload uses in the history. */
const FIRST_ID = 700
const NAMES = 30
const TTL_MAX_MS = 400
/** Long enough for a value to get its own row. */
const LONG_VALUE = 300

/** A key group is replaced after this many commands, or this many unknown outcomes. */
const COMMANDS_MAX = 150
const UNKNOWN_MAX = 4

type Kind = 'hashes' | 'sets' | 'hyperloglogs' | OrderedKind

const UNORDERED = ['hashes', 'sets'] as const
const ORDERED = ['lists', 'sorted sets', 'streams'] as const
const COUNTS = {
  hashes: 'hlen',
  sets: 'scard',
  hyperloglogs: 'pfcount',
  lists: 'llen',
  'sorted sets': 'zcard',
  streams: 'xlen',
  'consumer groups': 'xlen',
} as const

/** Two keys of one type that are checked together. */
class KeyGroup {
  readonly kind: Kind
  readonly name: string
  readonly keys: readonly [string, string]
  commands = 0
  unknown = 0
  /** Source of increasing ids and scores. */
  nextNumber = 1
  /** A SPOP is in flight. Only one may be, because with an unknown outcome any member may be gone. */
  isPopping = false

  constructor(kind: Kind, number: number) {
    this.kind = kind
    this.name = `${kind} ${number}`
    this.keys = [`${this.name} a`, `${this.name} b`]
  }
}

/** The key groups of all collection clients of a cluster. */
export class CollectionGroups {
  readonly all = new Map<string, KeyGroup>()
  readonly #latest = new Map<Kind, KeyGroup>()

  latest(kind: Kind): KeyGroup {
    const known = this.#latest.get(kind)
    if (known !== undefined && known.commands < COMMANDS_MAX && known.unknown < UNKNOWN_MAX) return known
    const group = new KeyGroup(kind, this.all.size)
    this.all.set(group.name, group)
    this.#latest.set(kind, group)
    return group
  }

  /** A request that reads all keys of the group, or null if `name` is not a group. */
  read(name: string): SimRequest | null {
    const group = this.all.get(name)
    if (group === undefined) return null
    const commands = group.keys.flatMap((key) => [wordsOfAll(group.kind, key), [COUNTS[group.kind], key]])
    const pending = group.keys.flatMap((key) => GROUP_NAMES.map((one) => ['xpending', key, one]))
    return requestOf(
      group,
      group.kind === 'consumer groups' ? [...commands, ...pending] : commands,
      'transaction',
    )
  }

  /** Deletes a key of each group. */
  deletions(): SimRequest[] {
    return [...this.all.values()].map((group) => requestOf(group, [['del', group.keys[0]]], 'alone'))
  }
}

/** Runs the commands in ARGV, each preceded by its word count. Errors are returned as replies. */
const RUN_ALL = `
  local replies, at = {}, 1
  while ARGV[at] do
    local words = tonumber(ARGV[at])
    replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, at + words))
    at = at + words + 1
  end
  return replies`

/** Errors that these commands may legitimately return. */
const FAILURES = [
  NO_SUCH_KEY,
  'ERR index out of range',
  'ERR The ID specified in XADD',
  'ERR The XGROUP',
  'NOGROUP',
  'BUSYGROUP',
]

type Words = readonly string[]

export class CollectionClient {
  readonly roamer: BatchSender
  readonly #shared: ClientWorld
  readonly #random: Random
  readonly #groups: CollectionGroups
  readonly #kinds: readonly Kind[]

  constructor(shared: ClientWorld, groups: CollectionGroups, id: number, random: Random) {
    this.#shared = shared
    this.#groups = groups
    this.#random = random
    this.#kinds = id % 2 === 0 ? UNORDERED : ORDERED
    const send = (connection: SimClientConnection): void => this.#sendOne(connection)
    this.roamer = new BatchSender(shared, random, { id: FIRST_ID + id, send })
  }

  #sendOne(connection: SimClientConnection): void {
    const group = this.#groups.latest(this.#pickKind())
    const next = (): Words => this.#words(group)
    if (group.kind === 'consumer groups' && this.#random.below(3) === 0) this.#deliver(connection, group)
    if (this.#random.float() < 0.7) return connection.send(requestOf(group, [next()], 'alone'))
    const commands = Array.from({ length: 1 + this.#random.below(4) }, next)
    // A value of another type exists only within this atomic step.
    const key = this.#pick(...group.keys)
    if (this.#random.float() < 0.2) commands.push(['set', key, 'overwritten'], ['del', key])
    connection.send(requestOf(group, commands, this.#pick('transaction', 'script')))
  }

  /** Makes some entries pending, which random commands alone would rarely do before the keys are replaced. */
  #deliver(connection: SimClientConnection, group: KeyGroup): void {
    const key = this.#pick(...group.keys)
    const [name] = GROUP_NAMES
    const adds = Array.from({ length: 6 }, () => [
      'xadd',
      key,
      `${group.nextNumber++}-1`,
      'field',
      this.#value(),
    ])
    connection.send(requestOf(group, [['xgroup|create', key, name, '0', 'MKSTREAM'], ...adds], 'transaction'))
    const read = [
      'xreadgroup',
      'GROUP',
      name,
      this.#pick(...CONSUMER_NAMES),
      'COUNT',
      '5',
      'STREAMS',
      key,
      '>',
    ]
    connection.send(requestOf(group, [read], 'alone'))
  }

  #pickKind(): Kind {
    const derived = this.#kinds === ORDERED ? 'consumer groups' : 'hyperloglogs'
    return this.#random.below(3) === 0 ? derived : this.#pick(...this.#kinds)
  }

  #words(group: KeyGroup): Words {
    const { kind, keys } = group
    if (kind === 'hashes') return this.#hashWords(group)
    if (kind === 'sets') return this.#setWords(group)
    if (kind === 'hyperloglogs') return this.#hyperLogLogWords(group)
    return randomOrderedCommand({
      kind,
      keys,
      random: this.#random,
      name: () => this.#name('m'),
      value: () => this.#value(),
      nextNumber: () => group.nextNumber++,
    })
  }

  #hashWords(group: KeyGroup): Words {
    const key = this.#pick(...group.keys)
    const field = this.#name('f')
    switch (this.#random.below(12)) {
      case 0:
        return ['hget', key, field]
      case 1:
        return ['hgetall', key]
      case 2:
        return ['hlen', key]
      case 3:
        return ['hincrby', key, `n${this.#random.below(4)}`, String(1 + this.#random.below(9))]
      case 4:
        return ['hpexpire', key, String(1 + this.#random.below(TTL_MAX_MS)), 'FIELDS', '1', field]
      case 5:
      case 6:
        return ['hdel', key, ...this.#names('f')]
      case 7:
        return this.#wholeKey(group)
      default:
        return ['hset', key, ...this.#names('f').flatMap((name) => [name, this.#value()])]
    }
  }

  #setWords(group: KeyGroup): Words {
    const key = this.#pick(...group.keys)
    const member = this.#name('m')
    switch (this.#random.below(14)) {
      case 0:
        return ['sismember', key, member]
      case 1:
        return ['smembers', key]
      case 2:
        return ['scard', key]
      case 3:
        return ['smove', key, this.#pick(...group.keys), member]
      case 4:
      case 5:
        if (group.isPopping) return ['spop', key, ALL]
        group.isPopping = true
        return ['spop', key]
      case 7:
      case 8:
        return ['srem', key, ...this.#names('m')]
      case 9:
        return this.#wholeKey(group)
      default:
        return ['sadd', key, ...this.#names('m')]
    }
  }

  #hyperLogLogWords(group: KeyGroup): Words {
    const key = this.#pick(...group.keys)
    switch (this.#random.below(8)) {
      case 0:
      case 1:
        return ['pfcount', key]
      case 2:
        return ['pfcount', ...group.keys]
      case 3:
        return ['pfmerge', key, this.#pick(...group.keys)]
      case 4:
        return this.#wholeKey(group)
      default:
        return ['pfadd', key, ...this.#names('m')]
    }
  }

  #wholeKey({ keys }: KeyGroup): Words {
    const key = this.#pick(...keys)
    return this.#random.below(3) === 0 ? ['del', key] : ['rename', key, this.#pick(...keys)]
  }

  #name(kind: string): string {
    const n = this.#random.below(NAMES)
    return `${kind}${n}${'x'.repeat(n % 8)}`
  }

  #names(kind: string): string[] {
    return [...new Set(Array.from({ length: 1 + this.#random.below(6) }, () => this.#name(kind)))]
  }

  #value(): string {
    return paddedValue(
      this.#shared.nextValue++,
      this.#random.below(8) === 0 ? LONG_VALUE : this.#random.below(20),
    )
  }

  #pick<T>(...values: readonly T[]): T {
    return pick(this.#random, values)
  }
}

function requestOf(
  group: KeyGroup,
  commands: readonly Words[],
  form: 'alone' | 'transaction' | 'script',
): SimRequest {
  const texts = commands.map((words) => words.map(nameOf))
  const isAlone = form === 'alone'
  group.commands++
  return {
    command: commandOf(commands, form),
    failure: (text) => isAlone && FAILURES.some((failure) => text.startsWith(failure)),
    done: (outcome) => {
      const isPop = commands.some(([name, , count]) => name === 'spop' && count === undefined)
      if (outcome === 'unknown') group.unknown += isPop ? UNKNOWN_MAX : 1
      else if (isPop) group.isPopping = false
    },
    parts: [
      {
        key: group.name,
        input: { kind: isOrdered(group.kind) ? 'orders' : 'collections', commands: texts },
        output: (reply) => {
          const replies = plain(isAlone ? [reply] : reply)
          return { kind: 'replies', replies: replies as readonly CollectionsReply[] }
        },
      },
    ],
  }
}

function isOrdered(kind: Kind): kind is OrderedKind {
  return kind !== 'hashes' && kind !== 'sets' && kind !== 'hyperloglogs'
}

function wordsOfAll(kind: Kind, key: string): Words {
  if (kind === 'hyperloglogs') return ['pfcount', key]
  return isOrdered(kind) ? readAllCommand(kind, key) : [kind === 'hashes' ? 'hgetall' : 'smembers', key]
}

function commandOf(commands: readonly Words[], form: 'alone' | 'transaction' | 'script') {
  const [first = []] = commands
  if (form === 'alone') return ofWords(first)
  if (form === 'transaction') return transactionCommand([], commands.map(ofWords))
  const spelled = commands.map(([name = '', ...args]) => [...name.split('|'), ...args])
  return command('eval', RUN_ALL, 0, ...spelled.flatMap((words) => [words.length, ...words]))
}

function ofWords([name = '', ...args]: Words) {
  return command(name, ...args)
}

/** Histories hold values without their padding. */
function plain(reply: ParsedReply): CollectionsReply {
  if (Array.isArray(reply)) return reply.map(plain)
  return typeof reply === 'string' ? nameOf(reply) : (reply as number | null)
}

function nameOf(text: string): string {
  return withoutPadding(text)
}
