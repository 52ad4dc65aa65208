/**
 * Backup destination in a directory. An object is written to a hidden file, synced and renamed. Symbolic links are
 * never followed, so that someone who can write to a shared directory cannot use them to reach other files.
 */
import { assert } from '../../lib/assert.ts'
import type { Clock } from '../../lib/clock.ts'
import { errorCode } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import { directoryOf } from '../atomic-file.ts'
import type { Callback, Disk, DiskFile } from '../disk.ts'
import { eachInSeries } from '../steps.ts'
import { DestinationError } from './destination-error.ts'
import { isObjectName } from './names.ts'
import type { BackupTarget, ObjectWriter, StoredObject } from './types.ts'

const UNFINISHED = /^\.kvorum-(\d{1,15})-[0-9a-f]{16}\.part$/

export interface DirectoryTargetOptions {
  readonly disk: Disk
  /** It is created on the first write, with its parents, unless `mustExist` is set. */
  readonly folder: string
  /** If the backup disk is not mounted, a newly created directory would be on the wrong disk. */
  readonly mustExist?: boolean
  readonly clock: Clock
  readonly random: Random
}

export function directoryTarget(options: DirectoryTargetOptions): BackupTarget {
  return new DirectoryTarget(options)
}

class DirectoryTarget implements BackupTarget {
  readonly location: string
  readonly #options: DirectoryTargetOptions

  constructor(options: DirectoryTargetOptions) {
    this.location = options.folder
    this.#options = options
  }

  list(prefix: string, done: Callback<readonly StoredObject[]>): void {
    const found: StoredObject[] = []
    const slash = prefix.lastIndexOf('/')
    this.#checkRoot((error, isThere) => {
      if (error !== null || !isThere) return done(error, found)
      this.#find(prefix.slice(0, Math.max(0, slash)), (missing, _) => {
        if (missing !== null) return done(isMissing(missing) ? null : missing, found)
        const walk = { prefix, isDeep: slash >= 0, found }
        this.#walk(walk, prefix.slice(0, slash + 1), (failure) => done(failure, found))
      })
    })
  }

  read(name: string, offset: number, length: number, done: Callback<Buffer>): void {
    const none = Buffer.alloc(0)
    this.#find(name, (error, path) => {
      if (error !== null) return done(error, none)
      this.#options.disk.open(path, 'read', (failure, file) => {
        if (failure !== null) return done(failure, none)
        file.read(offset, length, (...completion) => file.close(() => done(...completion)))
      })
    })
  }

  write(name: string, done: Callback<ObjectWriter>): void {
    const { disk, clock, random } = this.#options
    const fail = (error: Error): void => done(error, undefined)
    this.#makeFolderOf(name, (error) => {
      if (error !== null) return fail(error)
      const token = random.bytes(8).toString('hex')
      const unfinished = `${this.location}/.kvorum-${Math.floor(clock.wallMs())}-${token}.part`
      disk.open(unfinished, 'create', (failure, file) => {
        if (failure !== null) fail(failure)
        else done(null, new FileWriter(disk, file, `${this.location}/${name}`))
      })
    })
  }

  remove(name: string, done: Callback): void {
    const { disk } = this.#options
    const path = `${this.location}/${name}`
    this.#find(folderNameOf(name), (error, _) => {
      if (isMissing(error)) return done(null)
      if (error !== null) return done(error)
      disk.remove(path, (failure) => {
        if (failure !== null && !isMissing(failure)) done(failure)
        else syncFolder(disk, directoryOf(path), done)
      })
    })
  }

  removeUnfinished(beforeMs: number, done: Callback): void {
    const { disk } = this.#options
    disk.list(this.location, (error, names) => {
      if (error !== null) return done(isMissing(error) ? null : error)
      const old = names.filter((name) => Number(UNFINISHED.exec(name)?.[1]) < beforeMs)
      const remove = (name: string, next: Callback): void =>
        disk.remove(`${this.location}/${name}`, (failure) => next(isMissing(failure) ? null : failure))
      eachInSeries(old, remove, done)
    })
  }

  /** Lists a directory, given as '' or with a trailing slash. Symbolic links are skipped. */
  #walk(walk: Walk, folder: string, done: Callback): void {
    const { disk } = this.#options
    disk.list(`${this.location}/${folder}`, (error, names) => {
      if (error !== null) return done(isMissing(error) ? null : error)
      const matching = names
        .map((name) => folder + name)
        .filter((name) => isObjectName(name) && name.startsWith(walk.prefix))
      const visit = (name: string, next: Callback): void =>
        disk.entry(`${this.location}/${name}`, (failure, entry) => {
          if (failure !== null) return next(isMissing(failure) ? null : failure)
          if (entry.kind === 'file') walk.found.push({ name, size: entry.size })
          if (entry.kind === 'folder' && walk.isDeep) this.#walk(walk, `${name}/`, next)
          else next(null)
        })
      eachInSeries(matching, visit, done)
    })
  }

  /** Checks whether the destination directory exists. With `mustExist`, its absence is an error. */
  #checkRoot(done: Callback<boolean>): void {
    const { disk, mustExist } = this.#options
    disk.realPath(this.location, (error, _) => {
      if (!isMissing(error)) return done(error, error === null)
      const what = `The directory ${this.location} does not exist: create it on the disk that is meant for backups`
      done(mustExist === true ? new DestinationError('ENOENT', what) : null, false)
    })
  }

  #pathOf(name: string): string {
    return name === '' ? this.location : `${this.location}/${name}`
  }

  /** Resolves an existing name to its path, and rejects symbolic links. '' is the destination itself. */
  #find(name: string, done: Callback<string>): void {
    assert(name === '' || isObjectName(name), () => `'${name}' is not a valid object name`)
    const { disk } = this.#options
    const path = this.#pathOf(name)
    disk.realPath(this.location, (error, root) => {
      if (error !== null || name === '') return done(error, path)
      disk.realPath(path, (failure, real) => {
        if (failure === null && real !== `${root}/${name}`) done(linkError(path, real), path)
        else done(failure, path)
      })
    })
  }

  /** Checks each directory on the path before anything is created in it. */
  #makeFolderOf(name: string, done: Callback): void {
    assert(isObjectName(name), () => `'${name}' is not a valid object name`)
    const parts = name.split('/').slice(0, -1)
    const folders = ['', ...parts.map((_, at) => parts.slice(0, at + 1).join('/'))]
    const enter = (folder: string, next: Callback): void =>
      this.#find(folder, (error, _) => {
        if (isMissing(error)) makeFolder(this.#options.disk, this.#pathOf(folder), next)
        else next(error)
      })
    this.#checkRoot((error, _) => (error === null ? eachInSeries(folders, enter, done) : done(error)))
  }
}

