/** P11: a row gets its `_seq` at the commit. Until then results show NULL, so that nobody resumes from a false one. */

import type { ResultColumn, RowSink } from '../../api/sql.ts'
import { PROVISIONAL_SEQ } from '../../engine/write-plans/private-context.ts'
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

function isSeq({ name, type }: ResultColumn): boolean {
  return name === '_seq' && type.kind === 'bigint'
}
