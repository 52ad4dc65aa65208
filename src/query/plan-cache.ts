/**
 * Plan cache. Statements that differ only in their literals have the same syntax tree. They share a plan as long as the
 * schema that they can name is unchanged and their literals satisfy the plan's assumptions. Other literals get another
 * variant (O2). A plan lives as long as its tree, and the parser bounds the number of those.
 * All accounts share the plans, so each use of one is authorized. Only a plan on a table with row-level security
 * belongs to its roles (F28).
 */

import { must } from '../lib/assert.ts'
import type { Meter } from '../protocol/cost-meter.ts'
import { limits } from '../protocol/limits.ts'
import { planWithValues } from '../sql/binder/parameters.ts'
import type { StatementUses } from '../sql/binder/uses.ts'
import { isSameEnvironment, type SqlEnvironment } from '../sql/environment.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { sizeOfValues } from '../sql/executor/pipeline/retained-values.ts'
import { type MayPause, type Pauses, withoutPauses } from '../sql/expression/pauses.ts'
import {
  addInputs,
  fitsInputs,
  type InputsKey,
  inputsOf,
  keyOfInputs,
  type PolicyReader,
  type StatementInputs,
} from '../sql/expression-binder/inputs.ts'
import { bytesOfBound, endPass } from '../sql/expression-binder/plan-size.ts'
import type { ParsedStatement, StatementSyntax } from '../sql/parser/syntax.ts'
import { isMaterialized } from '../sql/schema/materialized-views.ts'
import { temporaryLength } from '../sql/schema/routines.ts'
import { visibleVersion } from '../sql/schema/temporary.ts'
import type { Value } from '../sql/types/value.ts'
import { authorizeUses } from './authorization.ts'
import type { StatementCall } from './call.ts'
import { isSerializable } from './host.ts'
import { privilegeKey } from './privileges/holders.ts'
import { checkPolicies, policyReaderOf, readersSchemaOf } from './privileges/row-security.ts'
import { cached } from './runtime/cached.ts'
import { resultOf } from './runtime/driver.ts'

/** A short text can have a large plan, so the parser's bound on texts is not enough. */
const CACHE_BYTES = 32 * 1024 * 1024
const MAX_VARIANTS = 8
/** A shorter text is planned within a few tens of milliseconds. */
const LONG_TEXT = 16 * 1024

/** Whether a plan that would give the right answer is also a good one. */
export interface PlanChecks<Plan> {
  /** If false, the plan is discarded. */
  readonly isCurrent?: (plan: Plan) => boolean
  /** If false, it is kept for other executions. */
  readonly suits?: (plan: Plan, values: readonly Value[], call: PlannedCall) => boolean
}

interface CacheEntry<Plan> {
  readonly plan: Plan
  readonly namespace: string
  readonly environment: SqlEnvironment
  readonly isSerializable: boolean
  readonly key: InputsKey
  /** If the plan depends on the roles: their privilegeKey(), and the schema that their privileges came from. */
  readonly roles: { readonly key: string; readonly version: object } | null
  /** The literals of the views that the plan uses. */
  readonly added: Pick<StatementInputs, 'types' | 'values'>
  /** The memory that planning was charged for. */
  readonly bytes: number
}

/** The inputs of planning. */
export type PlannedCall = Pick<
  StatementCall,
  'parsed' | 'parameters' | 'definitions' | 'namespace' | 'environment' | 'actor'
> &
  Partial<Pick<StatementCall, 'tables' | 'transaction' | 'session' | 'control'>>

export interface BoundPlan<Plan> {
  readonly plan: Plan
  readonly inputs: StatementInputs
}

/** The most recently used variant of a statement is first. */
type PlanVariants<Plan> = WeakMap<StatementSyntax, CacheEntry<Plan>[]>

/** Plans that share a bound on their memory. */
class PlanShelf<Plan> {
  /** The estimated memory of the plans made since it was last emptied. */
  bytes = 0
  /** By visibleVersion(). */
  entriesOf = cached((_version: object): PlanVariants<Plan> => new WeakMap())

