/** Builds small result sets that a statement computes and does not read from a table. */

import type { ResultColumn, StatementResult } from '../../api/sql.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import type { StatementCall } from '../call.ts'

/** Column names and types, in order. A '?' after the type makes the column nullable. */
export type ColumnSpec = Readonly<Record<string, SqlType['kind'] | `${SqlType['kind']}?`>>

export function columnsOf(columns: ColumnSpec): ResultColumn[] {
  return Object.entries(columns).map(([name, type]) => {
    const kind = type.replace('?', '') as 'text'
    return resultColumn(name, { kind }, kind === type)
  })
}

export function resultColumn(name: string, type: SqlType, isRequired: boolean): ResultColumn {
  return { name, type, isKey: false, isRequired, isUnique: false }
}

export function answerOf(
  call: StatementCall,
  given: ColumnSpec | ResultColumn[],
  rows: Iterable<readonly Value[]>,
): StatementResult {
  const columns = Array.isArray(given) ? given : columnsOf(given)
  const sink = call.rows(columns)
  let count = 0
  for (const row of rows) {
    sink.add(row)
    count++
  }
  return { kind: 'rows', columns, sink, count }
}
