/**
 * Plan size accounting. A short text can yield a large plan: `*`, BETWEEN, list parameters and select list aliases all
 * multiply nodes.
 */

import type { Expression } from './expression.ts'
import type { StatementInputs } from './inputs.ts'

/** The cost of binding, rewriting and compiling one node. */
const NODE_COST = 5_000
const NODE_BYTES = 500

export function nodesOf(expression: Expression): number {
  if (expression.kind !== 'call') return 1
  let count = 1
  for (const arg of expression.args) count += nodesOf(arg)
  return count
}

/** Charges for nodes that a plan is about to get. Throws SqlFailure. */
export function chargeNodes({ meter }: StatementInputs, count: number): void {
  meter.charge(NODE_COST * count)
  meter.hold(NODE_BYTES * count)
}
