/**
 * Binding of WITH. A name is visible in the rest of the query and in later WITH queries; with RECURSIVE, in all of
 * them. It hides a table of that name unless the table is qualified.
 */

import { SqlFailure } from '../errors/failure.ts'
import { hasNondeterministicCollation } from '../expression-binder/collated-operands.ts'
import { localName } from '../names/name-match.ts'
import type { CommonTableSyntax, QuerySyntax, WithClause } from '../parser/query-syntax.ts'
import { isSameType } from '../types/compatibility.ts'
import type { BoundQuery, CommonTable, OutputColumn } from './bound-query.ts'
import { columnAt, columnNumber } from './column-numbers.ts'
import { bindSelectAll } from './select.ts'
import { outputColumns, type PlannedItem } from './select-list.ts'
import { bindOperand, combine, numberedColumns, type SetSyntax, unifyOperands } from './set-operations.ts'
import { type Alias, relationNames, renamed } from './source-names.ts'
import type { BoundSelect, CommonTableUse, Environment, StatementBinding } from './statement.ts'

/** Each widening binds a recursive query again, including those nested in it. */
const MAX_WIDENINGS = 100

export interface BoundWith {
  /** The environment of the query that follows. */
  readonly environment: Environment
  readonly tables: readonly CommonTable[]
}

interface Definition {
  readonly syntax: CommonTableSyntax
  readonly position: number
  bound: { readonly table: CommonTable; readonly items: readonly PlannedItem[] } | 'in progress' | null
}

export function bindWith(query: WithClause, around: Environment): BoundWith {
  if (query.with.length === 0) return { environment: around, tables: [] }
  const { statement } = around
  const definitions = new Map<string, Definition>()
  const tables: CommonTable[] = []
  const seeing =
    (count: number): Environment['commonTable'] =>
    (name, at) => {
      const definition = definitions.get(name)
      if (definition === undefined || definition.position >= count) return around.commonTable(name, at)
      const { table, items } = define(definition, at)
      if (table.query.write !== null && items.length === 0)
        throw new SqlFailure('NO_RETURNING', [table.name], at)
      const relation = statement.newRelation()
      table.references++
      const columns = renamed(outputColumns(items, relation), aliasOf(definition.syntax))
      return { source: { kind: 'common table', relation, table }, columns }
    }
  const define = (definition: Definition, at: number): Exclude<Definition['bound'], string | null> => {
    const { syntax, position, bound } = definition
    if (bound === 'in progress')
      throw new SqlFailure('NOT_SUPPORTED', ['mutual recursion between WITH queries', ''], at)
    if (bound !== null) return bound
    definition.bound = 'in progress'
    const commonTable = seeing(query.isRecursive ? query.with.length : position)
    const environment = { ...around, commonTable, omitsSystemColumns: false }
    const select = query.isRecursive
      ? statement.nested(at, () => bindRecursive(syntax, environment))
      : statement.bindQuery(syntax.query, environment)
    renamed(outputColumns(select.items, 0), aliasOf(syntax))
    const table = {
      name: syntax.name.text,
      query: select.query,
      isMaterialized: syntax.isMaterialized === true,
      references: 0,
    }
    tables.push(table)
    definition.bound = { table, items: select.items }
    return definition.bound
  }
  query.with.forEach((syntax, position) => {
    const name = localName(syntax.name.text, statement.dialect)
    if (definitions.has(name)) throw new SqlFailure('DUPLICATE_WITH', [syntax.name.text], syntax.name.at)
    if (syntax.query.kind !== 'query') checkMayWrite(statement, syntax.name.at)
    definitions.set(name, { syntax, position, bound: null })
  })
  for (const definition of definitions.values()) define(definition, definition.syntax.name.at)
  return { environment: { ...around, commonTable: seeing(query.with.length) }, tables }
}

function checkMayWrite({ context, isOutermost }: StatementBinding, at: number): void {
  if (context.isInView === true)
    throw new SqlFailure('NOT_SUPPORTED', ['a data-modifying statement in a view', ''], at)
  if (!isOutermost) throw new SqlFailure('NESTED_WRITE', [], at)
}