interface Walk {
  readonly prefix: string
  /** Whether subdirectories are listed too. */
  readonly isDeep: boolean
  readonly found: StoredObject[]
}

class FileWriter implements ObjectWriter {
  readonly #disk: Disk
  readonly #file: DiskFile
  readonly #path: string
  #size = 0

  constructor(disk: Disk, file: DiskFile, path: string) {
    this.#disk = disk
    this.#file = file
    this.#path = path
  }

  append(bytes: Buffer, done: Callback): void {
    this.#file.write(this.#size, [bytes], (error) => {
      if (error === null) this.#size += bytes.length
      done(error)
    })
  }

  commit(done: Callback): void {
    const unfinished = this.#file.path
    this.#file.sync((error) =>
      this.#file.close((closing) => {
        const failure = error ?? closing
        if (failure !== null) return this.#discard(failure, done)
        this.#disk.rename(unfinished, this.#path, (refusal) => {
          if (refusal !== null) this.#discard(refusal, done)
          else syncFolder(this.#disk, directoryOf(this.#path), done)
        })
      }),
    )
  }

  abort(done: () => void): void {
    this.#file.close(() => this.#disk.remove(this.#file.path, () => done()))
  }

  /** Removes the temporary file, then reports `error`. */
  #discard(error: Error, done: Callback): void {
    this.#disk.remove(this.#file.path, () => done(error))
  }
}

/** Some network file systems cannot sync a directory. Nothing more can be done there, so that is no error. */
function syncFolder(disk: Disk, folder: string, done: Callback): void {
  disk.syncFolder(folder, (error) => done(isUnsupported(error) ? null : error))
}

/** If directories cannot be synced, each failed attempt still creates the first missing one, so it is repeated. */
function makeFolder(disk: Disk, path: string, done: Callback): void {
  disk.makeFolder(path, (error) => {
    if (!isUnsupported(error)) return done(error)
    disk.entry(path, (missing, _) => (isMissing(missing) ? makeFolder(disk, path, done) : done(missing)))
  })
}

function isUnsupported(error: Error | null): boolean {
  return ['EINVAL', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS'].includes(errorCode(error))
}

function isMissing(error: Error | null): boolean {
  return errorCode(error) === 'ENOENT'
}

function folderNameOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf('/')))
}

function linkError(path: string, real: string): Error {
  return new DestinationError(
    'LINK',
    `${path} is a symbolic link to ${real}: links are not allowed inside a backup destination`,
  )
}
