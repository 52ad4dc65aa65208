/** The session's row in pg_stat_progress_create_index. The statement must remove it when it ends. */

import type { BackfillProgress } from '../../api/backfill-scan.ts'
import type { IndexDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import type { StatementCall } from '../call.ts'

export function showIndexProgress(
  { session, parsed: { statement } }: StatementCall,
  table: TableDefinition,
  index: Pick<IndexDefinition, 'oid'>,
  progress: BackfillProgress | null,
): void {
  session.indexProgress = {
    command: 'isConcurrent' in statement ? 'CREATE INDEX CONCURRENTLY' : 'CREATE INDEX',
    tableOid: table.oid ?? 0,
    indexOid: index.oid ?? 0,
    ...(progress ?? { phase: 'building', done: 0, total: 0 }),
  }
}
