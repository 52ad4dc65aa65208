/**
 * Bindings (F5): the cache of what the expressions and type names of programs mean in one schema and environment, for
 * one account role. All of them share a bound on their memory.
 */

import { isSameEnvironment } from '../../../sql/environment.ts'
import type { EvalFrame, Evaluate } from '../../../sql/expression/expression.ts'
import type { EmbeddedSql, PlType } from '../../../sql/plpgsql/syntax.ts'
import { visibleVersion } from '../../../sql/schema/temporary.ts'
import type { SqlType } from '../../../sql/types/sql-type.ts'
import type { StatementCall } from '../../call.ts'
import type { GatewayContext } from '../../gateway-context.ts'
import { privilegeKey } from '../../privileges/holders.ts'
import type { RoutineRun } from '../routine-run.ts'
import type { Closure, CompiledExpression } from './closures.ts'

const CACHE_BYTES = 16 * 1024 * 1024
const VARIANTS_MAX = 32
const ENTRY_BYTES = 1_024

export type BindingScope = Pick<StatementCall, 'definitions' | 'environment' | 'actor'>

/** By visibleVersion(). */
let cache = new WeakMap<object, Bindings[]>()
let cachedBytes = 0

export interface Bindings extends BindingScope {
  /** An expression has a closure for each combination of types that its variables have had. */
  readonly closures: WeakMap<EmbeddedSql, Closure[]>
  readonly types: WeakMap<PlType, SqlType>
  /** By source type, and then by target type. */
  readonly casts: WeakMap<SqlType, WeakMap<SqlType, Evaluate>>
}

/** Counts an entry that is being added. */
export function countBinding(bytes = 0): void {
  cachedBytes += ENTRY_BYTES + bytes
}

export function bindingsOf(scope: BindingScope): Bindings {
  if (cachedBytes > CACHE_BYTES) {
    cache = new WeakMap()
    cachedBytes = 0
  }
  const version = visibleVersion(scope)
  const variants = cache.get(version) ?? []
  for (const known of variants)
    if (
      privilegeKey(known.actor) === privilegeKey(scope.actor) &&
      isSameEnvironment(known.environment, scope.environment)
    )
      return known
  // The scope may be a whole call, which must not stay in memory.
  const { definitions, environment, actor } = scope
  const bindings: Bindings = {
    definitions,
    environment,
    actor,
    closures: new WeakMap(),
    types: new WeakMap(),
    casts: new WeakMap(),
  }
  countBinding()
  cache.set(version, [bindings, ...variants.slice(0, VARIANTS_MAX - 1)])
  return bindings
}

/** The closure that one call has chosen for an expression. It holds until a variable changes its type. */
export interface ExpressionSite extends EvalFrame {
  readonly context: GatewayContext
  readonly code: CompiledExpression | null
  readonly typeChanges: number
}

/** What one call evaluates with. The schema and the settings can change during a nested statement or a pause. */
export class Surroundings {
  /** By the index of the expression. */
  sites: (ExpressionSite | undefined)[] = []
  readonly run: RoutineRun
  #context: GatewayContext | null = null
  #bindings: Bindings | null = null

  constructor(run: RoutineRun) {
    this.run = run
  }

  get context(): GatewayContext {
    this.#context ??= this.run.context
    return this.#context
  }

  get bindings(): Bindings {
    this.#bindings ??= bindingsOf(this.context.gateway as StatementCall)
    return this.#bindings
  }

  /** Must be called before anything that can pause. */
  forget(): void {
    this.#context = null
    this.#bindings = null
    this.sites = []
  }
}
