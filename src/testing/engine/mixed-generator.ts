/**
 * Generator of random commands on all types together. It draws from the generators of each type and sometimes
 * substitutes a key that another one used. Commands with a random reply or an order of our own (SPOP, scans and the
 * like) are left out, and are compared type by type.
 */
import { SeededChoices } from '../random-choice.ts'
import { CommandGenerator } from './command-generator.ts'
import { CrossTypeGenerator } from './cross-type-generator.ts'
import type { TestArgument } from './engine-client.ts'
import { GeoGenerator } from './geo-generator.ts'
import { HashGenerator } from './hash-generator.ts'
import { HyperLogLogGenerator } from './hyperloglog-generator.ts'
import { ListGenerator } from './list-generator.ts'
import { SetGenerator } from './set-generator.ts'
import { SortedSetGenerator } from './sorted-set-generator.ts'
import { StreamGenerator } from './stream-generator.ts'
import { StringGenerator } from './string-generator.ts'

const NONDETERMINISTIC = /^([SHZ]?SCAN|SPOP|[SZ]RANDMEMBER|HRANDFIELD)$/i
/**
 * Whether the result in Redis depends on its internals. Trimming a stream with ~ drops whole nodes, lexical ranges
 * require equal scores, and ties follow a set's bucket order or a partial sort. Strings are sorted only up to a zero
 * byte unless they are stored. Distances differ in their last digits.
 */
function hasUndefinedResult(words: readonly TestArgument[]): boolean {
  const [name = ''] = words
  const has = (pattern: RegExp) => words.some((word) => pattern.test(String(word)))
  if (/^SORT/i.test(String(name))) return has(/^BY$/i) || (has(/^ALPHA$/i) && !has(/^STORE$/i))
  if (/^GEO/i.test(String(name))) return has(/^(COUNT|STOREDIST)$/i)
  return /LEX/i.test(String(name)) || has(/^(~|BYLEX)$/i)
}

/** Commands whose first argument is not a key. */
const KEY_LATER =
  /^(OBJECT|PFDEBUG|BITOP|[SZ]INTERCARD|LMPOP|Z?MPOP|Z(UNION|INTER|DIFF)|XREAD|XINFO|SWAPDB|FLUSH.*)$/i
const KEYS_KEPT = 40

export class MixedGenerator {
  readonly #draw: SeededChoices
  readonly #sources: readonly { command(): TestArgument[] }[]
  /** Keys that commands named, of every type. */
  readonly #keys: TestArgument[] = ['a']

  constructor(seed: number) {
    this.#draw = new SeededChoices(seed)
    const scripts = [
      CommandGenerator,
      StringGenerator,
      HashGenerator,
      SetGenerator,
      ListGenerator,
      StreamGenerator,
      GeoGenerator,
      HyperLogLogGenerator,
    ]
    this.#sources = [
      ...scripts.map((TypeGeneratorClass) => new TypeGeneratorClass(seed)),
      new SortedSetGenerator(seed, true),
      new CrossTypeGenerator(seed, true),
    ]
  }

  command(): TestArgument[] {
    for (;;) {
      const words = this.#draw.pick(this.#sources).command()
      const [name = '', key] = words
      if (NONDETERMINISTIC.test(String(name)) || hasUndefinedResult(words)) continue
      if (key === undefined || KEY_LATER.test(String(name))) return words
      if (this.#draw.below(8) === 0) return [name, this.#draw.pick(this.#keys), ...words.slice(2)]
      this.#keys.push(key)
      if (this.#keys.length > KEYS_KEPT) this.#keys.shift()
      return words
    }
  }
}
