/**
 * ExportDestination: where Parquet files are kept, either the storage root of each node or an S3 bucket. Each has its
 * own export job and reconcilers, so a slow bucket never delays the tables on local disks.
 */

import type { ExportFileInfo } from '../../engine/tables/maintenance/job-steps.ts'
import type { PeerId } from '../../protocol/members.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Callback } from '../../storage/disk.ts'
import type { Jobs } from '../../storage/jobs.ts'
import type { DesiredDirectory } from '../reconcile.ts'
import type { DirectoryProbe } from '../storage-root.ts'
import type { BatchChunk } from '../writer/row-batch.ts'

/** Directories are named as in the replicated state: relative to the storage root, or by their s3:// URL. */
export interface ExportDestination {
  /** The storage type, as SQL names it. */
  readonly type: 'filesystem' | 's3'
  has(folder: string): boolean
  /** The full path or URL of a directory. */
  pathOf(folder: string): string
  /** Writes files and makes them durable (Q17). They fail independently; `error` affects them all. */
  store(request: StoreRequest, done: Callback<StoredFiles>): void
  /** Abandons store(). Its callback may or may not be called. */
  cancel(): void
  list(folder: string, done: Callback<string[]>): void
  reconcile(desired: DesiredDirectory, done: Callback): void
  /** Removes a directory if it is empty. */
  removeDirectory(folder: string, done: () => void): void
  /** Fails unless a new storage can use the directory. */
  prepare(folder: string, done: Callback): void
  probe(folder: string, done: (probe: DirectoryProbe) => void): void
}

export interface StoreRequest {
  readonly table: TableDefinition
  /** The number of all these files, each of which is in another directory. */
  readonly number: number
  readonly createdMs: number
  readonly files: readonly { readonly folder: string; readonly chunks: readonly BatchChunk[] }[]
  /** The bytes of all rows. */
  readonly size: number
  /** False once the flush has lost its job. */
  readonly isWanted: () => boolean
  /** Runs a worker job. */
  readonly run: (...args: Parameters<Jobs['run']>) => void
}

export type StoredFile = ExportFileInfo | { readonly failure: string }

export interface StoredFiles {
  /** In the order of the request. It is incomplete after an error, or if the files are no longer wanted. */
  readonly files: readonly StoredFile[]
  /** The nodes whose disks have all the files that did not fail. */
  readonly holders: readonly PeerId[]
}
