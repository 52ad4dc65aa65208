/**
 * FileFetcher: copies Parquet files to this node, one at a time. A file that is already present with the right checksum
 * is accepted, as happens in a directory that nodes share. Others are read from a peer that has them. A file gets its
 * final name only after it is complete and synced.
 */

import { must } from '../lib/assert.ts'
import type { Clock } from '../lib/clock.ts'
import { codedError } from '../lib/coded-error.ts'
import { crc32 } from '../lib/crc32.ts'
import type { PeerId } from '../protocol/members.ts'
import { directoryOf } from '../storage/atomic-file.ts'
import type { Callback, Disk, DiskFile } from '../storage/disk.ts'
import { steps } from '../storage/steps.ts'
import { ChunkSizer } from '../transport/chunk-sizer.ts'
import { answerMs } from '../transport/timing.ts'
import type { Transport } from '../transport/types.ts'
import { type ExportFileRef, type FileDigest, type FileMessage, fileKey } from './file-frames.ts'
import { nameOfFile } from './paths.ts'
import type { StorageRoot } from './storage-root.ts'
import { TEMP_SUFFIX } from './writer/write-spec.ts'

const STALL_MS = 2_000
const ATTEMPTS = 3
/** Local files are checksummed in chunks of this size, so that the event loop is not blocked. */
const VERIFY_BYTES = 1024 * 1024
const LANES = 3

export interface FileFetcherOptions {
  readonly clock: Clock
  readonly disk: Disk
  readonly root: StorageRoot
  readonly transport: Pick<Transport, 'rttMs'>
  readonly send: (to: PeerId, message: FileMessage) => void
  /** Peers that may have a file, the most likely first. */
  readonly sources: () => readonly PeerId[]
  /** A whole file has been copied. */
  readonly onFetched: (bytes: number) => void
}

interface FetchRequest {
  readonly ref: ExportFileRef
  readonly file: FileDigest
  readonly done: Callback[]
  sources: PeerId[]
}

interface Receiving {
  readonly path: string
  readonly out: DiskFile
  offset: number
  checksum: number
  requestedMs: number
  attempts: number
  isWriting: boolean
}

export class FileFetcher {
  readonly #options: FileFetcherOptions
  readonly #pace = new ChunkSizer()
  /** Keyed by fileKey(). The first one is in progress. */
  readonly #requests = new Map<string, FetchRequest>()
  #isBusy = false
  #isStopped = false
  #receiving: Receiving | null = null

  constructor(options: FileFetcherOptions) {
    this.#options = options
  }

  /** `from` is the peer that offers the file, or 0 if there is none. */
  fetch(ref: ExportFileRef, file: FileDigest, from: PeerId, done: Callback): void {
    const name = fileKey(ref)
    const request = this.#requests.get(name)
    if (request !== undefined) {
      request.done.push(done)
      return
    }
    const others = this.#options.sources().filter((peer) => peer !== from)
    this.#requests.set(name, { ref, file, done: [done], sources: from === 0 ? others : [from, ...others] })
    this.#next()
  }

  tick(nowMs: number): void {
    const receiving = this.#receiving
    if (receiving === null || receiving.isWriting) return
    const { sources } = this.#first
    const waitMs = answerMs(STALL_MS, this.#options.transport.rttMs(sources[0] ?? 0))
    if (nowMs - receiving.requestedMs < waitMs) return
    this.#pace.stalled()
    if (receiving.attempts < ATTEMPTS) this.#requestChunk(receiving)
    else this.#nextSource(receiving)
  }

  chunk(from: PeerId, message: FileMessage & { kind: 'chunk' }, bytes: Buffer): void {
    const receiving = this.#receiving
    if (receiving === null || receiving.isWriting) return
    const { ref, file, sources } = this.#first
    if (fileKey(message) !== fileKey(ref) || from !== sources[0] || message.offset !== receiving.offset)
      return
    if (bytes.length === 0 || receiving.offset + bytes.length > file.bytes) return this.#nextSource(receiving)
    const { clock, transport } = this.#options
    this.#pace.onChunk(bytes.length, clock.monotonicMs() - receiving.requestedMs, transport.rttMs(from))
    receiving.isWriting = true
    receiving.out.write(receiving.offset, [bytes], (error) => {
      receiving.isWriting = false
      if (error !== null) return this.#close(receiving, error)
      receiving.offset += bytes.length
      receiving.checksum = crc32(bytes, receiving.checksum)
      receiving.attempts = 0
      if (receiving.offset < file.bytes) this.#requestChunk(receiving)
      else if (receiving.checksum === file.checksum) this.#complete(receiving)
      else this.#nextSource(receiving)
    })
  }

  /** Fails all fetches and closes their file, because no tick or chunk will come any more. */
  stop(): void {
    this.#isStopped = true
    if (this.#receiving?.isWriting === false) this.#close(this.#receiving, stopped())
  }

  get #first(): FetchRequest {
    const [first] = this.#requests.values()
    return must(first, 'file being fetched')
  }

  #next(): void {
    if (this.#isBusy || this.#requests.size === 0) return
    this.#isBusy = true
    if (this.#isStopped) return this.#options.clock.defer(() => this.#end(stopped()))
    const { root, disk } = this.#options
    const { ref, file } = this.#first
    root.folder(ref.folder, (error, folder) => {
      if (error !== null) return this.#end(error)
      const path = `${folder}/${nameOfFile(ref)}`
      this.#isPresent(path, file, (isPresent) => {
        if (isPresent) return this.#end(null)
        const unfinished = `${path}${TEMP_SUFFIX}`
        steps(
          [(next) => root.checkFreeSpace(file.bytes, next), (next) => root.clear(unfinished, next)],
          (refused) => {
            if (refused !== null) return this.#end(refused)
            disk.open(unfinished, 'create', (failure, out) => {
              if (failure !== null) return this.#end(failure)
              const receiving = {
                path,
                out,
                offset: 0,
                checksum: 0,
                requestedMs: 0,
                attempts: 0,
                isWriting: true,
              }
              this.#receiving = receiving
              this.#restart(receiving)
            })
          },
        )
      })
    })
  }

