/**
 * Open file of a SimMount. Concurrent operations take effect in any order, except that writeSync calls keep theirs.
 * close() waits for operations in flight, and later ones fail with EBADF.
 */
import { assert } from '../../lib/assert.ts'
import { codedError, isBug } from '../../lib/coded-error.ts'
import { crc32 } from '../../lib/crc32.ts'
import {
  asCallback,
  type Callback,
  type DiskFile,
  type OpenMode,
  type ReadNow,
  type ValueCallback,
} from '../../storage/disk.ts'
import type { OpenHandle, SimDisk } from './disk.ts'
import type { DiskOperation } from './disk-faults.ts'
import { failIf, readFrom, syncFile, writeFile } from './file-operations.ts'
import type { SimMount } from './mount.ts'

/** A write takes effect fully at completion, or partly if its process is killed first. */
interface PreparedWrite {
  readonly size: number
  readonly perform: () => void
  readonly tear: () => void
}

export class SimDiskFile implements DiskFile {
  readonly path: string
  readonly #mount: SimMount
  readonly #disk: SimDisk
  readonly #handle: OpenHandle
  readonly #writable: boolean
  #closing = false
  #inFlight = 0
  #closeWhenIdle: (() => void) | null = null

  constructor(mount: SimMount, path: string, handle: OpenHandle, mode: OpenMode) {
    this.#mount = mount
    this.#disk = mount.disk
    this.path = path
    this.#handle = handle
    this.#writable = mode !== 'read'
  }

  read(offset: number, length: number, done: Callback<Buffer>): void {
    const perform = (): Buffer => readFrom(this.#disk, this.#handle.file, this.path, offset, length)
    this.#start('read', length, this.#guard(false, perform), done)
  }

  /** Poisons the buffer first, to expose callers that use its contents after a failed read. */
  readNow(offset: number, into: Buffer): ReadNow {
    into.fill('?')
    const outcome = this.#closing ? 'none' : this.#disk.drawReadNow()
    if (outcome === 'none') return 'none'
    // A read that was not served from the page cache went to the disk.
    const failure = outcome === 'warm' ? 'none' : 'stuck'
    return this.readBlocking(offset, into) ? outcome : failure
  }

  readBlocking(offset: number, into: Buffer): boolean {
    if (this.#closing) return false
    try {
      const bytes = readFrom(this.#disk, this.#handle.file, this.path, offset, into.length)
      return bytes.copy(into) === into.length
    } catch (error) {
      if (isBug(error)) throw error
      return false
    }
  }

  /** Has no effect here, but asserts that the range is within the file. */
  readAhead(offset: number, length: number): void {
    const { size } = this.#handle.file
    assert(offset + length <= size, () => `'${this.path}' has ${size} bytes, not ${offset + length}`)
  }

  write(offset: number, chunks: readonly Buffer[], done: Callback): void {
    const { size, perform, tear } = this.#prepare(offset, chunks)
    const counted = this.#counted<void>(done)
    this.#mount.start({ kind: 'write', path: this.path, bytes: size, perform, tear, done: counted })
  }

  writeNow(offset: number, bytes: Buffer): void {
    try {
      this.#guard(true, () => this.#disk.writeInto(this.#handle.file, offset, bytes, this.path))()
    } catch (error) {
      if (isBug(error)) throw error
    }
  }

  sync(done: Callback): void {
    const perform = this.#guard(false, () => syncFile(this.#disk, this.#handle.file, this.path))
    const counted = this.#counted<void>(done)
    this.#mount.start({ kind: 'sync', path: this.path, bytes: 0, perform, done: counted, stalls: true })
  }

  writeSync(offset: number, chunks: readonly Buffer[], done: Callback): void {
    const { size, perform, tear } = this.#prepare(offset, chunks)
    const writeAndSync = (): void => {
      perform()
      syncFile(this.#disk, this.#handle.file, this.path)
    }
    this.#mount.startLogWrite({
      kind: 'sync',
      path: this.path,
      bytes: size,
      perform: writeAndSync,
      // The sync takes most of the time, and by then all bytes have been written.
      tear: () => (this.#disk.random.below(2) === 0 ? perform() : tear()),
      done: this.#counted<void>(done),
      stalls: true,
    })
  }

  truncate(size: number, done: Callback): void {
    const truncate = (): void => {
      const { file } = this.#handle
      failIf(this.#disk, 'truncate', this.path)
      const growth = size - file.size
      if (this.#disk.room(growth) < growth)
        throw codedError('ENOSPC', `no space left on device, '${this.path}'`)
      file.truncate(size)
    }
    this.#start('truncate', 0, this.#guard(true, truncate), done)
  }

  size(done: Callback<number>): void {
    const perform = this.#guard(false, () => this.#handle.file.size)
    this.#start('size', 0, perform, done)
  }

  close(done: Callback): void {
    const perform = this.#guard(false, () => this.#disk.closed(this.#handle))
    this.#closing = true
    const close = (): void => this.#mount.start({ kind: 'close', path: this.path, bytes: 0, perform, done })
    if (this.#inFlight === 0) close()
    else this.#closeWhenIdle = close
  }

  #start<T>(kind: DiskOperation, bytes: number, perform: () => T, done: Callback<T>): void {
    this.#mount.start({ kind, path: this.path, bytes, perform, done: this.#counted(done) })
  }

  /** `perform`, or a failure when the handle does not allow it at the moment of the call. */
  #guard<T>(writes: boolean, perform: () => T): () => T {
    if (!this.#closing && (this.#writable || !writes)) return perform
    return () => {
      throw codedError('EBADF', `bad file descriptor, '${this.path}'`)
    }
  }

  #counted<T = void>(done: ValueCallback<T>): Callback<T> {
    this.#inFlight++
    return asCallback<T>((...completion) => {
      if (--this.#inFlight === 0) {
        this.#closeWhenIdle?.()
        this.#closeWhenIdle = null
      }
      done(...completion)
    })
  }

  /** Like the real disk, reads the bytes at completion. A caller that changed them meanwhile has a bug. */
  #prepare(offset: number, chunks: readonly Buffer[]): PreparedWrite {
    const { file } = this.#handle
    const checksum = checksumOf(chunks)
    const joined = (): Buffer => {
      assert(
        checksumOf(chunks) === checksum,
        () => `Bytes being written to '${this.path}' were changed before the write was done`,
      )
      return chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks)
    }
    const size = chunks.reduce((sum, chunk) => sum + chunk.length, 0)
    const tear = (): void => {
      const part = joined().subarray(0, this.#disk.random.below(size + 1))
      this.#disk.writeInto(file, offset, part, this.path)
    }
    return {
      size,
      perform: this.#guard(true, () => writeFile(this.#disk, file, this.path, offset, joined())),
      tear: this.#guard(true, tear),
    }
  }
}

function checksumOf(chunks: readonly Buffer[]): number {
  let checksum = 0
  for (const chunk of chunks) checksum = crc32(chunk, checksum)
  return checksum
}
