/**
 * Generator of random sorted set commands, including edge cases, for differential tests against redis-server. Keys that
 * begin with 'L' grow large. Those with 'X' hold members of equal score, as lexical ranges require. 'S' is a plain set.
 */
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const KEYS = ['a', 'b', 'c', 'd', 'none']
const LARGE_KEYS = ['L1', 'L2']
const LEX_KEYS = ['X1', 'X2']
const SET = 'S'
const WRONG_TYPE = 'text'
const MEMBERS = ['', 'a', 'b', 'c', 'dd', 'a\0', '01', '-0', '7', '-7', '10', 'x'.repeat(64), '\0\r\n\xff']
const SCORES = [
  '0',
  '-0',
  '1',
  '2',
  '3',
  '-1',
  '1.5',
  '-2.25',
  '100',
  '+4',
  '1e3',
  '0x10',
  'inf',
  '-inf',
  '1500000000000',
]
/** Redis formats these differently before 7.2, the version that also added an option to ZRANK. */
const FRACTIONS = [
  '0.1',
  '-3.3',
  '1700000000000.1234',
  '1e17',
  '1e-7',
  '1e21',
  '123456789012345678',
  '5e-324',
  '2.7182818284',
]
const ODD_SCORES = ['nan', 'x', '', ' 1', '1 ', '1e999', '(1', '0x', '--1', 'in']
const BOUNDS = ['(1', '(0', '(-inf', '(inf', '-inf', '+inf', '(2.5', '', '(', ' 1', 'x', '((1', 'nan']
const STRINGS = [
  '-',
  '+',
  '[',
  '(',
  '[a',
  '(a',
  '[b',
  '(b',
  '[dd',
  '(x',
  '[x',
  '[7',
  '(10',
  'a',
  '',
  '++',
  '-a',
]
const INDEXES = [
  '0',
  '1',
  '2',
  '-1',
  '-2',
  '-3',
  '5',
  '100',
  '-100',
  'x',
  '9223372036854775807',
  '-9223372036854775808',
]
const COUNTS = [
  '0',
  '1',
  '2',
  '3',
  '5',
  '100',
  '-1',
  '-3',
  'x',
  '',
  '9223372036854775807',
  '-9223372036854775808',
]
/** Sent with any number of arguments. */
const NAMES = [
  'ZADD',
  'ZINCRBY',
  'ZRANGE',
  'ZRANGESTORE',
  'ZPOPMIN',
  'ZMPOP',
  'ZSCORE',
  'ZUNION',
  'ZINTERSTORE',
  'ZREVRANGE',
]

