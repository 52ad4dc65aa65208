/** WritePlans: the plan cache of INSERT, UPDATE and DELETE. It also knows which of them cannot be write plans (P11). */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { PlanContext } from '../../sql/binder/statement.ts'
import { hasLargeTransactions, TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { fitsResultQuery } from '../../sql/write-plan/encode-result-query.ts'
import { planInsert } from '../../sql/write-plan/plan-insert.ts'
import { planDelete, planUpdate } from '../../sql/write-plan/plan-update-delete.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import { mayDrawFrom } from '../authorization.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { type BoundPlan, PlanCache, type PlannedCall } from '../plan-cache.ts'

/** With the sequences that the statement's own calls of nextval() use. */
type CachedWrite = PreparedWrite & { readonly drawsFrom?: readonly (number | null)[] }

export class WritePlans {
  readonly #cache: PlanCache<CachedWrite | null>

  constructor({ group }: QueryHost) {
    const rowsOf = (table: number): number => group.state.tables.rowsOf(table)
    this.#cache = new PlanCache(({ parsed: { statement }, definitions, namespace }, inputs) => {
      const plan = planWrite(statement, { definitions, namespace, inputs, rowsOf })
      const { drawsFrom } = inputs.bound
      return plan === null || drawsFrom === undefined ? plan : { ...plan, drawsFrom: [...drawsFrom] }
    })
  }

  /** Returns null if the statement must run as a query, with a write set. Throws SqlFailure if it is invalid. */
  get(call: PlannedCall & Pick<StatementCall, 'actor'>, meter?: Meter): BoundPlan<PreparedWrite> | null {
    const planned = this.#cache.get(call, meter)
    // P6: replicas do not authorize the use of a sequence, whereas a query does so for each value.
    if (planned.plan?.drawsFrom?.some((oid) => !mayDrawFrom(call.actor.role, call.definitions, oid)))
      return null
    return planned.plan === null ? null : (planned as BoundPlan<PreparedWrite>)
  }
}

/** Returns null if it uses something that write plans lack. The query planner has the last word on that. */
export function planWrite(statement: StatementSyntax, context: PlanContext): PreparedWrite | null {
  try {
    const plan = planByKind(statement, context)
    // Below that version, the gateway still computes the results that it can.
    if (context.inputs.environment.clusterVersion < TRANSACTIONS_LEVEL) return plan
    return plan.returning.every(({ expression }) => fitsResultQuery(expression)) ? plan : null
  } catch (error) {
    const code = error instanceof SqlFailure ? error.code : null
    if (code === 'NOT_SUPPORTED') return null
    if (code === 'TOO_MANY_ROWS' && hasLargeTransactions(context.inputs.environment)) return null
    throw error
  }
}

function planByKind(statement: StatementSyntax, context: PlanContext): PreparedWrite {
  switch (statement.kind) {
    case 'insert':
      return planInsert(statement, context)
    case 'update':
      return planUpdate(statement, context)
    case 'delete':
      return planDelete(statement, context)
    default:
      throw new SqlFailure('NOT_IN_TRANSACTION', [statement.kind.toUpperCase()], statement.at)
  }
}