  #isPresent(path: string, { bytes, checksum }: FileDigest, done: (isPresent: boolean) => void): void {
    this.#options.disk.open(path, 'read', (error, file) => {
      if (error !== null) return done(false)
      const finish = (isPresent: boolean): void => file.close(() => done(isPresent))
      const verify = (at: number, sum: number): void =>
        file.read(at, VERIFY_BYTES, (failure, chunk) => {
          if (failure !== null) return finish(false)
          const now = crc32(chunk, sum)
          if (at + chunk.length > bytes || chunk.length < VERIFY_BYTES) {
            return finish(at + chunk.length === bytes && now === checksum)
          }
          verify(at + chunk.length, now)
        })
      verify(0, 0)
    })
  }

  /** Starts again at the first byte, with the first remaining source. */
  #restart(receiving: Receiving): void {
    if (this.#first.sources.length === 0) {
      return this.#close(receiving, codedError('UNAVAILABLE', `no node can provide ${receiving.path}`))
    }
    receiving.isWriting = true
    receiving.out.truncate(0, (error) => {
      receiving.isWriting = false
      if (error !== null) return this.#close(receiving, error)
      receiving.offset = 0
      receiving.checksum = 0
      receiving.attempts = 0
      this.#requestChunk(receiving)
    })
  }

  #nextSource(receiving: Receiving): void {
    this.#first.sources.shift()
    this.#restart(receiving)
  }

  #requestChunk(receiving: Receiving): void {
    if (this.#isStopped) return this.#close(receiving, stopped())
    const { ref, sources, file } = this.#first
    const bytes = Math.min(this.#pace.bytes, file.bytes - receiving.offset)
    receiving.attempts++
    receiving.requestedMs = this.#options.clock.monotonicMs()
    this.#options.send(must(sources[0], 'source'), {
      kind: 'read',
      ...ref,
      offset: receiving.offset,
      bytes,
    })
  }

  #complete(receiving: Receiving): void {
    const { disk } = this.#options
    const { path, out } = receiving
    receiving.isWriting = true
    steps(
      [
        (next) => out.sync(next),
        (next) => disk.rename(`${path}${TEMP_SUFFIX}`, path, next),
        (next) => disk.syncFolder(directoryOf(path), next),
      ],
      (error) => {
        if (error === null) this.#options.onFetched(receiving.offset)
        this.#close(receiving, error)
      },
    )
  }

  #close(receiving: Receiving, error: Error | null): void {
    this.#receiving = null
    receiving.out.close(() => this.#end(error))
  }

  #end(error: Error | null): void {
    const { ref, done } = this.#first
    this.#requests.delete(fileKey(ref))
    this.#isBusy = false
    for (const each of done) each(error)
    this.#next()
  }
}

function stopped(): Error {
  return codedError('UNAVAILABLE', 'the shard has moved to another node')
}

/**
 * Fetches several files concurrently, one for each lane, because a small file's time is mostly spent
 * waiting for the disk. There are few lanes, since the store's reads share the same I/O queue.
 */
export class FetchLanes implements Pick<FileFetcher, 'fetch' | 'chunk' | 'tick'> {
  readonly #lanes: readonly FileFetcher[]

  constructor(options: FileFetcherOptions) {
    this.#lanes = Array.from({ length: LANES }, () => new FileFetcher(options))
  }

  fetch(...args: Parameters<FileFetcher['fetch']>): void {
    this.#laneOf(args[0]).fetch(...args)
  }

  chunk(...args: Parameters<FileFetcher['chunk']>): void {
    this.#laneOf(args[1]).chunk(...args)
  }

  tick(nowMs: number): void {
    for (const lane of this.#lanes) lane.tick(nowMs)
  }

  stop(): void {
    for (const lane of this.#lanes) lane.stop()
  }

  /** All messages about one file go to the same lane. */
  #laneOf(ref: ExportFileRef): FileFetcher {
    return this.#lanes[crc32(Buffer.from(fileKey(ref))) % LANES] as FileFetcher
  }
}

/** Serves a chunk of a local file. The chunk is empty if the file cannot be read. */
export function readChunk(
  { disk, root }: Pick<FileFetcherOptions, 'disk' | 'root'>,
  { folder, number, offset, bytes }: FileMessage & { kind: 'read' },
  maxBytes: number,
  done: (chunk: Buffer) => void,
): void {
  const nothing = Buffer.alloc(0)
  disk.open(`${root.path}/${folder}/${nameOfFile({ folder, number })}`, 'read', (error, file) => {
    if (error !== null) return done(nothing)
    file.read(offset, Math.min(bytes, maxBytes), (failure, chunk) =>
      file.close(() => done(failure === null ? chunk : nothing)),
    )
  })
}
