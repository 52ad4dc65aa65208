/**
 * Ranking: ts_rank() and ts_rank_cd(). Results equal PostgreSQL's to the last bit, so the order of the operations and
 * each rounding to single precision matter.
 */

import type { Meter } from '../../../../protocol/cost-meter.ts'
import { SqlFailure } from '../../../errors/failure.ts'
import { checkFlat } from '../../../types/array-shape.ts'
import { operandsOf, type TsNode, type TsOperand, type TsQuery } from '../../../types/text-search/tsquery.ts'
import { MAX_POSITION, type TsVector, WEIGHT_SHIFT } from '../../../types/text-search/tsvector.ts'
import { matchesPositions, NODE_COST, nextLexeme, weightedPositions } from './match.ts'

const { fround } = Math

/** What the weights D, C, B and A count for. */
export const DEFAULT_SCORES: readonly number[] = [0.1, 0.2, 0.4, 1].map(fround)

/** The bits of the normalization argument, by what they divide the rank by. */
const LOG_LENGTH = 1
const LENGTH = 2
const COVER_DISTANCE = 4
const LEXEMES = 8
const LOG_LEXEMES = 16
const RANK_PLUS_ONE = 32

/** Units of the cost meter. */
const PAIR_COST = 40
const HIT_COST = 800
const TEST_COST = 100
const HIT_BYTES = 160

export type Ranking = (
  scores: readonly number[],
  vector: TsVector,
  query: TsQuery,
  normalization: number,
  meter: Meter | undefined,
) => number

/** A negative score stands for the default. */
export function checkedScores(given: readonly (number | null)[]): readonly number[] {
  checkFlat(given, 'array of weight must be one-dimensional')
  if (given.length < 4)
    throw new SqlFailure('ARRAY_SUBSCRIPT', [
      `array of weight ${given.length === 0 ? 'must be one-dimensional' : 'is too short'}`,
    ])
  if (given.includes(null)) throw new SqlFailure('NULL_IN_SEARCH_ARRAY', ['weight'])
  return DEFAULT_SCORES.map((usual, at) => {
    const score = given[at] as number
    if (score > 1) throw new SqlFailure('INVALID_ARGUMENT', ['weight out of range'])
    return score >= 0 ? score : usual
  })
}

interface RankedOperands {
  readonly all: readonly TsOperand[]
  /** One for each word, in ascending order. */
  readonly distinct: readonly TsOperand[]
}

/** A search ranks all its rows by one query. */
const operandCache = new WeakMap<TsQuery, RankedOperands>()

function rankedOperands(query: TsQuery, meter: Meter | undefined): RankedOperands {
  meter?.charge(NODE_COST * query.count)
  let found = operandCache.get(query)
  if (found === undefined) {
    meter?.charge(2 * NODE_COST * query.count)
    const all = operandsOf(query)
    const sorted = [...all].sort((a, b) => a.word.compare(b.word))
    found = { all, distinct: sorted.filter(({ word }, at) => !sorted[at - 1]?.word.equals(word)) }
    operandCache.set(query, found)
  }
  return found
}

/** ts_rank(). It ignores the weights in the query, and all operators but the outermost. */
export const rank: Ranking = (scores, vector, query, normalization, meter) => {
  const { root } = query
  if (root === null || vector.count === 0) return 0
  const { distinct } = rankedOperands(query, meter)
  const needsAll = distinct.length > 1 && (root.kind === 'and' || root.kind === 'phrase')
  let result = (needsAll ? proximityRank : frequencyRank)(scores, vector, distinct, meter)
  if (normalization & LOG_LENGTH) result = fround(result / (Math.log(wordCount(vector) + 1) / Math.LN2))
  if (normalization & LENGTH) result = fround(result / wordCount(vector))
  if (normalization & LEXEMES) result = fround(result / vector.count)
  if (normalization & LOG_LEXEMES) result = fround(result / (Math.log(vector.count + 1) / Math.LN2))
  return normalization & RANK_PLUS_ONE ? fround(result / fround(result + 1)) : result
}

