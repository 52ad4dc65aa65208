/** Answer comparison for the TPC-H queries: the same rows in the same order, with exactly the same values. */

import { readDecimal, rescale } from '../../../sql/types/decimal.ts'

export type TextRows = readonly (readonly (string | null)[])[]

/** Only quotients and averages have more decimal places: sums of products of money have at most six. */
const EXACT_PLACES = 6

/** Describes the first difference, or returns '' if there is none. An answer without any value proves nothing. */
export function answerDifference(theirs: TextRows, ours: TextRows): string {
  if (theirs.flat().every((cell) => cell === null)) return 'the query finds no rows in this data'
  if (theirs.length !== ours.length) return `PostgreSQL has ${theirs.length} rows, and Kvorum ${ours.length}`
  for (const [at, expected] of theirs.entries()) {
    const found = ours[at] ?? []
    if (found.length !== expected.length || expected.some((cell, n) => !isSame(cell, found[n] ?? null)))
      return `row ${at + 1} is ${JSON.stringify(expected)} in PostgreSQL, and ${JSON.stringify(found)} in Kvorum`
  }
  return ''
}

/** The two systems round a quotient to different numbers of places, so the longer one is rounded to the shorter. */
function isSame(theirs: string | null, ours: string | null): boolean {
  if (theirs === ours) return true
  const [a, b] = [readDecimal(theirs ?? ''), readDecimal(ours ?? '')]
  if (a === null || b === null) return false
  const shorter = Math.min(a.scale, b.scale)
  const scale = shorter > EXACT_PLACES ? shorter : Math.max(a.scale, b.scale)
  return rescale(a, scale).units === rescale(b, scale).units
}