/** A deterministic sequence of commands for each seed. */
export class SortedSetGenerator {
  readonly #draw: SeededChoices
  readonly #scores: readonly string[]
  readonly #next: TestArgument[][] = [
    ['SET', WRONG_TYPE, 'v'],
    ['SADD', SET, ...MEMBERS.slice(1, 9)],
  ]

  readonly #isNew: boolean

  /** `isNew`: the redis-server is 7.2 at least. */
  constructor(seed: number, isNew: boolean) {
    this.#draw = new SeededChoices(seed)
    this.#isNew = isNew
    this.#scores = isNew ? [...SCORES, ...FRACTIONS] : SCORES
  }

  command(): TestArgument[] {
    const next = this.#next.shift()
    if (next !== undefined) return next
    if (this.#draw.below(40) === 0) return [this.#draw.pick(NAMES), ...this.#draw.times(4, () => this.#key())]
    return this.#draw.pick([
      this.#add,
      this.#add,
      this.#add,
      this.#remove,
      this.#read,
      this.#read,
      this.#range,
      this.#range,
      this.#combine,
      this.#lex,
    ])()
  }

  readonly #add = (): TestArgument[] => {
    const key = this.#key()
    const pair = () => [this.#score(), this.#member(key)]
    const options = this.#draw.times(2, () => this.#draw.pick(['NX', 'xx', 'GT', 'LT', 'CH', 'ch', 'INCR']))
    return this.#draw.pick([
      () => ['ZADD', key, ...pair(), ...this.#draw.times(LARGE_KEYS.includes(key) ? 60 : 4, pair).flat()],
      () => ['ZADD', key, ...options, ...pair(), ...this.#draw.times(1, pair).flat()],
      () => ['ZINCRBY', key, ...pair()],
      () => (this.#draw.below(12) === 0 ? ['DEL', key] : ['ZADD', key, ...pair()]),
    ])()
  }

  readonly #remove = (): TestArgument[] => {
    const key = this.#key()
    const count = this.#draw.below(3) === 0 ? [this.#draw.pick(COUNTS)] : []
    return this.#draw.pick([
      () => ['ZREM', key, this.#member(key), ...this.#draw.times(3, () => this.#member(key))],
      () => ['ZPOPMIN', key, ...count],
      () => ['ZPOPMAX', key, ...count],
      () => ['ZREMRANGEBYRANK', key, this.#draw.pick(INDEXES), this.#draw.pick(INDEXES)],
      () => ['ZREMRANGEBYSCORE', key, this.#bound(), this.#bound()],
      () => this.#zmpop(),
    ])()
  }

  #zmpop(): TestArgument[] {
    const keys = [this.#key(), ...this.#draw.times(2, () => this.#key())]
    const count = this.#draw.below(8) === 0 ? this.#draw.pick(COUNTS) : keys.length
    const options = this.#draw.pick([
      [],
      [],
      ['COUNT', this.#draw.pick(COUNTS)],
      ['COUNT'],
      ['COUNT', '1', 'COUNT', '2'],
    ])
    return ['ZMPOP', count, ...keys, this.#draw.pick(['MIN', 'max', 'MAX', 'x']), ...options]
  }

  readonly #read = (): TestArgument[] => {
    const key = this.#key()
    const member = () => this.#member(key)
    return this.#draw.pick([
      () => ['ZCARD', key],
      () => ['ZSCORE', key, member()],
      () => ['ZMSCORE', key, member(), ...this.#draw.times(3, member)],
      () => [
        this.#draw.pick(['ZRANK', 'ZREVRANK']),
        key,
        member(),
        ...(this.#isNew ? this.#draw.pick([[], ['WITHSCORE'], ['x']]) : []),
      ],
      () => ['ZCOUNT', key, this.#bound(), this.#bound()],
      () => ['OBJECT', 'ENCODING', key],
      () => [
        'ZRANDMEMBER',
        key,
        ...this.#draw.pick([[], [this.#draw.pick(COUNTS)], [this.#draw.pick(COUNTS), 'WITHSCORES']]),
      ],
      () => this.#zscan(),
    ])()
  }

  #zscan(): TestArgument[] {
    const option = () =>
      this.#draw.pick([
        ['MATCH', '[a-d]*'],
        ['COUNT', '5'],
        ['COUNT', '0'],
        ['TYPE', 'x'],
      ])
    return [
      'ZSCAN',
      this.#smallKey(),
      this.#draw.pick(['0', '0', 'x']),
      ...this.#draw.times(2, option).flat(),
    ]
  }

  readonly #range = (): TestArgument[] => {
    const key = this.#key()
    const limit = () => ['LIMIT', this.#draw.pick(INDEXES), this.#draw.pick(COUNTS)]
    const option = () =>
      this.#draw.pick([['WITHSCORES'], ['withscores'], ['REV'], ['BYSCORE'], limit(), ['LIMIT', '1'], ['x']])
    const ranks = [this.#draw.pick(INDEXES), this.#draw.pick(INDEXES)]
    const bounds = [this.#bound(), this.#bound()]
    const withScores = this.#draw.pick([[], ['WITHSCORES'], limit(), [...limit(), 'WITHSCORES']])
    return this.#draw.pick([
      () => ['ZRANGE', key, ...ranks, ...this.#draw.times(2, option).flat()],
      () => ['ZRANGE', key, ...bounds, 'BYSCORE', ...this.#draw.times(2, option).flat()],
      () => ['ZRANGE', key, '0', '-1', 'WITHSCORES'],
      () => ['ZREVRANGE', key, ...ranks, ...withScores.slice(-1)],
      () => ['ZRANGEBYSCORE', key, ...bounds, ...withScores],
      () => ['ZREVRANGEBYSCORE', key, ...bounds, ...withScores],
      () => ['ZRANGESTORE', this.#key(), key, ...bounds, 'BYSCORE', ...this.#draw.times(1, option).flat()],
      () => ['ZRANGESTORE', this.#key(), key, ...ranks, ...this.#draw.times(1, option).flat()],
    ])()
  }

  readonly #combine = (): TestArgument[] => {
    const key = () => (this.#draw.below(5) === 0 ? SET : this.#key())
    const keys = [key(), ...this.#draw.times(3, key)]
    const count = this.#draw.below(12) === 0 ? this.#draw.pick(COUNTS) : keys.length
    const weights = () => [
      'WEIGHTS',
      ...keys.map(() => this.#draw.pick(['1', '2', '0.5', '-1', '0', 'inf', '3', 'x'])),
    ]
    const option = () =>
      this.#draw.pick([weights(), ['AGGREGATE', this.#draw.pick(['SUM', 'min', 'MAX', 'x'])], ['WITHSCORES']])
    const limit = this.#draw.pick([[], [], ['LIMIT', '0'], ['limit', '2'], ['LIMIT', '-1'], ['LIMIT']])
    const name = this.#draw.pick(['ZUNION', 'ZINTER', 'ZDIFF'])
    return this.#draw.pick([
      () => [name, count, ...keys, ...this.#draw.times(2, option).flat()],
      () => [name, count, ...keys, 'WITHSCORES'],
      () => [`${name}STORE`, this.#key(), count, ...keys, ...this.#draw.times(1, option).flat()],
      () => [`${name}STORE`, this.#key(), count, ...keys],
      () => ['ZINTERCARD', count, ...keys, ...limit],
    ])()
  }

  readonly #lex = (): TestArgument[] => {
    const key = this.#draw.pick(LEX_KEYS)
    const ends = [this.#draw.pick(STRINGS), this.#draw.pick(STRINGS)]
    const limit = this.#draw.pick([
      [],
      ['LIMIT', this.#draw.pick(INDEXES), this.#draw.pick(COUNTS)],
      ['WITHSCORES'],
    ])
    return this.#draw.pick([
      () => [
        'ZADD',
        key,
        '0',
        this.#draw.pick(MEMBERS),
        ...this.#draw.times(5, () => ['0', this.#draw.pick(MEMBERS)]).flat(),
      ],
      () => ['ZRANGEBYLEX', key, ...ends, ...limit],
      () => ['ZREVRANGEBYLEX', key, ...ends, ...limit],
      () => ['ZRANGE', key, ...ends, 'BYLEX', ...limit, ...this.#draw.times(1, () => 'REV')],
      () => ['ZRANGESTORE', this.#draw.pick(LEX_KEYS), key, ...ends, 'BYLEX'],
      () => ['ZLEXCOUNT', key, ...ends],
      () => ['ZREMRANGEBYLEX', key, ...ends],
    ])()
  }

  #key(): string {
    return this.#draw.below(5) === 0 ? this.#draw.pick(LARGE_KEYS) : this.#smallKey()
  }

  #smallKey(): string {
    return this.#draw.below(40) === 0 ? this.#draw.pick([WRONG_TYPE, SET]) : this.#draw.pick(KEYS)
  }

  #member(key: string): string {
    return LARGE_KEYS.includes(key) ? `m${this.#draw.below(600)}` : this.#draw.pick(MEMBERS)
  }

  #score(): string {
    return this.#draw.pick(this.#draw.below(60) === 0 ? ODD_SCORES : this.#scores)
  }

  #bound(): string {
    return this.#draw.pick(this.#draw.below(2) === 0 ? BOUNDS : this.#scores)
  }
}
