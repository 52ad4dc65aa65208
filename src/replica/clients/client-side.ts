/**
 * The client side of a replica, which is its gateway role: the write forwarder and the ReadIndex gate, both directed at
 * the current leader (possibly this node). It asks the leader for this process's session (R13) and runs reads on the
 * local state. Its parts count only time in which the process ran, because replies may be waiting unread when a
 * deadline passes during a stall (R15).
 */

import { evictionBacklog } from '../../engine/eviction/delay.ts'
import { ANNOUNCE_READ } from '../../engine/locks/command-builders.ts'
import type { Engine } from '../../engine/types.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { RunningTime } from '../../lib/running-time.ts'
import type { PeerId } from '../../protocol/members.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { MISS, type Store } from '../../storage/lsm/types.ts'
import { answerMs } from '../../transport/timing.ts'
import type { Lane, Transport } from '../../transport/types.ts'
import type { ReadIndexRequest } from '../frames.ts'
import type { CommitRounds } from '../group-commit.ts'
import { AppliedWaiters } from './applied-waiters.ts'
import { answerRead, ownWrite, type PendingRead, waitsForWrite } from './pending.ts'
import { ReadIndexGate } from './read-index-gate.ts'
import { ReadRunner, type ReadRunnerOptions } from './read-runner.ts'
import { WriteForwarder } from './write-forwarder.ts'

/**
 * The retry timeout of a session request, longer for a distant leader. It doubles, because each request may create an
 * entry.
 */
const SESSION_BACKOFF: Backoff = { initialMs: 200, maxMs: 3_200 }

/** The client side's link to the leader. Each send returns false if the message certainly did not arrive. */
export interface LeaderLink {
  /** The Raft core's term right now. setLeader() reports a change only later in the event-loop iteration. */
  term(): number
  forward(leader: PeerId, chunks: readonly Buffer[]): boolean
  /** Much forwarded data is still queued in this node's connection to the leader. */
  isCongested(leader: PeerId): boolean
  requestReadIndex(leader: PeerId, request: ReadIndexRequest): boolean
  openSession(leader: PeerId): boolean
}

export interface ClientSideOptions {
  readonly self: PeerId
  readonly bootId: string
  readonly engine: Engine
  readonly store: Store
  readonly link: LeaderLink
  readonly readQueue: ReadRunnerOptions['queue']
  readonly slicedReplyBytes: number
  readonly transport: Pick<Transport, 'rttMs'>
  readonly hasQuorum: () => boolean
  /** Both are shared with the other groups of the node. `nowMs` is monotonic time in every method. */
  readonly running: RunningTime
  readonly rounds: CommitRounds
  /** R12: the log time for stale reads. */
  readonly staleMs: () => number
  /** R15: the longest that anything waits here. */
  readonly holdMs: number
  /** Requests a flush at the end of this event-loop iteration. */
  readonly schedule: () => void
}

export class ClientSide {
  readonly forwarder: WriteForwarder
  readonly gate: ReadIndexGate
  readonly runner: ReadRunner
  readonly waiters = new AppliedWaiters()
  readonly #options: ClientSideOptions
  readonly #running: RunningTime
  #leader: PeerId = 0
  #sessionAskedMs = Number.NEGATIVE_INFINITY
  #sessionRetries = 0

  constructor(options: ClientSideOptions) {
    this.#options = options
    this.#running = options.running
    const { engine, store, link, hasQuorum } = options
    const wantTick = (stampMs: number): void => {
      this.gate.wantTick(stampMs)
      options.schedule()
    }
    this.runner = new ReadRunner({
      engine,
      store,
      queue: options.readQueue,
      slicedReplyBytes: options.slicedReplyBytes,
      wantTick,
      staleMs: options.staleMs,
      rttMs: () => this.#rttMs,
      atBoundary: (deadlineMs, done) => this.waiters.wait(() => store.canPin, deadlineMs, done),
      lease: {
        isExtensible: () => engine.locks.lease(this.forwarder.session) !== null,
        extend: (deadlineMs, done) => {
          this.forwarder.submit(ownWrite(ANNOUNCE_READ, deadlineMs, done))
          options.schedule()
        },
      },
    })
    this.gate = new ReadIndexGate({
      ask: ({ request, tickMs }) =>
        this.#leader !== 0 && link.requestReadIndex(this.#leader, { request, tickMs, term: link.term() }),
      serve: (read) => this.runner.serve(read),
      whenExpected: (done) => store.whenExpected(done),
      hasQuorum,
      rttMs: () => this.#rttMs,
      firstRequest: Number.parseInt(options.bootId.slice(0, 8), 16) >>> 0,
    })
    this.forwarder = new WriteForwarder({
      rounds: options.rounds,
      send: (leader, chunks) => link.forward(leader, chunks),
      isRemote: (leader) => leader !== options.self,
      isCongested: (leader) => link.isCongested(leader),
      hasQuorum,
      evictionBacklog: () => evictionBacklog(engine.usage),
      unblocked: (reads) => {
        for (const read of reads) if (read.done !== null && !waitsForWrite(read)) this.runner.serve(read)
      },
    })
    this.adoptSession()
  }

  /** The leader or the term has changed, so everything unresolved is resent. 0 means that no leader is known. */
  setLeader(leader: PeerId): void {
    this.#leader = leader
    this.forwarder.setLeader(leader)
    this.gate.restart(this.runner.takeWaiting())
    this.waiters.applied()
    this.#resetSessionBackoff()
  }

