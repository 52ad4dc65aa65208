/** Embedded SQL: parses a statement of a PL/pgSQL block, and replaces its variables with parameters. */

import { SqlFailure } from '../errors/failure.ts'
import { parse } from '../parser/parse.ts'
import type { ExpressionSyntax, QuerySyntax, SelectItem } from '../parser/query-syntax.ts'
import type { ParsedStatement, StatementSyntax } from '../parser/syntax.ts'
import { type SyntaxNode, walkSyntax } from '../parser/walk.ts'
import type { EmbeddedSql, PlReference, PlVariable } from './syntax.ts'

type ColumnName = Extract<ExpressionSyntax, { kind: 'column' }>

/** As in PostgreSQL, other statements do not see variables. They set FOUND and ROW_COUNT too. */
export const DATA_STATEMENTS: ReadonlySet<string> = new Set(['select', 'insert', 'update', 'delete'])

/** Throws SqlFailure for a syntax error. */
export function embedSql(text: string, lookUp: (name: string) => PlVariable | null): EmbeddedSql {
  const references: PlReference[] = []
  let parsed: ParsedStatement
  try {
    parsed = parse(text, 'postgres')[0] as ParsedStatement
  } catch (error) {
    if (error instanceof SqlFailure && error.code === 'NOT_SUPPORTED') return { parsed: error, references }
    throw error
  }
  if (parsed.parameters > 0) throw new SqlFailure('NO_PARAMETER', [`$${parsed.parameters}`])
  if (!DATA_STATEMENTS.has(parsed.statement.kind)) return { parsed, references }

  const numbers = new Map<string, number>()
  const kept = outputNamesIn(parsed.statement)
  const replace = (column: ColumnName): ExpressionSyntax => {
    const { table, name, at } = column
    const variable = column.namespace === undefined && !kept.has(column) ? lookUp(table || name) : null
    if (variable === null || (table !== '' && variable.mayHaveFields !== true)) return column
    const key = `${table}\0${name}`
    const number = numbers.get(key) ?? references.push({ variable, field: table === '' ? null : name })
    numbers.set(key, number)
    return { kind: 'parameter', number, variable: { table, name }, at }
  }
  // The parse cache shares the tree, so it is copied. Nodes that occur twice must stay identical.
  const copies = new Map<object, object>()
  const copy = (node: unknown): unknown => {
    if (typeof node !== 'object' || node === null) return node
    if (Array.isArray(node)) return node.map(copy)
    const { kind } = node as SyntaxNode
    if (kind === 'literal') return node
    if (kind === 'column') return replace(node as ColumnName)
    let made = copies.get(node)
    made ??= named(Object.fromEntries(Object.entries(node).map(([key, child]) => [key, copy(child)])))
    copies.set(node, made)
    return made
  }
  const statement = copy(parsed.statement) as StatementSyntax
  return { parsed: { ...parsed, statement, parameters: references.length }, references }
}

/** A result column keeps the name of its variable. */
function named(node: Partial<SelectItem>): object {
  const variable = node.alias === '' && node.expression?.kind === 'parameter' && node.expression.variable
  return variable ? { ...node, alias: variable.name } : node
}

/** The keys of ORDER BY and GROUP BY that name a result column, which hides a variable. */
function outputNamesIn(statement: StatementSyntax): ReadonlySet<ExpressionSyntax> {
  const found = new Set<ExpressionSyntax>()
  walkSyntax(statement, null, (node) => {
    const { body, order } = node as Partial<QuerySyntax>
    if (body?.kind !== 'select' || order === undefined) return null
    const names = new Set(
      body.items.map(({ alias, expression }) => alias || (expression.kind === 'column' && expression.name)),
    )
    for (const key of [...order.map(({ expression }) => expression), ...body.group])
      if (key.kind === 'column' && key.table === '' && names.has(key.name)) found.add(key)
    return null
  })
  return found
}