function wordCount(vector: TsVector): number {
  let count = 0
  for (let at = 0; at < vector.count; at++) count += vector.positionCount(at) || 1
  return count
}

/** A stripped lexeme counts as one word of the lowest weight at the end of the document. */
const STRIPPED: readonly number[] = [MAX_POSITION]

function rankedPositions(vector: TsVector, at: number, meter: Meter | undefined): readonly number[] {
  const positions = weightedPositions(vector, at, 0, meter)
  return positions.length === 0 ? STRIPPED : positions
}

/** The sum of 1/n² over all n. */
const SERIES_LIMIT = 1.64493406685

/** The nth occurrence of a lexeme counts for 1/n² of its score, but the best one counts in full. */
function frequencyRank(
  scores: readonly number[],
  vector: TsVector,
  operands: readonly TsOperand[],
  meter: Meter | undefined,
): number {
  let result = 0
  for (const operand of operands) {
    for (
      let at = vector.find(operand.word, operand.isPrefix);
      at !== -1;
      at = nextLexeme(vector, operand, at, meter)
    ) {
      let sum = 0
      let best = -1
      let bestShare = 0
      let n = 0
      for (const position of rankedPositions(vector, at, meter)) {
        n++
        const score = scores[position >> WEIGHT_SHIFT] as number
        const share = fround(score / (n * n))
        sum = fround(sum + share)
        if (score <= best) continue
        best = score
        bestShare = share
      }
      result = fround(result + fround(fround(best + sum) - bestShare) / SERIES_LIMIT)
    }
  }
  return fround(result / operands.length)
}

/** The closeness of two words by their distance. FAR stands for all greater distances. */
const FAR = 101
const CLOSENESS = Float32Array.from({ length: FAR + 1 }, (_, distance) =>
  distance === FAR ? 1e-30 : 1 / (1.005 + 0.05 * Math.exp(distance / 1.5 - 2)),
)

/** Combines all pairs of occurrences of different operands as if they were independent probabilities. */
function proximityRank(
  scores: readonly number[],
  vector: TsVector,
  operands: readonly TsOperand[],
  meter: Meter | undefined,
): number {
  let result = -1
  const earlier: (readonly number[])[] = []
  for (const operand of operands) {
    let positions: readonly number[] | undefined
    for (
      let at = vector.find(operand.word, operand.isPrefix);
      at !== -1;
      at = nextLexeme(vector, operand, at, meter)
    ) {
      positions = rankedPositions(vector, at, meter)
      for (const others of earlier) {
        meter?.charge(PAIR_COST * (1 + positions.length * others.length))
        result = withPairs(result, scores, positions, others)
      }
    }
    // Later operands are paired with only the last lexeme of a prefix.
    if (positions !== undefined) earlier.push(positions)
  }
  return result < 0 ? fround(1e-20) : result
}

/** `start` is negative until the first pair has been found. */
function withPairs(
  start: number,
  scores: readonly number[],
  positions: readonly number[],
  others: readonly number[],
): number {
  let result = start
  for (const a of positions) {
    for (const b of others) {
      const distance = Math.abs((a & MAX_POSITION) - (b & MAX_POSITION))
      if (distance === 0 && positions !== STRIPPED && others !== STRIPPED) continue
      const score = fround((scores[a >> WEIGHT_SHIFT] as number) * (scores[b >> WEIGHT_SHIFT] as number))
      const pair = fround(Math.sqrt(fround(score * (CLOSENESS[Math.min(distance || FAR, FAR)] as number))))
      result = result < 0 ? pair : fround(1 - (1 - result) * (1 - pair))
    }
  }
  return result
}

/** An occurrence of a lexeme that the query mentions. */
interface Hit {
  readonly position: number
  readonly weight: number
  readonly lexeme: number
  readonly operands: TsOperand[]
}

function compareHits(a: Hit, b: Hit): number {
  return a.position - b.position || a.weight - b.weight || a.lexeme - b.lexeme
}

