/**
 * Command generator for lists, sorted sets and streams in the simulation. testing/checkers/ordered-collections-model.ts
 * is their model.
 */

import type { Random } from '../../lib/random.ts'
import { pick } from '../random-choice.ts'

export type OrderedKind = 'lists' | 'sorted sets' | 'streams' | 'consumer groups'

export interface OrderedCommandOptions {
  readonly kind: OrderedKind
  /** Two keys of the kind. */
  readonly keys: readonly string[]
  readonly random: Random
  /** Returns a member or value from a small, reused set. */
  readonly name: () => string
  /** Returns a unique value. */
  readonly value: () => string
  /** Returns increasing numbers. */
  readonly nextNumber: () => number
}

const RANKS = 40
/** The groups of each stream. */
export const GROUP_NAMES = ['g', 'h'] as const
export const CONSUMER_NAMES = ['ann', 'bob', 'cy'] as const

export function randomOrderedCommand(words: OrderedCommandOptions): readonly string[] {
  const { kind, keys, random } = words
  const key = pick(random, keys)
  if (random.below(30) === 0) return random.below(3) === 0 ? ['del', key] : ['rename', key, otherOf(words)]
  if (kind === 'lists') return listWords(key, words)
  if (kind === 'consumer groups')
    return random.below(5) < 2 ? streamWords(key, words) : groupWords(key, words)
  return kind === 'streams' ? streamWords(key, words) : sortedSetWords(key, words)
}

/** The command that reads everything in a key. */
export function readAllCommand(kind: OrderedKind, key: string): readonly string[] {
  if (kind === 'lists') return ['lrange', key, '0', '-1']
  return kind === 'sorted sets' ? ['zrange', key, '0', '-1', 'withscores'] : ['xrange', key, '-', '+']
}

function otherOf({ keys, random }: OrderedCommandOptions): string {
  return pick(random, keys)
}

function listWords(key: string, words: OrderedCommandOptions): readonly string[] {
  const { random, name, value } = words
  const rank = String(random.below(RANKS))
  const side = (): string => (random.below(2) === 0 ? 'LEFT' : 'RIGHT')
  switch (random.below(18)) {
    case 0:
      return readAllCommand('lists', key)
    case 1:
      return ['llen', key]
    case 2:
      return ['lindex', key, rank]
    case 3:
      return ['lpop', key]
    case 4:
    case 5:
      return ['rpop', key]
    case 6:
    case 7:
      return ['lmove', key, otherOf(words), side(), side()]
    case 8:
      return ['linsert', key, 'BEFORE', name(), value()]
    case 9:
      return ['lset', key, rank, value()]
    case 10:
      return ['lrem', key, '0', name()]
    case 11:
      return ['ltrim', key, String(random.below(4)), String(RANKS + random.below(RANKS))]
    default: {
      const values = Array.from({ length: 1 + random.below(6) }, () =>
        random.below(3) === 0 ? name() : value(),
      )
      return [random.below(3) === 0 ? 'rpush' : 'lpush', key, ...values]
    }
  }
}

function sortedSetWords(key: string, { random, name, nextNumber }: OrderedCommandOptions): readonly string[] {
  const score = (): string => String(random.below(3) === 0 ? nextNumber() : random.below(20))
  const rank = random.below(RANKS)
  switch (random.below(14)) {
    case 0:
      return readAllCommand('sorted sets', key)
    case 1:
      return ['zcard', key]
    case 2:
    case 3:
      return ['zrank', key, name()]
    case 4:
      return ['zcount', key, '5', score()]
    case 5:
      return ['zpopmin', key]
    case 6:
      return ['zincrby', key, String(1 + random.below(9)), name()]
    case 7:
      return ['zrem', key, name(), name()]
    case 8:
      return ['zremrangebyrank', key, String(rank), String(rank + random.below(6))]
    default:
      return ['zadd', key, ...membersOf(random, name).flatMap((member) => [score(), member])]
  }
}

function membersOf(random: Random, name: () => string): string[] {
  return [...new Set(Array.from({ length: 1 + random.below(6) }, name))]
}

function streamWords(key: string, { random, value, nextNumber }: OrderedCommandOptions): readonly string[] {
  switch (random.below(10)) {
    case 0:
      return readAllCommand('streams', key)
    case 1:
      return ['xlen', key]
    case 2:
      return ['xtrim', key, 'MAXLEN', '=', String(random.below(RANKS))]
    case 3: {
      const id = nextNumber()
      return ['xdel', key, ...Array.from({ length: 6 }, (_, i) => `${Math.max(1, id - 10 * (i + 1))}-1`)]
    }
    default:
      return ['xadd', key, `${nextNumber()}-1`, 'field', value()]
  }
}

function groupWords(key: string, { random, nextNumber }: OrderedCommandOptions): readonly string[] {
  const group = random.below(4) === 0 ? GROUP_NAMES[1] : GROUP_NAMES[0]
  const consumer = pick(random, CONSUMER_NAMES)
  const id = (): string => `${1 + random.below(nextNumber())}-1`
  const ids = (): string[] => [...new Set(Array.from({ length: 8 }, id))]
  const count = ['COUNT', String(1 + random.below(8))]
  switch (random.below(16)) {
    case 0:
    case 1:
    case 2:
      return ['xgroup|create', key, group, '0', 'MKSTREAM']
    case 3:
      return random.below(2) === 0 ? ['xgroup|destroy', key, group] : ['xgroup|setid', key, group, id()]
    case 4:
      return ['xgroup|delconsumer', key, group, consumer]
    case 5:
    case 6:
      return ['xack', key, group, ...ids()]
    case 7:
      return ['xclaim', key, group, consumer, '0', ...ids()]
    case 8:
      return ['xautoclaim', key, group, consumer, '0', pick(random, ['0', id()]), ...count]
    case 9:
    case 10:
      return ['xpending', key, group]
    default:
      return [
        'xreadgroup',
        'GROUP',
        group,
        consumer,
        ...count,
        'STREAMS',
        key,
        random.below(4) === 0 ? '0' : '>',
      ]
  }
}
