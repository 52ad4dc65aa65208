/**
 * Binding of views (P10). A view is bound like a subquery, in its own dialect. Its tables are found by OID and show the
 * columns that they had when it was created, under their names of then, so no later change alters its meaning.
 */

import type { SqlEnvironment } from '../environment.ts'
import { addInputs, inputsOf, isLiteral } from '../expression-binder/inputs.ts'
import { chargeNodes } from '../expression-binder/plan-size.ts'
import type { QuerySyntax } from '../parser/query-syntax.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import type { ViewDefinition } from '../schema/objects.ts'
import { limitingAuthor, ROOT_AUTHOR } from '../schema/objects.ts'
import type { BoundSelect, Environment, PlanContext, StatementBinding } from './statement.ts'
import { parseStoredView } from './view-stars.ts'

/** Units of the cost meter for parsing one character of a view. */
export const CHARACTER_COST = 200

/** The environment in which the text of a view is read, in a session that has `around`. */
export function viewEnvironment(view: ViewDefinition, around: SqlEnvironment): SqlEnvironment {
  return {
    ...around,
    dialect: view.queryDialect,
    database: databaseOf(view.namespace),
    searchPath: view.searchPath,
    dependsOn: view.dependsOn,
    literalZone: view.timeZone ?? 'UTC',
  }
}

/** `at` is where the statement names the view. All errors in the view point there. */
export function bindView(view: ViewDefinition, { statement }: Environment, at: number): BoundSelect {
  const { query, context } = openView(view, statement.context, at)
  const views = [...(context.views ?? []), view]
  return statement.within({ ...context, views }, () => statement.bindQuery(query, ownEnvironment(statement)))
}

/** Stored text sees nothing of the query around it. */
export function ownEnvironment(statement: StatementBinding): Environment {
  return { statement, outer: null, commonTable: () => null, omitsSystemColumns: false }
}

/** Adds the view's literals to the statement. Returns its query, and the context in which to bind that. */
export function openView(
  view: ViewDefinition,
  around: PlanContext,
  at: number,
): { readonly query: QuerySyntax; readonly context: PlanContext } {
  const { meter } = around.inputs
  meter.charge(CHARACTER_COST * view.text.length)
  return openQuery(parseStoredView(view, around.definitions, meter), view, around, at)
}

/** The same for any query that is to be read as `view` would read it. */
export function openQuery(
  { query, literals }: ReturnType<typeof parseStoredView>,
  view: ViewDefinition,
  around: PlanContext,
  at: number,
): ReturnType<typeof openView> {
  const { meter } = around.inputs
  const environment = viewEnvironment(view, around.inputs.environment)
  const { types, values } = inputsOf(literals, [], meter, environment)
  const firstLiteral = addInputs(around.inputs, types, values)
  let nodes = 0
  const copy = (node: unknown): unknown => {
    if (typeof node !== 'object' || node === null) return node
    if (Array.isArray(node)) return node.map(copy)
    nodes++
    if (isLiteral(node)) return { ...node, index: firstLiteral + node.index, at }
    return Object.fromEntries(
      Object.entries(node).map(([key, part]) => [key, key === 'at' ? at : copy(part)]),
    )
  }
  const own = copy(query) as QuerySyntax
  chargeNodes(around.inputs, Math.ceil(nodes / 2))
  const { observer: _, onSource: _onSource, ...shared } = around
  const { onBound: _onBound, onRoutine: _onRoutine, ...inputs } = around.inputs
  const author = limitingAuthor(view)
  const authors = author === ROOT_AUTHOR ? inputs.authors : [...(inputs.authors ?? []), author]
  return { query: own, context: { ...shared, inputs: { ...inputs, environment, authors }, isInView: true } }
}
