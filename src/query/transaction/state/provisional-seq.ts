/** P11: a row gets its `_seq` at the commit. Until then results show NULL, so that nobody resumes from a false one. */

import type { ResultColumn, RowSink } from '../../../api/sql.ts'
import { PROVISIONAL_SEQ } from '../../../engine/layers/layer-format.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { columnsOf } from '../../../sql/expression/expression.ts'
import { SEQ_COLUMN } from '../../../sql/schema/definition.ts'
import type { PreparedWrite } from '../../../sql/write-plan/prepared-write.ts'
import type { Transaction } from './transaction.ts'

type RowTaker = Pick<RowSink, 'add'>

export function withoutProvisionalSeq(
  sink: RowTaker,
  columns: readonly ResultColumn[],
  { transaction }: { readonly transaction: Transaction | null },
): RowTaker {
  if (transaction === null || !columns.some(isSeq)) return sink
  const hidden = columns.map(isSeq)
  return {
    add: (row) =>
      sink.add(row.map((value, at) => (hidden[at] && Number(value) >= PROVISIONAL_SEQ ? null : value))),
  }
}

/** `RETURNING *` does not name it, and may show NULL. */
export function returnsSeq({ uses, returning }: PreparedWrite): boolean {
  return (
    uses.rowVersions === true && returning.some(({ expression }) => columnsOf(expression).has(SEQ_COLUMN))
  )
}

/** M16: for a write that shards force onto a write set, although its client may expect the final `_seq`. */
export function checkReturnsNoSeq(plan: PreparedWrite): void {
  if (!returnsSeq(plan)) return
  throw new SqlFailure('NOT_SUPPORTED', [
    'RETURNING _seq in a write that uses a sequence or table of another Raft group',
    'return the primary key and read _seq afterward, or generate keys with SNOWFLAKE_ID()',
  ])
}

function isSeq({ name, type }: ResultColumn): boolean {
  return name === '_seq' && type.kind === 'bigint'
}
