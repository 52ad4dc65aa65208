/** Lookahead: binds statements before their turn, for the decisions that concern a whole message. */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { StatementUses } from '../../sql/binder/uses.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import type { ExecutableStatement } from '../call.ts'
import { effectiveSyntax } from '../effect.ts'
import type { StatementExecutor } from './executor.ts'
import { specOf } from './table.ts'

/** Binding does not yield, so the later statements of a long message are not bound. */
const BOUND_MAX = 100
const SEQ_WORD = /\b_seq\b/i

type Uses = Pick<StatementUses, 'rowVersions' | 'notifications' | 'volatileRoutines' | 'triggers'>

export class Lookahead {
  readonly #executor: StatementExecutor
  /** Null for a statement that could not be bound. */
  readonly #known = new WeakMap<ExecutableStatement, Uses | null>()
  #bound = 0

  constructor(executor: StatementExecutor) {
    this.#executor = executor
  }

  /**
   * It errs toward true if a statement cannot be bound, because this node may lag. It looks no further than a schema
   * change, and all statements share the planning limits of one command.
   */
  mayUse(statements: readonly ExecutableStatement[], ...what: (keyof Uses)[]): boolean {
    const meter = new QueryMeter()
    for (const parsed of statements) {
      const { changes, isBound } = specOf(effectiveSyntax(parsed))
      if (changes === 'schema') return false
      if (!isBound) continue
      if (!this.#known.has(parsed))
        this.#known.set(parsed, this.#bound++ < BOUND_MAX ? this.#bind(parsed, meter) : possibleUses(parsed))
      const uses = this.#known.get(parsed)
      if (!uses || what.some((each) => uses[each])) return true
    }
    return false
  }

  #bind(given: ExecutableStatement, meter: Meter): StatementUses | null {
    const { services, resolution, namespace } = this.#executor
    const actor = this.#executor.currentActor()
    const parsed = { ...given, statement: effectiveSyntax(given) }
    if (actor === null) return null
    const call = { ...resolution, namespace, parsed, parameters: given.values, actor }
    try {
      this.#executor.authorizeNames(call, resolution)
      return services.dispatcher.usesOf(call, meter)
    } catch {
      // The statement reports its error when its turn comes.
      return null
    }
  }
}

/** The text can rule out only `_seq`. */
function possibleUses({ text }: ExecutableStatement): Uses | null {
  return SEQ_WORD.test(text) ? null : { notifications: true, volatileRoutines: true, triggers: true }
}
