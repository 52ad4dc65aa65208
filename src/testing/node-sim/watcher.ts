/**
 * Watch workload: copies the keyspace with a listing and then a watch, which it resumes at another node at random or
 * when a process ends. Its copy must match every listing of the same revision, and all nodes must report the same
 * history.
 */

import { ROOT } from '../../api/execute.ts'
import type { Listing } from '../../api/listing.ts'
import type { HistoryEvent, WatchCursor } from '../../api/watch.ts'
import { crc32 } from '../../lib/crc32.ts'
import type { Random } from '../../lib/random.ts'
import type { Node } from '../../node/node.ts'
import { pickIfAny } from '../random-choice.ts'
import type { SimWorld } from '../sim/world.ts'
import type { Machine } from './machine.ts'
import { check } from './violation.ts'

const FROM = Buffer.alloc(0)
const STEP_MS = 20
const BATCH = 7
/** On average, the client changes nodes after this many batches of events. */
const LEAVES_ONCE_IN = 10
const BATCH_BYTES = 4_000
const PAGE = { from: FROM, to: null, reverse: false, maxBytes: 20_000, keysOnly: false }
const PAGE_KEYS = 5
const LISTING_MS = 3_000

/** Prefix of the text of a row that has a TTL. */
const EXPIRES = '~'

type Rows = Map<string, string>

/** Shared by all watchers of a run: the content of each event, and the rows at each revision. */
export class WatchOracle {
  readonly #events = new Map<string, string>()
  readonly #rows = new Map<number, string>()
  readonly #listed = new Set<number>()
  /** Counts of events, resumes, listings, and watches that fell out of the retained history. */
  readonly counts = { watchEvents: 0, watchResumes: 0, watchListings: 0, watchCompacted: 0 }

  note({ revision, sub, kind, key, item }: HistoryEvent): void {
    this.counts.watchEvents++
    check(
      item === null || item.modRevision === revision,
      () => `Event of revision ${revision} has another one's item`,
    )
    const text = `${kind} ${key?.toString('latin1')} ${item === null ? '' : rowText(item)}`
    this.#same(this.#events, `${revision}.${sub}`, text)
  }

  /** Records the rows at a revision, from any source. Rows with a TTL are ignored, since they may be hidden. */
  noteRows(revision: number, rows: Rows): void {
    const lasting: string[] = []
    for (const [key, text] of rows) if (!text.startsWith(EXPIRES)) lasting.push(`${key},${text}`)
    this.#same(this.#rows, revision, lasting.sort().join('\n'))
  }

  /** True if the rows of this revision have been recorded. */
  hasRows(revision: number): boolean {
    return this.#rows.has(revision)
  }

  noteListing(revision: number, rows: Rows): void {
    this.counts.watchListings++
    this.#listed.add(revision)
    this.noteRows(revision, rows)
  }

  /** True when a listing showed this revision. */
  isListed(revision: number): boolean {
    return this.#listed.has(revision)
  }

  #same<K>(known: Map<K, string>, at: K, text: string): void {
    const before = known.get(at) ?? text
    check(before === text, () => `Two histories at revision ${at}:\n${before}\n--- and ---\n${text}`)
    known.set(at, text)
  }
}

export interface SimWatchClientWorld {
  readonly world: SimWorld
  readonly machines: readonly Machine[]
  readonly history: WatchOracle
}

export class SimWatchClient {
  readonly #shared: SimWatchClientWorld
  readonly #random: Random
  /** The copy (null until a listing is done) and the position of its last event. */
  #rows: Rows | null = null
  #revision = 0
  #sub = Number.POSITIVE_INFINITY
  #machine: Machine | null = null
  #node: Node | null = null
  #watch: WatchCursor | null = null
  #isBusy = false
  #busySinceMs = 0

  constructor(shared: SimWatchClientWorld, random: Random) {
    this.#shared = shared
    this.#random = random
    this.#again()
  }

  /** The revision of the copy according to its node, or -1 if there is none. */
  get revision(): number {
    return this.#rows === null || this.#watch === null ? -1 : this.#watch.revision
  }

