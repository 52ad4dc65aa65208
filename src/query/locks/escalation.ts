/**
 * Lock escalation (O16): the exclusive lock of a table instead of row locks, or in a USER table that of the owner's
 * rows (L3). It is the fallback of a holder that cannot store its locks, and of a large statement that has lost a
 * deadlock. The holder keeps its row locks, because a rollback to a savepoint may release the table lock but not those.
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
/** A table that is only referenced is locked when the headroom runs out. */
const PARENTS_THRESHOLD = HOLDER_HEADROOM - 0.05

type EscalatingCaller = { readonly actor: Actor; readonly control: RunControl }

interface EscalatingHolder {
  readonly group: Group
  readonly canStore: boolean
  readonly lastStoringCommand: number
  holds(request: LockRequest): boolean
  isBlocked(request: LockRequest): boolean
}

/** Takes locks, and returns null or the reason why it has not got all of them. */
export type Locking = Pauses<StatementError | null>

export class LockEscalation {
  /** The locks that would have avoided the deadlock of the last request. Locking this list is an escalation. */
  contested: readonly LockRequest[] = []
  /** They replace stored locks, and are of use only to the statement that has stored those. */
  areForStored = false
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

  /** Among small writers of its rows, a large statement would lose a deadlock on every run. */
  noteDeadlock({ actor, control }: EscalatingCaller, lost: LockRequest): void {
    const table = this.#tableOf(lost)
    if (table === null || this.#holder.lastStoringCommand === 0) return
    const { definitions } = this.#holder.group.state.tables
    const written = control.statement.relations.filter(({ use }) => use === 'write to')
    const tables = written.map(({ relation }) => definitions.tableByOid(relation.oid ?? 0))
    this.contested = this.#locksOf(actor, [table, ...tables])
    this.areForStored = true
  }

  /** The holder has no locks left. */
  reset(): void {
    this.#hasEscalated = false
  }

  /** Passes the requests to `take`, or first the table locks that replace some of them and then the rest. */
  *lock(
    { actor, control }: EscalatingCaller,
    record: HolderRecord | null,
    requests: readonly LockRequest[],
    mayWait: boolean,
    take: (requests: readonly LockRequest[]) => Locking,
  ): Locking {
    const isRetry = requests === this.contested
    if (this.contested.length > 0) this.contested = []
    this.areForStored = false
    const tables = isRetry || requests === this.#wanted ? requests : this.#replacing(actor, record, requests)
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
    const hasRows =
      record !== null && (record.stored !== null || record.grants.some((lock) => tableIdOf(lock) !== null))
    return hasRows && tables.some((lock) => this.#holder.isBlocked(lock))
  }

  /** The table locks that replace too many row locks. Those of parents block the writers of other tables too. */
  #replacing(
    actor: Actor,
    record: HolderRecord | null,
    requests: readonly LockRequest[],
  ): readonly LockRequest[] {
    if (this.#holder.canStore || !hasServiceLimits(actor)) return []
    if (shareOf(requests, record) <= THRESHOLD) return []
    const parents = requests.filter(({ mode }) => mode === 'key share')
    const keepsParents = shareOf(parents, record) <= PARENTS_THRESHOLD
    const replaced = keepsParents ? requests.filter(({ mode }) => mode !== 'key share') : requests
    return this.#locksOf(
      actor,
      replaced.map((request) => this.#tableOf(request)),
    )
  }

  /** All holders take them in the same order. */
  #locksOf(actor: Actor, tables: readonly (TableDefinition | null)[]): readonly LockRequest[] {
    return [...new Set(tables)]
      .flatMap((table) =>
        table && mayEscalate(actor, this.#holder.group, table) ? keyspaceLock(table, actor.owner) : [],
      )
      .sort((a, b) => (a.name < b.name ? -1 : 1))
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

/** The share of its limits that a holder would use with these locks. */
function shareOf(locks: readonly LockRequest[], record: HolderRecord | null): number {
  const { grants = [], bytes = 0 } = record ?? {}
  const total = locks.reduce((sum, { name }) => sum + CLAIM_BYTES + name.length, bytes)
  return Math.max((grants.length + locks.length) / limits.sqlHolderLocks, total / limits.sqlHolderLockBytes)
}

/** Null unless it is a row lock. */
function tableIdOf({ name }: LockRequest): number | null {
  return name[0] === LOCK_KINDS.row ? tableAt(name.slice(1)) : null
}

/** O16: advisory locks may not wait for room, because some of their functions promise never to wait. */
export function mayOverdraw({ client }: HolderRecord, { name }: LockRequest): boolean {
  return !client.isLimited && name[0] !== LOCK_KINDS.advisory
}
