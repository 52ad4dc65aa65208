/**
 * Plan cache. Statements that differ only in their literals have the same syntax tree. They share a plan as long as the
 * schema is unchanged and their literals satisfy the plan's assumptions. A plan lives as long as its tree, and the
 * parser bounds the number of those.
 */

import type { Meter } from '../protocol/cost-meter.ts'
import { fitsInputs, type Inputs, type InputsKey, inputsOf, keyOfInputs } from '../sql/expression/inputs.ts'
import type { StatementSyntax } from '../sql/parser/syntax.ts'
import type { Catalogue } from '../sql/schema/definition.ts'
import type { StatementCall } from './host.ts'

/** A short text can have a large plan, so the parser's bound on texts is not enough. */
const KEPT_BYTES = 32 * 1024 * 1024

interface Kept<Plan> {
  readonly plan: Plan
  readonly namespace: string
  readonly key: InputsKey
}

/** The inputs of planning. */
export type PlannedCall = Pick<StatementCall, 'parsed' | 'parameters' | 'catalogue' | 'namespace'>

export interface Planned<Plan> {
  readonly plan: Plan
  readonly inputs: Inputs
}

export class PlanCache<Plan> {
  readonly #make: (call: PlannedCall, inputs: Inputs) => Plan
  readonly #isGood: (plan: Plan) => boolean
  /** The catalogue of all cached plans. Installing a snapshot creates an equal one with new objects. */
  #catalogue: Catalogue | null = null
  #kept = new WeakMap<StatementSyntax, Kept<Plan>>()
  /** The memory charged for plans since the cache was last emptied. */
  #keptBytes = 0

  /** `make` throws SqlFailure. `isUsable` decides whether a cached plan is still suitable. */
  constructor(
    make: (call: PlannedCall, inputs: Inputs) => Plan,
    isGood: (plan: Plan) => boolean = () => true,
  ) {
    this.#make = make
    this.#isGood = isGood
  }

  /** `meter` is charged for planning; the statements of a transaction share one. */
  get(call: PlannedCall, meter?: Meter): Planned<Plan> {
    const { parsed, parameters, catalogue, namespace } = call
    const inputs = inputsOf(parsed.literals, parameters, meter)
    if (catalogue !== this.#catalogue || this.#keptBytes > KEPT_BYTES) {
      this.#keptBytes = 0
      this.#catalogue = catalogue
      this.#kept = new WeakMap()
    }
    const known = this.#kept.get(parsed.statement)
    if (
      known !== undefined &&
      known.namespace === namespace &&
      fitsInputs(known.key, inputs) &&
      this.#isGood(known.plan)
    ) {
      return { plan: known.plan, inputs }
    }
    const held = inputs.meter.heldBytes
    const plan = this.#make(call, inputs)
    this.#keptBytes += inputs.meter.heldBytes - held
    const key = keyOfInputs(inputs)
    if (key.isKept) this.#kept.set(parsed.statement, { plan, namespace, key })
    return { plan, inputs }
  }
}
