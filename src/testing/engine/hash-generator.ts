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

  /** `isRedis8`: the redis-server has HSETEX, HGETEX and HGETDEL. */
  constructor(seed: number, isRedis8 = false) {
    this.#draw = new SeededChoices(seed)
    this.#numbers = new StringGenerator(seed)
    this.#makers = isRedis8
      ? [...this.#combined(), ...this.#observing()]
      : [...this.#plain(), ...this.#timed()]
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

  #combined(): (() => TestArgument[])[] {
    const [draw, key] = [this.#draw, this.#key]
    const fields = (each: () => TestArgument[]): TestArgument[] => {
      const named = [each(), ...draw.times(3, each)]
      const count = draw.below(15) === 0 ? draw.pick(['0', 'x', '2', '3000000000']) : named.length
      return [draw.below(30) === 0 ? 'FIELD' : draw.pick(['FIELDS', 'fields']), count, ...named.flat()]
    }
    const names = () => fields(() => [this.#field()])
    const pairs = () => fields(() => [this.#field(), this.#value()])
    const far = () => FAR_SECONDS + draw.below(20)
    const expiry = (word: string): TestArgument[] =>
      draw.pick([
        [],
        [word],
        [word.toLowerCase()],
        ['EXAT', far()],
        ['pxat', far() * 1_000],
        ['PXAT', draw.pick([1, 2 ** 46 - 1, 2 ** 46])],
        [draw.pick(['EX', 'PX', 'EXAT']), draw.pick(['0', '0', '-1', 'x', '99999999999999'])],
      ])
    const odd = () =>
      draw.below(8) > 0 ? [] : [draw.pick(['EX', 'FIELDS', 'KEEPTTL', 'PERSIST', 'FXX', 'NX', 'a\0b'])]
    const condition = () => draw.pick([[], [], ['FNX'], ['fxx']])
    const inAnyOrder = (...parts: TestArgument[][]): TestArgument[] => {
      const first = draw.below(parts.length)
      return [...parts.slice(first), ...parts.slice(0, first)].flat()
    }
    const hsetex = () => ['HSETEX', key(), ...inAnyOrder(condition(), expiry('KEEPTTL'), pairs(), odd())]
    const many = (words: readonly TestArgument[], width: number) => ['FIELDS', words.length / width, ...words]
    const manyNames = () =>
      many(
        this.#pairs().filter((_, at) => at % 2 === 0),
        1,
      )
    return [
      hsetex,
      hsetex,
      hsetex,
      () => ['HGETEX', key(), ...inAnyOrder(expiry('PERSIST'), names(), odd())],
      () => ['HGETEX', key(), ...expiry('PERSIST'), ...names()],
      () => ['HGETDEL', key(), ...names()],
      () => ['HSETEX', draw.pick(LARGE), ...expiry('KEEPTTL'), ...many(this.#pairs(), 2)],
      () => ['HGETEX', draw.pick(LARGE), ...expiry('PERSIST'), ...manyNames()],
      () => ['HGETDEL', draw.pick(LARGE), ...manyNames()],
    ]
  }

  /** Commands that show or prepare what the combined ones do, and that are the same in Redis 7.4 and 8. */
  #observing(): (() => TestArgument[])[] {
    const key = this.#key
    return [
      () => ['HSET', key(), this.#field(), this.#value()],
      () => ['HGETALL', key()],
      () => ['HPEXPIRETIME', key(), 'FIELDS', FIELDS.length, ...FIELDS],
      () =>
        this.#draw.pick([
          ['DEL', key()],
          ['SET', 'string', '1'],
          ['OBJECT', 'ENCODING', key()],
        ]),
    ]
  }
}
