/**
 * The Disk seam: everything the program does to files. Real in server/, simulated in testing/; both pass one
 * conformance suite. Paths are absolute or relative to the node's data folder as the caller composed them; '/'
 * separates. Callbacks run in a later turn, never inside the call. Errors are Error objects with the system's
 * `code` (ENOENT, EIO, ENOSPC…).
 */

export type Callback<T = void> = (error: Error | null, value: T) => void

/**
 * What came of a read at once. 'warm': the buffer is full. 'cold': it is, too, but reads take long.
 * 'none': the disk declined, failed or had less; the buffer may hold anything, and read() gives the reason.
 * 'stuck': as 'none', but only after a long time.
 */
export type ReadNow = 'warm' | 'cold' | 'none' | 'stuck'

export interface DiskFile {
  readonly path: string
  /** Reads up to `length` bytes at `offset` into a new buffer; shorter only at the end of the file. */
  read(offset: number, length: number, done: Callback<Buffer>): void
  /**
   * Fills `into` before it returns: for what the system most likely has in memory, since the loop waits for it.
   * With `mayBlock` the caller bounds the waiting, and the disk does not decline to spare the loop.
   */
  readNow(offset: number, into: Buffer, mayBlock?: boolean): ReadNow
  /** Has the system read what readNow() will want soon. A hint: nothing may come of it, and nobody is told. */
  readAhead(offset: number, length: number): void
  write(offset: number, chunks: readonly Buffer[], done: Callback): void
  /** Writes a few bytes before it returns, so that they outlive the process. For diagnostics: errors are ignored. */
  writeNow(offset: number, bytes: Buffer): void
  /** fdatasync. */
  sync(done: Callback): void
  /**
   * The log's path: write all chunks at `offset`, then fdatasync. Calls on one Disk complete in the order they
   * were made, one in flight below the seam. The chunks belong to the Disk until `done`.
   */
  writeSync(offset: number, chunks: readonly Buffer[], done: Callback): void
  truncate(size: number, done: Callback): void
  size(done: Callback<number>): void
  close(done: Callback): void
}

/**
 * `read`: must exist. `write`: must exist, read and write. `create`: made when missing, not truncated, read and
 * write.
 */
export type OpenMode = 'read' | 'write' | 'create'

export interface SpaceReport {
  freeBytes: number
  totalBytes: number
}

/** What is at a path itself: a link is 'other'. */
export interface DiskEntry {
  readonly kind: 'file' | 'folder' | 'other'
  readonly size: number
}

/** A folder that no other process can take. */
export interface FolderLock {
  /** Whom it does not keep out all the same, as a sentence for the operator; '' = nobody on this machine. */
  readonly gap: string
  release(done: () => void): void
}

export interface Disk {
  /** Much of what readNow() reads comes from the medium: readAhead() pays. */
  readonly isCold: boolean
  /** Calls back when what readAhead() was asked for so far is in memory; false: there is nothing to wait for. */
  whenAhead(done: () => void): boolean
  open(path: string, mode: OpenMode, done: Callback<DiskFile>): void
  /** Names of the entries, unsorted. */
  list(folder: string, done: Callback<string[]>): void
  entry(path: string, done: Callback<DiskEntry>): void
  /** Where a file or folder is when every link on the way is followed. */
  realPath(path: string, done: Callback<string>): void
  /** Makes the folder and its parents; fine when it exists. */
  makeFolder(folder: string, done: Callback): void
  /** Replaces `to` when it exists. Durable only after syncFolder of the parent. */
  rename(from: string, to: string, done: Callback): void
  remove(path: string, done: Callback): void
  /** ENOTEMPTY when anything is in it. */
  removeFolder(folder: string, done: Callback): void
  /** fsync of a directory: makes creations, renames and removals in it durable. */
  syncFolder(folder: string, done: Callback): void
  space(folder: string, done: Callback<SpaceReport>): void
  /**
   * Takes an existing folder for this process, until release() or the end of the process, whatever ends it. Of several
   * that try at once exactly one gets it. LOCKED says who has it.
   */
  lock(folder: string, done: Callback<FolderLock>): void
}

/**
 * The synchronous face of the same disk, for jobs only: a job runs where blocking is allowed (a worker thread,
 * or one step of the simulator's scheduler). Methods throw system errors.
 */
export interface JobFile {
  readonly path: string
  read(offset: number, length: number): Buffer
  write(offset: number, bytes: Buffer): void
  /** fdatasync; the milliseconds that it took. */
  sync(): number
  size(): number
  close(): void
}

export interface JobDisk {
  open(path: string, mode: OpenMode): JobFile
  rename(from: string, to: string): void
  remove(path: string): void
  syncFolder(folder: string): void
}
