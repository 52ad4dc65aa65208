/**
 * Generator of random commands on a few keys whose type keeps changing, in two databases, for differential tests
 * against redis-server. It covers commands that accept any type, reject other types, or overwrite them.
 */
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const KEYS = ['a', 'b', 'c', 'd']
const FIELDS = ['f', 'g', '7']
const FAR_SECONDS = 20_000_000_000
/** String commands, which reject or overwrite any other type. */
const STRINGS: readonly (readonly TestArgument[])[] = [
  ['GET'],
  ['GETDEL'],
  ['GETEX'],
  ['STRLEN'],
  ['INCR'],
  ['INCRBYFLOAT', '1'],
  ['LCS', 'a'],
  ['BITFIELD', 'GET', 'u8', '0'],
  ['BITPOS', '1'],
  ['BITFIELD', 'SET', 'u8', '0', '1'],
  ['APPEND', 'x'],
  ['SETRANGE', '1', 'x'],
  ['GETRANGE', '0', '1'],
  ['SETBIT', '1', '1'],
  ['BITCOUNT'],
  ['GETSET', 'v'],
  ['SETNX', 'v'],
  ['SET', 'v'],
  ['SET', 'v', 'GET'],
  ['SET', 'v', 'KEEPTTL'],
  ['SET', 'v', 'EXAT', FAR_SECONDS],
  ['MGET', 'a', 'b'],
  ['MSET', 'v', 'b', 'w'],
  ['MSETNX', 'v', 'b', 'w'],
]
const ANY: readonly (readonly TestArgument[])[] = [
  ['TYPE'],
  ['EXISTS'],
  ['TOUCH', 'a'],
  ['DEL'],
  ['PERSIST'],
  ['EXPIREAT', FAR_SECONDS, 'NX'],
  ['EXPIRE', '0'],
  ['PEXPIREAT', FAR_SECONDS * 1_000],
  ['EXPIRETIME'],
  ['OBJECT', 'FREQ'],
]

export class CrossTypeGenerator {
  readonly #draw: SeededChoices
  readonly #withTimes: boolean
  #entries = 0

  /** `withTimes`: the redis-server supports TTLs on hash fields. */
  constructor(seed: number, withTimes: boolean) {
    this.#draw = new SeededChoices(seed)
    this.#withTimes = withTimes
  }

  command(): TestArgument[] {
    const key = this.key()
    const target = this.key()
    switch (this.#draw.below(22)) {
      case 0:
        return ['RENAME', key, target]
      case 1:
        return ['RENAMENX', key, target]
      case 2:
      case 3:
        return ['COPY', key, target, ...this.#draw.pick([[], ['REPLACE'], ['DB', 1], ['DB', 1, 'REPLACE']])]
      case 4:
        return ['MOVE', key, this.#draw.below(2)]
      case 5:
      case 6:
        return ['HSET', key, ...this.#pairs()]
      case 7:
        return ['SADD', key, ...this.#pairs()]
      case 8:
        return this.#withTimes
          ? [
              'HPEXPIREAT',
              key,
              this.#draw.pick([1, FAR_SECONDS * 1_000]),
              'FIELDS',
              1,
              this.#draw.pick(FIELDS),
            ]
          : ['HDEL', key, this.#draw.pick(FIELDS)]
      case 9:
        return this.#draw.pick([
          ['SREM', key, ...FIELDS],
          ['HDEL', key, ...FIELDS],
          ['BITOP', 'OR', key, target],
        ])
      case 10:
      case 11:
      case 12:
        return this.#withKey(this.#draw.pick(STRINGS), key)
      case 13:
      case 14:
      case 15:
      case 16:
      case 17:
      case 18:
        return this.#ordered(key, target)
      default:
        return this.#withKey(this.#draw.pick(ANY), key)
    }
  }

  /** Commands on lists, sorted sets and streams. */
  #ordered(key: TestArgument, target: TestArgument): TestArgument[] {
    switch (this.#draw.below(6)) {
      case 0:
        return [this.#draw.pick(['LPUSH', 'RPUSH', 'RPUSHX']), key, ...this.#pairs()]
      case 1:
        return ['ZADD', key, ...this.#pairs().flatMap((name, i) => [i % 2 === 0 ? i / 8 : -i, name])]
      case 2:
        // Some ids are not above the stream's last id.
        return ['XADD', key, `${++this.#entries - this.#draw.below(3)}-1`, ...this.#pairs()]
      case 3:
        return this.#draw.pick([
          ['LTRIM', key, 1, 20],
          ['LREM', key, 0, this.#draw.pick(FIELDS)],
          ['ZREM', key, ...FIELDS],
          ['ZREMRANGEBYRANK', key, 0, 10],
          ['XTRIM', key, 'MAXLEN', this.#draw.below(3)],
        ])
      case 4:
        return this.#draw.pick([
          ['LMOVE', key, target, 'LEFT', 'RIGHT'],
          ['ZUNIONSTORE', key, 2, target, this.key()],
          ['ZRANGESTORE', key, target, 0, 5],
          ['SORT', key, 'ALPHA', 'STORE', target],
        ])
      default:
        return this.#draw.pick([
          ['LPOP', key],
          ['ZPOPMIN', key, 3],
          ['LINDEX', key, 0],
          ['ZSCORE', key, 'f'],
          ['XLEN', key],
        ])
    }
  }

  key(): string {
    return this.#draw.pick(KEYS)
  }

  #withKey([name, ...rest]: readonly TestArgument[], key: TestArgument): TestArgument[] {
    if (name === 'OBJECT') return [name, ...rest, key]
    return [name as TestArgument, key, ...rest]
  }

  /** Some results make large collections, with values long enough to get their own rows. */
  #pairs(): TestArgument[] {
    const count = this.#draw.below(12) === 0 ? 200 : 1 + this.#draw.below(3)
    return Array.from({ length: count }, (_, number) => {
      const name = count > 3 ? `long name of field ${number}` : this.#draw.pick(FIELDS)
      return [name, 'v'.repeat(this.#draw.pick([1, 1, 10, 65, 300]))]
    }).flat()
  }
}
