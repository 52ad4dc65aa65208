/** The functions and operators of pg_trgm, which measure how many trigrams two texts share. */

import { limits } from '../../../protocol/limits.ts'
import { SqlFailure } from '../../errors/failure.ts'
import type { StatementContext } from '../../expression/expression.ts'
import type { GatewayState } from '../../expression/gateway-state.ts'
import type { Value } from '../../types/value.ts'
import {
  type CompileCall,
  define,
  ofExtension,
  type SqlFunction,
  strict,
  strictInContext,
} from '../function.ts'
import { FUNCTION } from '../function-numbers.ts'
import { rememberingLast } from '../last-result.ts'
import { trigramBytes, trigramSequence, trigramsOf } from '../trigrams.ts'
import type { FunctionSet } from './function-set.ts'
import { onGateway } from './session.ts'

type Measure = (a: string, b: string, context: StatementContext) => number

/** The settings, with their defaults and the operators that they govern. */
export const THRESHOLDS = [
  { name: 'pg_trgm.similarity_threshold', initial: 0.3, operators: '%' },
  { name: 'pg_trgm.word_similarity_threshold', initial: 0.6, operators: '<% and %>' },
  { name: 'pg_trgm.strict_word_similarity_threshold', initial: 0.5, operators: '<<% and %>>' },
] as const

/** The least similarity for which an operator is true. A live query has no session, and uses the default. */
export function thresholdOf(operator: number, { gateway }: StatementContext): number {
  const { name, initial } =
    THRESHOLDS[operator === FUNCTION.similar ? 0 : operator < FUNCTION.strictWordSimilar ? 1 : 2]
  return Number((gateway as GatewayState | undefined)?.session.setting(name) ?? initial)
}

const [leftTrigrams, rightTrigrams] = [rememberingLast(trigramsOf), rememberingLast(trigramsOf)]
const searchedTrigrams = rememberingLast((text) => new Set(trigramSequence(text).trigrams))

/** The size of the intersection of two sets, divided by that of their union. */
function similarity(a: string, b: string): number {
  const [left, right] = [leftTrigrams(a), rightTrigrams(b)]
  let shared = 0
  let at = 0
  for (const trigram of left) {
    while (at < right.length && (right[at] as number) < trigram) at++
    if (right[at] === trigram) shared++
  }
  return shared === 0 ? 0 : Math.fround(shared / (left.length + right.length - shared))
}

/** The bits that describe a position of an Extent. */
const [SEARCHED, REPEATED, MAY_START] = [1, 2, 4]

/** A run of consecutive trigrams of a text, compared as a set with the searched ones. Both ends only move forward. */
class Extent {
  readonly #searched: ReadonlySet<number>
  readonly #flags: Uint8Array
  readonly #lastPositions = new Map<number, number>()
  #start = 0
  #end = 0
  /** The sizes of the intersection and of the union. */
  #shared = 0
  #total: number

  constructor(searched: ReadonlySet<number>, capacity: number) {
    this.#searched = searched
    this.#total = searched.size
    this.#flags = new Uint8Array(capacity)
  }

  get length(): number {
    return this.#end - this.#start
  }

  get hasShared(): boolean {
    return this.#shared > 0
  }

