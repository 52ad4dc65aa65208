/** Violation: the error with which every part of the node simulation reports a broken guarantee. */

/** A guarantee of the database was broken. */
export class Violation extends Error {
  override readonly name = 'Violation'
}

export function check(condition: boolean, message: () => string): asserts condition {
  if (!condition) throw new Violation(message())
}
