/** Test fixtures for spilling: a disk in memory for temporary files, and a way to make small queries use it. */

import { QueryMemory } from '../../query/runtime/query-memory.ts'
import type { SpillFile, TemporaryFilesOptions } from '../../query/runtime/temporary-files.ts'
import type { Callback, SpaceReport } from '../../storage/disk.ts'

export type SpillOperation = 'open' | 'remove' | 'space' | 'write' | 'read'

export class SpillDisk {
  readonly options: TemporaryFilesOptions = { disk: this, folder: 'data', reserveBytes: 0 }
  readonly names = new Set<string>()
  /** The blocks of each open file, by offset. */
  readonly files = new Set<Map<number, Buffer>>()
  capacity = 512 * 1024 * 1024
  /** Called before an operation completes. It may return the error to fail with. */
  intercept: (operation: SpillOperation) => Error | null = () => null
  readonly #defer: (run: () => void) => void

  constructor(defer: (run: () => void) => void) {
    this.#defer = defer
  }

  open(path: string, _mode: 'create', done: Callback<SpillFile>): void {
    this.#perform('open', done, (): SpillFile => {
      const blocks = new Map<number, Buffer>()
      this.names.add(path)
      this.files.add(blocks)
      return {
        write: (at, chunks, written) =>
          this.#perform('write', written, () => void blocks.set(at, Buffer.concat(chunks))),
        read: (at, _length, read) => this.#perform('read', read, () => blocks.get(at) as Buffer),
        readBlocking: (at, into) => {
          if (this.intercept('read') !== null || !this.files.has(blocks)) return false
          for (const [start, block] of blocks)
            if (start <= at && at < start + block.length)
              return block.copy(into, 0, at - start) === into.length
          return false
        },
        close: (closed) => {
          this.files.delete(blocks)
          this.#defer(() => closed(null))
        },
      }
    })
  }

  remove(path: string, done: Callback): void {
    this.#perform('remove', done, () => void this.names.delete(path))
  }

  space(_folder: string, done: Callback<SpaceReport>): void {
    let freeBytes = this.capacity
    for (const blocks of this.files) for (const { length } of blocks.values()) freeBytes -= length
    this.#perform('space', done, () => ({ freeBytes, totalBytes: this.capacity }))
  }

  #perform<Result>(operation: SpillOperation, done: Callback<Result>, run: () => Result): void {
    this.#defer(() => {
      const error = this.intercept(operation)
      if (error === null) done(null, run())
      else done(error, undefined)
    })
  }
}

/** Makes all operators spill as if only `bytes` were available, until the result is called. */
export function forceSpilling(bytes: number): () => void {
  const { availableTo } = QueryMemory.prototype
  QueryMemory.prototype.availableTo = () => bytes
  return () => {
    QueryMemory.prototype.availableTo = availableTo
  }
}
