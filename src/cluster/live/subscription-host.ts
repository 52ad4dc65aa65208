/** The part of the hub that a subscription uses. */

import type { QueryHost } from '../queries/host.ts'
import type { Reads } from '../queries/reads/reads.ts'
import type { Turns } from '../queries/reads/turns.ts'
import type { LiveSubscription } from './live.ts'
import type { LivePlan, LivePlans } from './live-plan.ts'
import type { LiveMember, LiveQuery } from './live-query.ts'

export interface SubscriptionHost {
  readonly host: QueryHost
  readonly reads: Reads
  readonly turns: Turns
  readonly plans: LivePlans
  readonly doneSeq: number
  join(plan: LivePlan, member: LiveMember): LiveQuery
  leave(query: LiveQuery, member: LiveMember): void
  forget(subscription: LiveSubscription): void
}
