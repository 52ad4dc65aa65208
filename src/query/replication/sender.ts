/**
 * ReplicationSender (D7): streams a slot to one client, and stores what the client confirms. It holds one read of the
 * log at a time, and reads again only when the client has taken that, so its memory does not depend on the slot's lag.
 */

import type { SenderProgress } from '../../api/backends.ts'
import { StatementFailure } from '../../api/command-error.ts'
import type { CopyStream, StreamReceiver } from '../../api/sql-connection.ts'
import type { ReplicationSlot } from '../../engine/replication/replication-log.ts'
import type { Timer } from '../../lib/clock.ts'
import type { Task } from '../../lib/scheduler.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { StatementCall } from '../call.ts'
import { drive, wait } from '../runtime/driver.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { LogReader, READ_BYTES, type StreamEvent } from './log-reader.ts'
import type { PgOutput } from './pgoutput.ts'
import { PROTOCOL_EPOCH_MS, ProtocolWriter } from './protocol-writer.ts'
import { SessionSlots } from './slots.ts'

export interface SenderDeps {
  /** A call with the session's current privileges. Throws SqlFailure if they do not allow replication. */
  readonly authorize: () => StatementCall
  readonly control: RunControl
  /** The caller has acquired it. */
  readonly slot: ReplicationSlot
  readonly from: number
  readonly encoder: PgOutput
}

/** All times of a sender are counted in ticks, so that a stall of this node is not blamed on the client. */
const TICK_MS = 200
const STORE_MS = 1_000
const STATUS_UPDATE = { type: 0x72, bytes: 34 }
const STANDBY_FEEDBACK = 0x68

export class ReplicationSender implements StreamReceiver, Task {
  readonly progress: SenderProgress
  readonly #deps: SenderDeps
  readonly #call: StatementCall
  readonly #reader: LogReader
  readonly #stream: CopyStream
  readonly #timeoutMs: number
  /** The client has got all transactions that end by this position. No confirmation goes beyond it. */
  #sent: number
  #confirmed: number
  /** The position of the last keepalive, and whether this tick has had one. */
  #reported = 0
  #hasReported = false
  #isReplyDue = false
  #hasPinged = false
  #silentMs = 0
  #sinceStoreMs = STORE_MS
  #isStoring = false
  /** Set once the stream must end. It has no `thrown` if the client has asked for that. */
  #end: { readonly thrown?: unknown } | null = null
  #timer: Timer | null = null
  #resume: () => void = () => {}

  /** `open` tells the client that the stream has begun. */
  constructor(deps: SenderDeps, open: (receiver: StreamReceiver) => CopyStream) {
    const { slot, from, encoder } = deps
    this.#deps = deps
    this.#call = deps.authorize()
    this.#reader = new LogReader(this.#call.host.group, slot, from, encoder.filter)
    this.#timeoutMs = this.#call.session.senderTimeoutMs
    this.#sent = slot.confirmed
    this.#confirmed = slot.confirmed
    this.progress = {
      state: 'catchup',
      sent: slot.confirmed,
      written: 0,
      flushed: 0,
      applied: 0,
      replyMs: null,
    }
    this.#stream = open(this)
  }

