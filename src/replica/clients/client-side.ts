/**
 * This node's clients: the origin of their writes and the gate of their linearizable reads, towards whichever node
 * leads (this one too). Knows the leader, asks it for this process's session (R13), and runs reads on the local state.
 * Its parts count time in which this process ran: a deadline that passed while it stood still says nothing of answers
 * that came meanwhile and were not looked at (R15).
 */

import type { Engine } from '../../engine/types.ts'
import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import { RunningTime } from '../../lib/running-time.ts'
import type { PeerId } from '../../protocol/members.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { MISS, type Store } from '../../storage/store/types.ts'
import { answerMs } from '../../transport/timing.ts'
import type { Lane, Transport } from '../../transport/types.ts'
import type { ReadRequest } from '../frames.ts'
import { AppliedWaiters } from './applied-waiters.ts'
import { answerRead, type PendingRead, waitsForWrite } from './pending.ts'
import { ReadRunner, type ReadRunnerOptions } from './read-runner.ts'
import { ReadGate } from './reads.ts'
import { Origin } from './write-forwarder.ts'

/**
 * A session that was not opened in this time is asked for again, later when the leader is far away; doubled up to the
 * maximum, for each question may make an entry.
 */
const SESSION_BACKOFF: Backoff = { initialMs: 200, maxMs: 3_200 }

/** How the client side talks to the leader; each is false when it surely did not get there. */
export interface LeaderLink {
  forward(leader: PeerId, chunks: readonly Buffer[]): boolean
  /** Much that was forwarded still waits on this node for its connection. */
  isCrowded(leader: PeerId): boolean
  ask(leader: PeerId, request: ReadRequest): boolean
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
  /** The monotonic clock at the making, as in every call below. */
  readonly nowMs: number
  /** R12: the time of reads that nobody confirms. */
  readonly staleMs: () => number
  /** R15: the longest that anything waits here. */
  readonly holdMs: number
  /** Asks for a flush at the end of this turn. */
  readonly schedule: () => void
}

export class ClientSide {
  readonly origin: Origin
  readonly gate: ReadGate
  readonly runner: ReadRunner
  readonly waiters = new AppliedWaiters()
  readonly #options: ClientSideOptions
  readonly #running: RunningTime
  #leader: PeerId = 0
  #sessionAskedMs = Number.NEGATIVE_INFINITY
  #sessionRetries = 0

