/** Access to this node's Parquet export, for statements that touch its files. */
import { must } from '../../../lib/assert.ts'
import type { QueryHost } from '../../host.ts'
import type { TableFiles } from '../table-files.ts'

/** Statements run only after bootstrap, so the export exists. */
export function filesOf(host: QueryHost): TableFiles {
  return must(host.files(), 'files of the node')
}
