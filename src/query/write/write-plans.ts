/** WritePlans: the plan cache of INSERT, UPDATE and DELETE. It also knows which of them cannot be write plans (P11). */

import type { Meter } from '../../protocol/cost-meter.ts'
import type { PlanContext } from '../../sql/binder/statement.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StatementSyntax } from '../../sql/parser/syntax.ts'
import { queryOf } from '../../sql/parser/walk.ts'
import { isOtherTemporary, isTemporaryObject } from '../../sql/schema/temporary.ts'
import { planWrite } from '../../sql/write-plan/plan-write.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { type BoundPlan, PlanCache, type PlannedCall } from '../plan-cache.ts'
import { mayDrawFrom } from '../privileges/object-access.ts'

type WriteCall = PlannedCall & Partial<Pick<StatementCall, 'isRequest'>>

export class WritePlans {
  readonly #cache: PlanCache<PreparedWrite | null>

  constructor({ hosts }: QueryHost) {
    const rowsOf = (table: number): number => hosts.tables.rowsOf(table)
    this.#cache = new PlanCache(
      ({ parsed, definitions, namespace }, inputs) =>
        writePlanOrNull(parsed.statement, { definitions, namespace, inputs, rowsOf }, true),
      (plan) => plan?.uses ?? null,
    )
  }

  planAhead(call: PlannedCall, meter: Meter): Pauses<PreparedWrite | null> {
    return this.#cache.planAhead(call, meter)
  }

  /** Returns null if the statement must run as a query, with a write set. Throws SqlFailure if it is invalid. */
  get(call: WriteCall, meter?: Meter, firesTriggers = false): BoundPlan<PreparedWrite> | null {
    const planned = this.#cache.get(call, meter)
    // F3: replicas would not fire the triggers.
    if (planned.plan?.uses.triggers && !firesTriggers) return null
    if (planned.plan?.uses.securedTables && needsQueryUnderPolicies(call)) return null
    // F11: replicas would also draw from a permanent sequence, which a read-only transaction must not do.
    if (planned.plan && call.session?.isReadOnly && isTemporaryObject(planned.plan.table)) return null
    // P6: replicas do not authorize the use of a sequence, whereas a query does so for each value.
    for (const oid of planned.plan?.uses.drawsFrom ?? [])
      if (!mayDrawFrom(call.actor, call.definitions, oid) || mayBeOfOtherSession(call, oid)) return null
    return planned.plan === null ? null : (planned as BoundPlan<PreparedWrite>)
  }
}

/**
 * F28: hidden rows count toward the limits of a write plan, whose errors must therefore never be final, as they are in
 * requests and batches. With one snapshot, a write plan would search for its rows.
 */
function needsQueryUnderPolicies({ isRequest, session, transaction }: WriteCall): boolean {
  return Boolean(isRequest || session?.allowsBatches || transaction?.snapshot)
}

/** F11: a null `oid` stands for a computed one, which could be that of any sequence. */
function mayBeOfOtherSession({ definitions, environment }: PlannedCall, oid: number | null): boolean {
  return (oid === null ? definitions.objects : [definitions.objectByOid(oid)]).some(
    (object) => object?.kind === 'sequence' && isOtherTemporary(environment, object.namespace),
  )
}

/** Returns null for a SELECT, and for a write that needs something that write plans lack. */
export function* writePlanOrNull(
  statement: StatementSyntax,
  context: PlanContext,
  firesTriggers = false,
): Pauses<PreparedWrite | null> {
  const syntax = queryOf(statement)
  const plan = syntax.kind === 'query' ? null : yield* planWrite(syntax, context, firesTriggers)
  return typeof plan === 'string' ? null : plan
}
