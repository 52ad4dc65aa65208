/**
 * The lock table (P13): the rules by which holders get, wait for and release SQL locks. It is replicated state.
 *
 * Invariants between commands:
 * - No two holders have conflicting grants.
 * - A request waits only while a conflicting grant or an earlier conflicting request exists, so no wake-up is lost.
 * - The wait graph has no cycle (P16), and a holder waits for at most one request.
 * - Exactly while a name has a queue, each stored lock on it has a copy among the grants (O16). Waking a request and
 *   searching for a deadlock therefore read nothing from the store.
 *
 * The limits bound the table, and every operation takes time in proportion to the part of it that it touches. A release
 * therefore needs no limit of its own.
 */

import { must } from '../../lib/assert.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { RELEASE_19_LEVEL } from '../../protocol/cluster-versions.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import { limits } from '../../protocol/limits.ts'
import type { EffectsStage } from '../effects/effects.ts'
import { LARGE_COMMITS_LEVEL, LAYERS_LEVEL } from '../history/versions.ts'
import { BusyPeriod } from './busy-period.ts'
import { DeadlockSearch } from './deadlock-search.ts'
import type { LockOrder, LockRelease } from './lock-codec.ts'
import { LockLimits } from './lock-limits.ts'
import {
  LOCK_KINDS,
  type LockMode,
  type LockRequest,
  modeCovers,
  modesConflict,
  ownerLockOf,
} from './lock-request.ts'
import {
  compareHolders,
  hasGrant,
  LockStore,
  type StoredClaim,
  type StoredHolder,
  type StoredLock,
} from './lock-store.ts'
import {
  type HolderClient,
  type HolderId,
  type HolderLease,
  type HolderRecord,
  LAYERS_SESSION,
  type LockClaim,
  type LockResult,
  type LockScope,
  type LockStats,
  type LocksView,
} from './lock-view.ts'
import { type LockStorage, NO_STORED_GRANTS, type StoredGrant, StoredLocks } from './stored-locks.ts'

/** Meter charges: for a request or a change, and for looking at one grant or waiting request. */
const CLAIM_COST = 3_000
const STEP_COST = 50
/** The steps of all deadlock searches for one request. A search that follows a queue jump starts from the beginning. */
const SEARCH_STEPS = 4_000_000
/** The number of holders that the result of a deadlock names. */
const REPORTED_HOLDERS = 16

type Outcome = Pick<LockResult, 'status' | 'cycle'>

/** The kinds of locks whose release can end what they are named after. */
const OWNING_KINDS: readonly unknown[] = [LOCK_KINDS.privateTable, LOCK_KINDS.layer, LOCK_KINDS.slot]
const NO_CLAIMS: readonly StoredClaim[] = []
const DONE: Outcome = { status: 'done', cycle: [] }

export class LockTable implements LocksView {
  readonly store = new LockStore()
  readonly busy = new BusyPeriod()
  readonly stored: StoredLocks
  readonly #storage: LockStorage
  readonly #meter: Meter
  readonly #clusterVersion: () => number
  readonly #limits: LockLimits
  readonly #effects: Pick<EffectsStage, 'holder'>
  readonly #onOwnerReleased: ((name: ByteString) => void) | undefined
  #deadlocks = 0
  #committedDeadlocks = 0

  constructor(
    meter: Meter,
    effects: Pick<EffectsStage, 'holder'>,
    clusterVersion: () => number,
    storage: LockStorage,
    onOwnerReleased?: (name: ByteString) => void,
  ) {
    this.stored = new StoredLocks(this.store, storage, meter)
    this.#storage = storage
    this.#limits = new LockLimits(this.store, () => clusterVersion() >= LARGE_COMMITS_LEVEL)
    this.#onOwnerReleased = onOwnerReleased
    this.#meter = meter
    this.#clusterVersion = clusterVersion
    this.#effects = effects
  }

  // --- The view. It charges nothing, because gateway nodes use it between commands. ---