  clear(): void {
    this.bytes = 0
    this.entriesOf = cached(() => new WeakMap())
  }
}

export function isLong({ text }: ParsedStatement): boolean {
  return text.length > LONG_TEXT
}

function inputsOfCall(call: PlannedCall, meter?: Meter): StatementInputs {
  return inputsOf(call.parsed.literals, call.parameters, meter, call.environment, call.definitions)
}

function privilegesVersionOf(call: PlannedCall): object {
  return visibleVersion({ definitions: readersSchemaOf(call), environment: call.environment })
}

export class PlanCache<Plan> {
  readonly #make: (call: PlannedCall, inputs: StatementInputs) => MayPause<Plan>
  readonly #usesOf: (plan: Plan) => StatementUses | null
  readonly #checks: PlanChecks<Plan>
  readonly #maxBytes: number
  /** The permanent schema of all cached plans. Installing a snapshot creates an equal one with new objects. */
  #version: object | null = null
  readonly #shared = new PlanShelf<Plan>()
  /** F11: the plans of the sessions that have a temporary schema, which must not displace those of the others. */
  readonly #temporary = new PlanShelf<Plan>()
  #isPlanningAhead = false

  /** `make` throws SqlFailure. `sharers` is the number of caches that divide the memory of one. */
  constructor(
    make: (call: PlannedCall, inputs: StatementInputs) => MayPause<Plan>,
    usesOf: (plan: Plan) => StatementUses | null,
    checks: PlanChecks<Plan> = {},
    sharers = 1,
  ) {
    this.#maxBytes = CACHE_BYTES / sharers
    this.#make = make
    this.#usesOf = usesOf
    this.#checks = checks
  }

  /**
   * The statement's names must have been authorized. `meter` is charged for planning; the statements of a transaction
   * share one. Throws SqlFailure.
   */
  get(call: PlannedCall, meter?: Meter): BoundPlan<Plan> {
    const { actor, parsed, definitions } = call
    const inputs = inputsOfCall(call, meter)
    const bound = this.#find(call, inputs) ?? withoutPauses(this.#add(call, inputs))
    const uses = this.#usesOf(bound.plan)
    if (uses === null) return bound
    authorizeUses(actor, uses, definitions, parsed.statement.at)
    checkPolicies(call, uses)
    checkPopulated(uses)
    call.transaction?.checkNotRewritten(uses.relations)
    return bound
  }

  /**
   * F22: caches the plan of a long statement, and lets other clients run between the passes. The plan is not
   * authorized, and the schema may change meanwhile, so only get() may supply the one to run. Throws SqlFailure.
   */
  *planAhead(call: PlannedCall, meter: Meter): Pauses<Plan> {
    // A statement that repeats must not read its literals twice. Few need a second variant, and its attempt makes that.
    const [known] = this.#variantsOf(call)
    if (known !== undefined) return known.plan
    // No budget counts an unfinished plan, so there is only one at a time.
    do {
      yield 'again'
      if (call.control?.failure) throw call.control.failure
    } while (this.#isPlanningAhead)
    this.#isPlanningAhead = true
    try {
      const inputs = inputsOfCall(call, meter)
      return (this.#find(call, inputs) ?? (yield* this.#add(call, inputs))).plan
    } finally {
      this.#isPlanningAhead = false
    }
  }

  #shelfOf({ environment }: PlannedCall): PlanShelf<Plan> {
    return environment.temporary === undefined ? this.#shared : this.#temporary
  }

  #variantsOf(call: PlannedCall): CacheEntry<Plan>[] {
    return this.#shelfOf(call).entriesOf(visibleVersion(call)).get(call.parsed.statement) ?? []
  }

  #find(call: PlannedCall, inputs: StatementInputs): BoundPlan<Plan> | null {
    const { definitions } = call
    if (definitions.permanentVersion !== this.#version) {
      this.#version = definitions.permanentVersion
      this.#shared.clear()
      this.#temporary.clear()
    }
    const variants = this.#variantsOf(call)
    for (let at = 0; at < variants.length; at++) {
      const variant = variants[at] as CacheEntry<Plan>
      if (!this.#serves(variant, call, inputs)) continue
      if (at > 0) variants.unshift(...variants.splice(at, 1))
      // Each statement of a transaction encodes its plan, so repeating a large one must not be free.
      inputs.meter.hold(variant.bytes)
      addInputs(inputs, variant.added.types, variant.added.values)
      return { plan: variant.plan, inputs }
    }
    return null
  }

