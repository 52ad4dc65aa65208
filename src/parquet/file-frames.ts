/**
 * Peer messages that replicate Parquet files (json-frame.ts defines the encoding). The leader offers a file that it has
 * written. A peer that has it, or has fetched it chunk by chunk, replies 'held'. A node that lacks a file fetches it
 * from its peers in the same way.
 */
import type { ExportFileInfo } from '../engine/tables/maintenance/job-steps.ts'

/** Identifies a file permanently, because file numbers are never reused. */
export interface ExportFileRef {
  /** Relative to the storage root. */
  readonly folder: string
  readonly number: number
}

/** What a node needs in order to verify its copy. */
export type FileDigest = Pick<ExportFileInfo, 'bytes' | 'checksum'>

export type FileMessage =
  | ({ readonly kind: 'offer'; readonly file: FileDigest } & ExportFileRef)
  | ({ readonly kind: 'held'; readonly checksum: number } & ExportFileRef)
  | ({ readonly kind: 'read'; readonly offset: number; readonly bytes: number } & ExportFileRef)
  /** The bytes follow the message. There are none if the file is missing or cannot be read. */
  | ({ readonly kind: 'chunk'; readonly offset: number } & ExportFileRef)

export function fileKey({ folder, number }: ExportFileRef): string {
  return `${folder}/${number}`
}
