/** Operator precedence for infix operators, as in PostgreSQL. */

export const LEVEL = {
  lowest: 0,
  or: 1,
  and: 2,
  not: 3,
  is: 4,
  comparison: 5,
  like: 6,
  other: 7,
  sum: 8,
  product: 9,
  power: 10,
  zone: 11,
  /** Operators that are recognized only to be reported as unsupported. */
  refused: 12,
  sign: 13,
} as const

/** Symbols that are not listed here are operators too, with precedence `other`. */
const levels: ReadonlyMap<string, number> = new Map([
  ['or', LEVEL.or],
  ['and', LEVEL.and],
  ['is', LEVEL.is],
  ['isnull', LEVEL.is],
  ['notnull', LEVEL.is],
  ...['=', '<>', '!=', '<', '<=', '>', '>='].map((sign) => [sign, LEVEL.comparison] as const),
  ...['between', 'in', 'like', 'ilike', 'similar', 'not'].map((word) => [word, LEVEL.like] as const),
  ['+', LEVEL.sum],
  ['-', LEVEL.sum],
  ...['*', '/', '%'].map((sign) => [sign, LEVEL.product] as const),
  ['^', LEVEL.power],
  ['at', LEVEL.zone],
  ['collate', LEVEL.refused],
  ['overlaps', LEVEL.refused],
])
/** Symbols that are not operators. */
const others = new Set(['(', ')', '[', ']', ',', ';', '.', ':', '::', ':=', '=>', '..'])

/** Returns 0 if the token is not an infix operator. */
export function levelOf(word: string, isSign: boolean): number {
  const level = levels.get(word)
  if (level !== undefined) return level
  return isSign && !others.has(word) ? LEVEL.other : 0
}
