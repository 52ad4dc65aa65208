/**
 * Distance estimates: how a function of two vectors follows from their dot product and their squared norms. One loop
 * over a stored row yields those, so a search can rule the row out without decoding it. Results never depend on this.
 */

export interface DistanceEstimate {
  readonly value: (product: number, a: number, b: number) => number
  /** The magnitude to which rounding errors are proportional, both the estimate's and the function's own. */
  readonly scale: (a: number, b: number) => number
}

export const INNER_PRODUCT: DistanceEstimate = {
  value: (product) => product,
  scale: (a, b) => Math.sqrt(a * b),
}

export const COSINE: DistanceEstimate = {
  value: (product, a, b) => product / Math.sqrt(a * b),
  scale: () => 1,
}

export const COSINE_DISTANCE = negated(COSINE, 1)

export const SQUARED_DISTANCE: DistanceEstimate = {
  value: (product, a, b) => Math.max(0, a + b - 2 * product),
  scale: (a, b) => a + b,
}

export const L2_DISTANCE: DistanceEstimate = {
  value: (product, a, b) => Math.sqrt(SQUARED_DISTANCE.value(product, a, b)),
  scale: (a, b) => Math.sqrt(a + b),
}

/** The estimate of `from` minus the function. */
export function negated({ value, scale }: DistanceEstimate, from = 0): DistanceEstimate {
  return {
    value: (product, a, b) => from - value(product, a, b),
    scale: (a, b) => scale(a, b) + Math.abs(from),
  }
}
