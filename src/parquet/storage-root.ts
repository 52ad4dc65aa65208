/**
 * StorageRoot: the directory that holds all exported Parquet files of one node, or of several that share it. A marker
 * file ties it to one cluster id. Symbolic links inside it are rejected, so that no write can escape it.
 */
import { codedError, errorCode } from '../lib/coded-error.ts'
import { parseJsonObject } from '../lib/json.ts'
import { readFileIfPresent, writeFileAtomically } from '../storage/atomic-file.ts'
import type { Callback, Disk, SpaceReport } from '../storage/disk.ts'
import { type CallbackStep, steps } from '../storage/steps.ts'

export const MARKER_FILE = 'kvorum-storage.json'

export interface StorageRootOptions {
  readonly disk: Disk
  readonly path: string
  /** Unique among the nodes that share the directory. */
  readonly node: string
  readonly clusterId: string
  /** R6: the number of bytes that must stay free. */
  readonly reserveBytes: number
}

/** The operations that succeeded in a directory. */
export interface DirectoryProbe {
  readonly can: {
    readonly written: boolean
    readonly read: boolean
    readonly listed: boolean
    readonly removed: boolean
  }
  readonly space: SpaceReport | null
  /** The error that ended the probe early. */
  readonly error: Error | null
}

export class StorageRoot {
  readonly path: string
  readonly #options: StorageRootOptions
  /** The resolved path, set once the root is known to belong to this cluster. */
  #realPath = ''
  readonly #waiting: Callback[] = []
  #probes = 0

  constructor(options: StorageRootOptions) {
    this.path = options.path
    this.#options = options
  }

