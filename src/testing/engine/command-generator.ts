/**
 * Generator of random commands, including edge cases, for differential tests against redis-server, and the comparison
 * of their replies. The clocks of the two servers differ by milliseconds, so expiry times are far in the future or in
 * the past, and remaining TTLs are compared in seconds.
 */

import assert from 'node:assert/strict'
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'
import { withoutNames } from './script-differences.ts'

const KEYS = ['a', 'b', 'c', 'counter', '', 'k\0\r\n\xff', 'long'.repeat(50)]
const NUMBERS = [
  '0',
  '1',
  '-1',
  '7',
  '100',
  '-0',
  '01',
  '+1',
  ' 1',
  '1 ',
  '1.5',
  'x',
  '',
  '9007199254740991',
  '9007199254740993',
  '-9007199254740993',
  '1000000000000000',
  '999999999999999',
  '9223372036854775807',
  '9223372036854775806',
  '9223372036854775808',
  '-9223372036854775808',
  '-9223372036854775807',
  '-9223372036854775809',
  '123456789012345678901234567890',
]
const ODD_DURATIONS = ['0', '-1', '-9223372036854775', 'x', '1.5', '9223372036854775807']
const ODD_TIMES = ['1', '0', '-5', 'nan']
const FAR_SECONDS = '99999999999'
const FAR_MILLISECONDS = '99999999999999'
/** Sent with a random number of arguments. DBSIZE is left out because the servers count differently. */
const NAMES = [
  'GET',
  'SET',
  'MSET',
  'INCR',
  'INCRBY',
  'EXPIRE',
  'PERSIST',
  'FLUSHALL',
  'TTL',
  'EXISTS',
  'MGET',
  'TYPE',
]
const EXPIRE_FLAGS = ['NX', 'XX', 'GT', 'LT', 'gt', 'nope']

/** A deterministic sequence of commands for each seed. */
export class CommandGenerator {
  readonly draw: SeededChoices

  constructor(seed: number) {
    this.draw = new SeededChoices(seed)
  }

  /** Between one and `most` keys. */
  keys(most: number): string[] {
    return [this.draw.pick(KEYS), ...this.draw.times(most - 1, () => this.draw.pick(KEYS))]
  }

  value(): string {
    return this.draw.below(2) === 0 ? this.draw.pick(NUMBERS) : `v${this.draw.below(1000)}`
  }

  /**
   * A TTL long enough that the key does not expire on a slow machine, and rarely within seconds of another one, so that
   * the difference between the clocks does not decide the result of GT and LT.
   */
  duration(inSeconds: boolean): string {
    if (this.draw.below(3) === 0) return this.draw.pick(ODD_DURATIONS)
    const seconds = 1_000 + 20 * this.draw.below(100_000)
    return String(inSeconds ? seconds : seconds * 1_000)
  }

  setOption(): string[] {
    const word = this.draw.pick(['NX', 'XX', 'GET', 'KEEPTTL', 'EX', 'PX', 'EXAT', 'PXAT', 'nx', 'Ex', 'bad'])
    if (this.draw.below(12) === 0) return [word]
    if (/^[ep]x$/i.test(word)) return [word, this.duration(/^e/i.test(word))]
    if (!word.endsWith('AT')) return [word]
    const far = word === 'EXAT' ? FAR_SECONDS : FAR_MILLISECONDS
    return [word, this.draw.below(3) === 0 ? this.draw.pick(ODD_TIMES) : far]
  }

  command(): TestArgument[] {
    const key = () => this.draw.pick(KEYS)
    const makers: (() => TestArgument[])[] = [
      () => ['GET', key()],
      () => ['SET', key(), this.value()],
      () => ['SET', key(), this.value(), ...this.draw.times(2, () => this.setOption()).flat()],
      () => ['DEL', key(), ...this.draw.times(2, key)],
      () => ['EXISTS', key(), ...this.draw.times(2, key)],
      () => [this.draw.pick(['INCR', 'DECR', 'incr']), key()],
      () => [this.draw.pick(['INCRBY', 'DECRBY']), key(), this.draw.pick(NUMBERS)],
      () => ['MGET', key(), ...this.draw.times(3, key)],
      () => ['MSET', key(), this.value(), ...this.draw.times(3, key)],
      () => [
        ...this.draw.pick([
          () => ['EXPIRE', key(), this.duration(true)],
          () => ['PEXPIRE', key(), this.duration(false)],
        ])(),
        ...this.draw.times(2, () => this.draw.pick(EXPIRE_FLAGS)),
      ],
      () => ['TTL', key()],
      () => ['PERSIST', key()],
      () => ['TYPE', key()],
      () =>
        this.draw.below(20) === 0
          ? ['FLUSHALL', ...this.draw.times(1, () => this.draw.pick(['SYNC', 'ASYNC', 'NO']))]
          : ['TTL', key()],
      () => [this.draw.pick(NAMES), ...this.draw.times(4, key)],
    ]
    return this.draw.pick(makers)()
  }
}

const TIMES_LEFT = /:(\d{4,11})\r\n/g
/** One of the servers may stall for a while. Generated TTLs differ by more than this (see duration()). */
const TTL_TOLERANCE_SECONDS = 19

/** Asserts equal bytes. If `times` is set, remaining TTLs in seconds only have to be close. */
export function assertSameReply(ours: string, expected: string, times: boolean, what: () => string): void {
  if (ours === expected) return
  const actual = withoutNames(ours)
  const numbers = (text: string) => [...text.matchAll(TIMES_LEFT)].map((match) => Number(match[1]))
  assert.equal(
    times ? actual.replace(TIMES_LEFT, ':T') : actual,
    times ? expected.replace(TIMES_LEFT, ':T') : expected,
    what(),
  )
  const others = numbers(expected)
  for (const [i, number] of numbers(actual).entries()) {
    assert(
      Math.abs(number - (others[i] as number)) <= TTL_TOLERANCE_SECONDS,
      `${what()}: ${actual} is not near ${expected}`,
    )
  }
}
