/** The binder's entry point (P7): resolves the names and types of a query against one snapshot of the schema. */

import { withPlanningLimit } from '../expression-binder/plan-size.ts'
import type { QuerySyntax, WriteSyntax } from '../parser/query-syntax.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { BoundQuery, OutputColumn } from './bound-query.ts'
import { bindWith } from './common-tables.ts'
import { eventsOfWrite, noteTriggers } from './fired-triggers.ts'
import { mergeBlock } from './merge.ts'
import { bindSelect, bindSelectAll } from './select.ts'
import { withUniqueNames } from './select-list.ts'
import { bindSet, bindValues } from './set-operations.ts'
import { type BoundSelect, type Environment, type PlanContext, StatementBinding } from './statement.ts'
import { isPostgresCompatible } from './table-columns.ts'
import { type StatementUses, tablesIn } from './uses.ts'
import { writeBlock } from './write-block.ts'
import { bindWrite } from './writes.ts'

export interface BoundStatement {
  readonly query: BoundQuery
  readonly statement: StatementBinding
  readonly uses: StatementUses
}

/** Throws SqlFailure. */
export function bindStatement(syntax: QuerySyntax | WriteSyntax, context: PlanContext): BoundStatement {
  const environment = statementEnvironment(context)
  const { statement } = environment
  const omitsSystemColumns = syntax.kind === 'query' && syntax.omitsSystemColumns === true
  const { query } = bindQuery(syntax, { ...environment, omitsSystemColumns })
  const isKalam = (table: TableDefinition): boolean =>
    table.kind !== 'system' && !isPostgresCompatible(table, context)
  const isRenamed = statement.labels.size > 1 && tablesIn(statement.used).some(isKalam)
  return {
    query: isRenamed ? { ...query, columns: numberedRepeats(query.columns) } : query,
    statement,
    uses: statement.uses,
  }
}

/** The surroundings of a statement that is about to be bound. */
export function statementEnvironment(context: PlanContext): Environment {
  const meter = withPlanningLimit(context.inputs, () => statement.isSimple)
  const inputs = { ...context.inputs, meter, namespace: context.namespace }
  const statement: StatementBinding = new StatementBinding({ ...context, inputs }, bindQuery)
  return { statement, outer: null, commonTable: () => null, omitsSystemColumns: false }
}

/** KalamDB's clients turn rows into objects, so they would lose one of two joined columns with the same name. */
function numberedRepeats(columns: readonly OutputColumn[]): readonly OutputColumn[] {
  const first = new Map(columns.map(({ name }, at) => [name, at] as const).reverse())
  const items = columns.map((shown, at) => ({ shown, isNamed: first.get(shown.name) === at }))
  return withUniqueNames(items).map(({ shown }) => shown)
}

export function bindQuery(syntax: QuerySyntax | WriteSyntax, around: Environment): BoundSelect {
  const { statement } = around
  return statement.nested(syntax.at, () => {
    const first = statement.relations
    const { environment, tables } = bindWith(syntax, around)
    if (syntax.kind === 'merge') {
      const { block, items } = mergeBlock(syntax, environment, first)
      return { query: statement.complete({ ...block, with: tables }, first, syntax.at), items }
    }
    if (syntax.kind !== 'query') {
      const write = bindWrite(syntax, environment, first, 'query')
      const { definitions, inputs } = statement.context
      noteTriggers(definitions, eventsOfWrite(write), inputs.uses)
      const block = { ...writeBlock(write, statement), with: tables }
      return { query: statement.complete(block, first, syntax.at), items: write.returning }
    }
    const { body } = syntax
    const block = { syntax, environment, first, with: tables }
    if (body.kind === 'select') return bindSelect(body, block)
    return bindSelectAll(
      body.kind === 'set' ? bindSet(body, environment) : bindValues(body, environment, first),
      block,
    )
  })
}
