/** WritePlans: the plan cache of INSERT, UPDATE and DELETE. It also knows which of them cannot be write plans (P11). */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { PlanContext } from '../../sql/binder/statement.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { planWrite } from '../../sql/write-plan/plan-write.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import { mayDrawFrom } from '../authorization.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { type BoundPlan, PlanCache, type PlannedCall } from '../plan-cache.ts'

export class WritePlans {
  readonly #cache: PlanCache<PreparedWrite | null>

  constructor({ group }: QueryHost) {
    const rowsOf = (table: number): number => group.state.tables.rowsOf(table)
    this.#cache = new PlanCache(({ parsed: { statement }, definitions, namespace }, inputs) => {
      return writePlanOrNull(statement, { definitions, namespace, inputs, rowsOf })
    })
  }

  /** Returns null if the statement must run as a query, with a write set. Throws SqlFailure if it is invalid. */
  get(call: PlannedCall & Pick<StatementCall, 'actor'>, meter?: Meter): BoundPlan<PreparedWrite> | null {
    const planned = this.#cache.get(call, meter)
    // P6: replicas do not authorize the use of a sequence, whereas a query does so for each value.
    for (const oid of planned.plan?.uses.drawsFrom ?? [])
      if (!mayDrawFrom(call.actor.role, call.definitions, oid)) return null
    return planned.plan === null ? null : (planned as BoundPlan<PreparedWrite>)
  }
}

/** Returns null if it uses something that write plans lack. */
export function writePlanOrNull(statement: StatementSyntax, context: PlanContext): PreparedWrite | null {
  if (statement.kind !== 'insert' && statement.kind !== 'update' && statement.kind !== 'delete')
    throw new SqlFailure('NOT_IN_TRANSACTION', [statement.kind.toUpperCase()], statement.at)
  const plan = planWrite(statement, context)
  return typeof plan === 'string' ? null : plan
}
