/**
 * Generator of random list commands, including edge cases, for differential tests against redis-server. It also covers
 * SORT of lists, sets and sorted sets, with patterns that refer to strings and hashes. Keys that begin with 'L' grow
 * large.
 */
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const SMALL_KEYS = ['a', 'b', 'c', 'd', 'none']
const LARGE_KEYS = ['L1', 'L2']
const WRONG_TYPE = 'text'
const ELEMENTS = [
  '',
  'x',
  'y',
  'zz',
  '01',
  '-0',
  '1.5',
  'x'.repeat(96),
  'x'.repeat(97),
  `${'x'.repeat(96)}y`,
  'x'.repeat(700),
  '\0\r\n\xff',
  '9223372036854775808',
]
const NUMBERS = ['0', '1', '2', '10', '-1', '-5', '77', '4095', '-4097', '40000', '9223372036854775807']
const ODD_NUMBERS = ['x', '', '-1', '9223372036854775808', '-9223372036854775808', '1.5', '+1']
const INDEXES = ['0', '1', '2', '-1', '-2', '3', '7', '-7', '40', '-60', '100000', '-9223372036854775808']
/** Sent with any number of arguments. */
const NAMES = [
  'LPUSH',
  'LPOP',
  'LRANGE',
  'LPOS',
  'LMPOP',
  'LINSERT',
  'LMOVE',
  'LTRIM',
  'SORT',
  'SORT_RO',
  'LREM',
]
/** The elements of the list, set and sorted set that SORT runs on. */
const SORTED = ['3', '1', '2', '10', '-1', '07', '1.5', '5']
const SORTED_KEYS = ['sl', 'ss', 'sz']

