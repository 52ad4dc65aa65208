/**
 * Topology watcher: keeps this node's Sentinel topology current, and publishes its changes to the subscribers of the
 * Sentinel port. It only reads the node's status. Raft elects the leader, so Sentinels never talk to each other.
 */
import type { NodeStatus } from '../../api/execute.ts'
import type { Timer } from '../../lib/clock.ts'
import { hostOf } from '../../transport/address.ts'
import type { RedisClient } from '../connection/client.ts'
import type { FrontendContext } from '../context.ts'
import { asSeenFrom } from '../replication.ts'
import { SentinelEventPublisher } from './event-publisher.ts'
import { emptyTopology, liveMaster, type SentinelTopology, topologyOf } from './topology.ts'

/** A change of the leader is reported at once. Other changes, such as a member that falls silent, are polled. */
const POLL_MS = 100

export class TopologyWatcher {
  readonly #frontend: FrontendContext
  #status: NodeStatus
  #hasLeaderChanged = false
  #topology: SentinelTopology
  /** By the address that the client connected to. */
  readonly #views = new Map<string, SentinelTopology>()
  readonly #events: SentinelEventPublisher
  readonly #waiting = new Map<() => void, Timer>()
  readonly #stopListening: () => void
  #poller: Timer | null = null

  constructor(frontend: FrontendContext) {
    this.#frontend = frontend
    this.#status = frontend.executor.status()
    this.#topology = emptyTopology(frontend.config.sentinelMasterName)
    this.#events = new SentinelEventPublisher(frontend.pushes.sentinel, frontend.clock, this.#topology)
    this.#stopListening = frontend.executor.watchLeader(() => {
      this.#hasLeaderChanged = true
      frontend.clock.defer(() => {
        if (this.#poller !== null) this.#refresh()
      })
    })
    this.#poll()
  }

  /** The topology with addresses that this client can reach. It is cached, because anyone may flood the port. */
  viewFor({ local }: RedisClient): SentinelTopology {
    if (this.#hasLeaderChanged) this.#read()
    let view = this.#views.get(local)
    if (view === undefined) {
      view = topologyOf(asSeenFrom(hostOf(local), this.#status), this.#topology)
      this.#views.set(local, view)
    }
    return view
  }

  /** Whether this node expects a leader soon, if it knows none. */
  get expectsLeader(): boolean {
    return !this.#status.quorumLost && !this.#frontend.isClosing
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

  #read(): void {
    this.#hasLeaderChanged = false
    this.#status = this.#frontend.executor.status()
    this.#topology = topologyOf(this.#status, this.#topology)
    this.#views.clear()
  }

  #refresh(): void {
    this.#read()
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
