/**
 * CREATE and REFRESH MATERIALIZED VIEW (F12). Both leave the view empty, fill it and mark it as populated, in one
 * transaction. Other sessions read the earlier rows until it commits.
 */

import type { StatementResult } from '../../api/sql.ts'
import { EXTENDED_DDL_LEVEL } from '../../protocol/cluster-versions.ts'
import { defineView } from '../../sql/binder/define-view.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { newTable } from '../../sql/ddl/create-table.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import {
  checkConcurrentRefresh,
  unpopulated,
  withPopulated,
  withSourceAccess,
} from '../../sql/ddl/materialized-views.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { markedAuthor } from '../../sql/printer/author-marks.ts'
import type { MaterializedView, TableDefinition } from '../../sql/schema/definition.ts'
import { isMaterialized } from '../../sql/schema/materialized-views.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { creationNamespace } from '../../sql/schema/resolver.ts'
import type { TableReplacement } from '../../sql/schema/schema-change.ts'
import { authorOf } from '../authorize-change.ts'
import type { RunnerOf, SyntaxOf, TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { message, refusal } from '../runtime/outcome.ts'
import { changeSchema, checkStorage, ddlContext, replaced } from '../schema/change-schema.ts'
import { skipRelation } from '../schema/objects.ts'
import { inSchemaTransaction } from '../schema/own-transaction.ts'
import { resultColumn } from '../schema/table-as.ts'
import { runSteps } from '../schema/table-steps.ts'
import { waitForTable } from '../write-sets/table-wait.ts'
import { insertQueryRows } from './view-query.ts'

export const createMaterializedView: RunnerOf<'create materialized view'> = (given, statement) => {
  if (given.environment.clusterVersion < EXTENDED_DDL_LEVEL) throw refusal('UPGRADING')
  return inSchemaTransaction(given, (call) => {
    const { view, ifNotExists, hasData } = statement
    const { name: namespace } = creationNamespace(call, view)
    if (isRelationName(call.definitions, namespace, view.name)) {
      if (ifNotExists) return skipRelation(call, namespace, view.name)
      throw new SqlFailure('NAME_TAKEN', [view.name], view.at)
    }
    const after = newView(call, statement)
    const change = { id: 0, before: 0, after, isEmptied: false, isEmpty: false }
    return replaceRows(call, change, { hasData, verb: 'created' })
  })
}

export const refreshMaterializedView: RunnerOf<'refresh materialized view'> = (
  given,
  { view: name, isConcurrently, hasData },
) =>
  inSchemaTransaction(given, (call) => {
    const view = findRelation(call, name)
    if (!isMaterialized(view)) throw new SqlFailure('NOT_REFRESHABLE', [view.name], name.at)
    if (isBeingChanged(view)) return waitForTable(call, view)
    if (isConcurrently) checkConcurrentRefresh(view)
    // A source may have been replaced or restricted since the view was created.
    const after = withSourceAccess(call.definitions, unpopulated(view))
    const change = { ...replaced(view, after), after, isEmptied: true }
    return replaceRows(call, change, { hasData, verb: 'refreshed' })
  })

function newView(call: TransactionCall, statement: SyntaxOf<'create materialized view'>): MaterializedView {
  const { view, options, text, at } = statement
  const { columns, queryDialect, expandsStars, hasComposites, hasSideEffects, ...stored } = defineView(
    statement,
    call,
    null,
    new GatewayContext(call.host, call),
  )
  const syntax = {
    kind: 'create table',
    table: view,
    tableKind: 'shared',
    ifNotExists: false,
    columns: columns.map(({ name, type }) => resultColumn({ text: name, at }, type)),
    constraints: [],
    options,
    at,
  } as const
  const table = newTable(syntax, 'shared', creationNamespace(call, view), ddlContext(call, null), 0)
  checkStorage(call.host, table, at)
  const query = { ...stored, author: markedAuthor(text, authorOf(call), call.definitions) }
  return withSourceAccess(call.definitions, { ...table, materialized: { query, isPopulated: false } })
}

/** `change` leaves the view without rows. A routine in the query therefore cannot read some of the new ones. */
function* replaceRows(
  call: TransactionCall,
  change: TableReplacement & { readonly after: TableDefinition },
  { hasData, verb }: { readonly hasData: boolean; readonly verb: string },
): Pauses<StatementResult> {
  const { namespace, name } = change.after
  const current = ({ definitions }: TransactionCall): MaterializedView =>
    definitions.table(namespace, name, 'postgres') as MaterializedView
  const text = `Materialized view ${namespace}.${name} ${verb} successfully`
  let count = 0
  const replace = (own: TransactionCall, table: TableReplacement): Pauses<StatementResult> =>
    changeSchema(own, { tables: [table] }, message(text))
  const empty = (): Pauses<StatementResult> => replace(call, change)
  function* fill(own: TransactionCall): Pauses<StatementResult> {
    count = yield* insertQueryRows(call, current(own))
    return message(text)
  }
  const populate = (own: TransactionCall): Pauses<StatementResult> =>
    replace(own, replaced(current(own), withPopulated(current(own), true)))
  yield* runSteps(call, hasData ? [empty, fill, populate] : [empty])
  return { kind: 'done', message: text, count }
}