  /** True if the copy is at `revision` and a listing of that revision agrees. */
  hasReached(revision: number): boolean {
    const { history } = this.#shared
    if (this.#rows === null || this.revision !== revision || !history.isListed(revision)) return false
    history.noteRows(revision, this.#rows)
    return true
  }

  #again(): void {
    this.#shared.world.schedule(1 + this.#random.below(STEP_MS), 'watcher', () => {
      this.#step()
      this.#again()
    })
  }

  #step(): void {
    const { world } = this.#shared
    const isGone = this.#node === null || this.#machine?.node !== this.#node
    if (this.#isBusy && !isGone && world.nowMs - this.#busySinceMs < LISTING_MS) return
    if (isGone || this.#random.below(40) === 0) this.#leave()
    if (this.#node === null) this.#choose()
    const node = this.#node
    if (node === null) return
    this.#machine?.sim.process.schedule(0, 'watcher', () => this.#work(node))
  }

  /** Runs in an event of the node. */
  #work(node: Node): void {
    if (node !== this.#node || this.#isBusy) return
    if (this.#rows === null || this.#random.below(30) === 0) return this.#list(node)
    if (this.#watch === null) this.#resume(node)
    else this.#take()
  }

  #leave(): void {
    this.#watch = null
    this.#node = null
    this.#isBusy = false
  }

  #choose(): void {
    const up = this.#shared.machines.filter((machine) => machine.isUp)
    this.#machine = pickIfAny(this.#random, up) ?? null
    this.#node = this.#machine?.node ?? null
  }

  #resume(node: Node): void {
    this.#shared.history.counts.watchResumes++
    const options = { database: 0, from: FROM, to: null, after: this.#revision, afterSub: this.#sub }
    const watch = node.watch(options, () => this.#watch === watch && this.#take())
    this.#watch = watch
  }

  #take(): void {
    const { history } = this.#shared
    const taken = this.#watch?.take(1 + this.#random.below(BATCH), BATCH_BYTES) ?? []
    if (taken === 'compacted') {
      history.counts.watchCompacted++
      this.#rows = null
      this.#leave()
      return
    }
    for (const event of taken) this.#apply(event)
    // Perhaps in the middle of a revision.
    if (taken.length > 0 && this.#random.below(LEAVES_ONCE_IN) === 0) return this.#leave()
    const rows = this.#rows
    if (rows === null || this.#watch === null || taken.length > 0) return
    // A lagging node has not sent the rest of a revision yet.
    if (this.#watch.revision < this.#revision) return
    this.#revision = this.#watch.revision
    this.#sub = Number.POSITIVE_INFINITY
    history.noteRows(this.#revision, rows)
  }

  #apply(event: HistoryEvent): void {
    const { history } = this.#shared
    const rows = this.#rows
    if (rows === null) return
    const { revision, sub, key, item } = event
    const isNext =
      revision > this.#revision ? sub === 0 : revision === this.#revision && sub === this.#sub + 1
    check(isNext, () => `Event ${revision}.${sub} comes after ${this.#revision}.${this.#sub}`)
    // Between two revisions nothing changed: the copy is the state at each of them.
    if (revision > this.#revision && history.hasRows(revision - 1)) history.noteRows(revision - 1, rows)
    history.note(event)
    this.#revision = revision
    this.#sub = sub
    if (key === null) rows.clear()
    else if (item === null) rows.delete(key.toString('latin1'))
    else rows.set(key.toString('latin1'), rowText(item))
  }

  /** Lists all keys in small pages while others write. If there is no copy, the listing becomes the copy. */
  #list(node: Node): void {
    this.#isBusy = true
    this.#busySinceMs = this.#shared.world.nowMs
    const consistency = this.#random.below(2) === 0 ? 'stale' : 'linearizable'
    const deadlineMs = (this.#machine?.nowMs() ?? 0) + LISTING_MS
    const options = {
      session: node.openSession(),
      consistency,
      deadlineMs,
      principal: ROOT,
    } as const
    node.openListing({ ...options, database: 0 }, (snapshot) => {
      if (node !== this.#node) return snapshot?.release()
      if (snapshot === null) this.#isBusy = false
      else this.#page(node, snapshot, FROM, new Map())
    })
  }

  #page(node: Node, snapshot: Listing, from: Buffer, rows: Rows): void {
    const limit = 1 + this.#random.below(PAGE_KEYS)
    snapshot.page({ ...PAGE, from, limit }, (page) => {
      if (node !== this.#node) return snapshot.release()
      if (typeof page === 'string') {
        this.#isBusy = false
        return
      }
      for (const { key, item } of page.entries) rows.set(key.toString('latin1'), rowText(item))
      const { next } = page
      if (next === null) return this.#listed(snapshot, rows)
      const delayMs = this.#random.below(STEP_MS)
      this.#machine?.sim.process.schedule(delayMs, 'next page', () => this.#page(node, snapshot, next, rows))
    })
  }

  #listed(snapshot: Listing, rows: Rows): void {
    const { history } = this.#shared
    snapshot.release()
    this.#isBusy = false
    history.noteListing(snapshot.revision, rows)
    if (this.#rows !== null) return
    this.#rows = rows
    this.#revision = snapshot.revision
    this.#sub = Number.POSITIVE_INFINITY
    this.#watch = null
  }
}

function rowText(item: NonNullable<HistoryEvent['item']>): string {
  const value = crc32(item.value ?? FROM)
  return `${item.expiresAt === 0 ? '' : EXPIRES}${item.modRevision}/${item.version} ${value}`
}
