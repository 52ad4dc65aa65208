/** manifest.json: describes the Parquet files of a directory for external readers. Kvorum does not depend on it. */
import type { ExportFileInfo } from '../engine/tables/maintenance/job-steps.ts'
import { fileName } from './paths.ts'

const MICROS = 1_000

export interface ManifestHeader {
  readonly table: { readonly namespace: string; readonly name: string }
  /** The owner of the rows; null for a shared table. */
  readonly user: string | null
  readonly version: number
  readonly createdMs: number
  readonly updatedMs: number
  /** Everything up to this `_seq` is in the files. */
  readonly seq: number
}

/** Deterministic: every node that knows the same files produces the same text. */
export function manifestText(folder: ManifestHeader, files: readonly ExportFileInfo[]): string {
  const { table, user, version, createdMs, updatedMs, seq } = folder
  const manifest = {
    table_id: { namespace_id: table.namespace, table_name: table.name },
    user_id: user,
    version,
    created_at: createdMs * MICROS,
    updated_at: updatedMs * MICROS,
    segments: files.map((file) => ({
      id: fileName(file.number),
      path: fileName(file.number),
      min_seq: file.lowestSeq,
      max_seq: file.highestSeq,
      row_count: file.rows,
      size_bytes: file.bytes,
      created_at: file.createdMs * MICROS,
      column_stats: JSON.parse(file.stats),
      schema_version: file.schemaVersion,
      status: 'committed',
    })),
    last_sequence_number: seq,
  }
  return `${JSON.stringify(manifest)}\n`
}
