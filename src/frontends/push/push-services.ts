/**
 * The services that push data to this node's clients as the log is applied: pub/sub, CLIENT TRACKING and MONITOR. Each
 * keeps its own per-client state.
 */
import type { Executor } from '../../api/execute.ts'
import type { Clock } from '../../lib/clock.ts'
import type { RedisClient } from '../connection/client.ts'
import type { FrontendConfig, LogFunction } from '../settings/config.ts'
import { Monitors } from './monitors.ts'
import { PubSub } from './pubsub/pubsub.ts'
import { Tracking } from './tracking/tracking.ts'

export interface PushOptions {
  readonly executor: Executor
  readonly clock: Clock
  readonly config: FrontendConfig
  readonly log: LogFunction
}

export class PushServices {
  readonly pubsub: PubSub
  readonly tracking: Tracking
  readonly monitors: Monitors

  /** `clients` holds the node's RESP clients by id. */
  constructor({ executor, clock, config, log }: PushOptions, clients: ReadonlyMap<number, RedisClient>) {
    this.pubsub = new PubSub({ executor, log, notices: config.notifyKeyspaceEvents })
    this.tracking = new Tracking(executor, clients, this.pubsub.subscriptions)
    this.monitors = new Monitors(clock)
  }

  /** Call this on disconnect or RESET. */
  forget(client: RedisClient): void {
    this.pubsub.forget(client)
    this.tracking.turnOff(client)
    this.monitors.delete(client)
  }
}
