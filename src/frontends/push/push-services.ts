/**
 * The services that push data to this node's clients as the log is applied: pub/sub, CLIENT TRACKING and MONITOR. Each
 * keeps its own per-client state, as does the broker of Sentinel events.
 */
import type { Executor } from '../../api/executor.ts'
import type { Clock } from '../../lib/clock.ts'
import type { RedisClient } from '../connection/client.ts'
import type { FrontendConfig, LogFunction } from '../settings/config.ts'
import { Monitors } from './monitors.ts'
import { Broker } from './pubsub/broker.ts'
import { Census } from './pubsub/census.ts'
import { PubSub } from './pubsub/pubsub.ts'
import type { ClientSubscriptions } from './pubsub/subscriptions.ts'
import { Tracking } from './tracking/tracking.ts'

export interface PushOptions {
  readonly executor: Executor
  readonly clock: Clock
  readonly config: FrontendConfig
  readonly log: LogFunction
}

export class PushServices {
  readonly pubsub: PubSub
  readonly census: Census
  readonly tracking: Tracking
  readonly monitors: Monitors
  /** The channels of the Sentinel port. They are separate, so that no PUBLISH reaches them or forges an event. */
  readonly sentinel: Broker

  /** `clients` holds the node's RESP clients by id. */
  constructor({ executor, clock, config, log }: PushOptions, clients: ReadonlyMap<number, RedisClient>) {
    this.pubsub = new PubSub({
      executor,
      log,
      memoryCeiling: config.memoryCeiling,
      notices: config.notifyKeyspaceEvents,
    })
    this.census = new Census(executor, clock, this.pubsub.subscriptions)
    this.tracking = new Tracking(executor, clients, this.pubsub.subscriptions, config.clientBytes)
    this.monitors = new Monitors(executor, clock)
    this.sentinel = new Broker(log)
  }

  /** What a client of any port has subscribed to, or null. */
  subscriptionsOf(client: RedisClient): ClientSubscriptions | null {
    return this.pubsub.subscriptions.of(client) ?? this.sentinel.subscriptions.of(client)
  }

  /** Call this on disconnect or RESET. */
  forget(client: RedisClient): void {
    this.pubsub.forget(client)
    this.sentinel.subscriptions.removeAll(client)
    this.tracking.turnOff(client)
    this.monitors.delete(client)
  }
}
