/**
 * In-flight limit: counts the commands that all clients of the node have in execution. Above the limit, clients are not
 * read, so they get backpressure before the cluster has to reject them (R20). Its share of the byte budget is fully
 * reserved and tracks no holders, because commands come and go too fast.
 *
 * A SQL statement may run for as long as it likes. Statements therefore pause only the account that has used up its
 * share, and take at most half of the limit from other commands.
 */

import { AccountPool, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import type { Flushable, FlushList } from '../connection/flush-list.ts'
import type { ShareUsage } from './byte-budget.ts'

/** Half of what the cluster accepts: the other half is for commands that were read already. */
const BYTES_MAX = limits.originBytes / 2
const COMMANDS_MAX = limits.pendingReads / 2

/** A reusable record of one command. Its owner calls remove() with these bytes when the reply arrives. */
export interface InFlightTicket {
  inFlight: InFlight | null
  bytes: number
}

export class InFlight implements ShareUsage {
  readonly bytesMax: number
  readonly reservedBytes: number
  /** Commands and statements of all protocols so far. Health checks and metrics do not pass through here. */
  admitted = 0
  readonly #flushes: FlushList
  readonly #waiting = new Set<Flushable>()
  readonly #statements: AccountPool
  #bytes = 0
  #commands = 0

  /** `scale` is the scale of the byte budget. */
  constructor(flushes: FlushList, scale: number) {
    this.#flushes = flushes
    this.bytesMax = BYTES_MAX * scale
    this.reservedBytes = this.bytesMax
    this.#statements = new AccountPool({ node: this.bytesMax })
  }

  get bytes(): number {
    return this.#bytes + this.#statements.used
  }

  get commands(): number {
    return this.#commands
  }

  get isFull(): boolean {
    const bytes = this.#bytes + Math.min(this.#statements.used, this.bytesMax / 2)
    return bytes >= this.bytesMax || this.#commands >= COMMANDS_MAX
  }

  /** Whether the account's SQL statements must wait. */
  isFullFor(principal: Principal): boolean {
    return this.isFull || (this.#statements.used > 0 && this.#statements.roomFor(principal) <= 0)
  }

  readonly statementRoomFor = (principal: Principal): number => this.#statements.roomFor(principal)

  /** The statement that fills a share may exceed it, which must not take room from other accounts. */
  addStatement(principal: Principal, bytes: number): PoolClaim {
    const claim = this.#statements.open(principal)
    if (bytes > 0) claim.add(Math.max(0, Math.min(bytes, this.#statements.roomFor(principal))))
    this.add(0)
    return claim
  }

  removeStatement(claim: PoolClaim): void {
    claim.release()
    this.remove(0)
  }

  enter(ticket: InFlightTicket, bytes: number): void {
    ticket.inFlight = this
    ticket.bytes = bytes
    this.add(bytes)
  }

  add(bytes: number): void {
    this.#bytes += bytes
    this.#commands++
    this.admitted++
  }

  remove(bytes: number): void {
    this.#bytes -= bytes
    this.#commands--
    if (this.#waiting.size > 0 && !this.isFull) this.#wake()
  }

  /** Flushes the queue once, when there is room again. */
  awaitRoom(queue: Flushable): void {
    this.#waiting.add(queue)
  }

  forget(queue: Flushable): void {
    this.#waiting.delete(queue)
  }

  #wake(): void {
    for (const queue of this.#waiting) this.#flushes.add(queue)
    this.#waiting.clear()
  }
}
