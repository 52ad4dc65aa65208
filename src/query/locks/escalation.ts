/**
 * Lock escalation (O16): a holder that would have too many row locks takes the exclusive locks of their tables instead,
 * or in a USER table that of the owner's rows (L3). It keeps the row locks that it has, because a rollback to a
 * savepoint may release the table lock but not those.
 */

import type { Actor } from '../../api/actor.ts'
import type { Group } from '../../api/group.ts'
import type { StatementError } from '../../api/sql.ts'
import { HOLDER_HEADROOM } from '../../engine/locks/lock-limits.ts'
import { keyspaceLock, LOCK_KINDS, type LockRequest, tableLock } from '../../engine/locks/lock-request.ts'
import { CLAIM_BYTES } from '../../engine/locks/lock-store.ts'
import type { HolderRecord } from '../../engine/locks/lock-view.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { ownerAt, tableAt } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { hasServiceLimits } from '../privileges/holders.ts'
import { mayWrite } from '../privileges/object-access.ts'
import type { RunControl } from '../runtime/run-control.ts'
import { isDeadlock, sqlError } from './lock-failures.ts'

/** The share of its limits at which a holder escalates. The margin is for the locks that are not on its own rows. */
const THRESHOLD = 1.05
/** A table with a lower share of the holder's limits, such as a parent, is locked only when the headroom runs out. */
const MINOR_SHARE = 0.05

interface EscalatingHolder {
  readonly group: Group
  holds(request: LockRequest): boolean
  isBlocked(request: LockRequest): boolean
}

/** Takes locks, and returns null or the reason why it has not got all of them. */
export type Locking = Pauses<StatementError | null>

export class LockEscalation {
  /** The table locks or the overdraft that the last request lost to a deadlock. Locking this list retries it. */
  contested: readonly LockRequest[] = []
  readonly #holder: EscalatingHolder
  #hasEscalated = false
  #wanted: readonly LockRequest[] = []

  constructor(holder: EscalatingHolder) {
    this.#holder = holder
  }

  /** Whether it is a row lock that an escalation has made unnecessary. */
  covers(request: LockRequest): boolean {
    const table = this.#hasEscalated ? this.#tableOf(request) : null
    return table !== null && this.#holder.holds(keyspaceLock(table, ownerAt(request.name.slice(1))))
  }

  /**
   * L2: the requests that replace all row locks in the table, if any can. lock() takes them as an escalation.
   * `isRequired` means that an authorized write would be incorrect without the lock of a shared table.
   */
  requestsFor(actor: Actor, planned: TableDefinition, isRequired: boolean): readonly LockRequest[] {
    const { group } = this.#holder
    const table = group.state.tables.definitions.tableById(planned.id)
    if (table === null || !((isRequired && table.kind === 'shared') || mayEscalate(actor, group, table)))
      return []
    const first = table.kind === 'shared' ? [] : [tableLock(table, 'shared')]
    this.#wanted = [...first, keyspaceLock(table, actor.owner)].filter(
      (request) => !this.#holder.holds(request),
    )
    return this.#wanted
  }

  /** The holder has no locks left. */
  reset(): void {
    this.#hasEscalated = false
  }

  /** Passes the requests to `take`, or first the table locks that replace some of them and then the rest. */
  *lock(
    { actor, control }: { readonly actor: Actor; readonly control: RunControl },
    record: HolderRecord | null,
    requests: readonly LockRequest[],
    mayWait: boolean,
    take: (requests: readonly LockRequest[]) => Locking,
  ): Locking {
    const isRetry = requests === this.contested
    if (this.contested.length > 0) this.contested = []
    const tables = isRetry || requests === this.#wanted ? requests : this.#choose(actor, record, requests)
    if (tables.length === 0) return yield* take(requests)
    if (mayWait && this.#invitesDeadlock(record, tables) && control.statement.mayYieldLocks?.()) {
      this.contested = tables
      return sqlError(new SqlFailure('DEADLOCK', ['The statement needs a table that others are writing.']))
    }
    this.#hasEscalated = true
    const error = yield* take(tables)
    if (isDeadlock(error)) this.contested = tables
    return error ?? (yield* take(requests.filter((request) => !this.#holder.holds(request))))
  }

  /** A writer that the holder waits for would lose a deadlock as soon as it needed one of the holder's rows. */
  #invitesDeadlock(record: HolderRecord | null, tables: readonly LockRequest[]): boolean {
    const hasRows = record?.grants.some((lock) => tableIdOf(lock) !== null) === true
    return hasRows && tables.some((lock) => this.#holder.isBlocked(lock))
  }

  /**
   * Picks tables until the rest fits: those with the most locks first, but those that are only referenced last, because
   * their locks block the writers of other tables too. All holders lock them in the same order.
   */
  #choose(
    actor: Actor,
    record: HolderRecord | null,
    requests: readonly LockRequest[],
  ): readonly LockRequest[] {
    const { grants = [], bytes = 0 } = record ?? {}
    const shareWith = (more: readonly LockRequest[]): number => shareOf(more, grants.length, bytes)
    if (shareWith(requests) <= THRESHOLD || !hasServiceLimits(actor)) return []
    const all = [...grants, ...requests]
    const candidates = [...new Set(requests.map((request) => this.#tableOf(request)))]
      .filter(
        (table): table is TableDefinition => table !== null && mayEscalate(actor, this.#holder.group, table),
      )
      .map((table) => {
        const locks = all.filter((lock) => tableIdOf(lock) === table.id)
        const isWritten = shareOf(locks.filter(({ mode }) => mode !== 'key share')) >= MINOR_SHARE
        return { table, share: shareOf(locks), isWritten }
      })
      .sort((a, b) => Number(b.isWritten) - Number(a.isWritten) || b.share - a.share)
    const chosen: LockRequest[] = []
    let rest = requests
    for (const { table, share } of candidates) {
      if (shareWith(rest) <= (share < MINOR_SHARE ? HOLDER_HEADROOM - MINOR_SHARE : THRESHOLD)) break
      chosen.push(keyspaceLock(table, actor.owner))
      rest = rest.filter((lock) => tableIdOf(lock) !== table.id)
    }
    return chosen.sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  #tableOf(request: LockRequest): TableDefinition | null {
    const id = tableIdOf(request)
    return id === null ? null : this.#holder.group.state.tables.definitions.tableById(id)
  }
}

/** The lock of a per-user table would block all of its owners (P13), and any stops a backfill that has no job (P21). */
function mayEscalate(actor: Actor, { state }: Group, table: TableDefinition): boolean {
  const stopsBackfill = isBeingChanged(table) && table.pending === undefined
  const hasLock = table.kind === 'shared' || (table.kind === 'user' && state.locks.hasOwnerLocks)
  return hasLock && !stopsBackfill && mayWrite(actor, state.tables.definitions, table)
}

/** The share of a holder's limits that these locks take, together with `count` others of `bytes` bytes. */
function shareOf(locks: readonly LockRequest[], count = 0, bytes = 0): number {
  const total = locks.reduce((sum, { name }) => sum + CLAIM_BYTES + name.length, bytes)
  return Math.max((count + locks.length) / limits.sqlHolderLocks, total / limits.sqlHolderLockBytes)
}

/** Null unless it is a row lock. */
function tableIdOf({ name }: LockRequest): number | null {
  return name[0] === LOCK_KINDS.row ? tableAt(name.slice(1)) : null
}

/** O16: advisory locks may not wait for room, because some of their functions promise never to wait. */
export function mayOverdraw({ client }: HolderRecord, { name }: LockRequest): boolean {
  return !client.isLimited && name[0] !== LOCK_KINDS.advisory
}
