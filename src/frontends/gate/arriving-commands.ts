/**
 * Budget for Redis commands that are still arriving (R20). The size of a command is known only at its end, so pausing
 * every sender could deadlock, and refusing them would fail a bulk load. An account that has used up its share
 * therefore sends one large command at a time, and its other large commands wait unread.
 */

import { AccountPool, accountNameOf, type PoolClaim } from '../../api/account-pool.ts'
import type { Principal } from '../../api/execute.ts'

/** Less than this is not counted, because the connection limit bounds the total. */
export const FREE_ARRIVING_BYTES = 64 * 1024
/** Counted in checks, not milliseconds, because a stalled node reads nothing itself. */
export const SILENT_CHECKS = 100

export interface CommandSender {
  readonly principal: Principal
  /** Called when it no longer has to wait. */
  resume(): void
  destroy(): void
}

interface Arrival {
  readonly sender: CommandSender
  readonly account: string
  readonly claim: PoolClaim
  bytes: number
  silentChecks: number
}

export class ArrivingCommands {
  readonly #pool: AccountPool
  readonly #arrivals = new Map<CommandSender, Arrival>()
  /** By account, the commands that have found no room. Only the first is read. */
  readonly #queues = new Map<string, Set<Arrival>>()

  constructor(bytesMax: number) {
    this.#pool = new AccountPool({ node: bytesMax })
  }

  get bytes(): number {
    return this.#pool.used
  }

  /** Counts what has arrived of the sender's command. Returns whether it may be read further. */
  hold(sender: CommandSender, bytes: number): boolean {
    const arrival = this.#arrivals.get(sender) ?? this.#open(sender)
    const { account, claim } = arrival
    if (bytes !== arrival.bytes) arrival.silentChecks = 0
    arrival.bytes = bytes
    if (claim.tryAdd(bytes - claim.amount)) return true
    const queue = this.#queues.get(account) ?? new Set()
    this.#queues.set(account, queue.add(arrival))
    const [first] = queue
    return first === arrival
  }

  /** The sender's command is complete, or its connection is closed. */
  release(sender: CommandSender): void {
    const arrival = this.#arrivals.get(sender)
    if (arrival === undefined) return
    this.#arrivals.delete(sender)
    arrival.claim.release()
    const queue = this.#queues.get(arrival.account)
    if (queue?.delete(arrival) !== true) return
    const [next] = queue
    if (next === undefined) this.#queues.delete(arrival.account)
    else next.sender.resume()
  }

  /** Resumes the commands that have room again, and disconnects the clients that send nothing while others wait. */
  check(): void {
    for (const queue of this.#queues.values()) {
      const [first, ...waiting] = queue
      for (const arrival of waiting) {
        if (!arrival.claim.tryAdd(arrival.bytes - arrival.claim.amount)) break
        queue.delete(arrival)
        arrival.sender.resume()
      }
      if (first !== undefined && queue.size > 1 && ++first.silentChecks >= SILENT_CHECKS)
        first.sender.destroy()
    }
  }

  #open(sender: CommandSender): Arrival {
    const { principal } = sender
    const claim = this.#pool.open(principal)
    const arrival = { sender, account: accountNameOf(principal), claim, bytes: 0, silentChecks: 0 }
    this.#arrivals.set(sender, arrival)
    return arrival
  }
}
