/**
 * Provisional Parse messages (P28): those that were described from this node's schema, which may lag, and that nothing
 * has confirmed yet. Their replies are held and the input from the first one on is retained, so that the connection can
 * go back to it and handle it again after a read barrier.
 */

import type { PreparedStatement, SqlConnection } from '../../api/sql-connection.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import { ClientMessage, type MessageReader } from './message-reader.ts'
import { MessageWriter } from './message-writer.ts'
import type { Portal } from './results.ts'

/** More input and replies than this are confirmed by a barrier, which costs little compared with handling them. */
const HELD_BYTES = 1024 * 1024
/** The SQLSTATEs of cancellations, timeouts, lost connections and a lack of resources. */
const INTERRUPTION = /^(08|53|57|58)/

/** Whether a statement can get this error before it has heard from the cluster. */
export function isInterruption({ code }: ErrorReport): boolean {
  return INTERRUPTION.test(code)
}

export interface ProvisionalParse {
  readonly statement: PreparedStatement
  /** The position of its message in the input. */
  readonly position: number
  /** The portal whose Execute is to confirm it; null until that message has been read. */
  portal: Portal | null
  /** Where its replies begin among those of the deferred batch; null unless its Execute is deferred. */
  batchReplyAt: number | null
}

/** Undoes the message at `position`. */
interface UndoRecord {
  readonly position: number
  readonly undo: () => void
}

export class ProvisionalParses {
  /** The replies since the held Parse. */
  readonly replies = new MessageWriter()
  /** The newest Parse, unless its Execute has been deferred. */
  held: ProvisionalParse | null = null
  /** Those whose Execute is in the deferred batch, oldest first. */
  #deferred: ProvisionalParse[] = []
  #undoRecords: UndoRecord[] = []
  /** The names of the portals that were opened since the newest Parse. */
  readonly #newPortals = new Set<string>()
  /** A read barrier has begun after the input up to here had arrived, and has succeeded. */
  #confirmedTo = 0
  readonly #input: MessageReader
  readonly #sql: SqlConnection

  constructor(input: MessageReader, sql: SqlConnection) {
    this.#input = input
    this.#sql = sql
  }

  /** The oldest one whose statement has not completed. */
  get first(): ProvisionalParse | null {
    return this.#deferred.find(({ portal }) => portal?.state !== 'done') ?? this.held
  }

  get isEmpty(): boolean {
    return this.held === null && this.#deferred.length === 0
  }

  get bytes(): number {
    return this.#input.retainedBytes + this.replies.length
  }

  /** Whether a barrier must come before the current message, because it does not lead to the Execute of a Parse. */
  get needsBarrier(): boolean {
    if (this.isEmpty) return false
    const { type } = this.#input
    // Closing a portal cannot be undone.
    if (type === ClientMessage.close || this.bytes > HELD_BYTES) return true
    if (this.held === null) return false
    const continues =
      type === ClientMessage.bind || type === ClientMessage.describe || type === ClientMessage.execute
    return !continues || this.held.statement.confirmedBy === 'barrier'
  }

  /** Whether the schema has changed here since one of them was described. */
  get isOutdated(): boolean {
    return [...this.#deferred, this.held].some((parse) => parse && !this.#sql.isCurrent(parse.statement))
  }

  /** Whether a barrier must come before this portal is used, because a rewind might not bind it again. */
  isOlderPortal(name: string): boolean {
    return !this.isEmpty && !this.#newPortals.has(name)
  }

  /** Handles the current message, which is a Parse. */
  prepare(
    name: string,
    text: string,
    oids: readonly number[],
    done: (error: ErrorReport | null) => void,
  ): void {
    const sql = this.#sql
    const { position, size } = this.#input
    if (position + size < this.#confirmedTo) return sql.prepare(name, text, oids, done)
    if (this.isEmpty) this.#input.retainFrom(position)
    const before = sql.statement(name)
    this.#undoRecords.push({ position, undo: () => sql.restore(name, before) })
    sql.prepare(name, text, oids, (error) => {
      const statement = error === null ? sql.statement(name) : null
      if (statement === null || statement.confirmedBy === 'nothing') this.#tidy()
      else {
        this.held = { statement, position, portal: null, batchReplyAt: null }
        this.#newPortals.clear()
      }
      done(error)
    })
  }

  /** The current message has opened this portal. */
  bound(name: string): void {
    if (this.isEmpty) return
    this.#newPortals.add(name)
    this.#undoRecords.push({ position: this.#input.position, undo: () => this.#sql.portals.close(name) })
  }

  /** The current message executes this portal of the held Parse. */
  executes(portal: Portal): void {
    if (this.held === null) return
    this.held.portal = portal
    portal.binding.isProvisional = true
  }

  /** The Execute of the held Parse joins the batch that has these replies. */
  defer(batchReplies: MessageWriter): void {
    const { held } = this
    if (held === null) return
    held.batchReplyAt = batchReplies.length
    this.#deferred.push(held)
    this.replies.moveTo(batchReplies)
    this.held = null
  }

  /** The held Parse is confirmed, so its replies go to `out`. */
  release(out: MessageWriter): void {
    if (this.held?.portal) this.held.portal.binding.isProvisional = false
    this.replies.moveTo(out)
    this.held = null
    this.#tidy()
  }

  /** The batch has ended, or a barrier has confirmed its descriptions. */
  forgetDeferred(): void {
    if (this.#deferred.length === 0) return
    for (const { portal } of this.#deferred) if (portal !== null) portal.binding.isProvisional = false
    this.#deferred = []
    this.#tidy()
  }

  /** Takes a read barrier for all the input so far. */
  confirm(done: (error: ErrorReport | null) => void): void {
    const { received } = this.#input
    this.#sql.confirmSchema((error) => {
      if (error === null) this.#confirmedTo = received
      done(error)
    })
  }

  /** Undoes `parse` and all later messages, and lets the input continue with it. */
  rewind({ position }: ProvisionalParse): void {
    for (const record of this.#undoRecords.reverse()) if (record.position >= position) record.undo()
    this.#input.rewind(position)
    this.replies.length = 0
    this.held = null
    this.#deferred = []
    this.#tidy()
  }

  #tidy(): void {
    if (!this.isEmpty) return
    this.#input.retainFrom(null)
    if (this.#undoRecords.length > 0) this.#undoRecords = []
  }
}