  /** Returns when the client has ended the stream, and throws any other reason for its end. */
  *run(): Pauses {
    const { group, scheduler } = this.#call.host
    const { control } = this.#deps
    const stopListening = group.listen({
      effects: ({ replicationChanged }) => replicationChanged && this.#wake(),
      reset: this.#wake,
    })
    control.wake = this.#wake
    this.#startTick()
    yield* wait((done) => {
      const fail = (thrown: unknown): void => {
        this.#end ??= { thrown }
        done()
      }
      drive(scheduler, this.#send(), done, fail, 'high')
    })
    stopListening()
    control.wake = null
    this.#timer?.cancel()
    while (this.#isStoring) yield* this.#sleep()
    if (!control.isDropped) this.#store()
    while (this.#isStoring) yield* this.#sleep()
    if (this.#end !== null && 'thrown' in this.#end) throw this.#end.thrown
  }

  data(message: Buffer): void {
    if (message[0] === STANDBY_FEEDBACK) return
    if (message[0] !== STATUS_UPDATE.type || message.length < STATUS_UPDATE.bytes)
      throw new SqlFailure('PROTOCOL_VIOLATION', ['invalid message from the client of a replication stream'])
    const { progress } = this
    const position = (at: number): number => Math.min(Number(message.readBigUInt64BE(at)), progress.sent)
    progress.written = position(1)
    progress.flushed = position(9)
    progress.applied = position(17)
    // As in PostgreSQL, this is the client's clock. Some clients count from another year, or in another unit.
    const replyMs = Number(message.readBigInt64BE(25)) / 1000 + PROTOCOL_EPOCH_MS
    progress.replyMs =
      replyMs > PROTOCOL_EPOCH_MS && Number.isSafeInteger(Math.round(replyMs * 1000)) ? replyMs : null
    this.#confirmed = Math.max(this.#confirmed, Math.min(progress.flushed, this.#sent))
    this.#silentMs = 0
    this.#hasPinged = false
    this.#isReplyDue ||= message[33] !== 0
    this.#wake()
  }

  end(failure: SqlFailure | null): void {
    this.#stop(failure === null ? {} : { thrown: failure })
  }

  step(): 'done' {
    this.#resume()
    return 'done'
  }

  *#send(): Pauses {
    const { scheduler } = this.#call.host
    while (this.#end === null) {
      const events = yield* this.#reader.read()
      scheduler.currentSlice.weigh?.(READ_BYTES)
      // This node has applied a revocation before any change that follows it.
      this.#check()
      for (const event of events) {
        if (this.#stream.isFull || !scheduler.currentSlice.shouldContinue()) yield* this.#pause()
        if (this.#end !== null) return
        this.#write(event)
      }
      this.#advance(this.#reader.sentUpTo)
      this.#maintain()
      if (this.#reader.hasMore) yield* this.#pause()
      else if (this.#end === null) {
        this.progress.state = 'streaming'
        yield* this.#sleep()
      }
    }
  }

  /** Waits for the next time slice, and until the client has room. */
  *#pause(): Pauses {
    this.#stream.flush()
    yield 'again'
    for (this.#check(); this.#stream.isFull && this.#end === null; this.#check()) {
      this.#maintain()
      yield* this.#sleep()
    }
    this.#maintain()
  }

  /** Throws SqlFailure. */
  #check(): void {
    const { control, authorize, encoder } = this.#deps
    if (control.failure !== null) throw control.failure
    authorize()
    encoder.checkPublications()
  }

  #write(event: StreamEvent): void {
    const { scheduler, clock } = this.#call.host
    const messages = this.#deps.encoder.encode(event)
    for (const [at, message] of messages.entries()) {
      const lsn = at === messages.length - 1 ? event.lsn : 0
      const header = new ProtocolWriter('w').int64(lsn).int64(lsn).time(clock.wallMs())
      this.#stream.write(header.finish(), message)
      scheduler.currentSlice.weigh?.(message.length)
    }
    this.progress.sent = Math.max(this.progress.sent, event.lsn)
    if (event.lsn === event.transaction.end) this.#advance(event.lsn)
  }

  #advance(position: number): void {
    this.#sent = Math.max(this.#sent, position)
    this.progress.sent = Math.max(this.progress.sent, position)
  }

  /** Stores the confirmation and sends a keepalive if they are due, and flushes the output. */
  #maintain(): void {
    if (this.#end !== null) return
    if (this.#sinceStoreMs >= STORE_MS) this.#store()
    const isPingDue = this.#timeoutMs > 0 && this.#silentMs >= this.#timeoutMs / 2 && !this.#hasPinged
    const isNews = this.#sent > this.#reported && !this.#hasReported
    // Replies must not pile up for a client that does not read. A ping is sent once, and waits behind the data.
    if (isPingDue || ((isNews || this.#isReplyDue) && !this.#stream.isFull)) {
      const nowMs = this.#call.host.clock.wallMs()
      this.#stream.write(
        new ProtocolWriter('k').int64(this.#sent).time(nowMs).int8(Number(isPingDue)).finish(),
      )
      this.#reported = this.#sent
      this.#hasReported = true
      this.#isReplyDue = false
      this.#hasPinged ||= isPingDue
    }
    this.#stream.flush()
  }

  /** The stream goes on meanwhile, so that it does not wait for a leader. */
  #store(): void {
    const { host } = this.#call
    const { name } = this.#deps.slot
    const stored = host.group.state.replication.slot(name)?.confirmed
    if (this.#isStoring || stored === undefined || this.#confirmed <= stored) return
    this.#isStoring = true
    this.#sinceStoreMs = 0
    const end = (): void => {
      this.#isStoring = false
      this.#wake()
    }
    const fail = (thrown: unknown): void => {
      // A refusal of the cluster is passing, and the next attempt stores the same position or a later one.
      if (!(thrown instanceof StatementFailure && thrown.error.kind === 'cluster')) this.#stop({ thrown })
      end()
    }
    drive(host.scheduler, this.#confirm(), end, fail)
  }

  *#confirm(): Pauses {
    const call = this.#deps.authorize()
    yield* new SessionSlots(call.host, call).confirm(this.#deps.slot.name, this.#confirmed)
  }

  #startTick(): void {
    this.#timer = this.#call.host.clock.setTimer(TICK_MS, () => {
      this.#startTick()
      this.#silentMs += TICK_MS
      this.#sinceStoreMs += TICK_MS
      this.#hasReported = false
      if (this.#timeoutMs > 0 && this.#silentMs > this.#timeoutMs)
        this.#call.session.connection.terminate('due to replication timeout')
      this.#wake()
    })
  }

  #stop(end: { readonly thrown?: unknown }): void {
    this.#end ??= end
    this.#wake()
  }

  #sleep(): Pauses {
    return wait((done) => {
      this.#resume = done
    })
  }

  /** It is called while entries are applied, so the work follows in a time slice. */
  readonly #wake = (): void => this.#call.host.scheduler.wake(this, 'high')
}
