/**
 * Generator of random hash commands, including edge cases, for differential tests against redis-server. Keys 's…' stay
 * small enough that their field order matches Redis; keys 'l…' do not. Expiry times are far in the future or in the
 * past.
 */
import { SeededGenerator } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'
import { StringGenerator } from './string-generator.ts'

const SMALL = ['s1', 's2', 's3', 's4']
const LARGE = ['l1', 'l2']
const FIELDS = ['a', 'b', 'c', 'd', 'e', 'f', '', '7', '-12', '\0\xff']
const NUMBERS = [
  '0',
  '1',
  '-1',
  '5',
  '17',
  '-100',
  '9223372036854775807',
  '-9223372036854775808',
  'x',
  '1.5',
  '',
]
const FLOATS = ['0.1', '-3.5', '1e3', '0', 'x', 'inf', 'nan', '']
const VALUES = [
  '',
  'abc',
  'hello world',
  '\xff\0',
  '10',
  '-3',
  '3.25',
  '007',
  '9223372036854775806',
  'x'.repeat(64),
]
const CONDITIONS = ['NX', 'XX', 'GT', 'LT', 'gt']
const CURSORS = [
  '0',
  '0',
  '0',
  '5',
  '007',
  '+1',
  'x',
  '-1',
  '',
  '18446744073709551615',
  '18446744073709551616',
]
/** Sent with any number of arguments. */
const NAMES = (
  'HSET HGET HMGET HMSET HGETALL HDEL HEXISTS HLEN HSTRLEN HKEYS HVALS HSETNX HINCRBY HINCRBYFLOAT HSCAN ' +
  'HEXPIRE HPEXPIRE HEXPIREAT HPEXPIREAT HTTL HPTTL HEXPIRETIME HPEXPIRETIME HPERSIST'
).split(' ')
/** A Unix time far in the future, beyond any that a generated TTL reaches. */
const FAR_SECONDS = 20_000_000_000

/** Whether the order of the key's fields is that of Redis. */
export function hasOrder(key: TestArgument): boolean {
  return !LARGE.includes(String(key))
}

export class HashGenerator extends SeededGenerator {
  readonly #numbers: StringGenerator
  readonly #makers: readonly (() => TestArgument[])[]

  constructor(seed: number) {
    super(seed)
    this.#numbers = new StringGenerator(seed)
    this.#makers = [...this.#plain(), ...this.#timed()]
  }

  command(): TestArgument[] {
    if (this.below(30) === 0) return [this.pick(NAMES), ...this.times(5, this.#key)]
    return this.pick(this.#makers)()
  }

  readonly #key = (): string => {
    if (this.below(60) === 0) return 'string'
    return this.pick(this.below(5) === 0 ? LARGE : SMALL)
  }

  readonly #field = (): string => this.pick(FIELDS)

  readonly #value = (): string => this.pick(this.below(4) === 0 ? NUMBERS : VALUES)

  /** Pairs for a large hash. Some values are long enough to get their own rows. */
  #pairs(): TestArgument[] {
    const size = this.pick([5, 60, 70, 300, 2_000])
    return this.times(30, () => [`f${this.below(300)}`, 'v'.repeat(this.below(size))]).flat()
  }

  #plain(): (() => TestArgument[])[] {
    const [key, field, value] = [this.#key, this.#field, this.#value]
    const scanOption = () =>
      this.pick([
        ['MATCH', this.pick(['*', '?', '[a-c]', 'x'])],
        ['COUNT', this.pick(['1', '100', '0', 'x'])],
        ['match'],
        ['TYPE', 'hash'],
        ['NOVALUES'],
      ])
    return [
      () => ['HSET', key(), field(), value(), ...this.times(3, () => [field(), value()]).flat()],
      () => ['HSET', key(), field(), value()],
      () => ['HSET', this.pick(LARGE), 'f0', value(), ...this.#pairs()],
      () => ['HMSET', key(), field(), value(), ...this.times(2, field)],
      () => ['HSETNX', key(), field(), value()],
      () => ['HGET', key(), field()],
      () => ['HMGET', key(), field(), ...this.times(3, field)],
      () => ['HMGET', this.pick(LARGE), ...this.#pairs(), 'f1'],
      () => ['HDEL', key(), field(), ...this.times(2, field)],
      () => ['HDEL', this.pick(LARGE), ...this.#pairs(), 'f1'],
      () => ['HEXISTS', key(), field()],
      () => ['HLEN', key()],
      () => ['HSTRLEN', key(), field()],
      () => [this.pick(['HGETALL', 'HKEYS', 'HVALS']), key()],
      () => ['HINCRBY', key(), field(), this.pick(NUMBERS)],
      () => ['HINCRBYFLOAT', key(), field(), this.pick(FLOATS)],
      // The result may be so long that the hash loses its field order.
      () => ['HINCRBYFLOAT', this.pick(LARGE), field(), this.#numbers.float()],
      () => ['HSCAN', this.pick(SMALL), this.pick(CURSORS), ...this.times(2, scanOption).flat()],
      () => ['HRANDFIELD', key(), this.pick(['0', '1000', 'x', '-9223372036854775808'])],
      () => ['HRANDFIELD', key(), '1000', this.pick(['WITHVALUES', 'withvalues', 'no'])],
      () => ['HRANDFIELD', 'none', ...this.times(1, () => this.pick(['3', '-3']))],
      () => ['OBJECT', 'ENCODING', key()],
      () => ['DEL', key()],
      () => ['SET', 'string', '1'],
    ]
  }

  #timed(): (() => TestArgument[])[] {
    const key = this.#key
    const fields = () => {
      const named = [this.#field(), ...this.times(2, this.#field)]
      const count = this.below(12) === 0 ? this.pick(['0', 'x', '2']) : named.length
      return [this.below(20) === 0 ? 'FIELD' : this.pick(['FIELDS', 'fields']), count, ...named]
    }
    const condition = () => (this.below(2) === 0 ? [] : [this.pick(CONDITIONS)])
    const duration = () => this.pick(['0', '-1', 'x', 1_000 + 100 * this.below(500), '99999999999999'])
    const time = () => this.pick(['0', '1', FAR_SECONDS + this.below(20), FAR_SECONDS + this.below(20)])
    return [
      () => ['HEXPIRE', key(), duration(), ...condition(), ...fields()],
      () => ['HEXPIREAT', key(), time(), ...condition(), ...fields()],
      () => ['HPEXPIREAT', key(), Number(time()) * 1_000, ...condition(), ...fields()],
      () => ['HPEXPIREAT', key(), this.pick([2 ** 46 - 1, 2 ** 46]), ...fields()],
      () => [this.pick(['HTTL', 'HEXPIRETIME']), key(), ...fields()],
      () => ['HPERSIST', key(), ...fields()],
    ]
  }
}
