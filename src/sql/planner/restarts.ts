/** Planning of restarts (O4), which bound the cost of a plan that expects to find its rows early. */

import { nodesOf } from '../expression/expression.ts'
import { conjunctsOf } from '../expression-binder/conditions.ts'
import { expressionsOf, inputsOf, type PlanNode } from './plan.ts'
import type { Planning } from './planning.ts'

/** The inputs of a restart are compiled separately, so nested restarts would otherwise grow exponentially. */
const MAX_NODES = 100
/** This many nodes of expressions count as one node of a plan. */
const EXPRESSION_NODES = 50
/** A smaller loss is not worth a second plan. */
const MIN_LOSS = 500

/**
 * Chooses between a plan that reads all rows and one that expects to read only `share` of them. If the second wins but
 * might take much longer than expected, the first is kept for a restart.
 */
export function cheaperPlan(
  whole: PlanNode,
  early: PlanNode | null,
  { share, isVolatile }: { readonly share: number; readonly isVolatile: boolean },
  planning: Planning,
): PlanNode {
  if (early === null || early.cost > whole.cost || !planning.allows('ordered plans')) return whole
  // A restart doubles the cost of `whole`.
  if (isVolatile || early.cost / share < 2 * whole.cost + MIN_LOSS || !mayReadFar(early)) return early
  const restart = { kind: 'restart', inputs: [early, whole], rows: whole.rows, cost: early.cost } as const
  return isSmallPlan(whole, 2) && planning.allows('restarts') ? restart : early
}

/** Whether the node may have to read many rows for one that it returns. */
function mayReadFar(node: PlanNode): boolean {
  switch (node.kind) {
    case 'scan': {
      const { points, low, high } = node.access
      const bounds = new Set([low, high].flatMap((bound) => bound?.value ?? []))
      return node.filter !== null && conjunctsOf(node.filter).length > points.length + bounds.size
    }
    case 'join':
    case 'lateral':
      if (node.kind === 'lateral' && node.parameters.length === 0) return inputsOf(node).some(mayReadFar)
      return node.type !== 'left' || mayReadFar(node.left)
    case 'filter':
    case 'distinct':
    case 'sort':
      return true
    case 'aggregate':
      return !node.isFirst || mayReadFar(node.input)
    default:
      return inputsOf(node).some(mayReadFar)
  }
}

/** Whether a plan may have this many variants of the node. */
export function isSmallPlan(node: PlanNode, copies: number): boolean {
  return copies * sizeOf(node) <= MAX_NODES
}

function sizeOf(node: PlanNode): number {
  const own = expressionsOf(node).reduce((sum, one) => sum + nodesOf(one) / EXPRESSION_NODES, 1)
  return inputsOf(node).reduce((sum, input) => sum + sizeOf(input), own)
}
