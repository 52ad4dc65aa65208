/**
 * RemoteRun (M26): the sender's side of a forwarded request or step. It passes the target's rows to the caller's sinks.
 * It sends the work again only if the last attempt had no effect, or if an idempotency key prevents a second one. The
 * sinks keep their rows until the answer.
 */

import { errorOf } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { TunnelError } from '../../api/shard-tunnels.ts'
import {
  clusterError,
  failedRequest,
  type SqlRequest,
  type SqlRunResult,
  type StatementError,
} from '../../api/sql.ts'
import { backoffMs } from '../../lib/backoff.ts'
import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { readValue } from '../../sql/types/value-codec.ts'
import type { Tunnel } from '../../transport/tunnel.ts'
import { readColumn } from '../results/memo.ts'
import type { RunControl } from '../runtime/run-control.ts'
import type { SessionState } from '../session/session-state.ts'
import { type DestinationDeps, isUnavailable } from './destination.ts'
import {
  encodeForwarded,
  type ForwardedRequest,
  type OpenedSink,
  ReplyRecord,
  readAnswer,
  readJsonField,
  readSessionValues,
  SenderSignal,
  SQL_SERVICE,
} from './messages.ts'
import type { ReviewTimer } from './review-timer.ts'

const BACKOFF = { initialMs: 10, maxMs: 250 }
/** For targets that accept the work and then fail. A busy one is asked again until the deadline. */
const RETRIES_MAX = 4
/** The target answers by the deadline, unless it has stalled. */
const GRACE_MS = 5_000
const LOST = 'the connection to the node that serves the shard was lost'

export interface ForwardingDeps extends DestinationDeps {
  readonly reviews: ReviewTimer
}

export interface RemoteWork {
  readonly shard: number
  readonly node?: PeerId | undefined
  readonly request: ForwardedRequest
  readonly rows: SqlRequest['rows']
  readonly options: ExecuteOptions
  /** Is asked only after a failure, or while the target is silent. */
  readonly mayWrite: () => boolean
  /** A step has these two. */
  readonly control?: RunControl
  readonly session?: SessionState
}

/** `source` is the tunnel that has brought the answer, or else says whether a target may have begun the work. */
export type RemoteDone = (answer: SqlRunResult, source: Tunnel | 'refused' | 'lost') => void

export class RemoteRun {
  readonly #deps: ForwardingDeps
  readonly #work: RemoteWork
  readonly #done: RemoteDone
  #tunnel: Tunnel | null = null
  #sinks: (OpenedSink & { bytes: number })[] = []
  #endReviews: (() => void) | null = null
  #retries = 0
  #isSignaled = false
  #hasLostTarget = false
  /** A lost attempt may have taken effect, or still may. */
  #isInDoubt = false

  constructor(deps: ForwardingDeps, work: RemoteWork, done: RemoteDone) {
    this.#deps = deps
    this.#work = work
    this.#done = done
  }

  start(): void {
    const { host } = this.#deps
    const { shard, node, request, options, control } = this.#work
    let payload: Buffer[]
    try {
      if (control?.failure) throw control.failure
      payload = [encodeForwarded(request)]
    } catch (thrown) {
      return this.#fail(errorOf(host, thrown), 'refused')
    }
    if (control !== undefined) control.isWriting = true
    const mayAbandon = (): boolean =>
      !this.#hasLostTarget && this.#mayRetry && (this.#hasKey || !this.#work.mayWrite())
    host.tunnels.open(
      { shard, node, service: SQL_SERVICE, payload, isRepeatable: false, mayAbandon },
      options,
      (opened) => this.#attach(opened),
    )
  }

