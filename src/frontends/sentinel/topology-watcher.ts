/**
 * Topology watcher: keeps this node's Sentinel topology current, and publishes its changes to the subscribers of the
 * Sentinel port. It only reads the node's status. Raft elects the leader, so Sentinels never talk to each other.
 */
import type { NodeStatus } from '../../api/execute.ts'
import type { Timer } from '../../lib/clock.ts'
import type { FrontendContext } from '../context.ts'
import { SentinelEventPublisher } from './event-publisher.ts'
import { emptyTopology, liveMaster, type SentinelTopology, topologyOf } from './topology.ts'

/** A change of the leader is reported at once. Other changes, such as a member that falls silent, are polled. */
const POLL_MS = 100

export class TopologyWatcher {
  readonly #frontend: FrontendContext
  #topology: SentinelTopology
  readonly #events: SentinelEventPublisher
  readonly #waiting = new Map<() => void, Timer>()
  readonly #stopListening: () => void
  #poller: Timer | null = null

  constructor(frontend: FrontendContext) {
    this.#frontend = frontend
    this.#topology = emptyTopology(frontend.config.sentinelMasterName)
    this.#events = new SentinelEventPublisher(frontend.pushes.sentinel, frontend.clock, this.#topology)
    this.#stopListening = frontend.executor.watchLeader(() =>
      frontend.clock.defer(() => {
        if (this.#poller !== null) this.#refresh()
      }),
    )
    this.#poll()
  }

  /** The topology for `status`, whose addresses may be those that one client sees. */
  view(status: NodeStatus): SentinelTopology {
    return topologyOf(status, this.#topology)
  }

  /** Calls `done` as soon as there is a live master, or after an election timeout. */
  awaitMaster(done: () => void): void {
    const { clock, config } = this.#frontend
    const giveUp = clock.setTimer(config.electionTimeoutMs, () => {
      this.#waiting.delete(done)
      done()
    })
    this.#waiting.set(done, giveUp)
  }

  stop(): void {
    this.#stopListening()
    this.#poller?.cancel()
    this.#poller = null
    this.#release()
  }

  #poll(): void {
    this.#refresh()
    this.#poller = this.#frontend.clock.setTimer(POLL_MS, () => this.#poll())
  }

  #refresh(): void {
    this.#topology = this.view(this.#frontend.executor.status())
    this.#events.publish(this.#topology)
    if (liveMaster(this.#topology) !== null) this.#release()
  }

  #release(): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const [done, giveUp] of waiting) {
      giveUp.cancel()
      done()
    }
  }
}
