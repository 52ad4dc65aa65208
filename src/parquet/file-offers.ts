/**
 * FileOffers: the leader's side of file replication. It offers new files to the other members until a majority of
 * voters has each one (Q17). It then waits briefly for the rest, so that in a healthy cluster every node has the files
 * when the job ends.
 */
import { must } from '../lib/assert.ts'
import { codedError } from '../lib/coded-error.ts'
import type { PeerId } from '../protocol/members.ts'
import { type FileDigest, type FileMessage, fileKey } from './file-frames.ts'

const REPEAT_MS = 1_000
const GRACE_MS = 1_000
/** An offer fails after this long without progress, plus the time that its largest file takes at the slowest rate. */
const GIVE_UP_MS = 60_000
const SLOWEST_BYTES_PER_MS = 1_000
/** The most unacknowledged offers to one member. */
const IN_FLIGHT_MAX = 64

export interface FileOffersOptions {
  readonly self: PeerId
  readonly voters: () => readonly PeerId[]
  readonly send: (to: PeerId, message: FileMessage) => void
}

export interface OfferedFile {
  readonly folder: string
  readonly file: FileDigest & { readonly number: number }
}

/** `holders`, including this node, have every file that reached a majority. `missing` has the others' keys. */
type Done = (holders: readonly PeerId[], error: Error | null, missing: ReadonlySet<string>) => void

/** The files that one member still lacks, by fileKey(). */
interface Missing {
  /** When each was last offered. */
  readonly offered: Map<string, number>
  /** The files to offer next. Unacknowledged ones go to the back. */
  readonly waiting: Set<string>
}

interface Offer {
  readonly files: ReadonlyMap<string, OfferedFile>
  readonly members: Map<PeerId, Missing>
  readonly done: Done
  readonly timeoutMs: number
  progressMs: number
}

export class FileOffers {
  readonly #options: FileOffersOptions
  /** There is at most one, because flushes run one at a time. */
  #offer: Offer | null = null
  #hasProgress = false

  constructor(options: FileOffersOptions) {
    this.#options = options
  }

  offer(files: readonly OfferedFile[], nowMs: number, done: Done): void {
    const entries = files.map((one): [string, OfferedFile] => [keyOf(one), one])
    const timeoutMs = GIVE_UP_MS + Math.max(...files.map(({ file }) => file.bytes)) / SLOWEST_BYTES_PER_MS
    this.#offer = { files: new Map(entries), members: new Map(), done, timeoutMs, progressMs: nowMs }
    this.#hasProgress = true
    this.tick(nowMs)
  }

  held(from: PeerId, message: FileMessage & { kind: 'held' }, nowMs: number): void {
    const offer = this.#offer
    const key = fileKey(message)
    if (offer?.files.get(key)?.file.checksum !== message.checksum) return
    const missing = offer.members.get(from)
    if (missing === undefined || !(missing.offered.delete(key) || missing.waiting.delete(key))) return
    offer.progressMs = nowMs
    this.#hasProgress = true
  }

  /** Cancels the offer without calling its callback. */
  withdraw(): void {
    this.#offer = null
  }

  tick(nowMs: number): void {
    const offer = this.#offer
    if (offer === null) return
    const others = this.#options.voters().filter((peer) => peer !== this.#options.self)
    for (const peer of others) this.#offerTo(peer, offer, nowMs)
    const sinceMs = nowMs - offer.progressMs
    if (!this.#hasProgress && sinceMs < GRACE_MS) return
    this.#hasProgress = false
    const isLate = others.some((peer) => missingAt(offer, peer).length > 0)
    if (isLate && sinceMs < GRACE_MS) return
    const missing = withoutMajority(offer, others)
    if (missing.size > 0 && sinceMs < offer.timeoutMs) return
    this.#offer = null
    const error =
      missing.size === 0 ? null : codedError('UNAVAILABLE', 'no majority of the nodes could store the file')
    const hasAll = (peer: PeerId): boolean => missingAt(offer, peer).every((key) => missing.has(key))
    offer.done([this.#options.self, ...others.filter(hasAll)], error, missing)
  }

  #offerTo(peer: PeerId, { files, members }: Offer, nowMs: number): void {
    const missing = members.get(peer) ?? { offered: new Map(), waiting: new Set(files.keys()) }
    members.set(peer, missing)
    const { offered, waiting } = missing
    for (const [key, offeredMs] of offered) {
      if (nowMs - offeredMs < REPEAT_MS) break
      offered.delete(key)
      waiting.add(key)
    }
    for (const key of waiting) {
      if (offered.size === IN_FLIGHT_MAX) return
      waiting.delete(key)
      offered.set(key, nowMs)
      const { folder, file } = must(files.get(key), 'offered file')
      this.#options.send(peer, { kind: 'offer', folder, number: file.number, file })
    }
  }
}

function missingAt({ members }: Offer, peer: PeerId): readonly string[] {
  const missing = members.get(peer)
  return missing === undefined ? [] : [...missing.offered.keys(), ...missing.waiting]
}

function withoutMajority(offer: Offer, others: readonly PeerId[]): ReadonlySet<string> {
  const counts = new Map<string, number>()
  for (const peer of others) {
    for (const key of missingAt(offer, peer)) counts.set(key, (counts.get(key) ?? 0) + 1)
  }
  const voters = others.length + 1
  const isMissing = ([, without]: readonly [string, number]): boolean => 2 * (voters - without) <= voters
  return new Set([...counts].filter(isMissing).map(([key]) => key))
}

function keyOf({ folder, file }: OfferedFile): string {
  return fileKey({ folder, number: file.number })
}