  get stats(): LockStats {
    const { holders, claims, waiters, bytes } = this.store.totals
    return { holders, grants: claims - waiters, waiters, bytes, deadlocks: this.#deadlocks }
  }

  get hasOwnerLocks(): boolean {
    return this.#clusterVersion() >= LAYERS_LEVEL
  }

  get hasStoredLocks(): boolean {
    return this.store.storing.length > 0
  }

  get canStore(): boolean {
    return this.#clusterVersion() >= RELEASE_19_LEVEL && !this.#storage.growthRefused
  }

  get exclusiveObjectGrants(): number {
    return this.store.exclusiveObjectGrants
  }

  get transactionIds(): ReadonlySet<number> {
    return this.store.transactionIds
  }

  mayStore(holder: HolderRecord | null): boolean {
    if (!this.canStore || holder?.client.isLimited) return false
    return Boolean(holder?.stored) || this.store.storing.length < limits.sqlStoringHolders
  }

  holder(session: number, number: number): StoredHolder | null {
    return this.store.holder(session, number)
  }

  holders(session?: number): readonly StoredHolder[] {
    if (session !== undefined) return this.store.holders(session)
    return this.store.leases().flatMap((lease) => this.store.holders(lease.session))
  }

  leases(): readonly HolderLease[] {
    return this.store.leases().filter(({ session }) => session !== LAYERS_SESSION)
  }

  lease(session: number): HolderLease | null {
    return this.store.lease(session)
  }

  hasExpired({ renewedMs }: HolderLease, nowMs: number): boolean {
    return nowMs - renewedMs >= limits.sqlHolderLeaseMs + this.busy.extensionMs(renewedMs)
  }

  holds(holder: HolderId, { name, mode }: LockRequest, scope: LockScope = 'transaction'): boolean {
    return hasGrant(this.store.lock(name), holder, mode, scope)
  }

  conflicts({ name, mode }: LockRequest, holder: HolderId | null = null): boolean {
    return anyBlocks(grantsToCheck(this.store.lock(name), mode), mode, holder)
  }

  blockers({ session, number }: HolderId): readonly StoredHolder[] {
    const request = this.holder(session, number)?.waiting ?? null
    if (request === null) return []
    const { lock, mode, holder, rank } = request
    const claims = [...lock.grants, ...lock.queue.filter((earlier) => earlier.rank < rank)]
    return [...new Set(claims.filter((claim) => blocks(claim, mode, holder)).map((claim) => claim.holder))]
  }

  // --- For commands ---

  /** Returns null if there is no room for another holder. */
  create(id: HolderId, peerId: number, client: HolderClient): StoredHolder | null {
    this.#meter.charge(CLAIM_COST)
    return this.#limits.admitsHolder(client) ? this.store.addHolder(id, peerId, client) : null
  }

  /** Takes the requests in order until one cannot be granted. What was granted before that stays granted. */
  lock(holder: StoredHolder, order: Required<LockOrder>, stampMs: number): void {
    const { command, scope, policy, requests } = order
    if (holder.waiting !== null) this.#free([holder], () => false)
    this.stored.begin(requests)
    let outcome = DONE
    let index = 0
    try {
      for (let granted = 0; index < requests.length && granted < order.wanted; index++) {
        const { name, mode } = requests[index] as LockRequest
        const taken = this.take(holder, { name, mode, scope, command }, policy, stampMs)
        if (taken === DONE) granted++
        else if (taken.status !== 'busy' || policy !== 'skip') {
          outcome = taken
          break
        }
      }
    } catch (thrown) {
      this.stored.prefetch(requests.slice(index))
      throw thrown
    }
    this.store.setResult(holder, { command, status: outcome.status, index, cycle: outcome.cycle })
  }

  release(holder: StoredHolder, command: number, release: LockRelease): void {
    if (release.kind === 'end') return this.end([holder])
    if (release.kind === 'unneeded' && holder.stored !== null) this.stored.remove(holder, release.requests)
    const keepsStored = release.kind === 'transaction' && !this.stored.release(holder, release.from, command)
    const isReleased = releasedBy(release)
    this.#free([holder], keepsStored ? (grant) => !grant.isCopy && isReleased(grant) : isReleased)
    if (release.kind === 'transaction' && release.from === 0) this.store.setTransactionId(holder, 0)
    this.complete(holder, command)
  }

  /**
   * L6: gives locks of `from` to a new holder, without regard to the queues or the limits. Their grants conflict until
   * the same command has released those of `from`.
   */
  handOver(from: HolderId, to: HolderId, requests: readonly LockRequest[]): void {
    const { peerId, client } = must(this.holder(from.session, from.number), 'holder that hands over')
    const holder = this.store.addHolder(to, peerId, client)
    this.#meter.charge(CLAIM_COST * requests.length)
    for (const request of requests) this.#grant(holder, request, 0)
  }

  /** L15: when the cluster version gets the locks of owners, open transactions get those that go with their rows. */
  addOwnerLocks(): void {
    for (const holder of this.holders()) {
      for (const grant of [...holder.grants]) {
        const request = ownerLockOf(grant)
        if (request !== null && !this.holds(holder, request)) this.#grant(holder, request, grant.command)
      }
    }
    this.commit()
  }

  #grant(holder: StoredHolder, { name, mode }: LockRequest, command: number): void {
    this.store.grantAtOnce(holder, { name, mode, scope: 'transaction', command }, this.store.lock(name))
  }

