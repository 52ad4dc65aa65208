/** CREATE TABLE … (LIKE other): each LIKE is replaced by the definitions that it stands for, and the text is parsed. */

import type { StatementResult } from '../../api/sql.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import { limits } from '../../protocol/limits.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { isLiteral } from '../../sql/expression-binder/inputs.ts'
import { printName } from '../../sql/names/print-name.ts'
import { parse } from '../../sql/parser/parse.ts'
import type { CreateTableSyntax, LikeSyntax, ParsedStatement } from '../../sql/parser/syntax.ts'
import { DdlPrinter } from '../../sql/printer/expression-ddl.ts'
import { TableDdl } from '../../sql/printer/table-ddl.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { ownedSequences } from '../../sql/schema/object-users.ts'
import { schemaLimit } from '../../sql/schema/schema-change.ts'
import { usesGrantsIn } from '../authorization.ts'
import type { StatementCall } from '../call.ts'
import { createTable } from './tables.ts'

export function* createTableLike(call: StatementCall, likes: readonly LikeSyntax[]): Pauses<StatementResult> {
  if (likes.length > limits.sqlJoinedTables) throw schemaLimit('LIKE clauses', 'sqlJoinedTables')
  let { text } = call.parsed
  const keyTexts: string[] = []
  const indexTexts: string[] = []
  for (const like of likes.toReversed()) {
    const { elements, keys, indexes } = expansionOf(call, like)
    keyTexts.unshift(...keys)
    indexTexts.unshift(...indexes)
    text = text.slice(0, like.start) + elements.join(', ') + text.slice(like.end)
    if (text.length + keyTexts.join('').length + indexTexts.join('').length > limits.sqlDefinitionBytes)
      throw new SqlFailure('STATEMENT_TOO_LONG', [`${limits.sqlDefinitionBytes}`, 'sqlDefinitionBytes'])
  }
  try {
    const parsed = parse(text, 'postgres')[0] as ParsedStatement
    // The indexes are bound with the table, so their literals follow its own.
    const literals = [...parsed.literals]
    const indexes = indexTexts.map((each) => {
      const index = parse(each, 'postgres')[0] as ParsedStatement
      const first = literals.length
      for (const literal of index.literals) literals.push(literal)
      return withLiteralsFrom(first, index.statement)
    })
    // As in PostgreSQL, the copied keys are not merged with equal ones, so they stay apart from those of the text.
    const [keys] = parse(`CREATE TABLE copied (${keyTexts.join(', ')})`, 'postgres') as [ParsedStatement]
    const { constraints: copiedKeys } = withLiteralsFrom(literals.length, keys.statement) as CreateTableSyntax
    for (const literal of keys.literals) literals.push(literal)
    const statement = { ...parsed.statement, copiedKeys, indexes } as CreateTableSyntax
    return yield* createTable({ ...call, parsed: { ...parsed, literals } }, statement)
  } catch (error) {
    // A position in the expanded text means nothing to the client.
    throw error instanceof SqlFailure ? Object.assign(error, { at: -1 }) : error
  }
}

/** Copies a syntax tree, and numbers its literals from `first`. */
function withLiteralsFrom(first: number, node: unknown): unknown {
  if (typeof node !== 'object' || node === null) return node
  if (Array.isArray(node)) return node.map((item) => withLiteralsFrom(first, item))
  if (isLiteral(node)) return { ...node, index: first + node.index }
  return Object.fromEntries(Object.entries(node).map(([key, part]) => [key, withLiteralsFrom(first, part)]))
}

function expansionOf(
  call: StatementCall,
  like: LikeSyntax,
): Record<'elements' | 'keys' | 'indexes', readonly string[]> {
  const { definitions, environment } = call
  const { name, at } = like.table
  const source = findRelation(call, like.table)
  const printer = new DdlPrinter(definitions, 'postgres', environment.database)
  if (isTable(source)) {
    const ddl = new TableDdl(printer, source, ownedSequences(definitions, source))
    const [keys, indexes] = like.included.includes('indexes') ? [ddl.unnamedKeys(), ddl.indexes()] : [[], []]
    // The role `user` may not run CREATE INDEX either.
    if (
      indexes.length > 0 &&
      !isAtLeast(call.actor.role, 'service') &&
      !usesGrantsIn(call.actor, environment)
    )
      throw new SqlFailure('NOT_PERMITTED', [`copy the indexes of table '${name}'`], at)
    return { elements: ddl.likeElements(like), keys, indexes }
  }
  if (source.kind !== 'view') throw new SqlFailure('WRONG_OBJECT_KIND', [name, 'a table or view', ''], at)
  if (like.included.includes('comments') && source.columns.some(({ comment }) => comment !== undefined))
    throw notSupported('LIKE with comments', 'add EXCLUDING COMMENTS', at)
  const elements = source.columns.map((column) => `${printName(column.name)} ${printer.type(column.type)}`)
  return { elements, keys: [], indexes: [] }
}
