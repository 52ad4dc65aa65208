/** The input of COPY for the rows of a file. */
import { printName } from '../../sql/names/print-name.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { RecordBatches } from '../bad-input.ts'
import { targetIn } from '../infinity.ts'
import type { TransferStats } from '../task.ts'
import { type CopyableRecords, copyField } from './bulk-load.ts'
import { inPostgresForm } from './cell-reader.ts'
import { plainFormOf } from './plain-forms.ts'
import type { TableRow } from './row-reader.ts'
import type { SqlText } from './sql-requests.ts'
import type { TransferTable } from './table.ts'

export function copyableRows(
  table: TransferTable,
  tally: TransferStats,
  readAgain: () => RecordBatches<TableRow>,
): CopyableRecords<TableRow> {
  const target = targetIn('postgres', table)
  const printers = table.columns.map(({ type }) => fieldPrinterOf(type))
  let first: TableRow['given'] | undefined
  return {
    groupOf: ({ values, given }) => {
      first ??= given
      // COPY has no way to ask for the default of a column that it lists.
      return given === first && given.every((index) => values[index] !== undefined) ? given : null
    },
    tableOf: ({ given }) => ({
      table: target.table,
      columns: given.map((index) => printName(table.columns[index]?.name ?? '')),
      context: dialectOf(target),
    }),
    lineOf: ({ values, given }) =>
      given.map((index) => printers[index]?.(values[index] as SqlText)).join('\t'),
    readAgain,
    onCommit: (rows) => {
      tally.written += rows
    },
  }
}

function fieldPrinterOf(type: SqlType): (text: SqlText) => string {
  const plain = plainFormOf(type)
  return (text) =>
    text !== null && plain?.test(text) === true ? text : copyField(inPostgresForm(text, type))
}
