/**
 * What is written of tables outside of the store: storages, the folders in them, and the jobs that fill these.
 * Replicated state, never changed, only replaced.
 */

export interface StorageDefinition {
  /** In small letters. */
  readonly name: string
  readonly title: string
  readonly description: string
  /** Below the storage root of each node; '' = the root itself. */
  readonly folder: string
  /** Folders of tables, with {namespace} and {tableName}; that of users' tables with {userId}, too. */
  readonly sharedTemplate: string
  readonly userTemplate: string
  readonly createdMs: number
  readonly updatedMs: number
}

export type JobState = 'queued' | 'running' | 'completed' | 'failed' | 'cancelled' | 'skipped'

export interface Job {
  /** Grows from job to job; jobId() makes the name of it. */
  readonly number: number
  /** schema: validates existing rows for the pending change of a table (Q18). */
  readonly kind: 'flush' | 'cleanup' | 'schema'
  readonly state: JobState
  readonly tableId: number
  /** As they were when it began. */
  readonly namespace: string
  readonly table: string
  /** Where it writes or removes, below the storage root; '' until it knows. */
  readonly folder: string
  /** The number of the file that it writes now; -1 = none. */
  readonly file: number
  /** What it wrote so far. */
  readonly files: number
  readonly rows: number
  /**
   * While a flush runs, the count of changes of its table up to which it certainly writes; 0 = it does not bring the
   * files up to date, however many it writes. Or ONLY_DUE.
   */
  readonly changes: number
  /** What became of it, in words. */
  readonly message: string
  /** Who does it, and who had all of it when it ended: names of nodes. */
  readonly node: string
  readonly holders: readonly string[]
  readonly createdMs: number
  readonly startedMs: number
  readonly updatedMs: number
  readonly finishedMs: number
}

/** A folder of files, and what they hold. It stays when its table goes: numbers of files are never used again. */
export interface Archive {
  /** Below the storage root; of a USER table with {userId} in the place of each owner (folders.ts). */
  readonly folder: string
  readonly storage: string
  /** 0 = nobody's any more. */
  readonly tableId: number
  /** Grows with every change of what belongs into the folder. */
  readonly version: number
  /**
   * The table's files have numbers from `first` on; the next one gets `next`. Of a USER table older ones count, too,
   * until they are written anew: they tell of other columns.
   */
  readonly first: number
  readonly next: number
  /** What these files are and hold, versions that later ones replace included. */
  readonly files: number
  readonly rows: number
  /** Everything up to this `_seq` is in the files. */
  readonly seq: number
  /** The table's count of changes when that was complete, or OUTDATED. */
  readonly changes: number
  readonly createdMs: number
  /** Of a USER table: when a flush began that was for all owners. */
  readonly updatedMs: number
}

/** In place of a count: the table has other columns than its files tell of, so all of them must be written anew. */
export const OUTDATED = Number.MAX_SAFE_INTEGER
/** In place of a count: the flush writes only what owners have who have as much as the table's policy says. */
export const ONLY_DUE = Number.MAX_SAFE_INTEGER - 1

const PREFIXES = { flush: 'FL', cleanup: 'CL', schema: 'SC' } as const
const ID = /^(FL|CL|SC)-([0-9a-f]{12})$/

export function jobId({ kind, number }: Pick<Job, 'kind' | 'number'>): string {
  return `${PREFIXES[kind]}-${number.toString(16).padStart(12, '0')}`
}

/** -1 when it is none. */
export function jobNumber(id: string): number {
  const match = ID.exec(id)
  return match === null ? -1 : Number.parseInt(match[2] ?? '', 16)
}

export function isUnfinished({ state }: Pick<Job, 'state'>): boolean {
  return state === 'queued' || state === 'running'
}