  *#add(call: PlannedCall, inputs: StatementInputs): Pauses<BoundPlan<Plan>> {
    const { parsed, namespace, environment } = call
    const held = inputs.meter.heldBytes
    const given = inputs.values.length
    const { plan, roles } = yield* this.#plan(call, inputs)
    const bytes = inputs.meter.heldBytes - held
    const shelf = this.#shelfOf(call)
    if (shelf.bytes > this.#maxBytes) shelf.clear()
    // Neither the parser nor a prepared statement keeps the tree of a long text, so its plan ends with the request.
    // The closures of a plan may keep the values with which it was made.
    shelf.bytes +=
      bytes +
      2 * temporaryLength(environment) +
      (parsed.text.length <= limits.sqlPreparedLength
        ? bytesOfBound(inputs) + sizeOfValues(inputs.values)
        : 0)
    const key = keyOfInputs(inputs, given)
    const added = { types: inputs.types.slice(given), values: inputs.values.slice(given) }
    if (key.isCacheable) {
      const kept = this.#variantsOf(call).filter((one) => this.#checks.isCurrent?.(one.plan) !== false)
      const entry = {
        plan,
        namespace,
        environment,
        isSerializable: isSerializable(call),
        key,
        roles,
        added,
        bytes,
      }
      shelf.entriesOf(visibleVersion(call)).set(parsed.statement, [entry, ...kept.slice(0, MAX_VARIANTS - 1)])
    }
    return { plan, inputs }
  }

  *#plan(call: PlannedCall, inputs: StatementInputs): Pauses<Pick<CacheEntry<Plan>, 'plan' | 'roles'>> {
    let read: PolicyReader | null = policyReaderOf(call)
    let dependsOnRoles = false
    // Privileges may change during a pause, and the plan must not pass for one that has seen that.
    const version = privilegesVersionOf(call)
    const policyReader: PolicyReader = (table, views) => {
      dependsOnRoles = true
      return must(read, 'reader of policies')(table, views)
    }
    const plan = yield* this.#planWith(call, inputs, policyReader)
    yield* endPass(inputs)
    // The plan may keep its inputs, which must not keep the call in memory.
    read = null
    const roles = dependsOnRoles ? { key: privilegeKey(call.actor), version } : null
    return { plan, roles }
  }

  #planWith(call: PlannedCall, inputs: StatementInputs, policyReader: PolicyReader): Pauses<Plan> {
    return planWithValues(call.parsed.statement, inputs, (typed) =>
      resultOf(this.#make(call, { ...typed, policyReader })),
    )
  }

  #serves(
    { plan, namespace, environment, isSerializable: wasSerializable, key, roles, added }: CacheEntry<Plan>,
    call: PlannedCall,
    inputs: StatementInputs,
  ): boolean {
    const { isCurrent, suits } = this.#checks
    const values = added.values.length === 0 ? inputs.values : [...inputs.values, ...added.values]
    return (
      namespace === call.namespace &&
      wasSerializable === isSerializable(call) &&
      isSameEnvironment(environment, call.environment) &&
      (roles === null ||
        (roles.key === privilegeKey(call.actor) && roles.version === privilegesVersionOf(call))) &&
      fitsInputs(key, inputs, values) &&
      isCurrent?.(plan) !== false &&
      suits?.(plan, values, call) !== false
    )
  }
}

/** F12. The binder cannot check this, because a definition may use a view that has no rows yet. Throws SqlFailure. */
function checkPopulated({ relations }: StatementUses): void {
  for (const { relation, use, at } of relations)
    if (use === 'read' && isMaterialized(relation) && !relation.materialized.isPopulated)
      throw new SqlFailure('NOT_POPULATED', [relation.name], at)
}
