/**
 * Types of the maintenance state: jobs, storages, and the export directories in those. They are replicated state and
 * immutable: a change replaces the object.
 */

export interface StorageDefinition {
  /** In lower case. */
  readonly name: string
  readonly title: string
  readonly description: string
  /** Relative to the storage root of each node; '' = the root itself. */
  readonly folder: string
  /** Directory templates with {namespace} and {tableName}. The one for USER tables also has {userId}. */
  readonly sharedTemplate: string
  readonly userTemplate: string
  readonly createdMs: number
  readonly updatedMs: number
}

export type TableJobState = 'queued' | 'running' | 'completed' | 'failed' | 'cancelled' | 'skipped'

/** Jobs that belong to no table. A leader job runs them from their `parameters`. */
export type TaskKind = 'backup' | 'user_export'

/** The ZIP file of a completed export of user data. */
export interface UserArchive {
  readonly bytes: number
  /** CRC-32. */
  readonly checksum: number
}

export interface TableJob {
  /** Increases from job to job. jobId() derives the job's name from it. */
  readonly number: number
  /**
   * compact: a flush that also merges the table's files. schema: validates existing rows for the pending change of a
   * table (Q18).
   */
  readonly kind: 'flush' | 'compact' | 'cleanup' | 'schema' | TaskKind
  readonly state: TableJobState
  readonly tableId: number
  /** The names when the job began. */
  readonly namespace: string
  readonly table: string
  /** What a task is to do, as a JSON object; '' for other jobs. */
  readonly parameters: string
  /** For user_export: whose data it exports, and its archive for as long as that exists. Otherwise '' and null. */
  readonly owner: string
  readonly archive: UserArchive | null
  /** The directory that it writes or cleans, relative to the storage root; '' until that is known. */
  readonly folder: string
  /** The number of the file that it is writing, or of a task's attempt; -1 = none. */
  readonly file: number
  /** What it has written so far. A running schema job has its progress in `message`, `rows` and `changes`. */
  readonly files: number
  readonly rows: number
  /**
   * For a running flush: the table's change count up to which it certainly exports. 0 means that it will not bring the
   * files up to date, however many it writes. It may also be ONLY_DUE.
   */
  readonly changes: number
  /** A description of the outcome. */
  readonly message: string
  /** From JOB_CAUSE_LEVEL on, if a row has failed a schema job: the error reply (sql/write-format/outcome.ts). */
  readonly cause?: Buffer
  /** The name of the node that runs the job, and of the nodes that had all its files when it ended. */
  readonly node: string
  readonly holders: readonly string[]
  readonly createdMs: number
  readonly startedMs: number
  readonly updatedMs: number
  readonly finishedMs: number
}

/** The export directory of a table, and what its files hold. It outlives the table, so file numbers are not reused. */
export interface ExportDirectory {
  /**
   * Relative to the storage root. For a USER table it contains {userId}, which stands for each owner (directories.ts).
   */
  readonly folder: string
  readonly storage: string
  /** 0 = the table is gone. */
  readonly tableId: number
  /** Increases with every change of the directory's contents. */
  readonly version: number
  /**
   * The table's files are numbered from `first` on, and the next one gets `next`. In a USER table, older files also
   * count until they are rewritten, although they have outdated columns.
   */
  readonly first: number
  readonly next: number
  /** The number of these files and of their rows, including superseded versions. */
  readonly files: number
  readonly rows: number
  /** Everything up to this `_seq` is in the files. */
  readonly seq: number
  /** The table's change count when the export was last complete, or OUTDATED. */
  readonly changes: number
  readonly createdMs: number
  /** For a USER table: the time of the last flush that covered all owners. */
  readonly updatedMs: number
}

/** A sentinel count: the table's columns differ from those of its files, so all files must be rewritten. */
export const OUTDATED = Number.MAX_SAFE_INTEGER
/** A sentinel count: the flush covers only the owners who have reached the threshold of the table's policy. */
export const ONLY_DUE = Number.MAX_SAFE_INTEGER - 1

const PREFIXES = {
  flush: 'FL',
  compact: 'CO',
  cleanup: 'CL',
  schema: 'SC',
  backup: 'BK',
  user_export: 'UE',
} as const
const ID = /^([A-Z]{2})-([0-9a-f]{12})$/

export function jobId({ kind, number }: Pick<TableJob, 'kind' | 'number'>): string {
  return `${PREFIXES[kind]}-${number.toString(16).padStart(12, '0')}`
}

/** -1 if `id` is not a job id. */
export function jobNumber(id: string): number {
  const match = ID.exec(id)
  return match === null ? -1 : Number.parseInt(match[2] ?? '', 16)
}

/** M16: the group that has issued a job's number. */
export function groupOfJob(number: number, shards: number): number {
  return number % (shards + 1)
}

/** Whether the job writes a table's Parquet files. Such jobs share the table's queue. */
export function isFlush({ kind }: Pick<TableJob, 'kind'>): boolean {
  return kind === 'flush' || kind === 'compact'
}

export function isTask({ kind }: Pick<TableJob, 'kind'>): boolean {
  return kind === 'backup' || kind === 'user_export'
}

export function isUnfinished({ state }: Pick<TableJob, 'state'>): boolean {
  return state === 'queued' || state === 'running'
}
