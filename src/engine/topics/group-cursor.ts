/**
 * GroupCursor: the progress of one consumer group in one partition. Offsets are dense, so a delivered batch is a range
 * and the whole state is one small row. The layout is final:
 *
 *   u64 next, u64 skipped, u64 updatedMs, list of claims: u64 from, u64 to, u64 expiresMs, u64 consumer
 *
 * Invariants:
 * - Claims are ordered and disjoint, and lie below `next`. Every other offset below `next` is acknowledged or skipped.
 * - Whoever has received an offset has also received all lower offsets of its claim, unless the claim is anonymous. A
 *   late acknowledgment therefore leaves the other messages of a consumer with an id alone.
 */
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'

/** The offsets from `from` up to, but not including, `to`. */
export interface OffsetRange {
  readonly from: number
  readonly to: number
}

/** A batch that was delivered and not yet acknowledged. */
interface BatchClaim extends OffsetRange {
  /** In log time (R12); 0 if it was released. */
  readonly expiresMs: number
  /** The id of its consumer, which has no other claim; 0 if that is anonymous. */
  readonly consumer: number
}

/** What a consumer asks for. */
export interface ClaimRequest {
  readonly consumer: number
  readonly count: number
  readonly timeoutMs: number
}

export class GroupCursor {
  /** The first offset that was never delivered. */
  next: number
  /** How many messages were removed from the topic before the group had acknowledged them. */
  skipped = 0
  updatedMs = 0
  #claims: BatchClaim[] = []

  constructor(next: number) {
    this.next = next
  }

