/**
 * Uploads: stage the files of one request, a chunk per command. A file has one chunk in memory and waits until that is
 * applied before it takes more bytes. Staged files have a TTL, which the upload renews until it is closed.
 */

import { createHash } from 'node:crypto'
import type { FileWriter, Upload, UploadedFile } from '../api/files.ts'
import type { OwnCommand } from '../api/group.ts'
import type { StatementError } from '../api/sql.ts'
import { fileCommands, STAGED_FILE_TTL_MS } from '../engine/files/commands.ts'
import { CHUNK_BYTES } from '../engine/files/file-records.ts'
import type { Timer } from '../lib/clock.ts'
import { limits } from '../protocol/limits.ts'
import { META_GROUP } from '../protocol/shards.ts'
import type { QueryHost } from '../query/host.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { FILE_SUBFOLDER, type FileRef, fileRefText } from '../sql/types/file-ref.ts'

const RENEWAL_MS = STAGED_FILE_TTL_MS / 6

export type WriteDone = (error: StatementError | null) => void

/** What an upload needs from the node. */
export interface UploadHost extends Pick<QueryHost, 'clock'> {
  newId(): string
  /** Sends a chunk when its turn comes, unless it is no longer wanted by then. */
  sendChunk(group: number, command: OwnCommand, isWanted: () => boolean, done: WriteDone): void
  submit(group: number, command: OwnCommand): void
}

export class StagedUpload implements Upload {
  readonly files = new Map<string, FileRef>()
  readonly #host: UploadHost
  readonly #parts = new Set<string>()
  /** The ids of the files that may have a chunk in the store. */
  readonly #staged = new Set<string>()
  #group = META_GROUP
  #renewal: Timer | null = null
  #isClosed = false

  constructor(host: UploadHost) {
    this.#host = host
  }

  add(file: UploadedFile): FileWriter {
    const refusal = this.#refusalOf(file)
    if (this.#parts.size === 0 && file.group !== undefined) this.#group = file.group
    this.#parts.add(file.part)
    const id = this.#host.newId()
    const sink: ChunkSink = {
      defer: (then) => this.#host.clock.defer(() => this.#isClosed || then()),
      store: (args, done) => (file.isUnused ? sink.defer(() => done(null)) : this.#store(id, args, done)),
      add: (ref) => this.files.set(file.part, ref),
    }
    return new ChunkWriter(sink, id, file, refusal && { kind: 'sql', failure: refusal })
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#renewal?.cancel()
    if (this.#staged.size > 0) this.#submit(fileCommands.discardFiles.code)
  }

  #refusalOf({ part, name, mime }: UploadedFile): SqlFailure | null {
    if (this.#parts.size >= limits.requestFiles)
      return new SqlFailure('TOO_MANY_FILES', [`${limits.requestFiles}`])
    if ([part, name, mime].some((text) => Buffer.byteLength(text) > limits.fileNameBytes))
      return new SqlFailure('FILE_MISUSE', [
        `its name, media type or part name is longer than ${limits.fileNameBytes} bytes (limit fileNameBytes)`,
      ])
    return this.#parts.has(part) ? new SqlFailure('FILE_MISUSE', [`two files are named '${part}'`]) : null
  }

  #store(id: string, args: readonly Buffer[], done: WriteDone): void {
    const isWanted = (): boolean => {
      if (this.#isClosed) return false
      this.#staged.add(id)
      this.#renewal ??= this.#renewLater()
      return true
    }
    const command = { code: fileCommands.storeFileChunk.code, args: [Buffer.from(id), ...args] }
    this.#host.sendChunk(this.#group, command, isWanted, (error) => {
      if (!this.#isClosed) done(error)
    })
  }

  #renewLater(): Timer {
    return this.#host.clock.setTimer(RENEWAL_MS, () => {
      this.#submit(fileCommands.renewFiles.code)
      this.#renewal = this.#renewLater()
    })
  }

  /** The outcome does not matter: the TTL covers a lost discard, and the next renewal a lost one. */
  #submit(code: number): void {
    this.#host.submit(this.#group, { code, args: [...this.#staged].map((id) => Buffer.from(id)) })
  }
}

/** The upload as one of its files sees it. No callback is called once the upload is closed. */
interface ChunkSink {
  defer(then: () => void): void
  store(args: readonly Buffer[], done: WriteDone): void
  add(ref: FileRef): void
}

class ChunkWriter implements FileWriter {
  readonly #sink: ChunkSink
  readonly #id: string
  readonly #file: UploadedFile
  readonly #hash = createHash('sha256')
  /** The chunk that is being filled. It grows as needed, so that an idle upload holds little more than it has sent. */
  #chunk = Buffer.alloc(0)
  #filled = 0
  #chunks = 0
  #size = 0
  #error: StatementError | null

  constructor(sink: ChunkSink, id: string, file: UploadedFile, error: StatementError | null) {
    this.#sink = sink
    this.#id = id
    this.#file = file
    this.#error = error
  }

  write(bytes: Buffer, done: WriteDone): void {
    this.#size += bytes.length
    if (this.#size > limits.uploadedFileBytes) {
      const failure = new SqlFailure('FILE_TOO_LARGE', [this.#file.name, `${limits.uploadedFileBytes}`])
      this.#error ??= { kind: 'sql', failure }
    }
    this.#append(bytes, done)
  }

  end(done: WriteDone): void {
    if (this.#error !== null) return this.#sink.defer(() => done(this.#error))
    // A round trip through UTF-8 replaces unpaired surrogates, which no cell may hold.
    const [name, mime] = [`${Buffer.from(this.#file.name)}`, `${Buffer.from(this.#file.mime)}`]
    const ref = {
      id: this.#id,
      sub: FILE_SUBFOLDER,
      name,
      size: this.#size,
      mime,
      sha256: this.#hash.digest('hex'),
    }
    this.#flush([Buffer.from(fileRefText(ref))], () => {
      if (this.#error === null) this.#sink.add(ref)
      done(this.#error)
    })
  }

  /** A full chunk waits for the next byte, because the last chunk must carry the reference. */
  #append(bytes: Buffer, done: WriteDone): void {
    if (this.#error !== null) return this.#sink.defer(() => done(this.#error))
    const taken = bytes.subarray(0, CHUNK_BYTES - this.#filled)
    const filled = this.#filled + taken.length
    if (filled > this.#chunk.length) {
      const larger = Buffer.allocUnsafe(this.#chunks > 0 ? CHUNK_BYTES : Math.min(CHUNK_BYTES, 2 * filled))
      this.#chunk.copy(larger, 0, 0, this.#filled)
      this.#chunk = larger
    }
    taken.copy(this.#chunk, this.#filled)
    this.#filled = filled
    this.#hash.update(taken)
    if (taken.length === bytes.length) this.#sink.defer(() => done(null))
    else this.#flush([], () => this.#append(bytes.subarray(taken.length), done))
  }

  #flush(rest: readonly Buffer[], then: () => void): void {
    const args = [Buffer.from(`${this.#chunks++}`), this.#chunk.subarray(0, this.#filled), ...rest]
    this.#chunk = Buffer.alloc(0)
    this.#filled = 0
    this.#sink.store(args, (error) => {
      this.#error = error
      then()
    })
  }
}
