/**
 * Double-double arithmetic: numbers with about 32 significant digits, each the sum of two doubles. Only basic IEEE
 * operations are used, so a rounded result is correct to within one last digit on every version of the runtime.
 */

export interface DoubleDouble {
  readonly high: number
  /** At most half a unit in the last place of `high`. */
  readonly low: number
}

/** Splits a double into halves whose products are exact. */
const SPLITTER = 134_217_729

export function precise(value: number): DoubleDouble {
  return { high: value, low: 0 }
}

/** a + b, where |a| >= |b|. */
function quickTwoSum(a: number, b: number): DoubleDouble {
  const high = a + b
  return { high, low: b - (high - a) }
}

/** The sum of two doubles, exactly. */
export function exactSum(a: number, b: number): DoubleDouble {
  const high = a + b
  const back = high - a
  return { high, low: a - (high - back) + (b - back) }
}

/** The product of two doubles, exactly; both below 2^996. */
export function exactProduct(a: number, b: number): DoubleDouble {
  const high = a * b
  const scaledA = SPLITTER * a
  const scaledB = SPLITTER * b
  const firstA = scaledA - (scaledA - a)
  const firstB = scaledB - (scaledB - b)
  const restA = a - firstA
  const restB = b - firstB
  return { high, low: firstA * firstB - high + firstA * restB + restA * firstB + restA * restB }
}

export function add(a: DoubleDouble, b: DoubleDouble): DoubleDouble {
  const high = exactSum(a.high, b.high)
  const low = exactSum(a.low, b.low)
  const sum = quickTwoSum(high.high, high.low + low.high)
  return quickTwoSum(sum.high, sum.low + low.low)
}

export function negate({ high, low }: DoubleDouble): DoubleDouble {
  return { high: -high, low: -low }
}

export function subtract(a: DoubleDouble, b: DoubleDouble): DoubleDouble {
  return add(a, negate(b))
}

export function multiply(a: DoubleDouble, b: DoubleDouble): DoubleDouble {
  const { high, low } = exactProduct(a.high, b.high)
  return quickTwoSum(high, low + (a.high * b.low + a.low * b.high))
}

export function divide(a: DoubleDouble, b: DoubleDouble): DoubleDouble {
  const first = a.high / b.high
  const rest = subtract(a, multiply(b, precise(first)))
  const second = rest.high / b.high
  const last = subtract(rest, multiply(b, precise(second)))
  return add(quickTwoSum(first, second), precise(last.high / b.high))
}

export function squareRoot(a: DoubleDouble): DoubleDouble {
  if (a.high <= 0) return precise(0)
  const root = Math.sqrt(a.high)
  const rest = subtract(a, exactProduct(root, root))
  return quickTwoSum(root, rest.high / (2 * root))
}