function aliasOf({ name, columns }: CommonTableSyntax): Alias {
  return { alias: name.text, columns, at: name.at }
}

/** Binds a query of WITH RECURSIVE, which need not refer to itself. */
function bindRecursive(syntax: CommonTableSyntax, around: Environment): BoundSelect {
  const { statement } = around
  const { query, name } = syntax
  const refuse = (reason: string, at: number): never => {
    throw new SqlFailure('INVALID_RECURSION', [name.text, reason], at)
  }
  let use = (at: number): CommonTableUse =>
    refuse('must have the form non-recursive-term UNION [ALL] recursive-term', at)
  const own = localName(name.text, statement.dialect)
  const named: Environment = {
    ...around,
    commonTable: (other, at) => (other === own ? use(at) : around.commonTable(other, at)),
  }
  if (query.kind !== 'query') return statement.bindQuery(query, named)
  const { body } = query
  if (body.kind !== 'set' || body.operator !== 'union') return statement.bindQuery(query, named)
  const first = statement.relations
  const { environment, tables } = bindWith(query, named)
  const block = { syntax: query, environment, first, with: tables }
  const anchor = bindOperand(body.left, environment)
  const relation = statement.newRelation()
  const iteration = columnAt({ kind: 'bigint' }, columnNumber(statement.newRelation(), 0))
  // As in PostgreSQL, a string literal or NULL in the first term is text.
  const typed = { ...anchor, items: anchor.items.map((item) => ({ ...item, untyped: item.expression })) }
  let { columns } = anchor.query
  for (;;) {
    let uses = 0
    use = (at) => {
      if (++uses > 1) refuse('must not refer to itself more than once', at)
      const source = {
        kind: 'work table',
        relation: statement.newRelation(),
        width: columns.length,
        iteration,
      } as const
      return { source, columns: renamed(numberedColumns(columns, source.relation), aliasOf(syntax)) }
    }
    const step = bindOperand(body.right, environment)
    use = () => {
      throw orderedRecursion(query)
    }
    if (uses === 0) return bindSelectAll(combine(body, [anchor, step], statement), block)
    checkRecursion(query, step.query, refuse)
    const [start, next] = unifyOperands(body as SetSyntax, [typed, step], statement) as [
      BoundQuery,
      BoundQuery,
    ]
    if (!body.isAll && start.columns.some(({ type }) => hasNondeterministicCollation(type)))
      throw new SqlFailure('NONDETERMINISTIC_COLLATION', ['UNION in a recursive query'], name.at)
    if (hasSameTypes(start.columns, columns)) {
      const source = {
        kind: 'recursive',
        relation,
        isAll: body.isAll,
        anchor: start,
        step: next,
        iteration,
      } as const
      const numbered = numberedColumns(columns, relation)
      statement.labels.set(relation, { name: '', columns: numbered })
      return bindSelectAll({ source, names: relationNames('', numbered) }, block)
    }
    // The work table needs wider types than the first term has, such as more digits after the point.
    if (++statement.widenings > MAX_WIDENINGS)
      refuse('needs a cast in its first term to fix its column types', name.at)
    columns = start.columns
  }
}

function orderedRecursion({ at }: QuerySyntax): SqlFailure {
  const hint = 'put it in the query that reads the result'
  return new SqlFailure('NOT_SUPPORTED', ['ORDER BY, LIMIT or OFFSET in a recursive query', hint], at)
}

function checkRecursion(
  query: QuerySyntax,
  step: BoundQuery,
  refuse: (reason: string, at: number) => never,
): void {
  if (query.order.length > 0 || query.limit !== null || query.offset !== null) throw orderedRecursion(query)
  if (step.grouping !== null && step.grouping.aggregates.length > 0) {
    refuse('must not have aggregate functions in its recursive term', query.at)
  }
}

function hasSameTypes(a: readonly OutputColumn[], b: readonly OutputColumn[]): boolean {
  return a.every(({ type }, i) => isSameType(type, (b[i] as OutputColumn).type))
}
