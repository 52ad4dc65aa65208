/** LiveService: the live queries of one node, and their limits. Each is served by the hub of its rows' group (M16). */

import { actorOf } from '../../api/actor.ts'
import type { EffectsListener, ExecuteOptions, Principal } from '../../api/execute.ts'
import type { LiveQueries, LiveQueryStatus, LiveRequest, LiveSink, LiveSubscription } from '../../api/live.ts'
import type { AcceptedTunnel } from '../../api/shard-tunnels.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Effects } from '../../engine/effects/effects.ts'
import { limits } from '../../protocol/limits.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { RunnerOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { message } from '../runtime/outcome.ts'
import type { SqlReads } from '../scans/reads.ts'
import { liveId } from '../system/node-tables.ts'
import { execute } from '../waits.ts'
import { decodeHandover, LIVE_SERVICE } from './live-codec.ts'
import { LiveFailure, tooMany } from './live-failure.ts'
import { LiveHub } from './live-hub.ts'
import { LiveMemory } from './live-memory.ts'
import { liveSettings } from './live-plan.ts'
import type { PolicyResolver } from './policy-view.ts'
import { Subscription, type SubscriptionOwner } from './subscription.ts'
import { TunnelSink } from './tunnel-sink.ts'

/** Listens to the effects of the meta group. */
export class LiveService implements EffectsListener, LiveQueries, SubscriptionOwner {
  readonly host: QueryHost
  readonly memory: LiveMemory
  readonly meta: LiveHub
  readonly policies: PolicyResolver
  readonly #hubs = new Map<QueryHost, LiveHub>()
  /** Those of this node's clients, wherever they are evaluated. */
  readonly #subscriptions = new Set<Subscription>()
  #queuedBytes = 0

  constructor(host: QueryHost, reads: SqlReads, policies: PolicyResolver) {
    this.host = host
    this.policies = policies
    this.memory = new LiveMemory(host.clientBytes, host.memoryCeiling)
    this.meta = new LiveHub(host, reads, this.#onQueued)
    this.#hubs.set(host, this.meta)
    host.tunnels.serve(LIVE_SERVICE, (accepted) => this.#serve(accepted))
    // M26: the members of a departing replica continue on another node.
    host.shardMap.onChange((shard, state) => {
      const departing = state === 'serving' ? undefined : host.hosts.get(shard)
      if (departing !== undefined) this.#hubs.get(departing)?.reset()
    })
  }

  addShard(host: QueryHost): void {
    const hub = new LiveHub(host, this.meta.reads.of(host), this.#onQueued)
    this.#hubs.set(host, hub)
    host.group.listen(hub)
  }

  removeShard(host: QueryHost): void {
    this.#hubs.get(host)?.reset()
    this.#hubs.delete(host)
  }

  open(requested: LiveRequest, options: ExecuteOptions, sink: LiveSink): LiveSubscription {
    // Resuming from 0 means reading everything.
    const request = requested.from === 0 ? { ...requested, from: null, lastRows: null } : requested
    const subscription = new Subscription(this, request, options, sink)
    this.#subscriptions.add(subscription)
    this.#start(subscription, options)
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

  /** Null without shards, and for a query that cannot be planned, whose error the meta group reports. */
  locate(
    request: LiveRequest,
    context: StatementContext,
    principal: Principal,
  ): { table: TableDefinition; group: number } | null {
    const { hosts } = this.host
    const actor = hosts.hasShards ? actorOf(principal) : null
    if (actor === null) return null
    try {
      const { table } = this.meta.plans.get(
        request,
        context,
        actor,
        liveSettings(this.host, request, principal),
      ).form
      return { table, group: hosts.idOfTable(table, actor.owner) }
    } catch (error) {
      if (error instanceof LiveFailure) return null
      throw error
    }
  }

  hubOf(group: number): LiveHub | undefined {
    const { hosts, shardMap } = this.host
    const host = shardMap.localState(group) === 'serving' ? hosts.get(group) : undefined
    return host && this.#hubs.get(host)
  }

  forget(subscription: Subscription): void {
    this.#subscriptions.delete(subscription)
    this.memory.release(subscription)
  }

  #start(subscription: Subscription, { principal }: ExecuteOptions): void {
    if (this.memory.admit(subscription, principal, subscription.textBytes))
      this.host.scheduler.wake(subscription)
    else this.host.clock.defer(() => subscription.fail(tooMany()))
  }

  /** M26: it counts against the limits of both nodes, but only the client's node lists and kills it. */
  #serve({ tunnel, shard, payload, options }: AcceptedTunnel): void {
    const handover = decodeHandover(payload)
    const sink = new TunnelSink(tunnel, this.memory.tunnels.open(options.principal))
    const subscription = new Subscription(this, handover.request, options, sink)
    subscription.takeOver(handover, shard, (position) => sink.handBack(position))
    sink.attach(subscription, this.host.clock)
    this.#start(subscription, options)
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

/** KILL LIVE QUERY. The command is applied on every node, and the one that has the live query ends it. */
export const killLive: RunnerOf<'kill live'> = function* ({ host, options }, { query }) {
  const command = { spec: internalCommands.killLive, database: 0, args: [Buffer.from(query)] }
  yield* execute(host.group, command, options)
  return message(`Live query killed: ${query}`)
}
