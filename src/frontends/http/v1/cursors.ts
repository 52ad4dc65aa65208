/**
 * Pagination cursors: opaque tokens, valid only in this process, for one page of a pinned snapshot. Each use renews the
 * lease. A cursor expires (410) after 60 s without use, or when there are too many others.
 */

import { randomBytes } from 'node:crypto'
import { ofLargestAccount } from '../../../api/account-pool.ts'
import type { Listing, PageOptions } from '../../../api/listing.ts'
import type { Clock, Timer } from '../../../lib/clock.ts'
import { limits } from '../../../protocol/limits.ts'

/** What the pages of one listing share. */
export interface OpenListing {
  readonly snapshot: Listing
  readonly database: number
  readonly reverse: boolean
  readonly keysOnly: boolean
  /** The user who started the listing. No other user may continue it. */
  readonly user: string
}

/** A page of a listing, and its number in it. */
export interface PagePosition {
  readonly listing: OpenListing
  readonly number: number
  readonly page: PageOptions
}

interface Lease {
  readonly listing: OpenListing
  /** The last requested page, so that it can be retried, and the next one. */
  positions: readonly PagePosition[]
  timer: Timer
}

/** The result of looking up a cursor. */
export type CursorLookup =
  | { readonly kind: 'malformed' }
  | { readonly kind: 'gone' }
  | { readonly kind: 'elsewhere'; readonly node: string }
  | { readonly kind: 'found'; readonly position: PagePosition }

const ID_BYTES = 15
const CURSOR = /^([\w-]{20})([1-9]\d{0,8})\.([\w-]{1,344})$/

export class ListingCursors {
  readonly #clock: Clock
  /** By id, in the order of their last use. */
  readonly #leases = new Map<string, Lease>()
  readonly #ids = new WeakMap<OpenListing, string>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The number of open listings. */
  get size(): number {
    return this.#leases.size
  }

  /** Returns the cursor for the page after `current`, and keeps the snapshot pinned for it. */
  next(node: string, current: PagePosition, page: PageOptions): string {
    const { listing } = current
    const id = this.#ids.get(listing) ?? randomBytes(ID_BYTES).toString('base64url')
    const position = { listing, page, number: current.number + 1 }
    this.#leases.get(id)?.timer.cancel()
    this.#leases.delete(id)
    this.#makeRoom()
    this.#ids.set(listing, id)
    this.#leases.set(id, { listing, positions: [current, position], timer: this.#expiry(id) })
    return `${id}${position.number}.${Buffer.from(node).toString('base64url')}`
  }

  find(node: string, cursor: string): CursorLookup {
    const match = CURSOR.exec(cursor)
    if (match === null) return { kind: 'malformed' }
    const [, id = '', number = '', owner = ''] = match
    const name = Buffer.from(owner, 'base64url').toString()
    if (name !== node) return { kind: 'elsewhere', node: name }
    const lease = this.#leases.get(id)
    const position = lease?.positions.find((one) => one.number === Number(number))
    if (lease === undefined || position === undefined) return { kind: 'gone' }
    this.#leases.delete(id)
    this.#leases.set(id, lease)
    lease.timer.cancel()
    lease.timer = this.#expiry(id)
    return { kind: 'found', position }
  }

  /** Releases the snapshot of a completed or failed listing. */
  end(listing: OpenListing): void {
    const id = this.#ids.get(listing)
    if (id === undefined) listing.snapshot.release()
    else this.#drop(id)
  }

  /** Drops all listings. */
  close(): void {
    for (const id of [...this.#leases.keys()]) this.#drop(id)
  }

  #makeRoom(): void {
    if (this.#leases.size < limits.listingCursors) return
    const [oldest] = ofLargestAccount(this.#leases, ([, { listing }]) => listing.user)
    if (oldest !== undefined) this.#drop(oldest[0])
  }

  #expiry(id: string): Timer {
    return this.#clock.setTimer(limits.cursorLeaseMs, () => this.#drop(id))
  }

  #drop(id: string): void {
    const lease = this.#leases.get(id)
    if (lease === undefined) return
    lease.timer.cancel()
    this.#leases.delete(id)
    lease.listing.snapshot.release()
  }
}