  /** Frames to `peer` use a new connection from now on, and those on the old one may be lost. */
  reconnected(peer: PeerId, lane: Lane): void {
    if (peer !== this.#leader) return
    if (lane === 'bulk') return this.forwarder.reconnected()
    this.gate.repeat()
    this.#resetSessionBackoff()
  }

  #resetSessionBackoff(): void {
    this.#sessionAskedMs = Number.NEGATIVE_INFINITY
    this.#sessionRetries = 0
  }

  /** Once per iteration: forwards writes and starts a ReadIndex round. Returns the ms until the next call, or 0. */
  flush(nowMs: number): number {
    const ranMs = this.ranMs(nowMs)
    const waitMs = this.forwarder.flush(ranMs)
    this.gate.flush(ranMs)
    return waitMs
  }

  /** `graceMs`: how long past its deadline a request may wait for the applier (ApplyLag). */
  tick(nowMs: number, graceMs = 0): void {
    this.#running.tick(nowMs)
    const ranMs = this.ranMs(nowMs)
    this.forwarder.tick(ranMs, graceMs)
    // Without a session this node is still catching up after its start, and other nodes can answer sooner.
    this.gate.tick(ranMs, this.forwarder.session === 0 ? 0 : graceMs)
    this.runner.tick(ranMs, this.#options.hasQuorum())
    this.waiters.tick(ranMs)
    if (this.forwarder.session !== 0 || this.#leader === 0) return
    const timeoutMs = answerMs(backoffMs(SESSION_BACKOFF, this.#sessionRetries), this.#rttMs)
    if (ranMs - this.#sessionAskedMs < timeoutMs) return
    if (!this.#options.link.openSession(this.#leader)) return
    if (this.#sessionAskedMs > 0) this.#sessionRetries++
    this.#sessionAskedMs = ranMs
  }

  /** The round-trip time to the leader; NaN if that is this node or was not measured. */
  get #rttMs(): number {
    return this.#options.transport.rttMs(this.#leader)
  }

  /** No client request is waiting here. */
  get isIdle(): boolean {
    const { forwarder, gate, runner } = this
    if (forwarder.session === 0 || forwarder.unresolvedCount > 0 || forwarder.heldCount > 0) return false
    return forwarder.delayedCount === 0 && gate.waiting === 0 && !runner.isWaiting
  }

  /** The clock of the client side: the time for which this process has actually run. */
  ranMs(nowMs: number): number {
    return this.#running.at(nowMs)
  }

  /** R15: converts a monotonic deadline to the client side's clock, capped by the hold limit. */
  deadline(nowMs: number, deadlineMs: number): number {
    return this.ranMs(nowMs) + Math.min(deadlineMs - nowMs, this.#options.holdMs)
  }

  /** `index` is applied here. */
  applied(index: number): void {
    this.runner.applied()
    this.gate.applied(index)
    if (this.forwarder.delayedCount > 0) this.#options.schedule()
    this.waiters.applied()
  }

  /** Takes over this process's session if the applied state holds one. */
  adoptSession(): void {
    const session = this.#options.engine.sessionOf(this.#options.self, this.#options.bootId)
    if (session !== null) this.forwarder.sessionOpened(session)
  }

  /** After a Raft snapshot install, answers the pending writes that it contains from the dedupe table (R13). */
  resolveFromDedupeTable(index: number, nowMs: number): void {
    const replies = new Map<number, Buffer>()
    for (let sequence = this.forwarder.floor; sequence < this.forwarder.nextSequence; sequence++) {
      const reply = this.#storedReply(sequence)
      if (reply === null) continue
      this.#refuseOvertaken(this.forwarder.readsBefore(sequence) ?? [])
      if (reply !== 'missing') replies.set(sequence, reply)
      else this.#fetchReply(sequence, index, nowMs)
    }
    // Resolved last, because resolving a write serves the reads after it, which may precede another write.
    for (const [sequence, reply] of replies) this.forwarder.resolve(sequence, reply, index, this.ranMs(nowMs))
  }

  #storedReply(sequence: number): Buffer | null | 'missing' {
    try {
      return this.#options.engine.storedReply(this.forwarder.session, sequence)
    } catch (error) {
      if (error !== MISS) throw error
      return 'missing'
    }
  }

  /** C18: a large reply is kept in the store, and the received SSTables are not in memory yet. */
  #fetchReply(sequence: number, index: number, nowMs: number): void {
    const { engine, store } = this.#options
    store.fetch(engine.missedKeys, [], (error, pin) => {
      const reply = error === null ? this.#storedReply(sequence) : errorCodeReply('REPLY_NOT_KEPT')
      if (error === null) pin.release()
      if (reply === 'missing') this.#fetchReply(sequence, index, nowMs)
      else if (reply !== null) this.forwarder.resolve(sequence, reply, index, this.ranMs(nowMs))
    })
  }

  /** Refuses reads that precede a write in a Raft snapshot: the state they should see never existed here (R3). */
  #refuseOvertaken(reads: readonly PendingRead[]): void {
    const reply = errorCodeReply('NOT_READY', 'its state was replaced by a snapshot')
    for (const read of reads) answerRead(read, reply, 'NOT_READY')
  }

  /** Answers all remaining requests with their true outcome. */
  stop(): void {
    this.forwarder.abandon()
    this.gate.close()
    this.runner.close()
    this.waiters.close()
  }
}