  constructor(options: ClientSideOptions) {
    this.#options = options
    this.#running = new RunningTime(options.nowMs)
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
    })
    this.gate = new ReadGate({
      ask: (request) => this.#leader !== 0 && link.ask(this.#leader, request),
      serve: (read) => this.runner.serve(read),
      whenExpected: (done) => store.whenExpected(done),
      hasQuorum,
      rttMs: () => this.#rttMs,
      firstRequest: Number.parseInt(options.bootId.slice(0, 8), 16) >>> 0,
    })
    this.origin = new Origin({
      send: (leader, chunks) => link.forward(leader, chunks),
      isFar: (leader) => leader !== options.self,
      isCrowded: (leader) => link.isCrowded(leader),
      hasQuorum,
      unblocked: (reads) => {
        for (const read of reads) if (read.done !== null && !waitsForWrite(read)) this.runner.serve(read)
      },
    })
    this.adoptSession()
  }

  /** Another leader, or another term: everything unresolved goes again. 0 = none is known. */
  setLeader(leader: PeerId): void {
    this.#leader = leader
    this.origin.setLeader(leader)
    this.gate.restart(this.runner.takeWaiting())
    this.#askSessionAnew()
  }

  /** Frames to `peer` take another connection from now on: those on the one before may be lost. */
  reconnected(peer: PeerId, lane: Lane): void {
    if (peer !== this.#leader) return
    if (lane === 'bulk') return this.origin.reconnected()
    this.gate.repeat()
    this.#askSessionAnew()
  }

  #askSessionAnew(): void {
    this.#sessionAskedMs = Number.NEGATIVE_INFINITY
    this.#sessionRetries = 0
  }

  /** Once per turn: forwards writes, starts a read round. The milliseconds after which to call again, or 0. */
  flush(nowMs: number): number {
    const ranMs = this.ranMs(nowMs)
    const waitMs = this.origin.flush(ranMs)
    this.gate.flush(ranMs)
    return waitMs
  }

  /** `graceMs`: how long past its deadline a request may wait for the applier (ApplyLag). */
  tick(nowMs: number, graceMs = 0): void {
    this.#running.tick(nowMs)
    const ranMs = this.ranMs(nowMs)
    this.origin.tick(ranMs, graceMs)
    // Without a session this node is still catching up after its start, and other nodes can answer sooner.
    this.gate.tick(ranMs, this.origin.session === 0 ? 0 : graceMs)
    this.runner.tick(ranMs, this.#options.hasQuorum())
    this.waiters.tick(ranMs)
    if (this.origin.session !== 0 || this.#leader === 0) return
    const timeoutMs = answerMs(backoffMs(SESSION_BACKOFF, this.#sessionRetries), this.#rttMs)
    if (ranMs - this.#sessionAskedMs < timeoutMs) return
    if (!this.#options.link.openSession(this.#leader)) return
    if (this.#sessionAskedMs > 0) this.#sessionRetries++
    this.#sessionAskedMs = ranMs
  }

  /** Of the way to the leader; NaN when it is this node, or not measured. */
  get #rttMs(): number {
    return this.#options.transport.rttMs(this.#leader)
  }

  /** Nothing of a client waits here. */
  get isIdle(): boolean {
    const { origin, gate, runner } = this
    if (origin.session === 0 || origin.unresolvedCount > 0 || origin.heldCount > 0) return false
    return gate.waiting === 0 && !runner.isWaiting
  }

  /** What the parts of this side take for the time. */
  ranMs(nowMs: number): number {
    return this.#running.at(nowMs)
  }

  /** R15: the end, in this side's time, of what begins at `nowMs` and has time until `deadlineMs`. */
  deadline(nowMs: number, deadlineMs: number): number {
    return this.ranMs(nowMs) + Math.min(deadlineMs - nowMs, this.#options.holdMs)
  }

  /** `index` is applied here. */
  applied(index: number): void {
    this.runner.applied()
    this.gate.applied(index)
    this.waiters.applied()
  }

  /** Takes over this process's session if the applied state holds one. */
  adoptSession(): void {
    const session = this.#options.engine.sessionOf(this.#options.self, this.#options.bootId)
    if (session !== null) this.origin.sessionOpened(session)
  }

  /** After a snapshot: what clients asked for and the snapshot contains is answered from the dedupe table (R13). */
  resolveFromTable(index: number, nowMs: number): void {
    const replies = new Map<number, Buffer>()
    for (let sequence = this.origin.floor; sequence < this.origin.nextSequence; sequence++) {
      const reply = this.#storedReply(sequence)
      if (reply === null) continue
      this.#refusePassed(this.origin.readsBefore(sequence) ?? [])
      if (reply !== 'missing') replies.set(sequence, reply)
      else this.#fetchReply(sequence, index, nowMs)
    }
    // Only now: a write that is resolved has the reads behind it served, and those may be ahead of another one.
    for (const [sequence, reply] of replies) this.origin.resolve(sequence, reply, index, this.ranMs(nowMs))
  }

  #storedReply(sequence: number): Buffer | null | 'missing' {
    try {
      return this.#options.engine.storedReply(this.origin.session, sequence)
    } catch (error) {
      if (error !== MISS) throw error
      return 'missing'
    }
  }

  /** C18: a large reply is in the store, and what the store got in files is not in memory yet. */
  #fetchReply(sequence: number, index: number, nowMs: number): void {
    const { engine, store } = this.#options
    store.fetch(engine.missedKeys, [], (error, pin) => {
      const reply = error === null ? this.#storedReply(sequence) : errorCodeReply('REPLY_NOT_KEPT')
      pin?.release()
      if (reply === 'missing') this.#fetchReply(sequence, index, nowMs)
      else if (reply !== null) this.origin.resolve(sequence, reply, index, this.ranMs(nowMs))
    })
  }

  /** Reads ahead of a write that a snapshot brought: the state they were to see was never here (R3). */
  #refusePassed(reads: readonly PendingRead[]): void {
    const reply = errorCodeReply('NOT_READY', 'its state was replaced by a newer one')
    for (const read of reads) answerRead(read, reply, 'NOT_READY')
  }

  /** Answers everything that is left, truthfully. */
  stop(): void {
    this.origin.abandon()
    this.gate.close()
    this.runner.close()
    this.waiters.close()
  }
}
