/**
 * Directory tree of a simulated disk: the current entries, the durable ones, and the changes between them. A creation,
 * rename or removal is durable once its directory is synced. A crash keeps a random subset of the other changes, each
 * atomically (a rename never loses both names). Directories themselves are durable at once.
 */
import { codedError } from '../../lib/coded-error.ts'
import type { Random } from '../../lib/random.ts'
import type { DiskEntry } from '../../storage/disk.ts'
import { type CrashMode, SimFile } from './file.ts'

interface Change {
  readonly folders: readonly string[]
  /** These survive a crash together or not at all. */
  readonly moves: readonly Move[]
}

interface Move {
  readonly removed: string | null
  readonly added: string | null
  readonly file: SimFile
}

export class SimDirectoryTree {
  #names = new Map<string, SimFile>()
  #durableNames = new Map<string, SimFile>()
  #folders = new Set<string>(['', '/'])
  #changes: Change[] = []

  /** Null when there is no such file. */
  find(path: string): SimFile | null {
    return this.#names.get(normalize(path)) ?? null
  }

  paths(): string[] {
    return [...this.#names.keys()]
  }

  files(): Set<SimFile> {
    return new Set(this.#names.values())
  }

  isFolder(path: string): boolean {
    return this.#folders.has(normalize(path))
  }

  entry(path: string): DiskEntry {
    const name = normalize(path)
    if (this.#folders.has(name)) return { kind: 'folder', size: 0 }
    return { kind: 'file', size: this.#need(name, `lstat '${path}'`).size }
  }

  realPath(path: string): string {
    const name = normalize(path)
    if (!this.#folders.has(name)) this.#need(name, `realpath '${path}'`)
    return name
  }

  makeFolder(path: string): void {
    for (let at = normalize(path); !this.#folders.has(at); at = folderOf(at)) {
      if (this.#names.has(at)) throw codedError('EEXIST', `file already exists, mkdir '${path}'`)
      this.#folders.add(at)
    }
  }

  create(path: string): SimFile {
    const name = normalize(path)
    this.#needFolder(folderOf(name), `open '${path}'`)
    if (this.#folders.has(name))
      throw codedError('EISDIR', `illegal operation on a directory, open '${path}'`)
    const file = new SimFile()
    this.#change([folderOf(name)], [{ removed: null, added: name, file }])
    return file
  }

  rename(fromPath: string, toPath: string): void {
    const from = normalize(fromPath)
    const to = normalize(toPath)
    if (this.#folders.has(from)) return this.#renameFolder(from, to)
    const file = this.#need(from, `rename '${fromPath}'`)
    this.#needFolder(folderOf(to), `rename to '${toPath}'`)
    if (from === to) return
    this.#change([folderOf(from), folderOf(to)], [{ removed: from, added: to, file }])
  }

  /** Renames a directory with all its contents. */
  #renameFolder(from: string, to: string): void {
    this.#needFolder(folderOf(to), `rename to '${to}'`)
    if (this.#folders.has(to)) throw codedError('ENOTEMPTY', `directory not empty, rename to '${to}'`)
    const isInside = (path: string): boolean => path.startsWith(`${from}/`)
    const moved = (path: string): string => to + path.slice(from.length)
    for (const path of [...this.#folders].filter((path) => path === from || isInside(path))) {
      this.#folders.delete(path)
      this.#folders.add(moved(path))
    }
    const files = [...this.#names].filter(([path]) => isInside(path))
    this.#change(
      [folderOf(from), folderOf(to)],
      files.map(([path, file]) => ({ removed: path, added: moved(path), file })),
    )
  }

  remove(path: string): void {
    const name = normalize(path)
    const file = this.#need(name, `unlink '${path}'`)
    this.#change([folderOf(name)], [{ removed: name, added: null, file }])
  }

  removeFolder(path: string): void {
    if (this.list(path).length > 0) throw codedError('ENOTEMPTY', `directory not empty, rmdir '${path}'`)
    // A crash must not bring back the files of a removed directory.
    this.syncFolder(path)
    this.#folders.delete(normalize(path))
  }

  list(path: string): string[] {
    const folder = normalize(path)
    this.#needFolder(folder, `scandir '${path}'`)
    const out: string[] = []
    for (const name of [...this.#names.keys(), ...this.#folders]) {
      if (name !== folder && name !== '' && folderOf(name) === folder) out.push(baseOf(name))
    }
    return out
  }

  /** Makes every change in `path` durable, with the earlier changes elsewhere that these depend on. */
  syncFolder(path: string): void {
    const folder = normalize(path)
    this.#needFolder(folder, `fsync '${path}'`)
    const synced = new Set([folder])
    const touches = (change: Change): boolean => change.folders.some((name) => synced.has(name))
    for (const change of this.#changes.toReversed()) {
      if (touches(change)) for (const name of change.folders) synced.add(name)
    }
    for (const change of this.#changes) if (touches(change)) apply(this.#durableNames, change)
    this.#changes = this.#changes.filter((change) => !touches(change))
  }

  /** Power failure: unsynced changes survive as `keep` says. */
  crash(random: Random, keep: CrashMode): void {
    let prefix = keep === 'prefix' ? random.below(this.#changes.length + 1) : 0
    for (const change of this.#changes) {
      const kept = keep === 'all' || (keep === 'subset' ? random.below(2) === 0 : prefix-- > 0)
      if (kept) apply(this.#durableNames, change)
    }
    this.#changes = []
    this.#names = new Map(this.#durableNames)
    for (const name of this.#names.keys()) this.makeFolder(folderOf(name))
  }

  /** Empties the disk. */
  clear(): void {
    this.#names.clear()
    this.#durableNames.clear()
    this.#folders = new Set(['', '/'])
    this.#changes = []
  }

  #change(folders: readonly string[], moves: readonly Move[]): void {
    const change = { folders, moves }
    apply(this.#names, change)
    this.#changes.push(change)
  }

  #need(name: string, what: string): SimFile {
    const file = this.#names.get(name)
    if (file !== undefined) return file
    if (this.#folders.has(name)) throw codedError('EISDIR', `illegal operation on a directory, ${what}`)
    throw codedError('ENOENT', `no such file or directory, ${what}`)
  }

  #needFolder(name: string, what: string): void {
    if (this.#folders.has(name)) return
    if (this.#names.has(name)) throw codedError('ENOTDIR', `not a directory, ${what}`)
    throw codedError('ENOENT', `no such file or directory, ${what}`)
  }
}

function apply(names: Map<string, SimFile>, { moves }: Change): void {
  for (const { removed, added, file } of moves) {
    if (removed !== null && names.get(removed) === file) names.delete(removed)
    if (added !== null) names.set(added, file)
  }
}

/** Without '.' parts, doubled or trailing slashes. */
function normalize(path: string): string {
  const parts = path.split('/').filter((part) => part !== '' && part !== '.')
  return (path.startsWith('/') ? '/' : '') + parts.join('/')
}

function folderOf(name: string): string {
  const slash = name.lastIndexOf('/')
  if (slash < 0) return ''
  return slash === 0 ? '/' : name.slice(0, slash)
}

function baseOf(name: string): string {
  return name.slice(name.lastIndexOf('/') + 1)
}
