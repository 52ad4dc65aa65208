/** Grammar of materialized views. ALTER and DROP are forms of the statements on tables. */

import { parseTableChanges } from './alter-table.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseCascade, parseHasData, parseTableOptions, parseTables } from './tables.ts'
import type { TokenReader } from './token-reader.ts'
import { parseViewText } from './views.ts'

/** Returns null if another statement follows. */
export function parseMaterializedViewStatement(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  if (reader.takeAll('create materialized view')) {
    const ifNotExists = reader.takeAll('if not exists')
    const view = reader.qualified('a view name')
    const columns = reader.is('(') ? reader.names() : []
    const head = { view, ifNotExists, columns, options: parseTableOptions(reader), at }
    const query = parseViewText(reader)
    return { kind: 'create materialized view', ...head, ...query, hasData: parseHasData(reader) }
  }
  if (reader.takeAll('refresh materialized view')) {
    const isConcurrently = reader.take('concurrently')
    const view = reader.qualified('a view name')
    const hasData = parseHasData(reader)
    if (isConcurrently && !hasData) reader.fail('CONCURRENTLY and WITH NO DATA cannot be used together')
    return { kind: 'refresh materialized view', view, isConcurrently, hasData, at }
  }
  if (reader.takeAll('alter materialized view'))
    return { ...parseTableChanges(reader, at), isMaterialized: true }
  if (!reader.takeAll('drop materialized view')) return null
  const ifExists = reader.takeAll('if exists')
  const tables = parseTables(reader)
  const isCascade = parseCascade(reader)
  return { kind: 'drop table', tableKind: '', isMaterialized: true, tables, ifExists, isCascade, at }
}
