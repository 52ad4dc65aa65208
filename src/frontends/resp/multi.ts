/** Per-connection state of MULTI and WATCH: the queued commands and the watched keys. */
import type { WatchedKey } from '../../protocol/transaction.ts'
import type { Client } from '../connection/client.ts'
import type { Transaction } from './transaction.ts'

export class Multi {
  readonly #client: Client
  readonly watched = new Map<string, WatchedKey>()
  #transaction: Transaction | null = null

  constructor(client: Client) {
    this.#client = client
  }

  /** Null outside of MULTI. */
  get transaction(): Transaction | null {
    return this.#transaction
  }

  begin(transaction: Transaction): void {
    this.#transaction = transaction
    this.#client.review()
  }

  /** EXEC, DISCARD and RESET: nothing is queued or watched any more. */
  end(): void {
    this.#transaction = null
    this.watched.clear()
    this.#client.review()
  }
}

const states = new WeakMap<Client, Multi>()

export function multiOf(client: Client): Multi {
  const known = states.get(client)
  if (known !== undefined) return known
  const multi = new Multi(client)
  states.set(client, multi)
  return multi
}
