/**
 * Receiver of snapshot files (R10 step 1). Files arrive in chunks under temporary names. receiveComplete() verifies
 * each against the manifest, then syncs and renames it. Complete files survive an interrupted transfer and are not sent
 * again. SSTables that the snapshot shares with this store are retained, so that no local compaction deletes them.
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import type { Callback, Disk, DiskFile } from '../disk.ts'
import type { Jobs } from '../jobs.ts'
import { type CallbackStep, steps } from '../steps.ts'
import type { VerifyOutput, VerifySpec } from './compaction.ts'
import { CorruptError, orCorrupt } from './errors.ts'
import { isSSTableName, PART_SUFFIX } from './file-names.ts'
import { decodeManifest, manifestSSTables } from './manifest.ts'
import type { SSTable } from './sstable.ts'
import type { SSTableInfo } from './sstable-format.ts'
import type { SSTableSet } from './sstable-set.ts'
import type { SnapshotFile } from './types.ts'

/** A transfer is discarded after this long without progress, which outlasts a leader change or link outage. */
const IDLE_MS = 600_000

export interface SnapshotFileReceiverOptions {
  readonly folder: string
  readonly disk: Disk
  readonly jobs: Jobs
  readonly clock: Clock
  readonly tables: SSTableSet
  /** With Infinity, received files are kept until discard(). */
  readonly transferIdleMs?: number | undefined
}

/** A partly received file. */
interface Part {
  file: DiskFile | null
  size: number
}

export class SnapshotFileReceiver {
  readonly #options: SnapshotFileReceiverOptions
  readonly #parts = new Map<string, Part>()
  /** Files that are verified and durable under their final names, but not yet in a manifest. */
  readonly #staged = new Set<string>()
  #held: SSTable[] = []
  #idle: Timer | null = null

  constructor(options: SnapshotFileReceiverOptions) {
    this.#options = options
  }

  filesPresent(manifest: Buffer, done: Callback<readonly SnapshotFile[]>): void {
    const { tables, clock } = this.#options
    const infos = tablesOf(manifest)
    if (infos instanceof Error) return clock.defer(() => done(infos, []))
    const names = new Set(infos.map((info) => info.name))
    this.#discard((name) => !names.has(name))
    this.#hold(infos)
    this.#touch()
    const present = infos.filter(({ name, size }) => {
      return tables.byName.has(name) || this.#staged.has(name) || this.#parts.get(name)?.size === size
    })
    const clash = infos.find(({ name, crc }) => (tables.byName.get(name)?.info.crc ?? crc) !== crc)
    const error =
      clash === undefined
        ? null
        : new CorruptError(clash.name, 0, 'a different file with that name already exists')
    clock.defer(() => done(error, error === null ? present.map(({ name, size }) => ({ name, size })) : []))
  }

  receivedBytes(name: string): number {
    return this.#parts.get(name)?.size ?? 0
  }

  receive(name: string, offset: number, bytes: Buffer, done: Callback): void {
    const { clock } = this.#options
    const part = this.#parts.get(name)
    const wanted = part?.size ?? 0
    if (
      !isSSTableName(name) ||
      this.#options.tables.byName.has(name) ||
      (offset !== 0 && offset !== wanted)
    ) {
      const error = new Error(`Cannot receive '${name}': offset is ${offset}, expected ${wanted}`)
      return clock.defer(() => done(error))
    }
    this.#touch()
    const write = (target: Part): void => {
      const { file } = target
      if (file === null) return this.#begin(name, write, done)
      file.write(offset, [bytes], (error) => {
        if (error === null) target.size = offset + bytes.length
        done(error)
      })
    }
    if (part === undefined || offset === 0) this.#begin(name, write, done)
    else write(part)
  }