/** A deterministic sequence of commands for each seed. */
export class ListGenerator {
  readonly #draw: SeededChoices
  readonly #next: TestArgument[][] = [
    ['SET', WRONG_TYPE, 'v'],
    ['RPUSH', 'sl', ...SORTED, '5'],
    ['SADD', 'ss', ...SORTED],
    ['ZADD', 'sz', ...SORTED.flatMap((member, i) => [i % 3, member])],
    ...SORTED.slice(2).flatMap((member, i): TestArgument[][] => [
      ['SET', `w_${member}`, (i * 7) % 5],
      ['HSET', `h_${member}`, 'f', i % 4, 'long', 'v'.repeat(300 + i)],
    ]),
  ]

  constructor(seed: number) {
    this.#draw = new SeededChoices(seed)
  }

  command(): TestArgument[] {
    const next = this.#next.shift()
    if (next !== undefined) return next
    if (this.#draw.below(40) === 0) return [this.#draw.pick(NAMES), ...this.#draw.times(5, () => this.#key())]
    return this.#draw.pick([
      this.#push,
      this.#push,
      this.#take,
      this.#change,
      this.#read,
      this.#read,
      this.#sort,
    ])()
  }

  readonly #push = (): TestArgument[] => {
    const key = this.#key()
    const element = () => this.#element(key)
    const name = this.#draw.pick(['LPUSH', 'RPUSH', 'LPUSH', 'RPUSH', 'LPUSHX', 'RPUSHX'])
    return [name, key, element(), ...this.#draw.times(LARGE_KEYS.includes(key) ? 60 : 4, element)]
  }

  readonly #take = (): TestArgument[] => {
    const key = this.#key()
    const count = this.#draw.pick(['0', '1', '2', '5', '50', this.#draw.pick(ODD_NUMBERS)])
    const end = () => this.#draw.pick(['LEFT', 'RIGHT', 'left', 'x'])
    return this.#draw.pick([
      () => [this.#draw.pick(['LPOP', 'RPOP']), key],
      () => [this.#draw.pick(['LPOP', 'RPOP']), key, count],
      () => ['LMOVE', key, this.#key(), end(), end()],
      () => ['RPOPLPUSH', key, this.#key()],
      () => {
        const keys = [key, ...this.#draw.times(2, () => this.#key())]
        const size = this.#draw.below(9) === 0 ? this.#draw.pick(['0', 'x', '9']) : keys.length
        return ['LMPOP', size, ...keys, end(), ...this.#draw.pick([[], [], ['COUNT', count], ['COUNT']])]
      },
      () => ['LREM', key, this.#draw.pick(['0', '1', '-1', '2', '-3', count]), this.#element(key)],
      () => this.#trim(key),
    ])()
  }

  /** Most trims remove little, or lists would never grow. */
  #trim(key: string): TestArgument[] {
    if (this.#draw.below(3) === 0) return ['LTRIM', key, this.#index(), this.#index()]
    return ['LTRIM', key, this.#draw.below(3), -1 - this.#draw.below(3)]
  }

  readonly #change = (): TestArgument[] => {
    const key = this.#key()
    const side = this.#draw.pick(['BEFORE', 'AFTER', 'after', 'x'])
    return this.#draw.pick([
      // Redis truncates the index of LSET to 32 bits.
      () => ['LSET', key, this.#draw.pick([...INDEXES.slice(0, -1), 'x', '']), this.#element(key)],
      () => ['LINSERT', key, side, this.#element(key), this.#element(key)],
      () => (this.#draw.below(12) === 0 ? ['DEL', key] : ['LLEN', key]),
    ])()
  }

  readonly #read = (): TestArgument[] => {
    const key = this.#key()
    const option = () => [this.#draw.pick(['RANK', 'COUNT', 'MAXLEN', 'rank', 'x']), this.#index()]
    return this.#draw.pick([
      () => ['LRANGE', key, this.#index(), this.#index()],
      () => ['LRANGE', key, '0', '-1'],
      () => ['LINDEX', key, this.#index()],
      () => ['LPOS', key, this.#element(key), ...this.#draw.times(3, option).flat()],
      () => ['OBJECT', 'ENCODING', key],
    ])()
  }

  /** Where ties leave the order undefined, sort only a list and without LIMIT: Redis has two sort algorithms. */
  readonly #sort = (): TestArgument[] => {
    const by = this.#draw.pick([null, null, 'w_*', 'h_*->f', 'h_*->', 'x', 'n_*'])
    const isByText = this.#draw.below(3) === 0
    const isOpen = isByText && by !== null
    const isPartial = !isOpen && this.#draw.below(2) === 0
    const gets = this.#draw.times(2, () => [
      'GET',
      this.#draw.pick(['#', 'w_*', 'h_*->long', 'h_*->none', 'x', 'sl']),
    ])
    const isStored = this.#draw.below(3) === 0
    const isOdd = this.#draw.below(20) === 0
    const keys = isOpen ? ['sl'] : isStored || by !== 'x' ? SORTED_KEYS : ['sl', 'sz']
    const key = isOdd ? this.#key() : this.#draw.pick(keys)
    const words = [
      ...(by === null ? [] : [['BY', by]]),
      ...(isByText ? [['ALPHA']] : []),
      ...(isPartial ? [['LIMIT', this.#index(), this.#draw.pick(['0', '2', '-1', '100', 'x'])]] : []),
      ...gets,
      ...this.#draw.pick([[], [['DESC']], [['asc']]]),
      ...(isStored ? [['STORE', this.#draw.pick(SMALL_KEYS)]] : []),
      ...(isOdd ? [[this.#draw.pick(['x', 'BY', 'LIMIT', 'STORE', 'GET'])]] : []),
    ]
    return [isStored || this.#draw.below(2) === 0 ? 'SORT' : 'SORT_RO', key, ...this.#shuffled(words).flat()]
  }

  #shuffled<T>(items: T[]): T[] {
    for (let i = items.length - 1; i > 0; i--) {
      const other = this.#draw.below(i + 1)
      ;[items[i], items[other]] = [items[other] as T, items[i] as T]
    }
    return items
  }

  #index(): string {
    return this.#draw.below(12) === 0 ? this.#draw.pick(ODD_NUMBERS) : this.#draw.pick(INDEXES)
  }

  #key(): string {
    if (this.#draw.below(30) === 0) return WRONG_TYPE
    return this.#draw.below(3) === 0 ? this.#draw.pick(LARGE_KEYS) : this.#draw.pick(SMALL_KEYS)
  }

  #element(key: string): string {
    if (LARGE_KEYS.includes(key) && this.#draw.below(2) === 0) return `m${this.#draw.below(60)}`
    return this.#draw.pick(this.#draw.below(2) === 0 ? NUMBERS : ELEMENTS)
  }
}
