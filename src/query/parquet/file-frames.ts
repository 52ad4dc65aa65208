/**
 * What nodes say to each other about files of tables (json-frame.ts has the form). The leader offers a file that it
 * wrote; who has it, or fetched it chunk by chunk, says so. Nodes that lack files ask others in the same way.
 */
import type { FileFacts } from '../../engine/tables/parquet/job-steps.ts'

/** A file by its place: the same one for ever, since numbers are never used again. */
export interface FilePlace {
  /** Below the storage root. */
  readonly folder: string
  readonly number: number
}

export type FileMessage =
  | ({ readonly kind: 'offer'; readonly file: FileFacts } & FilePlace)
  | ({ readonly kind: 'held'; readonly checksum: number } & FilePlace)
  | ({ readonly kind: 'read'; readonly offset: number; readonly bytes: number } & FilePlace)
  /** The bytes follow; none: there is no such file here, or it cannot be read. */
  | ({ readonly kind: 'chunk'; readonly offset: number } & FilePlace)

export function placeName({ folder, number }: FilePlace): string {
  return `${folder}/${number}`
}
