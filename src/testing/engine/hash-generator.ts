/**
 * Generator of random hash commands, including edge cases, for differential tests against redis-server. Keys 's…' stay
 * small enough that their field order matches Redis; keys 'l…' do not. Expiry times are far in the future or in the
 * past.
 */
import { SeededChoices } from '../random-choice.ts'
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

export class HashGenerator {
  readonly #draw: SeededChoices
  readonly #numbers: StringGenerator
  readonly #makers: readonly (() => TestArgument[])[]

  constructor(seed: number) {
    this.#draw = new SeededChoices(seed)
    this.#numbers = new StringGenerator(seed)
    this.#makers = [...this.#plain(), ...this.#timed()]
  }

  command(): TestArgument[] {
    if (this.#draw.below(30) === 0) return [this.#draw.pick(NAMES), ...this.#draw.times(5, this.#key)]
    return this.#draw.pick(this.#makers)()
  }

  readonly #key = (): string => {
    if (this.#draw.below(60) === 0) return 'string'
    return this.#draw.pick(this.#draw.below(5) === 0 ? LARGE : SMALL)
  }

  readonly #field = (): string => this.#draw.pick(FIELDS)

  readonly #value = (): string => this.#draw.pick(this.#draw.below(4) === 0 ? NUMBERS : VALUES)

  /** Pairs for a large hash. Some values are long enough to get their own rows. */
  #pairs(): TestArgument[] {
    const size = this.#draw.pick([5, 60, 70, 300, 2_000])
    return this.#draw
      .times(30, () => [`f${this.#draw.below(300)}`, 'v'.repeat(this.#draw.below(size))])
      .flat()
  }

  #plain(): (() => TestArgument[])[] {
    const [key, field, value] = [this.#key, this.#field, this.#value]
    const scanOption = () =>
      this.#draw.pick([
        ['MATCH', this.#draw.pick(['*', '?', '[a-c]', 'x'])],
        ['COUNT', this.#draw.pick(['1', '100', '0', 'x'])],
        ['match'],
        ['TYPE', 'hash'],
        ['NOVALUES'],
      ])
    return [
      () => ['HSET', key(), field(), value(), ...this.#draw.times(3, () => [field(), value()]).flat()],
      () => ['HSET', key(), field(), value()],
      () => ['HSET', this.#draw.pick(LARGE), 'f0', value(), ...this.#pairs()],
      () => ['HMSET', key(), field(), value(), ...this.#draw.times(2, field)],
      () => ['HSETNX', key(), field(), value()],
      () => ['HGET', key(), field()],
      () => ['HMGET', key(), field(), ...this.#draw.times(3, field)],
      () => ['HMGET', this.#draw.pick(LARGE), ...this.#pairs(), 'f1'],
      () => ['HDEL', key(), field(), ...this.#draw.times(2, field)],
      () => ['HDEL', this.#draw.pick(LARGE), ...this.#pairs(), 'f1'],
      () => ['HEXISTS', key(), field()],
      () => ['HLEN', key()],
      () => ['HSTRLEN', key(), field()],
      () => [this.#draw.pick(['HGETALL', 'HKEYS', 'HVALS']), key()],
      () => ['HINCRBY', key(), field(), this.#draw.pick(NUMBERS)],
      () => ['HINCRBYFLOAT', key(), field(), this.#draw.pick(FLOATS)],
      // The result may be so long that the hash loses its field order.
      () => ['HINCRBYFLOAT', this.#draw.pick(LARGE), field(), this.#numbers.float()],
      () => [
        'HSCAN',
        this.#draw.pick(SMALL),
        this.#draw.pick(CURSORS),
        ...this.#draw.times(2, scanOption).flat(),
      ],
      () => ['HRANDFIELD', key(), this.#draw.pick(['0', '1000', 'x', '-9223372036854775808'])],
      () => ['HRANDFIELD', key(), '1000', this.#draw.pick(['WITHVALUES', 'withvalues', 'no'])],
      () => ['HRANDFIELD', 'none', ...this.#draw.times(1, () => this.#draw.pick(['3', '-3']))],
      () => ['OBJECT', 'ENCODING', key()],
      () => ['DEL', key()],
      () => ['SET', 'string', '1'],
    ]
  }

  #timed(): (() => TestArgument[])[] {
    const key = this.#key
    const fields = () => {
      const named = [this.#field(), ...this.#draw.times(2, this.#field)]
      const count = this.#draw.below(12) === 0 ? this.#draw.pick(['0', 'x', '2']) : named.length
      return [this.#draw.below(20) === 0 ? 'FIELD' : this.#draw.pick(['FIELDS', 'fields']), count, ...named]
    }
    const condition = () => (this.#draw.below(2) === 0 ? [] : [this.#draw.pick(CONDITIONS)])
    const duration = () =>
      this.#draw.pick(['0', '-1', 'x', 1_000 + 100 * this.#draw.below(500), '99999999999999'])
    const time = () =>
      this.#draw.pick(['0', '1', FAR_SECONDS + this.#draw.below(20), FAR_SECONDS + this.#draw.below(20)])
    return [
      () => ['HEXPIRE', key(), duration(), ...condition(), ...fields()],
      () => ['HEXPIREAT', key(), time(), ...condition(), ...fields()],
      () => ['HPEXPIREAT', key(), Number(time()) * 1_000, ...condition(), ...fields()],
      () => ['HPEXPIREAT', key(), this.#draw.pick([2 ** 46 - 1, 2 ** 46]), ...fields()],
      () => [this.#draw.pick(['HTTL', 'HEXPIRETIME']), key(), ...fields()],
      () => ['HPERSIST', key(), ...fields()],
    ]
  }
}
