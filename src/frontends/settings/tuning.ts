/**
 * The frontend settings that CONFIG SET can change at run time. A change lasts until the process exits, unless CONFIG
 * REWRITE saves it.
 */
import type { ClientLimit } from '../connection/client-limit.ts'
import type { Clients } from '../connection/clients.ts'
import { OutputLimits } from '../connection/output-limits.ts'
import type { ReplyBudget } from '../gate/reply-budget.ts'

/** How often connections are checked. */
const CHECK_MS = 1_000

export class Tuning {
  readonly #clients: ClientLimit
  /** Redis' `timeout`: a RESP or text connection without a command for this many seconds is closed; 0 = never. */
  idleSeconds = 0
  readonly output = new OutputLimits()
  #checkedAtMs = 0

  constructor(clients: ClientLimit) {
    this.#clients = clients
  }

  /** The effective limit on the client connections of all ports (R20). */
  get maxClients(): number {
    return this.#clients.clients
  }

  set maxClients(count: number) {
    this.#clients.configure(count)
  }

  /** Call this periodically. It disconnects clients that read too slowly or have been idle too long. */
  enforce(clients: Clients, replies: ReplyBudget, nowMs: number): void {
    if (nowMs - this.#checkedAtMs < CHECK_MS) return
    this.#checkedAtMs = nowMs
    replies.review()
    if (this.idleSeconds > 0) this.#cutIdle(clients, nowMs)
  }

  /** A client that waits for a reply or for pushes is not idle. */
  #cutIdle(clients: Clients, nowMs: number): void {
    for (const client of [...clients.all.values()]) {
      const isIdle = nowMs - client.lastActiveMs >= this.idleSeconds * 1000
      const isListening = clients.resp.get(client.id)?.isListening === true
      if (isIdle && client.pendingCommands === 0 && !isListening) client.destroy()
    }
  }
}