function hitsOf(vector: TsVector, operands: readonly TsOperand[], meter: Meter | undefined): Hit[] {
  const all: Hit[] = []
  for (const operand of operands) {
    for (
      let at = vector.find(operand.word, operand.isPrefix);
      at !== -1;
      at = nextLexeme(vector, operand, at, meter)
    ) {
      const positions = weightedPositions(vector, at, operand.weights, meter)
      meter?.charge(HIT_COST * positions.length)
      meter?.hold(HIT_BYTES * positions.length)
      for (const each of positions)
        all.push({
          position: each & MAX_POSITION,
          weight: each >> WEIGHT_SHIFT,
          lexeme: at,
          operands: [operand],
        })
    }
  }
  if (all.length < 2) return all
  const hits: Hit[] = []
  for (const hit of all.sort(compareHits)) {
    const last = hits.at(-1)
    if (last !== undefined && compareHits(last, hit) === 0) last.operands.push(...hit.operands)
    else hits.push(hit)
  }
  return hits
}

const NO_POSITIONS: readonly number[] = []

/** Adds the hits from `from` to `to`, in either direction, until they match. Returns the last one added, or -1. */
function extendToMatch(
  hits: readonly Hit[],
  from: number,
  to: number,
  query: TsQuery,
  meter: Meter | undefined,
): number {
  const root = query.root as TsNode
  if (root.kind === 'lexeme') return from
  const step = from <= to ? 1 : -1
  const seen = new Map<TsOperand, number[]>()
  const positionsOf = (operand: TsOperand): readonly number[] => seen.get(operand) ?? NO_POSITIONS
  for (let at = from; at !== to + step; at += step) {
    const { position, operands } = hits[at] as Hit
    // Going backward, each position moves those that are already there.
    meter?.charge(TEST_COST * query.count + Math.max(from - at, 0) * operands.length)
    for (const operand of operands) {
      const positions = seen.get(operand)
      if (positions === undefined) seen.set(operand, [position])
      else if (position > (positions.at(-1) as number)) positions.push(position)
      else if (position < (positions[0] as number)) positions.unshift(position)
    }
    if (matchesPositions(root, positionsOf, meter)) return at
  }
  return -1
}

/** ts_rank_cd(): the sum over all covers, which are the shortest parts of the document that match the query. */
export const coverDensityRank: Ranking = (scores, vector, query, normalization, meter) => {
  const hits = hitsOf(vector, rankedOperands(query, meter).all, meter)
  if (hits.length === 0) return 0
  let result = 0
  let covers = 0
  let closeness = 0
  let previousCenter = 0
  for (let first = 0; first < hits.length; first++) {
    const last = extendToMatch(hits, first, hits.length - 1, query, meter)
    if (last === -1) break
    if (last > first) first = extendToMatch(hits, last, first, query, meter)
    const start = (hits[first] as Hit).position
    const end = (hits[last] as Hit).position
    let inverseScores = 0
    for (let at = first; at <= last; at++) inverseScores += 1 / (scores[(hits[at] as Hit).weight] as number)
    const gaps = last - first
    // If hits share positions, the number of other words between them is a guess.
    const otherWords = end - start < gaps ? gaps >> 1 : end - start - gaps
    result += (gaps + 1) / inverseScores / (1 + otherWords)
    const center = (start + end) / 2
    if (covers++ > 0 && center > previousCenter) closeness += 1 / (center - previousCenter)
    previousCenter = center
  }
  if (normalization & LOG_LENGTH) result /= Math.log(wordCount(vector) + 1)
  if (normalization & LENGTH) result /= wordCount(vector)
  if (normalization & COVER_DISTANCE && closeness > 0) result /= covers / closeness
  if (normalization & LEXEMES) result /= vector.count
  if (normalization & LOG_LEXEMES) result /= Math.log(vector.count + 1) / Math.LN2
  return fround(normalization & RANK_PLUS_ONE ? result / (result + 1) : result)
}
