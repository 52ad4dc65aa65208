/**
 * Reply queue of a text connection: sends replies in request order, each ending with LF. All replies available at the
 * end of an event-loop iteration go out in one write, unless clients treat each socket read as one reply. In that case,
 * one of the threads sharing the connection would get two replies and another none.
 */

import type { Socket } from 'node:net'
import { ROOT } from '../../../api/execute.ts'
import type { Clock, Timer } from '../../../lib/clock.ts'
import type { Flushable, ReplyContext } from '../../connection/flush-list.ts'
import type { UnsentOutput } from '../../gate/reply-budget.ts'

const LINE_END = Buffer.from('\n')
const NOTHING = Buffer.alloc(0)
/** Replies of at least this size are charged at once instead of at the end of the iteration. */
const LARGE_BYTES = 16 * 1024
/** The longest delay between two separate replies: enough for a thread to wake up and read the first. */
const APART_MS = 20
/** A client with more pending replies must be reading lines: no application shares a connection so widely. */
const THREADS_MAX = 8

/** The queue position of a pending reply. */
export interface TextReplySlot {
  bytes: Buffer | null
  next: TextReplySlot | null
}

export class TextReplies implements UnsentOutput {
  readonly #socket: Socket
  readonly #share: ReplyContext
  readonly #owner: Flushable
  #head: TextReplySlot | null = null
  #tail: TextReplySlot | null = null
  #out: Buffer[] = []
  #outBytes = 0
  #waitingBytes = 0
  /** The number of slots not yet sent. */
  length = 0
  /** Bytes charged to the node's budget. */
  held = 0
  /** Its connection keeps this current. */
  principal = ROOT
  #isGivenUp = false
  /** Null when replies need not be sent separately. */
  #clock: Clock | null
  /** Runs while the last reply may still be unread. */
  #pause: Timer | null = null
  /** The estimated number of threads on the connection: the most replies awaited at once. */
  #threads = 1

  /** `owner` is flushed when there is more to send, or to drop. With a `clock`, replies are sent separately. */
  constructor(socket: Socket, share: ReplyContext, owner: Flushable, clock: Clock | null = null) {
    this.#clock = clock
    this.#socket = socket
    this.#share = share
    this.#owner = owner
    socket.on('drain', () => this.#account())
  }

  /** Unsent bytes, here and in the socket. Infinite once the replies were dropped. */
  get bytes(): number {
    if (this.#isGivenUp) return Number.POSITIVE_INFINITY
    return this.#waitingBytes + this.#outBytes + this.#socket.writableLength
  }

  get isIdle(): boolean {
    return this.#head === null && this.#outBytes === 0
  }

  open(): TextReplySlot {
    const slot: TextReplySlot = { bytes: null, next: null }
    if (this.#tail === null) this.#head = slot
    else this.#tail.next = slot
    this.#tail = slot
    this.length++
    this.#threads = Math.max(this.#threads, this.#awaited)
    return slot
  }

  fill(slot: TextReplySlot, reply: string | Buffer): void {
    if (this.#isGivenUp) return
    slot.bytes = typeof reply === 'string' ? Buffer.from(reply) : reply
    this.#waitingBytes += slot.bytes.length + 1
    while (this.#head !== null && this.#head.bytes !== null) {
      this.#waitingBytes -= this.#head.bytes.length + 1
      if (this.#clock === null) {
        this.write(this.#head.bytes)
        this.write(LINE_END)
      } else this.write(Buffer.concat([this.#head.bytes, LINE_END]))
      this.#head = this.#head.next
      this.length--
    }
    if (this.#head === null) this.#tail = null
    if (slot.bytes.length >= LARGE_BYTES) this.#account()
  }

  /** Writes part of a streamed reply. No slot may be open. */
  write(bytes: Buffer): void {
    this.#out.push(bytes)
    this.#outBytes += bytes.length
  }

  flush(): void {
    if (this.#outBytes > 0) this.#send()
    this.#account()
  }

  review(): void {
    this.#owner.flush()
  }

  giveUp(): void {
    this.#isGivenUp = true
    for (let slot = this.#head; slot !== null; slot = slot.next) slot.bytes &&= NOTHING
    this.#drop()
    this.#share.flushes.add(this.#owner)
  }

  /** Called when the client has disconnected. */
  abandon(): void {
    this.#head = null
    this.#tail = null
    this.length = 0
    this.#drop()
  }

  #drop(): void {
    this.#pause?.cancel()
    this.#pause = null
    this.#out = []
    this.#outBytes = 0
    this.#waitingBytes = 0
    this.#share.gate.replies.count(this, 0)
  }

  #account(): void {
    if (!this.#isGivenUp) this.#share.gate.replies.update(this, this.bytes, this.#socket)
  }

  /** The number of unsent replies. It is exact only when they are sent separately, one buffer each. */
  get #awaited(): number {
    return this.length + this.#out.length
  }

  #send(): void {
    if (this.#threads > THREADS_MAX) this.#clock = null
    // When all threads wait again, one of them has taken the last reply.
    if (this.#clock !== null && this.#pause !== null && this.#awaited < this.#threads) return
    const out = this.#clock === null ? this.#out.splice(0) : this.#out.splice(0, 1)
    const bytes = out.length === 1 ? (out[0] as Buffer) : Buffer.concat(out)
    this.#share.stats.bytesOut += bytes.length
    this.#outBytes -= bytes.length
    this.#socket.write(bytes)
    this.#pause?.cancel()
    this.#pause = this.#threads > 1 ? (this.#clock?.setTimer(APART_MS, () => this.#resume()) ?? null) : null
  }

  #resume(): void {
    this.#pause = null
    this.#threads = Math.max(1, this.#awaited, this.#threads - 1)
    this.#owner.flush()
  }
}
