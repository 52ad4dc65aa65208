/** LiveService: the live queries of one node, and their limits. Each is served by the hub of its rows' group (M16). */

import { actorOf } from '../../api/actor.ts'
import type { EffectsListener, ExecuteOptions, Principal } from '../../api/execute.ts'
import type { LiveQueries, LiveQueryStatus, LiveRequest, LiveSink, LiveSubscription } from '../../api/live.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { QueryHost } from '../host.ts'
import { absentShard } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { liveId } from '../system/live-tables.ts'
import { failureOf, LiveFailure, tooMany } from './live-failure.ts'
import { LiveHub } from './live-hub.ts'
import { LiveMemory } from './live-memory.ts'
import { Subscription, type SubscriptionOwner } from './subscription.ts'

/** Listens to the effects of the meta group. */
export class LiveService implements EffectsListener, LiveQueries, SubscriptionOwner {
  readonly host: QueryHost
  readonly memory: LiveMemory
  readonly meta: LiveHub
  readonly #hubs = new Map<QueryHost, LiveHub>()
  readonly #subscriptions = new Set<Subscription>()
  #queuedBytes = 0

  constructor(host: QueryHost, reads: SqlReads) {
    this.host = host
    this.memory = new LiveMemory(host.clientBytes)
    this.meta = new LiveHub(host, reads, this.#onQueued)
    this.#hubs.set(host, this.meta)
  }

  addShard(host: QueryHost): void {
    const hub = new LiveHub(host, this.meta.reads.of(host), this.#onQueued)
    this.#hubs.set(host, hub)
    host.group.listen(hub)
  }

  removeShard(host: QueryHost): void {
    const failure = failureOf(absentShard(host.group.id).error)
    for (const one of [...this.#subscriptions]) if (one.host === host) one.fail(failure)
    this.#hubs.get(host)?.reset()
    this.#hubs.delete(host)
  }

  open(requested: LiveRequest, options: ExecuteOptions, sink: LiveSink): LiveSubscription {
    // Resuming from 0 means reading everything.
    const request = requested.from === 0 ? { ...requested, from: null, lastRows: null } : requested
    const subscription = new Subscription(this, request, options, sink)
    this.#subscriptions.add(subscription)
    if (!this.memory.admit(subscription, options.principal, subscription.textBytes))
      this.host.clock.defer(() => subscription.fail(tooMany()))
    else this.host.scheduler.wake(subscription)
    return subscription
  }

  list(): readonly LiveQueryStatus[] {
    return [...this.#subscriptions].map(({ status }) => status)
  }

  get count(): number {
    return this.#subscriptions.size
  }

  effects(effects: Effects): void {
    const { killed } = effects
    if (killed !== '') this.host.clock.defer(() => this.#kill(killed))
    this.meta.effects(effects)
  }

  reset(): void {
    this.meta.reset()
  }

  /** A query that cannot be planned belongs to the meta group, which reports the error after its read barrier. */
  hubOf(request: LiveRequest, context: StatementContext, principal: Principal): LiveHub {
    const { hosts } = this.host
    const actor = hosts.hasShards ? actorOf(principal) : null
    if (actor === null) return this.meta
    try {
      const { table } = this.meta.plans.get(request, context, actor).form
      return must(this.#hubs.get(hosts.require(hosts.idOfTable(table, actor.owner))), 'hub of a group')
    } catch (error) {
      if (error instanceof LiveFailure) return this.meta
      throw error
    }
  }

  forget(subscription: Subscription): void {
    this.#subscriptions.delete(subscription)
    this.memory.release(subscription)
  }

  #kill(id: string): void {
    const { name } = this.host.status()
    const failure = new LiveFailure('KILLED', 'ended by KILL LIVE QUERY')
    for (const one of [...this.#subscriptions]) if (liveId(name, one.status) === id) one.fail(failure)
  }

  /** M4: the queues share one limit, and the longest gives way. */
  readonly #onQueued = (bytes: number): void => {
    this.#queuedBytes += bytes
    if (bytes > 0 && this.#queuedBytes > limits.liveQueueBytes)
      [...this.#hubs.values()].reduce((a, b) => (b.queuedBytes > a.queuedBytes ? b : a)).reset()
  }
}
