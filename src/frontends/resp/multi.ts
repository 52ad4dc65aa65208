/** Per-connection state of MULTI and WATCH: the queued commands and the watched keys. */

import type { AccountPool, PoolClaim } from '../../api/account-pool.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import type { WatchedKey } from '../../protocol/transaction.ts'
import type { RedisClient } from '../connection/client.ts'
import type { QueuedTransaction } from './transaction.ts'

const NO_ROOM = errorCodeReply('OVERLOADED', 'open transactions have reached their memory limit')

export class Multi {
  readonly #client: RedisClient
  readonly watched = new Map<string, WatchedKey>()
  #transaction: QueuedTransaction | null = null
  #memory: PoolClaim | null = null

  constructor(client: RedisClient) {
    this.#client = client
  }

  /** Null outside of MULTI. */
  get transaction(): QueuedTransaction | null {
    return this.#transaction
  }

  begin(transaction: QueuedTransaction): void {
    this.#transaction = transaction
    this.#client.review()
  }

  /** Counts `bytes` more until end(). Returns the error reply if the account has no room for them. */
  hold(pool: AccountPool, bytes: number, overhead = 0): Buffer | null {
    this.#memory ??= pool.open(this.#client.principal)
    // Without --memory there is no outer pool, and nothing else would bound the overhead.
    const fits =
      pool.outer === undefined ? this.#memory.tryAdd(bytes + overhead) : this.#memory.tryAdd(bytes, overhead)
    return fits ? null : NO_ROOM
  }

  release(): void {
    this.#memory?.release()
    this.#memory = null
  }

  /** EXEC, DISCARD and RESET: nothing is queued or watched any more. */
  end(): void {
    this.#transaction = null
    this.watched.clear()
    this.release()
    this.#client.review()
  }
}

const states = new WeakMap<RedisClient, Multi>()

export function multiOf(client: RedisClient): Multi {
  const known = states.get(client)
  if (known !== undefined) return known
  const multi = new Multi(client)
  states.set(client, multi)
  return multi
}
