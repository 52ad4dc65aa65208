/** Accounts as doors hand them to queries, made without a log: they are in the store of each node that is asked. */

import type { Principal } from '../../api/execute.ts'
import {
  type Account,
  accountKey,
  encodeAccount,
  newAccount,
  type Role,
} from '../../engine/accounts/account.ts'
import type { EngineStore } from '../../engine/state/store.ts'

export class TestAccount {
  readonly name: string
  now: Account | null
  readonly principal: Principal
  readonly #stores = new Set<EngineStore>()
  readonly #holders = new Set<() => void>()

  constructor(name: string, role: Role) {
    this.name = name
    this.now = { ...newAccount(name, null), role, revision: 1 }
    this.principal = { name, account: this }
  }

  /** As ALTER USER and DROP USER do it. */
  change(changes: Partial<Account> | null): void {
    const { now } = this
    this.now = now === null || changes === null ? null : { ...now, ...changes, revision: now.revision + 1 }
    for (const store of this.#stores) this.#write(store)
    for (const changed of this.#holders) setImmediate(changed)
  }

  /** Its writes count there. */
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
