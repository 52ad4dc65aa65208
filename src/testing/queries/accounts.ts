/** Test accounts, as frontends pass them to queries. They bypass the log and are written to each node's store. */

import type { Principal } from '../../api/execute.ts'
import {
  type Account,
  type AccountRole,
  accountKey,
  encodeAccount,
  newAccount,
} from '../../engine/accounts/account.ts'
import type { EngineStore } from '../../engine/state/store.ts'

export class TestAccount {
  readonly name: string
  now: Account | null
  readonly principal: Principal
  readonly #stores = new Set<EngineStore>()
  readonly #holders = new Set<() => void>()

  constructor(name: string, role: AccountRole) {
    this.name = name
    this.now = { ...newAccount(name, null), role, revision: 1 }
    this.principal = { name, account: this }
  }

  /** Changes the account as ALTER USER does, or drops it if `changes` is null. */
  change(changes: Partial<Account> | null): void {
    const { now } = this
    this.now = now === null || changes === null ? null : { ...now, ...changes, revision: now.revision + 1 }
    for (const store of this.#stores) this.#write(store)
    for (const changed of this.#holders) setImmediate(changed)
  }

  /** Keeps the account in `store`, so that its writes are authorized there. */
  keepIn(store: EngineStore): void {
    if (this.#stores.has(store)) return
    this.#stores.add(store)
    this.#write(store)
  }

  hold(changed: () => void): () => void {
    this.#holders.add(changed)
    return () => this.#holders.delete(changed)
  }

  #write(store: EngineStore): void {
    store.put(accountKey(this.name), this.now === null ? null : encodeAccount(this.now))
  }
}
