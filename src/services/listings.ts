/**
 * Listings: paged reads of keys from pinned snapshots on one node (listing.ts). After an ordinary read barrier, the
 * state is pinned at an entry boundary, so it is at least as new as the one that a read would have seen.
 */

import { AccountPool, type PoolClaim } from '../api/account-pool.ts'
import type { Group } from '../api/group.ts'
import type {
  Listing,
  ListingDone,
  ListingEntry,
  ListingOptions,
  ListingPage,
  PageOptions,
} from '../api/listing.ts'
import { recordKey, recordPrefix, recordRange, userKeyOf } from '../engine/keyspace/keys.ts'
import { KeyRecord } from '../engine/keyspace/records.ts'
import type { WallTime } from '../engine/keyspace/wall-time.ts'
import { itemOf } from '../engine/kv/kv-item.ts'
import { decodeLease, leaseRow } from '../engine/leases/lease.ts'
import { LEASED_KEY_ROWS, parseLeasedKeyRow } from '../engine/leases/leased-keys.ts'
import { must } from '../lib/assert.ts'
import { fromByteString, toByteString } from '../lib/bytes.ts'
import { errorCode } from '../lib/coded-error.ts'
import type { Scheduler } from '../lib/scheduler.ts'
import { StringMap } from '../lib/string-map.ts'
import { limits } from '../protocol/limits.ts'
import { META_GROUP } from '../protocol/shards.ts'
import type { PinnedState, Row, ScanRange, VisitValue } from '../storage/lsm/types.ts'

export class Listings {
  readonly #groupOf: (id: number) => Group | undefined
  readonly #scheduler: Scheduler
  readonly #open = new AccountPool({ node: limits.openSnapshots })

  constructor(groupOf: (id: number) => Group | undefined, scheduler: Scheduler) {
    this.#groupOf = groupOf
    this.#scheduler = scheduler
  }

  /** The number of open snapshots. */
  get size(): number {
    return this.#open.used
  }

  open(options: ListingOptions, done: ListingDone): void {
    const group = this.#groupOf(options.session.shard ?? META_GROUP)
    if (group === undefined) return done(null, 'NOT_READY')
    const claim = this.#open.claim(options.principal, 1)
    if (claim === null) return done(null, 'OVERLOADED')
    group.snapshot(options, (pinned) => {
      if (typeof pinned !== 'string') return done(this.#listing(group, pinned, options, claim), null)
      claim.release()
      done(null, pinned)
    })
  }

  #listing(
    group: Group,
    pinned: PinnedState,
    { database, consistency }: ListingOptions,
    claim: PoolClaim,
  ): Listing {
    const { state } = group
    const { stampMs } = state
    // All pages convert times with the same offset, even if the wall clock is changed meanwhile.
    const wallTime = state.wallTime.copy()
    const nowMs = Math.max(group.logTimeMs(), stampMs)
    // R12: keys that have expired by the applied log time stay hidden under any later leader.
    const hiddenMs = consistency === 'stale' ? nowMs : stampMs
    const physicalDatabase = state.physicalDatabase(database)
    return {
      revision: state.revision,
      timeMs: wallTime.toWall(nowMs),
      // Frontends encode a page outside the scheduler's budget, so only one page begins per event-loop iteration.
      page: (page, done) =>
        this.#scheduler.enqueue(() =>
          new Page(page, hiddenMs, wallTime).read(pinned, physicalDatabase, done),
        ),
      release: () => {
        if (claim.amount === 0) return
        claim.release()
        pinned.release()
      },
    }
  }
}

/** One page while it is being read. */
class Page {
  readonly #options: PageOptions
  readonly #hiddenMs: number
  readonly #wallTime: WallTime
  readonly #entries: ListingEntry[] = []
  #bytes = 0
  #next: Buffer | null = null

  constructor(options: PageOptions, hiddenMs: number, wallTime: WallTime) {
    this.#options = options
    this.#hiddenMs = hiddenMs
    this.#wallTime = wallTime
  }

  read(
    pinned: PinnedState,
    physicalDatabase: number,
    done: (page: ListingPage | 'gone' | 'damaged') => void,
  ): void {
    const finish = (error: Error | null): void => {
      if (error === null) return done({ entries: this.#entries, next: this.#next })
      const code = errorCode(error)
      done(code === 'GONE' || code === 'CLOSED' ? 'gone' : 'damaged')
    }
    pinned.scan(this.#range(physicalDatabase), this.#visit, (error) => {
      if (error !== null || this.#options.withLeaseEnds !== true) finish(error)
      else this.#addLeaseEnds(pinned, physicalDatabase, finish)
    })
  }

  /** A record does not name its lease, so the keys of all leases are searched for those of this page. */
  #addLeaseEnds(pinned: PinnedState, physicalDatabase: number, done: (error: Error | null) => void): void {
    const entries = this.#entries
    const prefix = recordPrefix(physicalDatabase)
    const places = new StringMap<number>()
    for (const [at, { key }] of entries.entries()) places.set(recordKey(prefix, key), at)
    const leased: { readonly at: number; readonly lease: number }[] = []
    const find = (row: Row): boolean => {
      const { lease, physicalKey, modRevision } = parseLeasedKeyRow(row)
      const at = places.get(physicalKey)
      if (at !== undefined && entries[at]?.item.modRevision === modRevision) leased.push({ at, lease })
      return true
    }
    pinned.scan({ ...LEASED_KEY_ROWS, reverse: false }, find, (error) => {
      if (error !== null || leased.length === 0) return done(error)
      const rows = leased.map(({ lease }) => leaseRow(lease))
      const setExpiry: VisitValue = (bytes, index) => {
        const { at, lease } = must(leased[index], 'leased key')
        const { key, item } = must(entries[at], 'entry')
        const endsAt = this.#wallTime.toWall(decodeLease(lease, must(bytes, 'lease of a key')).endsAt)
        entries[at] = { key, item: { ...item, expiresAt: Math.min(item.expiresAt || endsAt, endsAt) } }
        return true
      }
      pinned.lookUp(rows, setExpiry, done)
    })
  }

  #range(physicalDatabase: number): ScanRange {
    const { from, to, reverse } = this.#options
    const range = recordRange(physicalDatabase, toByteString(from))
    if (to === null) return { ...range, reverse }
    return { from: range.from, to: recordRange(physicalDatabase, toByteString(to)).from, reverse }
  }

  readonly #visit = ({ key: physicalKey, value: bytes }: Row): boolean => {
    const record = new KeyRecord(bytes)
    if (record.expiresAt !== 0 && record.expiresAt <= this.#hiddenMs) return true
    const key = userKeyOf(physicalKey)
    if (this.#isFull) {
      this.#next = this.#options.reverse ? successor(key) : key
      return false
    }
    const { keysOnly } = this.#options
    const item = itemOf(record, !keysOnly, this.#wallTime)
    this.#entries.push({ key, item })
    this.#bytes += key.length + (item.value?.length ?? 0)
    return true
  }

  get #isFull(): boolean {
    const count = this.#entries.length
    const { limit, maxBytes } = this.#options
    return count >= Math.min(limit, limits.pageKeys) || (count > 0 && this.#bytes >= maxBytes)
  }
}

/** The lowest key above `key`: the exclusive bound that includes it. */
function successor(key: Buffer): Buffer {
  return fromByteString(`${toByteString(key)}\0`)
}
