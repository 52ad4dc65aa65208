/**
 * Plan size accounting. A short text can yield a large plan: `*`, BETWEEN, list parameters and select list aliases all
 * multiply nodes.
 */

import { type Meter, PROGRESS_TOKENS } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { Pauses } from '../expression/pauses.ts'
import type { StatementInputs } from './inputs.ts'

/** The cost of binding, rewriting and compiling one node. */
const NODE_COST = 5_000
const NODE_BYTES = 500
/** The cost of a node of the text, and what a call adds to it. */
const BOUND_NODE_COST = 1_000
const BOUND_CALL_COST = 5_500
const COPY_COST = 600
const LONG_PASS_NODES = 4_000

/** Charges for nodes that a plan is about to get. Throws SqlFailure. */
export function chargeNodes({ meter }: StatementInputs, count: number): void {
  meter.charge(NODE_COST * count)
  meter.hold(NODE_BYTES * count)
}

/** Like chargeNodes(), for nodes that need no binding: the items of a list value, or a condition that is moved. */
export function chargeCopies({ meter }: StatementInputs, count: number): void {
  meter.charge(COPY_COST * count)
  meter.hold(NODE_BYTES * count)
}

/** Pauses between two passes over a statement. The caller may be unable to, so a leader also sends heartbeats. */
export function* endPass({ meter, bound }: StatementInputs): Pauses {
  if (bound.nodes >= LONG_PASS_NODES) meter.progress?.(PROGRESS_TOKENS)
  yield 'again'
}

/** The memory of the nodes that the text itself has, which the meter does not hold. */
export function bytesOfBound({ bound }: StatementInputs): number {
  return NODE_BYTES * bound.nodes
}

/**
 * Returns a meter with a lower limit for a query that is not simple. A pass cannot pause, and a few lines of joins on
 * wide tables would otherwise stall the node for as long as the largest command.
 */
export function withPlanningLimit({ meter, bound }: StatementInputs, isSimple: () => boolean): Meter {
  const boundCost = (): number => BOUND_NODE_COST * bound.nodes + BOUND_CALL_COST * bound.calls
  let cost = -boundCost()
  return {
    get heldBytes() {
      return meter.heldBytes
    },
    hold: (bytes) => meter.hold(bytes),
    release: (bytes) => meter.release(bytes),
    progress: (tokens) => meter.progress?.(tokens),
    charge: (units) => {
      cost += units
      if (cost + boundCost() > limits.sqlPlanningCost && !isSimple()) throw new SqlFailure('PLAN_TOO_COMPLEX')
      meter.charge(units)
    },
  }
}
