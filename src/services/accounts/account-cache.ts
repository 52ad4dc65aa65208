/**
 * AccountCache: the accounts that are or were recently in use on this node. Each is a single object that is updated as
 * the log is applied. Other accounts take no memory here, however many there are.
 */

import { isDeepStrictEqual } from 'node:util'
import type { LiveAccount } from '../../api/execute.ts'
import { type Account, decodeAccount } from '../../engine/accounts/account.ts'
import type { AccountEvent } from '../../engine/effects/effects.ts'
import { must } from '../../lib/assert.ts'
import type { Scheduler, Task } from '../../lib/scheduler.ts'
import { limits } from '../../protocol/limits.ts'

/** Blanks the fields that do not affect what a client may do once it has logged in. */
const NO_PRIVILEGES: Partial<Account> = {
  verifiers: [],
  revision: 0,
  updatedMs: 0,
  failures: 0,
  lockedUntilMs: 0,
  lastLoginMs: 0,
}

class CachedAccount implements LiveAccount {
  readonly name: string
  now: Account | null
  isForgotten = false
  timesDisabled = 0
  privilegesRevision: number | undefined
  readonly holders = new Set<{ readonly changed: () => void }>()
  readonly #cache: AccountCache

  constructor(now: Account, known: AccountCache) {
    this.name = now.name
    this.now = now
    this.#cache = known
  }

  hold(changed: () => void): () => void {
    const holder = { changed }
    this.holders.add(holder)
    this.#cache.reclassify(this)
    return () => {
      if (this.holders.delete(holder)) this.#cache.reclassify(this)
    }
  }
}

export class AccountCache {
  readonly #scheduler: Scheduler
  readonly #held = new Map<string, CachedAccount>()
  /** In LRU order, the most recently used last. */
  readonly #unheld = new Map<string, CachedAccount>()
  /** Accounts whose holders have yet to be notified. */
  readonly #changed = new Set<CachedAccount>()
  /** Null when no notification is in progress. */
  #notifying: Iterator<void> | null = null

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  /** Null means that the account is not cached; it may still exist. */
  get(name: string): LiveAccount | null {
    const held = this.#held.get(name)
    if (held !== undefined) return held
    const other = this.#unheld.get(name)
    if (other === undefined) return null
    this.#unheld.delete(name)
    this.#unheld.set(name, other)
    return other
  }

  /** `now` must be the state that this node has applied, and the account must not be dropped. */
  add(now: Account): LiveAccount {
    const known = this.get(now.name)
    if (known !== null) return known
    const account = new CachedAccount(now, this)
    this.reclassify(account)
    return account
  }

  /** Called while the log is applied. */
  apply({ name, row }: AccountEvent): void {
    const known = this.#held.get(name) ?? this.#unheld.get(name)
    if (known === undefined) return
    const account = decodeAccount(name, row)
    const before = must(known.now, 'state of a cached account')
    if (!account.isOn && before.isOn) known.timesDisabled++
    // A new password must not abort the transactions of the connections that outlast it.
    const isSame = isDeepStrictEqual({ ...before, ...NO_PRIVILEGES }, { ...account, ...NO_PRIVILEGES })
    known.privilegesRevision = isSame ? (known.privilegesRevision ?? before.revision) : undefined
    this.#set(known, account.droppedMs === 0 ? account : null)
  }

  /** Called when this node's state was replaced, because the changes in between are unknown. */
  forgetAll(): void {
    for (const known of [...this.#held.values(), ...this.#unheld.values()]) this.#forget(known)
  }

  /** Called when an account is added, held or released. A dropped account never returns to the cache. */
  reclassify(account: CachedAccount): void {
    const { name, now, holders } = account
    if (now === null) return
    const [from, to] = holders.size === 0 ? [this.#held, this.#unheld] : [this.#unheld, this.#held]
    from.delete(name)
    to.set(name, account)
    const [oldest] = this.#unheld.size > limits.knownAccounts ? this.#unheld.values() : []
    if (oldest !== undefined) this.#forget(oldest)
  }

  #forget(known: CachedAccount): void {
    known.isForgotten = true
    this.#set(known, null)
  }

  #set(known: CachedAccount, now: Account | null): void {
    // A login does not change the revision, and holders need not hear of it.
    const isSameRevision = now !== null && now.revision === known.now?.revision
    known.now = now
    if (now === null) {
      this.#held.delete(known.name)
      this.#unheld.delete(known.name)
    }
    if (isSameRevision || known.holders.size === 0) return
    this.#changed.add(known)
    this.#scheduler.wake(this.#notification, 'high')
  }

  readonly #notification: Task = {
    step: (slice) => {
      this.#notifying ??= this.#notifyHolders()
      while (this.#notifying.next().done !== true) if (!slice.hasTime()) return 'again'
      this.#notifying = null
      return 'waiting'
    },
  };

  *#notifyHolders(): Generator<void> {
    for (const account of this.#changed) {
      // A further change notifies them again.
      this.#changed.delete(account)
      for (const holder of [...account.holders]) {
        if (account.holders.has(holder)) holder.changed()
        yield
      }
    }
  }
}