  /** Records that a command has succeeded. */
  complete(holder: StoredHolder, command: number): void {
    this.store.setResult(holder, { command, status: 'done', index: 0, cycle: DONE.cycle })
  }

  end(holders: readonly StoredHolder[]): void {
    this.#free(holders, () => true)
    for (const holder of holders) {
      this.stored.release(holder, 0, 0)
      this.store.removeHolder(holder)
      this.#effects.holder(holder)
    }
  }

  /** P18: the leader has taken the node for dead, but it may have renewed its lease since. */
  endIfExpired(session: number, stampMs: number): void {
    const lease = this.lease(session)
    if (lease !== null && stampMs - lease.renewedMs >= limits.sqlHolderLeaseMs)
      this.end(this.holders(session))
  }

  /** Like conflicts(), with a charge and with the stored locks. It can miss. */
  check(
    { name, mode }: LockRequest,
    holder: HolderId | null,
    lock = this.store.lock(name),
    stored = this.stored.on(name),
  ): boolean {
    const grants = grantsToCheck(lock, mode)
    this.#meter.charge(STEP_COST * (2 + grants.length) + name.length)
    return anyBlocks(grants, mode, holder) || anyBlocks(stored, mode, holder)
  }

  commit(): void {
    this.store.commit()
    this.#committedDeadlocks = this.#deadlocks
  }

  rollBack(): void {
    this.store.rollBack()
    this.#deadlocks = this.#committedDeadlocks
  }

  // --- The rules ---

  take(holder: StoredHolder, request: LockClaim, policy: LockOrder['policy'], stampMs: number): Outcome {
    const lock = this.store.lock(request.name)
    const hasQueue = lock !== null && lock.queue.length > 0
    const stored = hasQueue ? NO_STORED_GRANTS : this.stored.on(request.name)
    this.#meter.charge(CLAIM_COST + STEP_COST * (lock?.queue.length ?? 0))
    const hasConflict = this.check(request, holder, lock, stored)
    if (hasGrant(lock, holder, request.mode, request.scope)) return DONE
    if (request.scope === 'transaction' && anyCovers(stored, request.mode, holder)) return DONE
    const isFirst = lock !== null && this.goesFirst(holder, lock)
    const isBlocked =
      hasConflict || (!isFirst && lock !== null && anyBlocks(lock.queue, request.mode, holder))
    if (isBlocked && (policy === 'nowait' || policy === 'skip')) return { status: 'busy', cycle: [] }
    const canStore = request.scope === 'transaction' && this.mayStore(holder)
    const isStorable = canStore && !isBlocked && !hasQueue && request.name[0] === LOCK_KINDS.row
    if (
      isStorable &&
      (policy === 'store' || holder.stored !== null || !this.#limits.hasRoomFor(holder, request))
    ) {
      this.stored.add(holder, request, stored)
      return DONE
    }
    const limit = this.#limits.exceededBy(holder, request, canStore)
    if (limit !== null) return { status: limit, cycle: [] }
    if (!isBlocked) {
      this.store.grantAtOnce(holder, request, lock)
      return DONE
    }
    this.copyStored(stored)
    this.store.enqueue(holder, request, isFirst, stampMs)
    return this.resolveDeadlocks(holder)
  }

  /** Also those that do not conflict with the first request, because later ones may. No limit can refuse them. */
  copyStored(stored: readonly StoredGrant[]): void {
    for (const grant of stored) {
      this.#meter.charge(CLAIM_COST)
      this.store.grantAtOnce(grant.holder, grant, this.store.lock(grant.name), true)
    }
  }

  #dropCopies(lock: StoredLock): void {
    if (lock.queue.length > 0 || !this.hasStoredLocks) return
    const holders = [...new Set(lock.grants.filter(({ isCopy }) => isCopy).map(({ holder }) => holder))]
    if (holders.length === 0) return
    for (const { claims } of holders) this.#meter.charge(CLAIM_COST + claims * STEP_COST)
    this.store.remove(holders, (grant) => grant.isCopy && grant.lock === lock, this.#meter, true)
  }

  /** The waiting requests may be waiting for this very holder, so queueing behind them would be a deadlock. */
  goesFirst(holder: StoredHolder, lock: StoredLock): boolean {
    return hasGrant(lock, holder)
  }

  /** P16: the graph had no cycle before the holder's request was queued, so every cycle goes through the holder. */
  resolveDeadlocks(holder: StoredHolder): Outcome {
    for (let steps = 0; holder.waiting !== null;) {
      if (steps > SEARCH_STEPS) return this.#withdraw(holder, 'search', [])
      const search = new DeadlockSearch(holder)
      const cycle = search.find()
      steps += search.steps
      this.#meter.charge(search.steps * STEP_COST)
      if (cycle === null) return { status: 'queued', cycle: [] }
      const jumper = this.jumperOf(cycle)
      if (jumper === null) {
        this.#deadlocks++
        return this.#withdraw(holder, 'deadlock', cycle)
      }
      steps += sizeOf(jumper.lock)
      this.#wake(jumper.lock, [jumper])
      this.#dropCopies(jumper.lock)
    }
    return DONE
  }

  /** A request in the cycle that only the order of its queue blocks. Granting it breaks the cycle. */
  jumperOf(cycle: readonly StoredClaim[]): StoredClaim | null {
    return cycle.find((request) => !this.conflicts(request, request.holder)) ?? null
  }

  /** Grants every waiting request that conflicts with no grant and with no request ahead of it. */
  grantWaiters(lock: StoredLock): void {
    /** For each mode that is granted or requested further ahead, its holder; null if there are several. */
    const ahead = new Map<LockMode, StoredHolder | null>()
    const pass = ({ mode, holder }: StoredClaim): void => {
      ahead.set(mode, !ahead.has(mode) || ahead.get(mode) === holder ? holder : null)
    }
    for (const grant of lock.grants) pass(grant)
    const free: StoredClaim[] = []
    for (const request of lock.queue) {
      const isBlocked = [...ahead].some(
        ([mode, holder]) => holder !== request.holder && modesConflict(mode, request.mode),
      )
      if (!isBlocked) free.push(request)
      // The strongest modes block everything behind them.
      if (request.mode === 'update' || request.mode === 'exclusive') break
      pass(request)
    }
    if (free.length > 0) this.#wake(lock, free)
  }

  #wake(lock: StoredLock, requests: readonly StoredClaim[]): void {
    this.#meter.charge(requests.length * CLAIM_COST + sizeOf(lock) * STEP_COST)
    this.store.grant(lock, requests)
    for (const { holder } of requests) this.#effects.holder(holder)
  }