  #attach(opened: Tunnel | TunnelError): void {
    if ('kind' in opened)
      return opened.code === 'UNKNOWN_OUTCOME' ? this.#lose() : this.#fail(opened, 'refused')
    this.#tunnel = opened
    this.#endReviews = this.#deps.reviews.add(this)
    opened.onMessage((message) => this.#read(new ByteReader(message)))
    opened.onClose(() => {
      if (this.#tunnel === opened) this.#lose()
    })
    const { control } = this.#work
    if (control !== undefined) control.wake = () => this.review(this.#deps.host.clock.monotonicMs())
  }

  /** The target decides what a cancellation means, because only it knows whether a write has been sent (P20). */
  review(nowMs: number): void {
    const { options, control } = this.#work
    const tunnel = this.#tunnel
    if (nowMs >= options.deadlineMs + GRACE_MS) return tunnel?.destroy()
    if (this.#isSignaled || !(options.session.closed || control?.cancellation)) return
    this.#isSignaled = true
    tunnel?.send([Buffer.of(options.session.closed ? SenderSignal.disconnect : SenderSignal.cancel)])
  }

  #read(reader: ByteReader): void {
    const tunnel = this.#tunnel as Tunnel
    let record = reader.u8()
    try {
      while (this.#apply(record, reader)) record = reader.u8()
    } catch (thrown) {
      tunnel.destroy()
      const error = errorOf(this.#deps.host, thrown)
      return this.#fail(this.#work.mayWrite() ? { ...error, effect: 'unknown' } : error, 'lost')
    }
    if (record === ReplyRecord.answer) {
      const answer = readAnswer(reader, this.#sinks)
      const { error, effect } = answer
      if (isUnavailable(error) && effect === 'none' && this.#repeats()) return
      if (this.#isInDoubt && error !== null && effect !== 'applied') this.#fail(error, 'lost')
      else this.#end(answer, tunnel)
    } else if (record === ReplyRecord.busy && !this.#retriesLater())
      this.#fail(clusterError('OVERLOADED', 'the node that serves the shard is busy'), 'refused')
  }

  /** Returns false for a record that ends its message. */
  #apply(record: number, reader: ByteReader): boolean {
    const { session } = this.#work
    if (record === ReplyRecord.row) this.#addRow(reader)
    else if (record === ReplyRecord.open) this.#openSink(reader)
    else if (record === ReplyRecord.discard) this.#sinks[reader.u32()]?.sink.discard?.()
    else if (record === ReplyRecord.notice) session?.connection.notice(readJsonField(reader) as ErrorReport)
    else if (record === ReplyRecord.incomplete && session !== undefined) session.isIncomplete = true
    else if (record === ReplyRecord.session && session !== undefined) {
      const { settings, sequences } = readSessionValues(reader)
      for (const [name, value] of settings) session.set(name, value, false)
      session.sequenceValues.clear()
      for (const [oid, value] of sequences) session.sequenceValues.set(oid, value)
    } else return false
    return true
  }

  #openSink(reader: ByteReader): void {
    const { rows, control } = this.#work
    const columns = reader.list(() =>
      control === undefined ? readColumn(reader) : { ...readColumn(reader), origin: readJsonField(reader) },
    )
    this.#sinks.push({ columns, sink: rows(columns), bytes: 0 })
  }

  /** The limit of a result counts the bytes that its frontend keeps, which the target cannot know. */
  #addRow(reader: ByteReader): void {
    const number = reader.u32()
    const opened = this.#sinks[number] as OpenedSink & { bytes: number }
    const bytes = opened.sink.add(opened.columns.map(() => readValue(reader)))
    if (opened.bytes > limits.queryBytes) return
    opened.bytes += bytes
    if (opened.bytes <= limits.queryBytes) return
    const writer = new ByteWriter()
    writer.u8(SenderSignal.full)
    writer.u32(number)
    this.#tunnel?.send([writer.finish()])
  }

  #lose(): void {
    this.#hasLostTarget = true
    this.#isInDoubt ||= this.#work.mayWrite()
    if ((this.#isInDoubt && !this.#hasKey) || !this.#repeats())
      this.#fail(clusterError('NOT_READY', LOST), 'lost')
  }

  /** A step does not count, because its stored answer lacks its changes to the session. */
  get #hasKey(): boolean {
    const { idempotency, step } = this.#work.request
    return idempotency !== null && step === undefined
  }

  get #mayRetry(): boolean {
    return this.#work.request.transaction === undefined && this.#retries < RETRIES_MAX
  }

  #repeats(): boolean {
    return this.#mayRetry && this.#retriesLater()
  }

  #retriesLater(): boolean {
    const { clock } = this.#deps.host
    const { session, deadlineMs } = this.#work.options
    const delayMs = backoffMs(BACKOFF, this.#retries++)
    if (session.closed || clock.monotonicMs() + delayMs >= deadlineMs) return false
    this.#detach()
    for (const { sink } of this.#sinks.splice(0)) sink.discard?.()
    clock.setTimer(delayMs, () => this.start())
    return true
  }

  #detach(): void {
    const { control } = this.#work
    this.#tunnel = null
    this.#endReviews?.()
    if (control === undefined) return
    control.wake = null
    control.isWriting = false
  }

  /** R16: the failure of a later attempt proves nothing about a lost one. */
  #fail(error: StatementError, source: 'refused' | 'lost'): void {
    const at = this.#work.request.batch === undefined ? 0 : -1
    if (this.#isInDoubt) this.#end(failedRequest(clusterError('UNKNOWN_OUTCOME', LOST), at), 'lost')
    else this.#end(failedRequest(error, at), source)
  }

  #end(...outcome: Parameters<RemoteDone>): void {
    this.#detach()
    this.#done(...outcome)
  }
}
