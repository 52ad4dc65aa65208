/** Generator of random blocking commands with short timeouts, for differential tests against redis-server. */
import { SeededGenerator } from '../random-choice.ts'
import type { TestArgument } from './engine-client.ts'

const KEYS = ['a', 'b', 'c', 'L1', 'X1', 'none', 'text']
/** No timeout is 0 or long enough to slow the test. */
const TIMEOUTS = ['0.001', '0.002', '1e-3', '.001', '0.0015']
const ODD_TIMEOUTS = ['-1', '-2.5', 'x', '', ' 1', 'nan', '1e30', '9223372036854775807']
const ENDS = ['LEFT', 'RIGHT', 'right', 'MIN']
const COUNTS = ['1', '3', '0', '-1', 'x']

/** A deterministic sequence of commands for each seed. */
export class BlockingGenerator extends SeededGenerator {
  command(): TestArgument[] {
    const key = this.pick(KEYS)
    const timeout = this.pick(this.below(9) === 0 ? ODD_TIMEOUTS : TIMEOUTS)
    const keys = [key, ...Array.from({ length: this.below(3) }, () => this.pick(KEYS))]
    const count = this.below(2) === 0 ? [] : ['COUNT', this.pick(COUNTS)]
    const many = (end: string): TestArgument[] => [timeout, keys.length, ...keys, end, ...count]
    return this.pick<() => TestArgument[]>([
      () => [this.pick(['BLPOP', 'BRPOP', 'BZPOPMIN', 'BZPOPMAX']), ...keys, timeout],
      () => ['BLMOVE', key, this.pick(KEYS), this.pick(ENDS), this.pick(ENDS), timeout],
      () => ['BRPOPLPUSH', key, this.pick(KEYS), timeout],
      () => ['BLMPOP', ...many(this.pick(ENDS))],
      () => ['BZMPOP', ...many(this.pick(['MIN', 'MAX', 'max', 'LEFT']))],
      () => ['XREAD', 'BLOCK', '1', 'STREAMS', ...keys, ...keys.map(() => this.pick(['0', '$', '5-1']))],
    ])()
  }
}
