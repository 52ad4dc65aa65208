/** CREATE TABLE … (LIKE other): each LIKE is replaced by the definitions that it stands for, and the text is parsed. */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { CreateTableSyntax, LikeSyntax, ParsedStatement } from '../../sql/parser/syntax.ts'
import { DdlPrinter } from '../../sql/printer/expression-ddl.ts'
import { TableDdl } from '../../sql/printer/table-ddl.ts'
import { ownedSequences } from '../../sql/schema/object-users.ts'
import { type StatementCall, tableOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import type { StatementCallback } from '../runtime/outcome.ts'
import { createTable } from './tables.ts'

export function createTableLike(
  host: QueryHost,
  call: StatementCall,
  likes: readonly LikeSyntax[],
  done: StatementCallback,
): void {
  let { text } = call.parsed
  for (const like of likes.toReversed()) {
    const table = tableOf(call, like.table)
    const printer = new DdlPrinter(call.definitions, 'postgres')
    const elements = new TableDdl(printer, table, ownedSequences(call.definitions, table)).likeElements(like)
    text = text.slice(0, like.start) + elements.join(', ') + text.slice(like.end)
    if (text.length > limits.sqlBytes) throw new SqlFailure('STATEMENT_TOO_LONG', [`${limits.sqlBytes}`])
  }
  try {
    const parsed = parse(text, 'postgres')[0] as ParsedStatement
    createTable(host, { ...call, parsed }, parsed.statement as CreateTableSyntax, done)
  } catch (error) {
    // A position in the expanded text means nothing to the client.
    throw error instanceof SqlFailure ? Object.assign(error, { at: -1 }) : error
  }
}
