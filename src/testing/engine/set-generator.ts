/**
 * Generator of random set commands, including edge cases, for differential tests against redis-server. Keys that begin
 * with 'L' grow large and have no defined order. The others stay small, as do all sets computed from them.
 */
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const SMALL_KEYS = ['a', 'b', 'c', 'd', 'none']
const LARGE_KEYS = ['L1', 'L2', 'L3']
const WRONG_TYPE = 'text'
const MEMBERS = [
  '',
  'a',
  'b',
  'c',
  'dd',
  '01',
  '-0',
  '1.5',
  'x'.repeat(64),
  '\0\r\n\xff',
  '9223372036854775808',
]
const INTEGERS = ['0', '1', '2', '10', '-1', '-5', '-10', '77', '9223372036854775807', '-9223372036854775808']
const ODD_COUNTS = ['x', '', '-1', '9223372036854775808', '-9223372036854775808', '1.5']
/** Sent with any number of arguments. */
const NAMES = ['SADD', 'SREM', 'SMOVE', 'SSCAN', 'SINTERCARD', 'SISMEMBER', 'SDIFFSTORE', 'SRANDMEMBER']

/** Whether every set that the command names has an order, which its reply follows. */
export function isOrdered(words: readonly TestArgument[]): boolean {
  return !words.some((word) => LARGE_KEYS.includes(String(word)))
}

/** A deterministic sequence of commands for each seed. */
export class SetGenerator {
  readonly #draw: SeededChoices
  /** Queued commands. For example, a set that lost random members is deleted next. */
  readonly #next: TestArgument[][] = [['SET', WRONG_TYPE, 'v']]

  constructor(seed: number) {
    this.#draw = new SeededChoices(seed)
  }

  command(): TestArgument[] {
    const next = this.#next.shift()
    if (next !== undefined) return next
    if (this.#draw.below(40) === 0) return [this.#draw.pick(NAMES), ...this.#draw.times(4, () => this.#key())]
    return this.#draw.pick([
      this.#change,
      this.#change,
      this.#change,
      this.#read,
      this.#randomMembers,
      this.#combine,
    ])()
  }

  readonly #change = (): TestArgument[] => {
    const key = this.#key()
    const member = () => this.#member(key)
    return this.#draw.pick([
      () => ['SADD', key, member(), ...this.#draw.times(LARGE_KEYS.includes(key) ? 60 : 4, member)],
      () => ['SREM', key, member(), ...this.#draw.times(3, member)],
      () => this.#smove(),
      () => (this.#draw.below(8) === 0 ? ['DEL', key] : ['SADD', key, member()]),
    ])()
  }

  readonly #read = (): TestArgument[] => {
    const key = this.#key()
    const member = () => this.#member(key)
    return this.#draw.pick([
      () => ['SMEMBERS', key],
      () => ['SCARD', key],
      () => ['OBJECT', 'ENCODING', key],
      () => ['SISMEMBER', key, member()],
      () => ['SMISMEMBER', key, member(), ...this.#draw.times(3, member)],
      () => this.#sscan(),
    ])()
  }

  /** Scans only small sets, because the pages of large ones differ between the servers. */
  #sscan(): TestArgument[] {
    const option = () =>
      this.#draw.pick([
        ['MATCH', '*'],
        ['match', '[a-d]*'],
        ['COUNT', '5'],
        ['COUNT', '0'],
        ['COUNT', 'x'],
        ['TYPE', 'x'],
      ])
    const cursor = this.#draw.pick(['0', '0', '0', 'x'])
    return ['SSCAN', this.#smallKey(), cursor, ...this.#draw.times(2, option).flat()]
  }

  #smove(): TestArgument[] {
    const from = this.#smallKey()
    return ['SMOVE', from, this.#key(), this.#member(from)]
  }

  /** Commands that pick random members; only the number of members can be compared. */
  readonly #randomMembers = (): TestArgument[] => {
    const key = this.#key()
    const count = this.#draw.pick(['0', '1', '2', '3', '100000', ...ODD_COUNTS.slice(0, this.#draw.below(7))])
    if (this.#draw.below(2) === 0) return ['SRANDMEMBER', key, ...(this.#draw.below(4) === 0 ? [] : [count])]
    this.#next.push(['DEL', key])
    return ['SPOP', key, ...(this.#draw.below(4) === 0 ? [] : [count])]
  }

  readonly #combine = (): TestArgument[] => {
    const isLarge = this.#draw.below(4) === 0
    const key = () => (isLarge ? this.#key() : this.#smallKey())
    const keys = [key(), ...this.#draw.times(3, key)]
    const name = this.#draw.pick(['SINTER', 'SUNION', 'SDIFF'])
    const target = isLarge ? this.#draw.pick(LARGE_KEYS) : this.#smallKey()
    const limit = this.#draw.pick([
      [],
      [],
      ['LIMIT', '0'],
      ['limit', '2'],
      ['LIMIT', '-1'],
      ['LIMIT'],
      ['x', '1'],
    ])
    return this.#draw.pick([
      () => [name, ...keys],
      () => [`${name}STORE`, target, ...keys],
      () => [
        'SINTERCARD',
        this.#draw.below(8) === 0 ? this.#draw.pick(['0', 'x', '9']) : keys.length,
        ...keys,
        ...limit,
      ],
    ])()
  }

  #key(): string {
    return this.#draw.below(4) === 0 ? this.#draw.pick(LARGE_KEYS) : this.#smallKey()
  }

  #smallKey(): string {
    return this.#draw.below(30) === 0 ? WRONG_TYPE : this.#draw.pick(SMALL_KEYS)
  }

  /** 'a' and 'b' have integers for the most part. */
  #member(key: string): string {
    if (LARGE_KEYS.includes(key))
      return this.#draw.pick([() => `${this.#draw.below(900)}`, () => `m${this.#draw.below(400)}`])()
    const isInteger = key === 'a' || key === 'b' ? this.#draw.below(30) > 0 : this.#draw.below(2) === 0
    return this.#draw.pick(isInteger ? INTEGERS : MEMBERS)
  }
}
