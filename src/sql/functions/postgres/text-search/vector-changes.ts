/** The frozen functions that make a tsvector from others. */

import { SqlFailure } from '../../../errors/failure.ts'
import { checkNoNul } from '../../../types/postgres/bytes-input.ts'
import { weightOf } from '../../../types/text-search/text-input.ts'
import {
  compareLexemes,
  MAX_POSITION,
  MAX_POSITIONS,
  type RawEntry,
  TsVector,
  tsVectorOf,
  tsVectorOfSorted,
  WEIGHT_SHIFT,
} from '../../../types/text-search/tsvector.ts'
import { weightedPositions } from './match.ts'

type TextArray = readonly (string | null)[]

/** Keeps the lexemes for which `positionsOf` does not return null. */
function rebuilt(vector: TsVector, positionsOf: (at: number) => readonly number[] | null): TsVector {
  const entries: RawEntry[] = []
  for (let at = 0; at < vector.count; at++) {
    const positions = positionsOf(at)
    if (positions !== null) entries.push(vector.entry(at, positions))
  }
  return tsVectorOfSorted(entries)
}

function indexesOf(vector: TsVector, lexemes: TextArray): Set<number> {
  return new Set(lexemes.map((lexeme) => (lexeme === null ? -1 : vector.find(Buffer.from(lexeme), false))))
}

function checkedWeight(letter: string | null): number {
  if (letter === null) throw new SqlFailure('NULL_IN_SEARCH_ARRAY', ['weight'])
  const weight = weightOf(letter)
  if (weight === -1) throw new SqlFailure('INVALID_ARGUMENT', [`unrecognized weight: "${letter}"`])
  return weight
}

export function stripped(vector: TsVector): TsVector {
  return rebuilt(vector, () => [])
}

export function withoutLexemes(vector: TsVector, lexemes: TextArray | string): TsVector {
  const removed = indexesOf(vector, typeof lexemes === 'string' ? [lexemes] : lexemes)
  return rebuilt(vector, (at) => (removed.has(at) ? null : vector.positions(at)))
}

export function filteredByWeight(vector: TsVector, letters: TextArray): TsVector {
  const weights = letters.reduce((mask, letter) => mask | (1 << checkedWeight(letter)), 0)
  return rebuilt(vector, (at) => {
    const positions = weightedPositions(vector, at, weights, undefined)
    return weights === 0 || positions.length === 0 ? null : positions
  })
}

export function withWeight(vector: TsVector, letter: string, lexemes?: TextArray): TsVector {
  const weight = checkedWeight(letter) << WEIGHT_SHIFT
  const chosen = lexemes && indexesOf(vector, lexemes)
  const bytes = Buffer.from(vector.bytes)
  for (let at = 0; at < vector.count; at++) {
    if (chosen?.has(at) === false) continue
    for (let from = vector.end(at), to = vector.start(at + 1); from < to; from += 2)
      bytes.writeUInt16BE(weight | (bytes.readUInt16BE(from) & MAX_POSITION), from)
  }
  return new TsVector(bytes)
}

/** The positions of `right` continue after the last one of `left`. */
export function concatenated(left: TsVector, right: TsVector): TsVector {
  const own: RawEntry[] = []
  for (let at = 0; at < left.count; at++) own.push(left.entry(at))
  const shift = own.reduce((most, { positions }) => Math.max(most, lastPosition(positions)), 0)
  const entries: RawEntry[] = []
  let next = 0
  for (let at = 0; at < right.count; at++) {
    const positions: number[] = []
    const entry = right.entry(at, positions)
    for (; next < own.length; next++) {
      const other = own[next] as RawEntry
      const order = compareLexemes(other, entry)
      if (order > 0) break
      if (order < 0) entries.push(other)
      else positions.push(...other.positions)
    }
    for (const position of right.positions(at)) {
      if (positions.length === MAX_POSITIONS || lastPosition(positions) === MAX_POSITION) break
      positions.push(Math.min(position + shift, position | MAX_POSITION))
    }
    entries.push(entry)
  }
  return tsVectorOfSorted(entries.concat(own.slice(next)))
}

function lastPosition(positions: readonly number[]): number {
  return (positions.at(-1) ?? 0) & MAX_POSITION
}

export function vectorOfLexemes(lexemes: TextArray): TsVector {
  return tsVectorOf(
    lexemes.map((lexeme) => {
      if (lexeme === null) throw new SqlFailure('NULL_IN_SEARCH_ARRAY', ['lexeme'])
      if (lexeme === '') throw new SqlFailure('EMPTY_LEXEME')
      return { lexeme: checkNoNul(lexeme), positions: [] }
    }),
  )
}
