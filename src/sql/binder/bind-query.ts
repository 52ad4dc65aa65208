/** The binder's entry point (P7): resolves the names and types of a query against one snapshot of the catalogue. */

import type { QuerySyntax } from '../parser/query-syntax.ts'
import type { BoundQuery } from './bound-query.ts'
import { bindWith } from './common-tables.ts'
import { bindSelect, bindSelectAll } from './select.ts'
import { bindSet, bindValues } from './set-operations.ts'
import { type BoundSelect, type Environment, type PlanContext, StatementBinding } from './statement.ts'

export interface BoundStatement {
  readonly query: BoundQuery
  readonly statement: StatementBinding
}

/** Throws SqlFailure. */
export function bindStatement(syntax: QuerySyntax, context: PlanContext): BoundStatement {
  const inputs = { ...context.inputs, namespace: context.namespace }
  const statement = new StatementBinding({ ...context, inputs }, bindQuery)
  const environment = { statement, outer: null, commonTable: () => null, omitsSystemColumns: false }
  return { query: bindQuery(syntax, environment).query, statement }
}

function bindQuery(syntax: QuerySyntax, around: Environment): BoundSelect {
  const { statement } = around
  return statement.nested(syntax.at, () => {
    const first = statement.relations
    const { environment, tables } = bindWith(syntax, around)
    const { body } = syntax
    const block = { syntax, environment, first, with: tables }
    if (body.kind === 'select') return bindSelect(body, block)
    return bindSelectAll(
      body.kind === 'set' ? bindSet(body, environment) : bindValues(body, environment, first),
      block,
    )
  })
}
