/**
 * Log server (M21): serves the logs of this node's replicas to the node that archives them. Every replica retains what
 * has not been archived, so that the loss of another one leaves no gap. A lease and the limit of R9 bound that.
 */
import type { Groups } from '../api/groups.ts'
import type { ShardTunnels } from '../api/shard-tunnels.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { limits } from '../protocol/limits.ts'
import type { PeerId } from '../protocol/members.ts'
import type { Log } from '../storage/wal/types.ts'
import { type AnswerCall, answerCalls } from './tunnel-calls.ts'

export const LOG_SERVICE = 'log archive'
/** The log is released if no node has asked for it for this long. */
const LEASE_MS = 120_000
const POLL_MS = 10

export interface LogPoll {
  readonly kind: 'poll'
  /** By group: the last archived entry; 0 if unknown. */
  readonly archived: readonly number[]
  /** The caller is shutting down, and has yet to archive the rest of the logs. */
  readonly isStopping: boolean
}

export interface LogRead {
  readonly kind: 'read'
  readonly group: number
  readonly low: number
  readonly high: number
  readonly maxBytes: number
}

/** The applied entries that a replica has. A poll is answered with one for each replica of the node. */
export interface ReplicaLogRange {
  readonly group: number
  readonly first: number
  readonly last: number
  /** The average size of those that are not archived. */
  readonly entryBytes: number
}

export interface LogServerOptions {
  readonly groups: Groups
  readonly tunnels: ShardTunnels
  readonly clock: Clock
  readonly log: Log
}

export class LogServer {
  readonly #options: LogServerOptions
  #archived: readonly number[] = []
  #untilMs = Number.NEGATIVE_INFINITY
  /** The node that has announced its shutdown, and when. */
  #stopping: { readonly peer: PeerId; readonly sinceMs: number } | null = null

  constructor(options: LogServerOptions) {
    this.#options = options
    options.tunnels.serve(LOG_SERVICE, ({ tunnel, payload }) =>
      answerCalls<LogPoll | LogRead>(tunnel, payload, (call, answer) =>
        this.handle(tunnel.peer, call, answer),
      ),
    )
  }

  handle(peer: PeerId, call: LogPoll | LogRead, answer: AnswerCall): void {
    if (call.kind === 'read') return this.#read(call, answer)
    this.#archived = call.archived
    this.renewLease()
    if (call.isStopping) this.#stopping = { peer, sinceMs: this.#options.clock.monotonicMs() }
    else if (this.#stopping?.peer === peer) this.#stopping = null
    answer(
      null,
      this.#options.groups.all.map(({ id }) => this.#rangeOf(id)).filter(({ last }) => last > 0),
    )
  }

  renewLease(): void {
    this.#untilMs = this.#options.clock.monotonicMs() + LEASE_MS
  }

  /** The group's log may be compacted up to here. The last archived entry stays, because it starts the next segment. */
  freeIndex(group: number): number {
    const { clock, groups, log } = this.#options
    if (clock.monotonicMs() > this.#untilMs) return Number.POSITIVE_INFINITY
    const bytes = groups.all.reduce((sum, { id }) => sum + log.bytesSince(id, this.#firstWaiting(id)), 0)
    return bytes > limits.backupLogBytes ? Number.POSITIVE_INFINITY : (this.#archived[group] || 1) - 1
  }

  /** When all nodes stop together, this one must stay until the archiving node has read its logs. */
  awaitArchiver(untilMs: number, done: () => void): void {
    const { clock } = this.#options
    const nowMs = clock.monotonicMs()
    if (this.#stopping === null || nowMs >= untilMs || nowMs - this.#stopping.sinceMs > LEASE_MS) done()
    else clock.setTimer(POLL_MS, () => this.awaitArchiver(untilMs, done))
  }

  #firstWaiting(group: number): number {
    return Math.max((this.#archived[group] ?? 0) + 1, this.#options.log.group(group).firstIndex())
  }

  #rangeOf(group: number): ReplicaLogRange {
    const { groups, log } = this.#options
    const [own, from] = [log.group(group), this.#firstWaiting(group)]
    const entryBytes = log.bytesSince(group, from) / Math.max(1, own.lastIndex() + 1 - from)
    return { group, first: own.firstIndex(), last: groups.get(group)?.cluster.appliedIndex ?? 0, entryBytes }
  }

  #read({ group, low, high, maxBytes }: LogRead, answer: AnswerCall): void {
    const { first, last } = this.#rangeOf(group)
    if (low < first || low > last) return answer(codedError('COMPACTED', `the replica lacks entry ${low}`))
    this.#options.log.group(group).read(low, Math.min(high, last + 1), maxBytes, (error, entries) => {
      if (error === null) answer(null, null, Buffer.concat(entries.map(({ frame }) => frame)))
      else answer(error)
    })
  }
}
