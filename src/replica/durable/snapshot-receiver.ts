/**
 * Raft snapshot receiver: the follower pulls the files of the leader's manifest that it lacks, and hands the complete,
 * synced set to the installer (R10 step 1). Received bytes are kept across interruptions. File names are unique across
 * nodes, so any later transfer with the same file resumes it.
 */

import { assert, must } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import type { LogFields } from '../../lib/logger.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { SnapshotFile, Store } from '../../storage/lsm/types.ts'
import { ChunkSizer } from '../../transport/chunk-sizer.ts'
import { answerMs } from '../../transport/timing.ts'
import type { Transport } from '../../transport/types.ts'
import type { SnapshotReply, SnapshotRequest } from './snapshot-frames.ts'

/** The last request is repeated after this time without progress, or later if the sender is distant. */
const STALL_MS = 2_000
/** This many bytes from the sender count as progress; pings alone do not. */
const PROGRESS_BYTES = 1024
/** Other groups can fill the sender's queue, so that it drops a reply. Their traffic hides that only for this long. */
const SHARED_LANE_MS = 10_000
/** After this many failed requests for one chunk, more than the chunk is lost and the transfer restarts. */
const ATTEMPTS = 3
/** The sender gives up after 30 s without a request, so during slow steps one byte is requested this often. */
const KEEPALIVE_MS = 10_000
/** A sender that cannot read its files is not asked again for this long. */
const SENDER_BACKOFF_MS = 5_000
/** After a local write error, all offers are declined for this long. */
const LOCAL_BACKOFF_MS = 1_000

export interface ReceivedSnapshot {
  readonly index: number
  readonly term: number
  readonly manifest: Buffer
}

export interface SnapshotReceiverOptions {
  readonly store: Store
  readonly request: (to: PeerId, request: SnapshotRequest) => void
  readonly leader: () => PeerId
  /** Provides a peer's round-trip time, the bulk bytes received from it, and its reconnections. */
  readonly transport: Pick<Transport, 'rttMs' | 'bulkBytesIn' | 'connections'>
  /** The node has shards, so the bulk bytes may belong to other groups. */
  readonly isLaneShared: boolean
  readonly chunkBytesMax?: number
  /** M24: delays the request for the next chunk. */
  readonly pace?: (bytes: number, proceed: () => void) => void
  readonly clock: Pick<Clock, 'monotonicMs'>
  readonly complete: (snapshot: ReceivedSnapshot) => void
  /** The transfer in progress has failed. The leader may offer another. */
  readonly abandoned: () => void
  readonly log: (message: string, fields: LogFields) => void
}

interface Transfer {
  readonly from: PeerId
  readonly id: number
  readonly snapshot: ReceivedSnapshot
  readonly files: readonly SnapshotFile[]
  /** Null until the store has reported which files it has. */
  missing: SnapshotFile[] | null
}

