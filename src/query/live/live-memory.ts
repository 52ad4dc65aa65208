/** LiveMemory (R20): bounds the number of a node's live queries, their texts, and their plans and constants. */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import type { LiveSubscription } from '../../api/live.ts'
import type { MemoryCeiling } from '../../api/memory-ceiling.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import { bytesOfConstants } from '../runtime/kept-values.ts'
import { scaledLimit } from '../runtime/query-memory.ts'
import type { LivePlan, LiveTemplate } from './live-plan.ts'

/** The memory of a live query's own objects. Only the ceiling counts it, because their number is limited. */
const LIVE_QUERY_BYTES = 3 * 1024

interface LiveClaims {
  readonly count: PoolClaim
  readonly text: PoolClaim
  readonly constants: PoolClaim
  template: LiveTemplate | null
}

export class LiveMemory {
  /** M26: the messages that wait in tunnels for slow clients. */
  readonly tunnels: AccountPool
  readonly #count = new AccountPool({ node: limits.liveQueries })
  readonly #texts: AccountPool
  readonly #plans: AccountPool
  readonly #claims = new Map<LiveSubscription, LiveClaims>()
  /** A shared template is counted once, for the account that used it first. */
  readonly #templates = new Map<LiveTemplate, { readonly claim: PoolClaim; uses: number }>()

  constructor(clientBytes: number, ceiling?: MemoryCeiling) {
    this.#texts = new AccountPool({ node: limits.liveTextsBytes }, ceiling)
    this.tunnels = new AccountPool({ node: clientBytes / 4 })
    const node = limits.livePlansBytes
    this.#plans = new AccountPool({ node, users: scaledLimit(node, clientBytes) }, ceiling)
  }

  get bytes(): number {
    return this.#texts.used + this.#plans.used + this.tunnels.used
  }

  /** Returns false if there is no room. The subscription must be released in either case. */
  admit(subscription: LiveSubscription, principal: Principal, textBytes: number): boolean {
    const count = this.#count.open(principal)
    const text = this.#texts.open(principal)
    const constants = this.#plans.open(principal)
    this.#claims.set(subscription, { count, text, constants, template: null })
    return text.tryAdd(textBytes, LIVE_QUERY_BYTES) && count.tryAdd(1)
  }

  /** Counts `plan` in place of the subscription's last one. Returns false if there is no room. */
  holdPlan(
    subscription: LiveSubscription,
    { form, frame, filter, identity }: LivePlan,
    watchBytes = 0,
  ): boolean {
    const claims = must(this.#claims.get(subscription), 'claims of a live query')
    const { constants } = claims
    this.#releasePlan(claims)
    const shared = this.#templates.get(form) ?? { claim: this.#plans.open(constants.principal), uses: 0 }
    if (shared.uses === 0 && !shared.claim.tryAdd(form.bytes)) return false
    shared.uses++
    this.#templates.set(form, shared)
    claims.template = form
    const policyBytes = (filter?.bytes ?? 0) + watchBytes
    return constants.tryAdd(identity.length + bytesOfConstants(form.taken, frame.values) + policyBytes)
  }

  /** D28: for the keys that a subscription remembers. It must release the claim itself. */
  openKeys(principal: Principal): PoolClaim {
    return this.#plans.open(principal)
  }

  release(subscription: LiveSubscription): void {
    const claims = this.#claims.get(subscription)
    if (claims === undefined) return
    this.#claims.delete(subscription)
    claims.count.release()
    claims.text.release()
    this.#releasePlan(claims)
  }

  #releasePlan(claims: LiveClaims): void {
    const { template, constants } = claims
    if (template === null) return
    claims.template = null
    constants.release()
    const shared = must(this.#templates.get(template), 'claim of a template')
    if (--shared.uses > 0) return
    shared.claim.release()
    this.#templates.delete(template)
  }
}