  /** Returns whether the trigram is a searched one. */
  append(trigram: number, mayStart: boolean): boolean {
    const isSearched = this.#searched.has(trigram)
    const earlier = this.#lastPositions.get(trigram) ?? -1
    if (earlier >= this.#start) this.#flags[earlier] = (this.#flags[earlier] as number) | REPEATED
    else if (isSearched) this.#shared++
    else this.#total++
    this.#lastPositions.set(trigram, this.#end)
    this.#flags[this.#end++] = (isSearched ? SEARCHED : 0) | (mayStart ? MAY_START : 0)
    return isSearched
  }

  /** Shrinks to the longest of its most similar suffixes, and returns that similarity. */
  shrink(): number {
    const all = this.#flags
    let shared = this.#shared
    let total = this.#total
    let best = shared / total
    for (let at = this.#start; shared > 0; at++) {
      const flags = all[at] as number
      if (flags & MAY_START && shared / total > best) {
        best = shared / total
        this.#start = at
        this.#shared = shared
        this.#total = total
      }
      if (flags & REPEATED) continue
      if (flags & SEARCHED) shared--
      else total--
    }
    return Math.fround(best)
  }
}

const SHRINK_STEPS = 6

/**
 * The highest similarity of `word` to an extent of `text`, which consists of whole words if `isStrict` is set. The
 * search is greedy, as PostgreSQL's is. It takes quadratic time on a repetitive text.
 */
function wordSimilarity(isStrict: boolean): Measure {
  return (word, text, context) => {
    const { trigrams, wordEnds } = trigramSequence(text)
    const extent = new Extent(searchedTrigrams(word), trigrams.length)
    let [best, steps, start] = [0, 0, 0]
    for (const end of wordEnds) {
      for (let at = start; at < end && best < 1; at++) {
        const isSearched = extent.append(trigrams[at] as number, !isStrict || at === start)
        if (!(isStrict ? at === end - 1 && extent.hasShared : isSearched)) continue
        steps += SHRINK_STEPS * extent.length
        if (steps > limits.sqlCallSteps) throw new SqlFailure('CALL_TOO_SLOW', ['word_similarity'])
        best = Math.max(best, extent.shrink())
      }
      start = end
    }
    context.spend?.(steps)
    return best
  }
}

const [inText, inWords] = [wordSimilarity(false), wordSimilarity(true)]

function commuted(measure: Measure): Measure {
  return (a, b, context) => measure(b, a, context)
}

/** PostgreSQL orders trigrams by their bytes as signed numbers. */
const SIGN_BITS = 0x80_8080

function showTrigrams(text: string): string[] {
  return trigramsOf(text)
    .sort((a, b) => (a ^ SIGN_BITS) - (b ^ SIGN_BITS))
    .map((trigram) => {
      const bytes = trigramBytes(trigram)
      const plain = bytes.toString('latin1')
      return /^[a-z\d ]+$/i.test(plain) ? plain : `0x${bytes.toString('hex')}`
    })
}

const TRAITS = { isFrozen: false, steps: { call: 2_000, character: 200 } } as const
/** The memory that a measure needs for each character. */
const CHARACTER_BYTES = 64

function ofTexts(evaluate: (a: string, b: string, context: StatementContext) => Value): CompileCall {
  return strictInContext((context, a: string, b: string) => {
    context.meter?.hold(CHARACTER_BYTES * (a.length + b.length))
    return evaluate(a, b, context)
  })
}

function measured(number: number, names: string, measure: Measure): SqlFunction {
  return define(number, names, 'text text -> real', ofTexts(measure), TRAITS)
}

function distance(number: number, names: string, measure: Measure): SqlFunction {
  return measured(number, names, (a, b, context) => Math.fround(1 - measure(a, b, context)))
}

function predicate(number: number, names: string, measure: Measure): SqlFunction {
  const compile = ofTexts((a, b, context) => measure(a, b, context) >= thresholdOf(number, context))
  return define(number, names, 'text text -> boolean', compile, { ...TRAITS, stability: 'statement' })
}

export const trigramSet: FunctionSet = {
  title: 'pg_trgm',
  hides: [],
  functions: ofExtension('pg_trgm', [
    predicate(FUNCTION.similar, '%,similarity_op', similarity),
    predicate(FUNCTION.wordSimilar, '<%,word_similarity_op', inText),
    predicate(FUNCTION.hasSimilarWord, '%>,word_similarity_commutator_op', commuted(inText)),
    predicate(FUNCTION.strictWordSimilar, '<<%,strict_word_similarity_op', inWords),
    predicate(FUNCTION.hasStrictSimilarWord, '%>>,strict_word_similarity_commutator_op', commuted(inWords)),
    distance(4605, '<->,similarity_dist', similarity),
    distance(4606, '<<->,word_similarity_dist_op', inText),
    distance(4607, '<->>,word_similarity_dist_commutator_op', commuted(inText)),
    distance(4608, '<<<->,strict_word_similarity_dist_op', inWords),
    distance(4609, '<->>>,strict_word_similarity_dist_commutator_op', commuted(inWords)),
    measured(4610, 'similarity', similarity),
    measured(4611, 'word_similarity', inText),
    measured(4612, 'strict_word_similarity', inWords),
    define(4613, 'show_trgm', 'text -> text[]', strict(showTrigrams), {
      ...TRAITS,
      steps: { call: 2_000, character: 1_000 },
    }),
    onGateway(4614, 'show_limit', '-> real', 'statement', (_gateway, _args, context) =>
      Math.fround(thresholdOf(FUNCTION.similar, context)),
    ),
    onGateway(4615, 'set_limit', 'real -> real', 'never', ({ session }, [limit = null]) => {
      if (limit !== null) session.set(THRESHOLDS[0].name, `${limit}`, false)
      return limit
    }),
  ]),
}
