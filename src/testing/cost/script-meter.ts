/** Access to the cost meter for tests of scripts. */
import { CostMeter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import { patch } from '../patch.ts'

/** Runs `use` with a lower CPU limit, so that a test reaches it quickly. */
export function withCostLimit<T>(units: number, use: () => T): T {
  const { commandCost } = limits
  Object.assign(limits, { commandCost: units })
  try {
    return use()
  } finally {
    Object.assign(limits, { commandCost })
  }
}

/** What each attempt at a command was charged while `use` ran. */
export function attemptCosts(use: () => void): number[] {
  const costs: number[] = []
  let current: CostMeter | undefined
  const undo = patch(CostMeter.prototype, 'begin', (begin) => {
    return function (this: CostMeter, isEnforced) {
      if (current !== undefined) costs.push(current.cost)
      current = this
      begin.call(this, isEnforced)
    }
  })
  try {
    use()
  } finally {
    undo()
  }
  return current === undefined ? costs : [...costs, current.cost]
}
