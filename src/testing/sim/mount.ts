/**
 * Mount: one process's Disk on a SimDisk. Every operation is a hardware event that takes effect when it completes, even
 * while the process is paused; the callback then waits for the process to resume. When the process is killed, each
 * operation in flight takes effect fully, partly or not at all.
 */
import type {
  Callback,
  DirectoryLock,
  Disk,
  DiskEntry,
  DiskFile,
  OpenMode,
  SpaceReport,
} from '../../storage/disk.ts'
import type { SimDisk } from './disk.ts'
import type { DiskOperation } from './disk-faults.ts'
import { SimDiskFile } from './disk-file.ts'
import { failIf, openFile } from './file-operations.ts'
import type { SimProcess } from './process.ts'

/** An operation in flight. */
export interface MountOperation<T> {
  readonly kind: DiskOperation
  readonly path: string
  readonly bytes: number
  /** Takes effect; throws system errors. */
  readonly perform: () => T
  /** The effect if the process is killed midway. By default it is performed fully or not at all. */
  readonly tear?: () => void
  readonly done: Callback<T>
  /** Waits while syncs are stalled. */
  readonly stalls?: boolean
}

export class SimMount implements Disk {
  readonly disk: SimDisk
  readonly #process: SimProcess
  readonly #label: string
  readonly #inFlight = new Set<MountOperation<unknown>>()
  readonly #logWrites: MountOperation<void>[] = []

  constructor(disk: SimDisk, process: SimProcess) {
    this.disk = disk
    this.#process = process
    this.#label = `disk ${disk.name}: `
    process.onExit(() => this.#abandon())
  }

  get isCold(): boolean {
    return this.disk.warmth.cold > 0
  }

  whenAhead(done: () => void): boolean {
    if (this.disk.warmth.cold === 0) return false
    this.#submit(
      'read',
      '',
      () => {},
      () => done(),
    )
    return true
  }

  open(path: string, mode: OpenMode, done: Callback<DiskFile>): void {
    const open = (): DiskFile => {
      const handle = openFile(this.disk, path, mode, this.#process)
      return new SimDiskFile(this, path, handle, mode)
    }
    this.#submit('open', path, open, done)
  }

  list(folder: string, done: Callback<string[]>): void {
    this.#submit(
      'list',
      folder,
      () => {
        failIf(this.disk, 'list', folder)
        return this.disk.folders.list(folder)
      },
      done,
    )
  }

  entry(path: string, done: Callback<DiskEntry>): void {
    this.#submit('size', path, () => this.disk.folders.entry(path), done)
  }

  /** The simulated disk has no symbolic links. */
  realPath(path: string, done: Callback<string>): void {
    this.#submit(
      'list',
      path,
      () => {
        failIf(this.disk, 'list', path)
        return this.disk.folders.realPath(path)
      },
      done,
    )
  }

  makeFolder(folder: string, done: Callback): void {
    this.#submit(
      'makeFolder',
      folder,
      () => {
        failIf(this.disk, 'makeFolder', folder)
        this.disk.folders.makeFolder(folder)
      },
      done,
    )
  }

  rename(from: string, to: string, done: Callback): void {
    this.#submit(
      'rename',
      from,
      () => {
        failIf(this.disk, 'rename', from)
        this.disk.folders.rename(from, to)
      },
      done,
    )
  }

  remove(path: string, done: Callback): void {
    this.#submit(
      'remove',
      path,
      () => {
        failIf(this.disk, 'remove', path)
        this.disk.folders.remove(path)
      },
      done,
    )
  }

  removeFolder(folder: string, done: Callback): void {
    this.#submit(
      'removeFolder',
      folder,
      () => {
        failIf(this.disk, 'removeFolder', folder)
        this.disk.folders.removeFolder(folder)
      },
      done,
    )
  }

  syncFolder(folder: string, done: Callback): void {
    this.start({
      kind: 'syncFolder',
      path: folder,
      bytes: 0,
      perform: () => {
        failIf(this.disk, 'syncFolder', folder)
        this.disk.folders.syncFolder(folder)
      },
      done,
      stalls: true,
    })
  }

  space(folder: string, done: Callback<SpaceReport>): void {
    this.#submit('space', folder, () => this.disk.space(), done)
  }

  lock(folder: string, done: Callback<DirectoryLock>): void {
    const lock = (): DirectoryLock => {
      failIf(this.disk, 'lock', folder)
      this.disk.lock(folder, this.#process)
      const release = (released: () => void): void =>
        this.#submit('lock', folder, () => this.disk.unlock(folder), released)
      return { gap: '', release }
    }
    this.#submit('lock', folder, lock, done)
  }

  /** For SimDiskFile: begins an operation. */
  start<T>(operation: MountOperation<T>): void {
    if (!this.#process.alive) return
    this.#inFlight.add(operation as MountOperation<unknown>)
    const delayMs = this.disk.faults.latencyMs(operation.kind, operation.bytes)
    this.disk.world.schedule(delayMs, this.#label + operation.kind, () => this.#complete(operation))
  }

  /** For SimDiskFile: begins a writeSync. These run one at a time, in order. */
  startLogWrite(operation: MountOperation<void>): void {
    if (!this.#process.alive) return
    this.#logWrites.push(operation)
    if (this.#logWrites.length === 1) this.start(operation)
  }

  #submit<T>(kind: DiskOperation, path: string, perform: () => T, done: Callback<T>): void {
    this.start({ kind, path, bytes: 0, perform, done })
  }

  #complete<T>(operation: MountOperation<T>): void {
    if (!this.#inFlight.has(operation as MountOperation<unknown>)) return
    if (operation.stalls && this.disk.stall(() => this.#complete(operation))) return
    this.#inFlight.delete(operation as MountOperation<unknown>)
    let error: Error | null = null
    let value = undefined as T
    try {
      value = operation.perform()
    } catch (thrown) {
      // A system error goes to the caller; a failed assertion is a bug and ends the run.
      if (!(thrown instanceof Error) || !('code' in thrown)) throw thrown
      error = thrown
    }
    if ((operation as unknown) === this.#logWrites[0]) this.#nextLogWrite()
    if (this.#process.paused)
      this.#process.schedule(0, `${this.#label}done`, () => operation.done(error, value))
    else operation.done(error, value)
  }

  #nextLogWrite(): void {
    this.#logWrites.shift()
    const next = this.#logWrites[0]
    if (next !== undefined) this.start(next)
  }

  #abandon(): void {
    for (const operation of this.#inFlight) {
      try {
        if (operation.tear !== undefined) operation.tear()
        else if (this.disk.random.below(2) === 0) operation.perform()
      } catch {
        // The process is gone, so the error has no receiver.
      }
    }
    this.#inFlight.clear()
    this.#logWrites.length = 0
  }
}