  #withdraw(holder: StoredHolder, status: Outcome['status'], cycle: readonly StoredClaim[]): Outcome {
    this.#free([holder], () => false)
    return { status, cycle: cycle.slice(0, REPORTED_HOLDERS).map((each) => each.holder.client.processId) }
  }

  #free(holders: readonly StoredHolder[], isReleased: (grant: StoredClaim) => boolean): void {
    for (const { claims } of holders) this.#meter.charge(CLAIM_COST + claims * STEP_COST)
    for (const lock of this.store.remove(holders, isReleased, this.#meter)) {
      this.#meter.charge(CLAIM_COST + sizeOf(lock) * STEP_COST)
      if (lock.queue.length > 0) this.grantWaiters(lock)
      this.#dropCopies(lock)
      if (OWNING_KINDS.includes(lock.name[0])) this.#onOwnerReleased?.(lock.name)
    }
  }
}

/**
 * The weakest modes conflict only with a mode that excludes all other holders, so a lock with several holders is
 * free for them. A write therefore does not get slower with the number of transactions that use its table.
 */
function grantsToCheck(lock: StoredLock | null, mode: LockMode): readonly StoredClaim[] {
  if (lock === null) return NO_CLAIMS
  const { grants } = lock
  const isWeakest = mode === 'shared' || mode === 'key share'
  return isWeakest && grants[0]?.holder !== grants.at(-1)?.holder ? NO_CLAIMS : grants
}

export function anyBlocks(claims: readonly StoredGrant[], mode: LockMode, holder: HolderId | null): boolean {
  for (const claim of claims) if (blocks(claim, mode, holder)) return true
  return false
}

export function anyCovers(grants: readonly StoredGrant[], mode: LockMode, holder: HolderId): boolean {
  for (const grant of grants) if (grant.holder === holder && modeCovers(grant.mode, mode)) return true
  return false
}

function blocks(claim: StoredGrant, mode: LockMode, holder: HolderId | null): boolean {
  return (holder === null || compareHolders(claim.holder, holder) !== 0) && modesConflict(mode, claim.mode)
}

function sizeOf({ grants, queue }: StoredLock): number {
  return grants.length + queue.length
}

/** Which grants a release frees. */
export function releasedBy(release: LockRelease): (grant: LockClaim) => boolean {
  if (release.kind === 'end') return () => true
  if (release.kind === 'transaction') {
    return ({ scope, command }) => scope === 'transaction' && command >= release.from
  }
  if (!('requests' in release)) return ({ scope }) => scope === 'session'
  const listed = new Set(release.requests.map(({ mode, name }) => `${mode}:${name}`))
  const released = release.kind === 'listed' ? 'session' : 'transaction'
  return ({ scope, mode, name }) => scope === released && listed.has(`${mode}:${name}`)
}
