/**
 * Backup types: the header, the source and the destination (BackupTarget). All I/O uses callbacks over seams, so
 * simulations can take and restore backups too.
 */
import type { Callback } from '../disk.ts'

/** Identifies the state that a backup holds. */
export interface BackupHeader {
  readonly clusterId: string
  /** The name of the node that the backup was taken from. */
  readonly node: string
  readonly revision: number
  /** The last applied entry. */
  readonly index: number
  readonly term: number
  /** That entry's frame checksum, or null if unknown. Together with index and term, it distinguishes histories. */
  readonly lastChecksum: number | null
  /** The wall-clock time of that state. */
  readonly timeMs: number
  /** A binary that lacks this cluster version cannot restore the backup. */
  readonly engineLevel: number
  /** The Kvorum version that took the backup. */
  readonly version: string
  /** The number of keys in all databases. */
  readonly keys: number
  /** The number of rows in all SQL tables. */
  readonly rows: number
  /** Absent without shards. With shards, the revision and the entry are those of the meta group. */
  readonly shards?: number
}

/** An SSTable or a log tail that a backup needs. */
export interface BackupPart {
  readonly name: string
  readonly size: number
  /** The CRC-32 of all its bytes. */
  readonly crc: number
}

/** A snapshot of a node's state. Its SSTables are retained until release(). */
export interface BackupSource {
  readonly head: BackupHeader
  /** The store's manifest (storage/lsm/manifest.ts), verbatim, or a sharded manifest. It lists the parts. */
  readonly manifest: Buffer
  /** Reads and verifies bytes of one of the parts. */
  read(table: string, offset: number, length: number, done: Callback<Buffer>): void
  /** Idempotent. */
  release(): void
}

export interface StoredObject {
  readonly name: string
  readonly size: number
}

/** Writes an object that is invisible until commit(). Calls must not overlap. */
export interface ObjectWriter {
  append(bytes: Buffer, done: Callback): void
  /** The object is visible and durable when `done` runs. It replaces any object with the same name. */
  commit(done: Callback): void
  /** Discards the object instead of committing it. */
  abort(done: () => void): void
}

/** The part of a destination that is needed to read objects. */
export type ReadableTarget = Pick<BackupTarget, 'location' | 'read'>

/** The full path of an object, for messages. */
export function pathIn({ location }: Pick<BackupTarget, 'location'>, name: string): string {
  return `${location}/${name}`
}

/**
 * A backup destination: a directory or a bucket. Names consist of letters, digits, '.', '_' and '-', in parts separated
 * by '/'; no part begins with a dot. Callers must validate untrusted names first.
 */
export interface BackupTarget {
  /** The destination's path or URL without secrets, for messages. */
  readonly location: string
  /**
   * Lists the objects whose names begin with `prefix`, unsorted; only top-level ones if the prefix has no '/'. A
   * destination that does not exist yet is empty. The result may include foreign objects.
   */
  list(prefix: string, done: Callback<readonly StoredObject[]>): void
  /** The result is short only at the end of the object. Fails with ENOENT if there is no such object. */
  read(name: string, offset: number, length: number, done: Callback<Buffer>): void
  write(name: string, done: Callback<ObjectWriter>): void
  /** The removal is durable when `done` runs. A missing object is not an error. */
  remove(name: string, done: Callback): void
  /** Removes the leftovers of interrupted writes that began before the wall-clock time `beforeMs`. */
  removeUnfinished(beforeMs: number, done: Callback): void
}
