/** The files of the asked node, for statements that touch them. */
import { must } from '../../../lib/assert.ts'
import type { QueryHost } from '../../host.ts'
import type { TableFiles } from '../table-files.ts'

/** Statements are executed by nodes of a formed cluster. */
export function filesOf(host: QueryHost): TableFiles {
  return must(host.files(), 'files of the node')
}
