/** In-memory backup destination whose objects a test can inspect or corrupt, and whose calls it can make fail. */
import { codedError } from '../../lib/coded-error.ts'
import type { BackupTarget, ObjectWriter, StoredObject } from '../../storage/backup/types.ts'
import type { Callback } from '../../storage/disk.ts'

export class MemoryTarget implements BackupTarget {
  readonly location: string
  readonly objects = new Map<string, Buffer>()
  /** If set, calls fail with this error. */
  failure: Error | null = null
  /** Names of objects that the disk cannot read. */
  readonly unreadable = new Set<string>()
  readonly #defer: (fn: () => void) => void

  /** `defer` runs a function in a later event-loop iteration. */
  constructor(defer: (fn: () => void) => void = setImmediate, place = '/backups') {
    this.#defer = defer
    this.location = place
  }

  list(prefix: string, done: Callback<readonly StoredObject[]>): void {
    this.#answer(done, [], () =>
      [...this.objects]
        .filter(([name]) => name.startsWith(prefix) && (prefix.includes('/') || !name.includes('/')))
        .map(([name, { length: size }]) => ({ name, size })),
    )
  }

  read(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    this.#answer(done, undefined as never, () => {
      if (this.unreadable.has(name)) throw codedError('EIO', name)
      const bytes = this.objects.get(name)
      if (bytes === undefined) throw codedError('ENOENT', name)
      return Buffer.from(bytes.subarray(offset, offset + length))
    })
  }

  write(name: string, done: Callback<ObjectWriter>): void {
    const chunks: Buffer[] = []
    this.#answer(done, undefined as never, () => ({
      append: (bytes, appended) =>
        this.#answer(appended, undefined, () => {
          chunks.push(Buffer.from(bytes))
        }),
      commit: (committed) =>
        this.#answer(committed, undefined, () => {
          this.objects.set(name, Buffer.concat(chunks))
        }),
      abort: (aborted) => this.#defer(aborted),
    }))
  }

  remove(name: string, done: Callback): void {
    this.#answer(done, undefined, () => {
      this.objects.delete(name)
    })
  }

  /** Does nothing, because uncommitted objects are never stored. */
  removeUnfinished(_beforeMs: number, done: Callback): void {
    this.#answer(done, undefined, () => {})
  }

  #answer<T>(done: Callback<T>, none: T, work: () => T): void {
    this.#defer(() => {
      let value = none
      let error = this.failure
      try {
        if (error === null) value = work()
      } catch (thrown) {
        error = thrown as Error
      }
      done(error, value)
    })
  }
}
