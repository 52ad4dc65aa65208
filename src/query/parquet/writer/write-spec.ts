/** The jobs that write files, as they are asked for: without the packages for Parquet, which only its thread loads. */
import type { TableDefinition } from '../../../sql/schema/definition.ts'
import type { JobSpec } from '../../../storage/jobs.ts'
import type { BatchChunk } from './row-batch.ts'

export const WRITE_JOB = 'files.write'
export const WRITE_EACH_JOB = 'files.writeEach'
/** What a file's name ends with until it is whole. */
export const UNFINISHED = '.tmp'

export interface WriteSpec extends JobSpec {
  readonly path: string
  readonly table: TableDefinition
  readonly chunks: readonly BatchChunk[]
}

/** Files of one table, each written whatever becomes of the others: gives an EachWritten for each. */
export interface WriteEachSpec extends JobSpec {
  readonly table: TableDefinition
  readonly files: readonly Pick<WriteSpec, 'path' | 'chunks'>[]
}

/** `failure`: why there is no such file. */
export type EachWritten = WrittenFile | { readonly failure: string }

export interface WrittenFile {
  readonly bytes: number
  /** CRC-32. */
  readonly checksum: number
  readonly rows: number
  readonly lowestSeq: number
  readonly highestSeq: number
  /** JSON: the lowest and highest value and the number of NULLs, by the ids of columns. */
  readonly stats: string
}
