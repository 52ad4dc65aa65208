/** SubscriptionHost: the part of LiveHub that a subscription uses. */

import type { LiveSubscription } from '../../api/live.ts'
import type { QueryHost } from '../host.ts'
import type { SqlReads } from '../reads/reads.ts'
import type { LivePlan, LivePlans } from './live-plan.ts'
import type { LiveMember, LiveQuery } from './live-query.ts'

export interface SubscriptionHost {
  readonly host: QueryHost
  readonly reads: SqlReads
  readonly plans: LivePlans
  readonly doneSeq: number
  join(plan: LivePlan, member: LiveMember): LiveQuery
  leave(query: LiveQuery, member: LiveMember): void
  forget(subscription: LiveSubscription): void
}
