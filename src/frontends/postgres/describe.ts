/** The replies to Describe messages. */

import type { OpenPortal, PreparedStatement, SqlConnection } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { oidOfType } from '../../sql/types/postgres/builtin-types.ts'
import { type MessageWriter, ServerMessage } from './message-writer.ts'
import { Portal } from './results.ts'
import { ALL_TEXT, RowFormat } from './row-format.ts'

export function describeStatement(out: MessageWriter, { parameters, columns }: PreparedStatement): void {
  const at = out.begin(ServerMessage.parameterDescription)
  out.int16(parameters.length)
  for (const type of parameters) out.int32(oidOfType(type))
  out.end(at)
  describeRows(out, columns && RowFormat.cached(columns, ALL_TEXT))
}

/** Throws SqlFailure. */
export function describePortal(
  out: MessageWriter,
  portal: OpenPortal,
  status: SqlConnection['status'],
): void {
  const { columns } = portal
  if (columns !== null && status === 'failed') throw new SqlFailure('TRANSACTION_FAILED')
  if (portal instanceof Portal) describeRows(out, portal.binding.format)
  else describeRows(out, columns && RowFormat.cached(columns, ALL_TEXT))
}

function describeRows(out: MessageWriter, format: RowFormat | null): void {
  if (format === null) out.message(ServerMessage.noData)
  else out.raw(format.description)
}