type State = 'idle' | 'asking' | 'pulling' | 'finishing'

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions
  readonly #chunkSizer: ChunkSizer
  #state: State = 'idle'
  #transfer: Transfer | null = null
  /** The target, time and attempt count of the last request. */
  #asked: PeerId = 0
  #askedMs = 0
  #attempts = 0
  /** The number of connections made to that node by then. */
  #askedConnections = 0
  /** The last sign of progress, and the sender's bytes then. */
  #progressMs = 0
  #progressBytes = 0
  #keepAliveMs = 0
  /** The index of the offer that the core waits for: nothing older may be installed. */
  #offeredIndex = 0
  /** A chunk is being written, possibly of an earlier transfer. The next one is requested afterwards. */
  #isWriting = false
  /** The index of a Raft snapshot whose files may be here although it was not installed; 0 if none. */
  #leftoverIndex = 0
  /** Until when offers are declined, and from which node; 0 means from all. */
  #backoffUntilMs = 0
  #backoffFrom: PeerId = 0
  received = 0
  bytesReceived = 0

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options
    this.#chunkSizer = new ChunkSizer(options.chunkBytesMax)
  }

  get active(): boolean {
    return this.#state !== 'idle'
  }

  /** The core was offered a Raft snapshot that this log needs. */
  start(from: PeerId, offeredIndex: number, nowMs: number): void {
    this.#offeredIndex = offeredIndex
    if (this.#state !== 'idle') return
    const isDeclined = this.#backoffFrom === 0 || this.#backoffFrom === from
    if (isDeclined && nowMs < this.#backoffUntilMs) this.#options.abandoned()
    else this.#begin(from, nowMs)
  }

  /** Received files stay useful until this node has applied the log up to their snapshot. */
  tick(nowMs: number, appliedIndex: number): void {
    if (this.#state === 'idle') {
      if (this.#leftoverIndex === 0 || appliedIndex < this.#leftoverIndex) return
      this.#leftoverIndex = 0
      this.#options.store.discardReceived()
      return
    }
    this.#keepAlive(nowMs)
    if (this.#state === 'finishing' || this.#isWriting) return
    const leader = this.#options.leader()
    if (leader === 0) return
    if (leader !== this.#asked) this.#begin(leader, nowMs)
    else if (this.#isStalled(nowMs)) this.#askAgain(nowMs)
  }

  /** The replica installed the snapshot, or could not. */
  finished(ok: boolean): void {
    assert(this.#state !== 'idle', 'Cannot end a snapshot transfer: none is in progress')
    const transfer = this.#transfer
    if (transfer !== null) this.#options.request(transfer.from, { kind: 'end', transfer: transfer.id, ok })
    if (ok) this.received++
    this.#state = 'idle'
    this.#transfer = null
  }

  /** The store is about to be closed, so whatever is under way must not continue. */
  stop(): void {
    this.#transfer = null
  }

  receive(from: PeerId, reply: SnapshotReply, bytes: Buffer, nowMs: number): void {
    if (reply.kind === 'manifest') return this.#manifest(from, reply, bytes, nowMs)
    const transfer = this.#transfer
    if (this.#state !== 'pulling' || transfer === null) return
    if (reply.kind === 'chunk') return this.#chunk(transfer, reply, bytes, nowMs)
    if (reply.transfer !== transfer.id || from !== transfer.from) return
    if (reply.kind === 'gone') return this.#begin(this.#options.leader() || from, nowMs)
    this.#giveUpOn(from, nowMs)
  }

  #isStalled(nowMs: number): boolean {
    const { transport, isLaneShared } = this.#options
    if (isLaneShared && nowMs - this.#askedMs >= SHARED_LANE_MS) return true
    const bytes = transport.bulkBytesIn(this.#asked)
    if (Math.abs(bytes - this.#progressBytes) >= PROGRESS_BYTES) {
      this.#progressBytes = bytes
      this.#progressMs = nowMs
    }
    // After a reconnection other traffic proves nothing, because the request or its reply may have been lost.
    const mayBeLost = transport.connections(this.#asked) !== this.#askedConnections
    const sinceMs = mayBeLost ? this.#askedMs : Math.max(this.#askedMs, this.#progressMs)
    return nowMs - sinceMs >= answerMs(STALL_MS, transport.rttMs(this.#asked))
  }

  #askAgain(nowMs: number): void {
    const transfer = this.#transfer
    this.#chunkSizer.stalled()
    if (transfer === null || transfer.missing === null || this.#attempts >= ATTEMPTS)
      return this.#begin(this.#asked, nowMs)
    const attempts = this.#attempts
    this.#next(transfer)
    this.#attempts = attempts + 1
  }

  /** The sender must keep the files, and the log after them, until the snapshot is installed here. */
  #keepAlive(nowMs: number): void {
    const transfer = this.#transfer
    const file = transfer?.files.at(-1)
    if (transfer === null || file === undefined) return
    if (nowMs - Math.max(this.#askedMs, this.#keepAliveMs) < KEEPALIVE_MS) return
    this.#keepAliveMs = nowMs
    const { id, from } = transfer
    const last = { name: file.name, offset: Math.max(0, file.size - 1), bytes: 1 }
    this.#options.request(from, { kind: 'chunk', transfer: id, ...last })
  }

  #noteAsked(to: PeerId, nowMs: number): void {
    this.#asked = to
    this.#askedConnections = this.#options.transport.connections(to)
    this.#askedMs = nowMs
    this.#attempts = 1
  }

  #begin(from: PeerId, nowMs: number): void {
    assert(
      this.#state !== 'finishing',
      () => `A snapshot was requested from ${from} while another is being installed`,
    )
    this.#state = 'asking'
    this.#transfer = null
    this.#noteAsked(from, nowMs)
    this.#options.request(from, { kind: 'begin', index: this.#offeredIndex })
  }

  #manifest(
    from: PeerId,
    reply: SnapshotReply & { kind: 'manifest' },
    manifest: Buffer,
    nowMs: number,
  ): void {
    if (this.#state !== 'asking') return
    const { index, term, transfer: id, files } = reply
    this.#options.log('Receiving a snapshot', {
      event: 'snapshot_receiving',
      index,
      term,
      files: files.length,
    })
    this.#state = 'pulling'
    this.#leftoverIndex = index
    this.#noteAsked(from, nowMs)
    const transfer: Transfer = { from, id, snapshot: { index, term, manifest }, files, missing: null }
    this.#transfer = transfer
    // After a leader change, the answer comes from another node than the offer, and its manifest may be older.
    if (index < this.#offeredIndex) {
      return this.#failed(new Error(`Manifest has index ${index}, expected at least ${this.#offeredIndex}`))
    }
    this.#options.store.filesPresent(manifest, (error, present) => {
      if (this.#transfer !== transfer) return
      if (error !== null) return this.#failedHere(error)
      const here = new Set(present.map((file) => file.name))
      transfer.missing = files.filter((file) => !here.has(file.name))
      if (!this.#isWriting) this.#next(transfer)
    })
  }

  /** Requests the next chunk of the first incomplete file. */
  #next(transfer: Transfer): void {
    const { store, request, clock } = this.#options
    const missing = must(transfer.missing, 'list of missing files')
    while (missing[0] !== undefined && store.receivedBytes(missing[0].name) >= missing[0].size)
      missing.shift()
    const [file] = missing
    if (file === undefined) return this.#finish(transfer)
    this.#noteAsked(transfer.from, clock.monotonicMs())
    const { name } = file
    const offset = store.receivedBytes(name)
    request(transfer.from, {
      kind: 'chunk',
      transfer: transfer.id,
      name,
      offset,
      bytes: this.#chunkSizer.bytes,
    })
  }

  /** Accepts the next expected chunk from any transfer, however late, because the files are identical. */
  #chunk(
    transfer: Transfer,
    { name, offset }: SnapshotReply & { kind: 'chunk' },
    bytes: Buffer,
    nowMs: number,
  ): void {
    const { store, transport, pace } = this.#options
    const file = transfer.missing?.[0]
    if (this.#isWriting || file?.name !== name || store.receivedBytes(name) !== offset) return
    if (bytes.length === 0 || offset + bytes.length > file.size) return
    this.#chunkSizer.onChunk(bytes.length, nowMs - this.#askedMs, transport.rttMs(transfer.from))
    this.#isWriting = true
    const proceed = (): void => {
      this.#isWriting = false
      const present = this.#transfer
      if (this.#state === 'pulling' && present !== null && present.missing !== null) this.#next(present)
    }
    store.receive(name, offset, bytes, (error) => {
      if (error === null) this.bytesReceived += bytes.length
      else if (this.#transfer === transfer) this.#failedHere(error)
      if (error === null && pace !== undefined) pace(bytes.length, proceed)
      else proceed()
    })
  }

  #finish(transfer: Transfer): void {
    assert(this.#state === 'pulling', () => `Snapshot ${transfer.id} is complete in state ${this.#state}`)
    this.#state = 'finishing'
    this.#options.store.receiveComplete(transfer.snapshot.manifest, (error) => {
      if (this.#transfer !== transfer) return
      if (error !== null) return this.#failedHere(error)
      this.#options.complete(transfer.snapshot)
    })
  }

  /** The sender's files are damaged. It transfers leadership if it can, and the next leader makes its own offer. */
  #giveUpOn(from: PeerId, nowMs: number): void {
    this.#backOff(from, nowMs + SENDER_BACKOFF_MS)
    this.#failed(new Error('The sender cannot read its files'))
  }

  /** The disk is probably full, so an immediate retry would fail the same way, as fast as the leader offers. */
  #failedHere(error: Error): void {
    this.#backOff(0, this.#options.clock.monotonicMs() + LOCAL_BACKOFF_MS)
    this.#failed(error)
  }

  #backOff(from: PeerId, untilMs: number): void {
    this.#backoffFrom = from
    this.#backoffUntilMs = untilMs
  }

  /** The data is damaged or cannot be written, so it is not used. The leader will offer again. */
  #failed(error: Error): void {
    this.#options.log('Failed to receive a snapshot', {
      event: 'snapshot_receive_failed',
      error: error.message,
    })
    this.finished(false)
    this.#options.abandoned()
  }
}
