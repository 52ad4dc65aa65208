/** Grammar of MERGE. */

import { SqlFailure } from '../errors/failure.ts'
import { parseAssignments, parseTargets, withWholeColumns } from './assignments.ts'
import { parseJoinedSource } from './from-clause.ts'
import { NO_TABLES, queryOf } from './queries.ts'
import type {
  ExpressionSyntax,
  MergeAction,
  MergeClauseSyntax,
  MergeSyntax,
  WithClause,
} from './query-syntax.ts'
import { parseReturning } from './returning.ts'
import { checkList } from './statement-size.ts'
import { parseTableTarget } from './table-target.ts'
import type { TokenReader } from './token-reader.ts'

/** `tables` is the WITH before the statement. */
export function parseMerge(reader: TokenReader, tables: WithClause): MergeSyntax {
  const { at } = reader
  if (reader.dialect === 'classic')
    reader.unsupported('MERGE', 'use INSERT … ON CONFLICT DO UPDATE, or the postgres dialect')
  if (tables.isRecursive) reader.fail('WITH RECURSIVE is not supported for MERGE statement')
  reader.expect('merge')
  reader.expect('into')
  const table = parseTableTarget(reader)
  const alias = reader.take('as') || reader.isName() ? reader.name('an alias').text : ''
  reader.expect('using')
  const source = parseJoinedSource(reader)
  reader.expect('on')
  const on = reader.expression()
  const clauses: MergeClauseSyntax[] = []
  /** The kinds of rows for which a clause without a condition has been seen. */
  const exhausted = new Set<string>()
  do {
    const clause = parseClause(reader)
    const rows = `${clause.isMatched} ${clause.lacksSource}`
    if (exhausted.has(rows)) throw new SqlFailure('UNREACHABLE_WHEN', [], clause.at)
    if (clause.condition === null) exhausted.add(rows)
    checkList(reader, 'merge', clauses.push(clause))
  } while (reader.is('when'))
  return { kind: 'merge', ...tables, table, alias, source, on, clauses, ...parseReturning(reader), at }
}

function parseClause(reader: TokenReader): MergeClauseSyntax {
  const { at } = reader
  reader.expect('when')
  const isNegated = reader.take('not')
  reader.expect('matched')
  const lacksSource = isNegated && reader.take('by') && reader.expectOne(['source', 'target']) === 'source'
  const isMatched = !isNegated || lacksSource
  const condition = reader.take('and') ? reader.expression() : null
  reader.expect('then')
  return { isMatched, lacksSource, condition, action: parseAction(reader, isMatched), at }
}

function parseAction(reader: TokenReader, isMatched: boolean): MergeAction | null {
  const word = reader.expectOne(isMatched ? ['update', 'delete', 'do'] : ['insert', 'do'])
  if (word === 'insert') return parseInsert(reader)
  if (word === 'update') return { verb: 'update', assignments: parseAssignments(reader) }
  if (word === 'delete') return { verb: 'delete' }
  reader.expect('nothing')
  return null
}

function parseInsert(reader: TokenReader): MergeAction {
  if (reader.takeAll('default values'))
    return { verb: 'insert', columns: [], source: 'default', isOverriding: false }
  const targets = reader.is('(') ? parseTargets(reader) : []
  const isOverriding = reader.takeAll('overriding system value')
  if (reader.is('overriding')) reader.unsupported('OVERRIDING USER VALUE', 'omit the column')
  const { at } = reader
  reader.expect('values')
  reader.expect('(')
  const row: ExpressionSyntax[] = []
  do row.push(reader.expression())
  while (reader.take(','))
  reader.expect(')')
  const values = queryOf(NO_TABLES, { kind: 'values', rows: [row], at }, at)
  const { columns, source, targetCount } = withWholeColumns(reader, targets, values)
  if (targetCount !== undefined) reader.unsupported('such values for subscripts in MERGE', '', at)
  return { verb: 'insert', columns, source, isOverriding }
}
