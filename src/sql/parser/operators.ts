/** Which operators there are between two operands, and how strongly they bind: PostgreSQL's precedence. */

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
  /** Known and refused by name. */
  refused: 12,
  sign: 13,
} as const

/** Signs that are not here are operators, too, of the level `other`. */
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
/** Signs that are no operators. */
const others = new Set(['(', ')', '[', ']', ',', ';', '.', ':', '::', ':=', '=>', '..'])

/** 0: no operator between two operands. */
export function levelOf(word: string, isSign: boolean): number {
  const level = levels.get(word)
  if (level !== undefined) return level
  return isSign && !others.has(word) ? LEVEL.other : 0
}
