/** The outline of a dump, from which a dry run learns what its scratch copy needs. */
import { namespaceName } from '../../sql/schema/namespace-names.ts'
import { BadInput, type RecordBatches } from '../bad-input.ts'
import type { PlannedStatement } from '../dry-run/scratch-copy.ts'
import type { DumpRecord, RowTarget } from './dump-records.ts'
import { statementOf } from './rehearsal.ts'

export async function* plannedStatements(
  records: RecordBatches<DumpRecord>,
): AsyncGenerator<PlannedStatement> {
  let target: RowTarget | null = null
  for await (const batch of records) {
    for (const record of batch) {
      if (record instanceof BadInput) continue
      const { position } = record
      if ('target' in record) {
        if (record.target !== target) yield { position, text: record.target.table, kinds: [] }
        target = record.target
        continue
      }
      const { text, context, isCleanup } = record
      const statement = statementOf(text)
      if ('state' in statement) continue
      const [table] = isCleanup && statement.kind === 'drop table' ? statement.tables : []
      const drops = table && { namespace: namespaceName(context.database, table.namespace), name: table.name }
      yield { position, text, kinds: [statement.kind], ...(drops && { drops }) }
    }
  }
}