  /** Creates a directory under the root if necessary. `done` gets its path. */
  folder(relative: string, done: Callback<string>): void {
    this.#open((error) => {
      if (error !== null) return done(error, '')
      const parts = relative.split('/').filter((part) => part !== '')
      this.#enter(parts, 0, done)
    })
  }

  /** Lists a directory under the root. A missing directory is treated as empty. */
  list(relative: string, done: Callback<string[]>): void {
    this.#open((error) => {
      if (error !== null) return done(error, [])
      this.#options.disk.list(`${this.path}/${relative}`, (...completion) =>
        errorCode(completion[0]) === 'ENOENT' ? done(null, []) : done(...completion),
      )
    })
  }

  /** Removes a directory if it is empty and not reached through a symbolic link. */
  removeDirectory(relative: string, done: () => void): void {
    const { disk } = this.#options
    const path = `${this.path}/${relative}`
    disk.realPath(path, (error, real) => {
      if (error !== null || real !== `${this.#realPath}/${relative}`) done()
      else disk.removeFolder(path, () => done())
    })
  }

  /** Fails if writing `bytes` more would leave less than the reserve. */
  checkFreeSpace(bytes: number, done: Callback): void {
    const { disk, path, reserveBytes } = this.#options
    disk.space(path, (error, report) => {
      if (error !== null || report.freeBytes >= bytes + reserveBytes) return done(error)
      done(
        codedError(
          'ENOSPC',
          `not enough disk space for ${bytes} bytes in ${path}: ${report.freeBytes} bytes are free`,
        ),
      )
    })
  }

  /** Atomically replaces a small file. Several nodes may do so concurrently. */
  write(path: string, bytes: Buffer, done: Callback): void {
    const { disk, node } = this.#options
    const suffix = `.${node}.tmp`
    this.clear(`${path}${suffix}`, (error) => {
      if (error === null) writeFileAtomically(disk, path, bytes, done, suffix)
      else done(error)
    })
  }

  /** Removes whatever is at `path`. An existing file is never written to, because it may be a link. */
  clear(path: string, done: Callback): void {
    this.#options.disk.remove(path, (error) => done(errorCode(error) === 'ENOENT' ? null : error))
  }

  /** Writes, reads, lists and removes a small file in a directory under the root. */
  probeDirectory(relative: string, done: (trial: DirectoryProbe) => void): void {
    const { disk, node } = this.#options
    const can = { written: false, read: false, listed: false, removed: false }
    const text = Buffer.from(`written by ${node} to see whether that is possible\n`)
    const name = `kvorum-check-${node}-${++this.#probes}`
    this.folder(relative, (error, folder) => {
      if (error !== null) return done({ can, space: null, error })
      const path = `${folder}/${name}`
      const probeSteps: CallbackStep[] = [
        (next) =>
          this.write(
            path,
            text,
            onSuccess(next, () => (can.written = true)),
          ),
        (next) =>
          readFileIfPresent(disk, path, (failure, bytes) => {
            can.read = failure === null && bytes?.equals(text) === true
            next(failure)
          }),
        (next) =>
          disk.list(folder, (failure, names) => {
            can.listed = failure === null && names.includes(name)
            next(failure)
          }),
        (next) =>
          disk.remove(
            path,
            onSuccess(next, () => (can.removed = true)),
          ),
      ]
      steps(probeSteps, (failure) =>
        disk.space(folder, (noSpace, space) =>
          done({ can, space: noSpace === null ? space : null, error: failure }),
        ),
      )
    })
  }

  /** Each directory on the path is checked before anything is created in it. */
  #enter(parts: readonly string[], depth: number, done: Callback<string>): void {
    const { disk } = this.#options
    const below = parts
      .slice(0, depth)
      .map((part) => `/${part}`)
      .join('')
    const path = `${this.path}${below}`
    disk.realPath(path, (error, real) => {
      if (errorCode(error) === 'ENOENT') {
        disk.makeFolder(path, (failure) =>
          failure === null ? this.#enter(parts, depth, done) : done(failure, ''),
        )
      } else if (error !== null) done(error, '')
      else if (real !== `${this.#realPath}${below}`) {
        done(codedError('LINK', `${path} is a link to ${real}, which is outside the storage`), '')
      } else if (depth < parts.length) this.#enter(parts, depth + 1, done)
      else done(null, path)
    })
  }

  /** Concurrent callers share one attempt. */
  #open(done: Callback): void {
    if (this.#realPath !== '') return done(null)
    this.#waiting.push(done)
    if (this.#waiting.length > 1) return
    const { disk, path } = this.#options
    steps(
      [
        (next) => disk.makeFolder(path, next),
        (next) => this.#checkMarker(next),
        (next) =>
          disk.realPath(path, (error, real) => {
            if (error === null) this.#realPath = real
            next(error)
          }),
      ],
      (error) => {
        for (const each of this.#waiting.splice(0)) each(error)
      },
    )
  }

  /** Creates the marker if it is missing, then reads it again, because another node may have won the race. */
  #checkMarker(done: Callback, isMade = false): void {
    const { disk, path, clusterId } = this.#options
    readFileIfPresent(disk, `${path}/${MARKER_FILE}`, (error, bytes) => {
      if (error !== null) return done(error)
      if (bytes === null && isMade) return done(codedError('ENOENT', `${path}/${MARKER_FILE} does not stay`))
      if (bytes === null) {
        return this.write(`${path}/${MARKER_FILE}`, markerOf(clusterId), (failure) =>
          failure === null ? this.#checkMarker(done, true) : done(failure),
        )
      }
      done(markerProblem(bytes, clusterId, path, '--storage-root'))
    })
  }
}

export function markerOf(clusterId: string): Buffer {
  return Buffer.from(`${JSON.stringify({ cluster_id: clusterId })}\n`)
}

/** Null if the marker is that of this cluster. `flag` is the setting that names `path`. */
export function markerProblem(marker: Buffer, clusterId: string, path: string, flag: string): Error | null {
  const owner = parseJsonObject<{ cluster_id: string }>(marker.toString())?.cluster_id
  if (owner === clusterId) return null
  const whose = owner === undefined ? `has a damaged ${MARKER_FILE}` : `belongs to cluster ${owner}`
  const remedy = `move that folder away, or name another ${flag}`
  return codedError('WRONG_CLUSTER', `storage root ${path} ${whose}; this is cluster ${clusterId}: ${remedy}`)
}

/** Returns a callback that calls `note` on success, and `next` in any case. */
export function onSuccess(next: Callback, note: () => void): Callback {
  return (error) => {
    if (error === null) note()
    next(error)
  }
}
