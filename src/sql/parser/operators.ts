/** Operator precedence for infix operators, as in PostgreSQL. */

export const PRECEDENCE = {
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
  ['or', PRECEDENCE.or],
  ['and', PRECEDENCE.and],
  ['is', PRECEDENCE.is],
  ['isnull', PRECEDENCE.is],
  ['notnull', PRECEDENCE.is],
  ...['=', '<>', '!=', '<', '<=', '>', '>='].map((sign) => [sign, PRECEDENCE.comparison] as const),
  ...['between', 'in', 'like', 'ilike', 'similar', 'not'].map((word) => [word, PRECEDENCE.like] as const),
  ['+', PRECEDENCE.sum],
  ['-', PRECEDENCE.sum],
  ...['*', '/', '%'].map((sign) => [sign, PRECEDENCE.product] as const),
  ['^', PRECEDENCE.power],
  ['at', PRECEDENCE.zone],
  ['collate', PRECEDENCE.refused],
  ['overlaps', PRECEDENCE.refused],
])
/** Symbols that are not operators. */
const others = new Set(['(', ')', '[', ']', ',', ';', '.', ':', '::', ':=', '=>', '..'])

/** Returns 0 if the token is not an infix operator. */
export function precedenceOf(word: string, isSymbol: boolean): number {
  const level = levels.get(word)
  if (level !== undefined) return level
  return isSymbol && !others.has(word) ? PRECEDENCE.other : 0
}