  receiveComplete(manifest: Buffer, done: Callback): void {
    const infos = tablesOf(manifest)
    if (infos instanceof Error) return this.#options.clock.defer(() => done(infos))
    this.#idle?.cancel()
    const finish: Callback = (error) => {
      if (error !== null) this.#touch()
      done(error)
    }
    const wanted = infos.filter(
      ({ name }) => !this.#options.tables.byName.has(name) && !this.#staged.has(name),
    )
    const short = wanted.find(({ name, size }) => this.#parts.get(name)?.size !== size)
    if (short !== undefined) {
      const error = new Error(`Cannot complete the transfer: ${short.name} is not complete`)
      return this.#options.clock.defer(() => finish(error))
    }
    this.#closeParts(wanted, () => this.#verify(wanted, finish))
  }

  /** Called when this transfer's manifest is durable, so its files now belong to the store. */
  installed(): void {
    this.#staged.clear()
    this.#release()
  }

  /** The number of received files that are not in a manifest of this store. */
  get count(): number {
    return this.#parts.size + this.#staged.size
  }

  /** Abandons the transfer and removes what was received. */
  discard(): void {
    this.#idle?.cancel()
    this.#release()
    this.#discard(() => true)
  }

  /** Closes the partly received files. The next startup removes them. */
  close(done: () => void): void {
    this.#idle?.cancel()
    const list = [...this.#parts.keys()].map((name) => ({ name }))
    this.#closeParts(list, done)
  }

  #begin(name: string, then: (part: Part) => void, done: Callback): void {
    const { tables } = this.#options
    const old = this.#parts.get(name)
    const part: Part = { file: null, size: 0 }
    this.#parts.set(name, part)
    old?.file?.close(() => {})
    // A removal in flight could delete the new file instead of the old one with the same name.
    tables.whenRemoved(() => this.#open(name, part, then, done))
  }

  #open(name: string, part: Part, then: (part: Part) => void, done: Callback): void {
    const { disk, folder } = this.#options
    disk.open(`${folder}/${name}${PART_SUFFIX}`, 'create', (error, file) => {
      if (error !== null) {
        if (this.#parts.get(name) === part) this.#parts.delete(name)
        return done(error)
      }
      if (this.#parts.get(name) !== part) return this.#dropUnwanted(name, file, done)
      part.file = file
      file.truncate(0, (truncateError) => {
        if (truncateError === null) then(part)
        else done(truncateError)
      })
    })
  }

  /** Cleans up a file that was discarded while it was being opened. */
  #dropUnwanted(name: string, file: DiskFile, done: Callback): void {
    file.close(() => {
      if (!this.#parts.has(name)) this.#options.tables.removeFiles([name + PART_SUFFIX])
      done(new Error(`${name} is no longer needed`))
    })
  }

  #closeParts(list: readonly { name: string }[], done: () => void): void {
    const close = list.map(
      ({ name }): CallbackStep =>
        (next) => {
          const part = this.#parts.get(name)
          const file = part?.file ?? null
          if (part !== undefined) part.file = null
          if (file === null) next(null)
          else file.close(() => next(null))
        },
    )
    steps(close, () => done())
  }

  #verify(wanted: readonly SSTableInfo[], done: Callback): void {
    const { folder, jobs } = this.#options
    const partPath = (name: string): string => `${folder}/${name}${PART_SUFFIX}`
    const files = wanted.map(({ name, size, crc }) => ({ path: partPath(name), size, crc }))
    const spec: VerifySpec = { kind: 'store.verify', files }
    jobs.run(spec, (error, output) => {
      if (error !== null) {
        // After a failed fsync the OS may show bytes that it will never write, and a later fsync still succeeds.
        this.#discard((name) => wanted.some((file) => file.name === name))
        return done(error)
      }
      const { damaged } = output as VerifyOutput
      const [first] = damaged
      if (first === undefined) return this.#stage(wanted, done)
      this.#discard((name) => damaged.includes(partPath(name)))
      done(new CorruptError(first, 0, 'received file does not match its checksum'))
    })
  }

  #stage(wanted: readonly SSTableInfo[], done: Callback): void {
    const { disk, folder, tables } = this.#options
    const renames = wanted.map(
      ({ name }): CallbackStep =>
        (next) => {
          disk.rename(`${folder}/${name}${PART_SUFFIX}`, `${folder}/${name}`, (error) => {
            if (error === null) {
              this.#parts.delete(name)
              this.#staged.add(name)
            }
            next(error)
          })
        },
    )
    const settle: CallbackStep = (next) => tables.whenRemoved(() => next(null))
    steps([settle, ...renames, (next) => disk.syncFolder(folder, next)], done)
  }

  /** Retains the SSTables that are already here, and releases those retained before. */
  #hold(infos: readonly SSTableInfo[]): void {
    const held: SSTable[] = []
    for (const { name } of infos) {
      const table = this.#options.tables.byName.get(name)
      if (table === undefined) continue
      table.retain()
      held.push(table)
    }
    this.#release()
    this.#held = held
  }

  #release(): void {
    const held = this.#held
    this.#held = []
    for (const table of held) table.release()
  }

  /** Forgets received files by name and removes them. */
  #discard(unwanted: (name: string) => boolean): void {
    const { tables } = this.#options
    for (const [name, part] of [...this.#parts]) {
      if (!unwanted(name)) continue
      this.#parts.delete(name)
      part.file?.close(() => {})
      tables.removeFiles([name + PART_SUFFIX])
    }
    for (const name of [...this.#staged]) {
      if (!unwanted(name)) continue
      this.#staged.delete(name)
      tables.removeFiles([name])
    }
  }

  #touch(): void {
    const { clock, transferIdleMs = IDLE_MS } = this.#options
    this.#idle?.cancel()
    if (transferIdleMs !== Number.POSITIVE_INFINITY)
      this.#idle = clock.setTimer(transferIdleMs, () => this.discard())
  }
}

function tablesOf(manifest: Buffer): SSTableInfo[] | Error {
  return orCorrupt(() => manifestSSTables(decodeManifest(manifest, 'received manifest')))
}