  static decode(row: Buffer): GroupCursor {
    const reader = new ByteReader(row)
    const cursor = new GroupCursor(reader.u64())
    cursor.skipped = reader.u64()
    cursor.updatedMs = reader.u64()
    cursor.#claims = reader.list(() => ({
      from: reader.u64(),
      to: reader.u64(),
      expiresMs: reader.u64(),
      consumer: reader.u64(),
    }))
    return cursor
  }

  encode(): Buffer {
    const writer = new ByteWriter()
    for (const value of [this.next, this.skipped, this.updatedMs]) writer.u64(value)
    writer.list(this.#claims, ({ from, to, expiresMs, consumer }) => {
      for (const value of [from, to, expiresMs, consumer]) writer.u64(value)
    })
    return writer.finish()
  }

  /** The highest offset up to which nothing is outstanding; -1 if there is none. */
  get committed(): number {
    return (this.#claims[0]?.from ?? this.next) - 1
  }

  /** The number of messages that were delivered and not yet acknowledged. */
  get pending(): number {
    return this.#claims.reduce((sum, { from, to }) => sum + to - from, 0)
  }

  /** When the first claim expires; Infinity if there is none. */
  get firstExpiryMs(): number {
    return Math.min(...this.#claims.map(({ expiresMs }) => expiresMs))
  }

  /**
   * Gives up the offsets below `first`, which the partition no longer has, and returns how many were outstanding. A
   * claim that has not expired stays, because its consumer has the messages, unless `consumer` asks for it again.
   */
  skipTo(first: number, nowMs: number, consumer = 0): number {
    const { pending } = this
    const own = this.#indexOf(consumer)
    this.#claims = this.#claims.flatMap((claim, at) => {
      if ((claim.expiresMs > nowMs && at !== own) || claim.from >= first) return claim
      return claim.to > first ? { ...claim, from: first } : []
    })
    const skipped = pending - this.pending + Math.max(0, first - this.next)
    this.next = Math.max(this.next, first)
    this.skipped += skipped
    return skipped
  }

  holds(consumer: number): boolean {
    return this.#indexOf(consumer) >= 0
  }

  /** Whether any consumer could claim messages in a partition that ends at `end`. */
  hasAvailable(end: number, nowMs: number): boolean {
    return this.next < end || this.firstExpiryMs <= nowMs
  }

  /**
   * Claims a batch: the rest of the one that the consumer holds, else the oldest expired one, else new messages.
   * The range is empty if there is none. Returns null if the group has too many claims.
   */
  claim({ consumer, count, timeoutMs }: ClaimRequest, end: number, nowMs: number): OffsetRange | null {
    const claims = this.#claims
    const lease = { expiresMs: nowMs + timeoutMs, consumer }
    const own = this.#indexOf(consumer)
    const at = own >= 0 ? own : claims.findIndex(({ expiresMs }) => expiresMs <= nowMs)
    const former = claims[at]
    if (former !== undefined) {
      const to = Math.min(former.to, former.from + count)
      if (to < former.to && !this.#releaseFrom(at, to)) return null
      claims[at] = { from: former.from, to, ...lease }
      return { from: former.from, to }
    }
    const from = this.next
    if (from >= end) return { from, to: from }
    let start = from
    if (claims.length >= limits.topicClaims) {
      // An anonymous consumer may poll any number of batches before it acknowledges the last, so they share a claim.
      const last = claims.at(-1) as BatchClaim
      if (consumer !== 0 || last.consumer !== 0 || last.to !== from) return null
      start = last.from
      claims.pop()
    }
    this.next = Math.min(end, from + count)
    claims.push({ from: start, to: this.next, ...lease })
    return { from, to: this.next }
  }

  /**
   * Acknowledges `offset` and the messages before it in its batch. If it was never delivered, the caller means to skip
   * the undelivered messages up to it. An anonymous caller also acknowledges the earlier anonymous batches, as in
   * KalamDB. Released ones may have reached nobody, so only a skip covers them.
   */
  acknowledge(offset: number, consumer: number): void {
    const isSkip = offset >= this.next
    this.next = Math.max(this.next, offset + 1)
    this.#claims = this.#claims.flatMap((claim) => {
      if (offset < claim.from) return claim
      if (offset < claim.to) return offset + 1 < claim.to ? { ...claim, from: offset + 1 } : []
      return consumer === 0 && claim.consumer === 0 && (claim.expiresMs > 0 || isSkip) ? [] : claim
    })
  }

  /** Makes the batch of a consumer with an id available again, from the offset `from` on. False if it has none. */
  release(consumer: number, from: number): boolean {
    const at = this.#indexOf(consumer)
    return from < (this.#claims[at]?.to ?? 0) && this.#releaseFrom(at, from)
  }

  /**
   * Makes messages available again that an anonymous consumer has claimed and not received, even if the acknowledgment
   * of a later batch has covered them meanwhile. Returns false if nothing has changed.
   */
  restore({ from, to }: OffsetRange): boolean {
    const claims = this.#claims
    const isTaken = claims.some((claim) => claim.consumer !== 0 && claim.from < to && from < claim.to)
    if (from >= to || to > this.next || isTaken || claims.length >= 2 * limits.topicClaims) return false
    this.#claims = [
      ...claims
        .filter((claim) => claim.from < from)
        .map((claim) => ({ ...claim, to: Math.min(claim.to, from) })),
      { from, to, expiresMs: 0, consumer: 0 },
      ...claims
        .filter((claim) => claim.to > to)
        .map((claim) => ({ ...claim, from: Math.max(claim.from, to) })),
    ]
    return true
  }

  reset(next: number): void {
    this.next = next
    this.#claims = []
  }

  #indexOf(consumer: number): number {
    return consumer === 0 ? -1 : this.#claims.findIndex((claim) => claim.consumer === consumer)
  }

  /** Splits may exceed the limit on new claims, so that a group at that limit can still be drained in small batches. */
  #releaseFrom(at: number, from: number): boolean {
    const claim = this.#claims[at] as BatchClaim
    const kept = from > claim.from ? [{ ...claim, to: from }] : []
    if (this.#claims.length + kept.length > 2 * limits.topicClaims) return false
    this.#claims.splice(at, 1, ...kept, {
      from: Math.max(from, claim.from),
      to: claim.to,
      expiresMs: 0,
      consumer: 0,
    })
    return true
  }
}
