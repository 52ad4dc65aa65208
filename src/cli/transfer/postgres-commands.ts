/** The commands --compare and --cut-over, which continue an import from PostgreSQL, and their output. */
import { grouped } from '../../lib/grouped.ts'
import { exitCodes } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import { ClusterLink } from '../../transfer/cluster-link.ts'
import type { ImportOptions } from '../../transfer/options.ts'
import { compare, type TableComparison } from '../../transfer/postgres/comparison.ts'
import { type CutOverSummary, cutOver } from '../../transfer/postgres/cut-over.ts'
import { withMigration } from '../../transfer/postgres/migration.ts'
import { amount } from '../../transfer/summary.ts'
import { type TransferContext, TransferStats } from '../../transfer/task.ts'
import { formatTable } from '../table.ts'

export interface MigrationResult {
  readonly json: CutOverSummary | { readonly equal: boolean; readonly tables: readonly TableComparison[] }
  readonly text: string
  readonly exitStatus: number
}

export async function continueMigration(
  url: string,
  options: ImportOptions,
  target: TargetOptions,
  context: TransferContext,
): Promise<MigrationResult> {
  const link = await ClusterLink.open(target, context)
  const task = { ...context, link, tally: new TransferStats(), isDryRun: false }
  try {
    if (options.compare === true) return comparisonResult(await withMigration(task, url, options, compare))
    const json = await withMigration(task, url, options, cutOver)
    const text = `Cut over to ${json.database}, which was ready for writes after ${json.ready_seconds.toFixed(1)} s.`
    return { json, text, exitStatus: exitCodes.ok }
  } finally {
    link.close()
    for (const warning of task.tally.warnings) context.listener.note(`warning: ${warning}`)
  }
}

function comparisonResult(tables: readonly TableComparison[]): MigrationResult {
  const different = tables.filter(({ difference }) => difference !== null)
  const json = { equal: different.length === 0, tables }
  const all = amount(tables.length, 'table')
  const rows = tables.reduce((sum, table) => sum + table.source_rows, 0)
  if (json.equal) return { json, text: `Equal: ${amount(rows, 'row')} in ${all}.`, exitStatus: exitCodes.ok }
  const lines = different.map((one) => [
    one.table,
    grouped(one.source_rows),
    grouped(one.rows ?? 0),
    `${one.difference}`,
  ])
  const listed = formatTable(['TABLE', 'SOURCE', 'KVORUM', 'EXAMPLE'], lines)
  const text = `${listed}\nDifferent: ${different.length} of ${all}.`
  return { json, text, exitStatus: exitCodes.failed }
}
