/** Access to this node's Parquet export, for statements that touch its files. */
import { must } from '../../../lib/assert.ts'
import type { QueryHost } from '../../host.ts'
import type { ParquetExport } from '../parquet-export.ts'

/** Statements run only after bootstrap, so the export exists. */
export function filesOf(host: QueryHost): ParquetExport {
  return must(host.files(), 'files of the node')
}
