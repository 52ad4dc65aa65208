/**
 * Plan size accounting. A short text can yield a large plan: `*`, BETWEEN, list parameters and select list aliases all
 * multiply nodes.
 */

import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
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

/**
 * Adds a lower limit to `meter` for statements with several named relations. Planning cannot pause, and a few lines of
 * joins on wide tables would otherwise stall the node for as long as the largest command.
 */
export function withPlanningLimit(meter: Meter, relations: () => number): Meter {
  let cost = 0
  return {
    get heldBytes() {
      return meter.heldBytes
    },
    hold: (bytes) => meter.hold(bytes),
    release: (bytes) => meter.release(bytes),
    charge: (units) => {
      cost += units
      if (cost > limits.sqlPlanningCost && relations() > 1) throw new SqlFailure('PLAN_TOO_COMPLEX')
      meter.charge(units)
    },
  }
}
