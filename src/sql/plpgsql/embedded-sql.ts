/** Embedded SQL: replaces the variables in a statement of a routine with parameters. */

import { SqlFailure } from '../errors/failure.ts'
import type { ExpressionSyntax, SelectItem, SelectSyntax, VariableConflict } from '../parser/query-syntax.ts'
import type { ParsedStatement, StatementSyntax } from '../parser/syntax.ts'
import { isExpanded, mapSyntax, type SyntaxNode, walkSyntax } from '../parser/walk.ts'

/** These set FOUND. */
export const DATA_STATEMENTS: ReadonlySet<string> = new Set(['select', 'insert', 'update', 'delete', 'merge'])
/** As in PostgreSQL, other statements do not see variables. */
const WITH_VARIABLES: ReadonlySet<string> = new Set([...DATA_STATEMENTS, 'call', 'explain'])

/**
 * Returns the number of the parameter for a dotted name or for `$1`, or null if that is no variable. With `isRow`, the
 * name is followed by `.*`.
 */
export type ResolveVariable = (path: readonly string[], isRow: boolean) => number | null

/** Throws SqlFailure. */
export function replaceVariables(
  parsed: ParsedStatement,
  resolve: ResolveVariable,
  conflict: VariableConflict,
): ParsedStatement {
  const isTableAs = parsed.statement.kind === 'create table' && parsed.statement.contents !== undefined
  if (!WITH_VARIABLES.has(parsed.statement.kind) && !isTableAs) return parsed
  let parameters = 0
  const numberOf = (path: readonly string[], isRow = false): number | null => {
    const number = resolve(
      path.filter((part) => part !== ''),
      isRow,
    )
    parameters = Math.max(parameters, number ?? 0)
    return number
  }
  const replace = (node: ExpressionSyntax): ExpressionSyntax | null => {
    const { at } = node
    if (node.kind === 'parameter') {
      const number = numberOf([`$${node.number}`])
      if (number === null) throw new SqlFailure('NO_PARAMETER', [`$${node.number}`])
      return { ...node, number, isArgument: true }
    }
    if (node.kind === 'star' && node.table !== '') {
      const number = numberOf([node.namespace ?? '', node.table], true)
      const variable = { table: node.table, name: '*', conflict }
      return number === null
        ? node
        : { kind: 'field', operand: { kind: 'parameter', number, variable, at }, name: null, at }
    }
    if (node.kind !== 'column') return null
    const { namespace = '', table, name } = node
    const number = numberOf([namespace, table, name])
    if (number !== null) return { kind: 'parameter', number, variable: { table, name, conflict }, at }
    const row = table === '' || conflict !== 'column' ? null : replace({ ...node, kind: 'star' })
    return row?.kind === 'field' ? { ...node, rowParameter: row.operand } : node
  }
  const statement = mapSyntax(parsed.statement, (node) => replace(node as ExpressionSyntax) ?? node)
  return { ...parsed, statement, parameters }
}

/** The expression of a SELECT that consists of nothing else, and has no subquery. */
export function onlyExpressionOf({ statement }: ParsedStatement): ExpressionSyntax | null {
  if (statement.kind !== 'select' || statement.query.body.kind !== 'select') return null
  const { with: tables, body, order, limit, offset } = statement.query
  const { items, distinct, from, where, group, groupingSets, having, windows } = body
  if (
    items.length !== 1 ||
    distinct !== 'all' ||
    [tables, order, group, windows].some(({ length }) => length > 0)
  )
    return null
  if ([limit, offset, from, where, groupingSets, having].some((clause) => clause !== null)) return null
  const { expression } = items[0] as SelectItem
  let isPlain = !isExpanded(expression)
  walkSyntax(expression, null, ({ kind }: SyntaxNode) => {
    isPlain &&= kind !== 'query'
    return null
  })
  return isPlain ? expression : null
}

/** SELECT … INTO must neither lock nor evaluate the rows that it does not need. */
export function withLimit(parsed: ParsedStatement, count: number): ParsedStatement {
  const { statement, literals } = parsed
  if (statement.kind !== 'select' || statement.query.limit !== null) return parsed
  const limit = { kind: 'literal', index: literals.length, at: statement.at } as const
  return {
    ...parsed,
    statement: { ...statement, query: { ...statement.query, limit } },
    literals: [...literals, { kind: 'integer', text: `${count}` }],
  }
}

/** Turns `SELECT a[i], v` into a SELECT of the array that results from assigning v to a[i]. Throws SqlFailure. */
export function asElementAssignment(parsed: ParsedStatement): ParsedStatement {
  const statement = parsed.statement as Extract<StatementSyntax, { kind: 'select' }>
  const body = statement.query.body as SelectSyntax
  const [target, value, ...others] = body.kind === 'select' ? body.items : []
  if (target?.expression.kind !== 'subscript' || value === undefined || others.length > 0)
    throw new SqlFailure('ROUTINE_SYNTAX', ['assignment source must return one column'])
  const items = [
    {
      alias: '',
      expression: { ...target.expression, assigned: value.expression, convertsThroughText: true },
    },
  ]
  return { ...parsed, statement: { ...statement, query: { ...statement.query, body: { ...body, items } } } }
}
