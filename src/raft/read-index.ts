/**
 * ReadIndex: linearizable reads without a log entry (Raft thesis 6.4; R3). Every read gets a position that is never
 * reused. A round covers all reads queued before its heartbeats are sent, and has the leader's read index of that
 * time. It is confirmed when a quorum has answered a heartbeat of this term with a position at or beyond the round's.
 * Later reads are batched into the next round. If responses are slow, that round starts after one tick, so a read waits
 * only for its own round. Invariant: answered <= started <= issued.
 */
import type { PeerId } from '../protocol/members.ts'
import type { Index, ReadState } from './types.ts'

interface Round {
  readonly last: number
  readonly index: Index
}

export class ReadIndexRounds {
  readonly #limit: number
  /** The newest position issued. */
  #issued = 0
  /** The last position of the newest round begun; heartbeats carry it. */
  #started = 0
  /** Positions up to here were confirmed or lost. */
  #answered = 0
  /** In flight, oldest first. */
  readonly #rounds: Round[] = []
  /** A tick has passed since the newest round began. */
  #isSpaced = false
  /** The highest position that each peer acknowledged. It counts for every round up to there, and no later one. */
  readonly #acks = new Map<PeerId, number>()
  #lostTo = 0
  #confirmed: ReadState[] = []

  /** At most `limit` reads wait at a time. */
  constructor(limit: number) {
    this.#limit = limit
  }

  /** Queues a read and returns its position, or null if too many are waiting. */
  queue(): number | null {
    if (this.#issued - this.#answered >= this.#limit) return null
    this.#issued++
    return this.#issued
  }

  get inFlight(): boolean {
    return this.#answered < this.#started
  }

  /** Reads wait for their round to begin, or to be confirmed. */
  get isAwaited(): boolean {
    return this.#answered < this.#issued
  }

  /** A new round may begin. */
  get isDue(): boolean {
    return this.#started < this.#issued && (!this.inFlight || this.#isSpaced)
  }

  /** The position that heartbeats carry. */
  get position(): number {
    return this.#started
  }

  tick(): void {
    this.#isSpaced = true
  }

  /** Begins a round for all queued reads. The caller sends its heartbeats. */
  start(index: Index): void {
    this.#started = this.#issued
    this.#isSpaced = false
    this.#rounds.push({ last: this.#started, index })
  }

  /** Records a heartbeat response of this term. Returns false if it covers no round in flight. */
  acknowledge(peer: PeerId, position: number): boolean {
    const [oldest] = this.#rounds
    if (oldest === undefined || position < oldest.last) return false
    this.#acks.set(peer, Math.max(position, this.#acks.get(peer) ?? 0))
    return true
  }

  /** Whether `peer` has acknowledged the oldest round in flight. */
  hasAcknowledged(peer: PeerId): boolean {
    const [oldest] = this.#rounds
    return oldest !== undefined && (this.#acks.get(peer) ?? 0) >= oldest.last
  }

  /** Confirms the reads of the oldest round in flight, which a quorum has acknowledged. */
  confirm(): void {
    const round = this.#rounds.shift()
    if (round === undefined) return
    for (let position = this.#answered + 1; position <= round.last; position++) {
      this.#confirmed.push({ position, index: round.index })
    }
    this.#answered = round.last
  }

  /** Drops all waiting reads, because leadership was lost. */
  drop(): void {
    if (this.#answered < this.#issued) this.#lostTo = this.#issued
    this.#started = this.#issued
    this.#answered = this.#issued
    this.#rounds.length = 0
    this.#acks.clear()
  }

  get hasNews(): boolean {
    return this.#confirmed.length > 0 || this.#lostTo > 0
  }

  /** Confirmed reads since the last call. */
  takeConfirmed(): readonly ReadState[] {
    const taken = this.#confirmed
    this.#confirmed = []
    return taken
  }

  /** The highest position lost since the last call, 0 when none was. */
  takeLost(): number {
    const lost = this.#lostTo
    this.#lostTo = 0
    return lost
  }
}
