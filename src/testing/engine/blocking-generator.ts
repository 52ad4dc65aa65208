/** Generator of random blocking commands with short timeouts, for differential tests against redis-server. */
import { SeededChoices } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const KEYS = ['a', 'b', 'c', 'L1', 'X1', 'none', 'text']
/** No timeout is 0 or long enough to slow the test. */
const TIMEOUTS = ['0.001', '0.002', '1e-3', '.001', '0.0015']
const ODD_TIMEOUTS = ['-1', '-2.5', 'x', '', ' 1', 'nan', '1e30', '9223372036854775807']
const ENDS = ['LEFT', 'RIGHT', 'right', 'MIN']
const COUNTS = ['1', '3', '0', '-1', 'x']

/** A deterministic sequence of commands for each seed. */
export class BlockingGenerator {
  readonly #draw: SeededChoices

  constructor(seed: number) {
    this.#draw = new SeededChoices(seed)
  }

  command(): TestArgument[] {
    const key = this.#draw.pick(KEYS)
    const timeout = this.#draw.pick(this.#draw.below(9) === 0 ? ODD_TIMEOUTS : TIMEOUTS)
    const keys = [key, ...Array.from({ length: this.#draw.below(3) }, () => this.#draw.pick(KEYS))]
    const count = this.#draw.below(2) === 0 ? [] : ['COUNT', this.#draw.pick(COUNTS)]
    const many = (end: string): TestArgument[] => [timeout, keys.length, ...keys, end, ...count]
    return this.#draw.pick<() => TestArgument[]>([
      () => [this.#draw.pick(['BLPOP', 'BRPOP', 'BZPOPMIN', 'BZPOPMAX']), ...keys, timeout],
      () => ['BLMOVE', key, this.#draw.pick(KEYS), this.#draw.pick(ENDS), this.#draw.pick(ENDS), timeout],
      () => ['BRPOPLPUSH', key, this.#draw.pick(KEYS), timeout],
      () => ['BLMPOP', ...many(this.#draw.pick(ENDS))],
      () => ['BZMPOP', ...many(this.#draw.pick(['MIN', 'MAX', 'max', 'LEFT']))],
      () => [
        'XREAD',
        'BLOCK',
        '1',
        'STREAMS',
        ...keys,
        ...keys.map(() => this.#draw.pick(['0', '$', '5-1'])),
      ],
    ])()
  }
}
