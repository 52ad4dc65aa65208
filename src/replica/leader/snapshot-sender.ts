/**
 * Raft snapshot sender: the leader holds one manifest version per receiver and serves its files in chunks on request. A
 * receiver that restarts the transfer gets the same version, so that its partial files still fit. An idle transfer is
 * abandoned and its files are released.
 */
import { assert, must } from '../../lib/assert.ts'
import { limits } from '../../protocol/limits.ts'
import type { PeerId } from '../../protocol/members.ts'
import { totalSize } from '../../storage/lsm/manifest.ts'
import type { SnapshotFile, Store, StoreSnapshot } from '../../storage/lsm/types.ts'
import type { SnapshotReply, SnapshotRequest } from '../durable/snapshot-frames.ts'

const IDLE_MS = 30_000

interface Transfer {
  readonly id: number
  readonly snapshot: StoreSnapshot
  lastUsedMs: number
  /** The bytes that the receiver has with the last chunk sent, since it requests them in order. */
  doneBytes: number
}

export interface SnapshotSenderOptions {
  readonly store: Store
  readonly reply: (to: PeerId, reply: SnapshotReply, bytes?: Buffer) => void
  /** Reports the outcome of a transfer to the Raft core. */
  readonly finished: (to: PeerId, ok: boolean) => void
}

export class SnapshotSender {
  readonly #options: SnapshotSenderOptions
  readonly #transfers = new Map<PeerId, Transfer>()
  #nextId = 1
  sent = 0
  bytesSent = 0

  constructor(options: SnapshotSenderOptions) {
    this.#options = options
  }

  /** The lowest index a receiver will continue from, or Infinity: the log must be kept from there on (R9). */
  lowestIndex(): number {
    let lowest = Number.POSITIVE_INFINITY
    for (const transfer of this.#transfers.values()) lowest = Math.min(lowest, transfer.snapshot.index)
    return lowest
  }

  /** The bytes of its Raft snapshot that a receiver has; null if it is not being sent one. */
  copied(peer: PeerId): { readonly done: number; readonly total: number } | null {
    const transfer = this.#transfers.get(peer)
    if (transfer === undefined) return null
    return { done: transfer.doneBytes, total: totalSize(transfer.snapshot.files) }
  }

  receive(from: PeerId, request: SnapshotRequest, nowMs: number): void {
    if (request.kind === 'begin') return this.#begin(from, request.index, nowMs)
    const transfer = this.#transfers.get(from)
    if (transfer === undefined || transfer.id !== request.transfer) {
      if (request.kind === 'chunk') this.#options.reply(from, { kind: 'gone', transfer: request.transfer })
      return
    }
    transfer.lastUsedMs = nowMs
    if (request.kind === 'end') return this.#end(from, request.ok)
    this.#sendChunk(from, transfer, request)
  }

  tick(nowMs: number): void {
    for (const [peer, transfer] of this.#transfers) {
      if (nowMs - transfer.lastUsedMs > IDLE_MS) this.#end(peer, false)
    }
  }

  /** Ends the transfer to a removed peer, or all transfers (null) when leadership is lost. */
  drop(peer: PeerId | null): void {
    for (const other of [...this.#transfers.keys()])
      if (peer === null || peer === other) this.#end(other, false)
  }

  /** The receiver cannot install a snapshot older than `minIndex`. */
  #begin(from: PeerId, minIndex: number, nowMs: number): void {
    const held = this.#transfers.get(from)
    if (held === undefined || held.snapshot.index < minIndex) {
      const snapshot = this.#options.store.snapshot()
      const before = held?.snapshot.index ?? 0
      assert(snapshot.index >= before, () => `Manifest ${snapshot.index} follows ${before}`)
      held?.snapshot.release()
      this.#transfers.set(from, { id: this.#nextId++, snapshot, lastUsedMs: nowMs, doneBytes: 0 })
    } else held.lastUsedMs = nowMs
    this.#offer(from)
  }

  #offer(to: PeerId): void {
    const transfer = must(this.#transfers.get(to), 'transfer to start')
    const { index, term, files, manifest } = transfer.snapshot
    this.#options.reply(to, { kind: 'manifest', transfer: transfer.id, index, term, files }, manifest)
  }

  #sendChunk(to: PeerId, transfer: Transfer, request: SnapshotRequest & { kind: 'chunk' }): void {
    const { name, offset, bytes: requestedBytes } = request
    const maxBytes = Math.min(limits.snapshotChunkBytesMax, requestedBytes)
    this.#options.store.readFile(name, offset, maxBytes, (error, bytes) => {
      if (this.#transfers.get(to) !== transfer) return
      if (error !== null) {
        // The store has reported the damage. An empty chunk would only be requested again.
        this.#options.reply(to, { kind: 'failed', transfer: transfer.id })
        return this.#end(to, false)
      }
      this.bytesSent += bytes.length
      // A request for a single byte is only a keepalive.
      if (requestedBytes !== 1)
        transfer.doneBytes = bytesBefore(transfer.snapshot.files, name) + offset + bytes.length
      this.#options.reply(to, { kind: 'chunk', transfer: transfer.id, name, offset }, bytes)
    })
  }

  #end(peer: PeerId, ok: boolean): void {
    must(this.#transfers.get(peer), 'transfer to end').snapshot.release()
    this.#transfers.delete(peer)
    if (ok) this.sent++
    this.#options.finished(peer, ok)
  }
}

/** Receivers take the files in their order. */
function bytesBefore(files: readonly SnapshotFile[], name: string): number {
  const at = files.findIndex((file) => file.name === name)
  return totalSize(files.slice(0, at))
}
