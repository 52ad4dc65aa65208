/**
 * CREATE and REFRESH MATERIALIZED VIEW (F12). Both leave the view empty, fill it and mark it as populated, in one
 * transaction. Other sessions read the earlier rows until it commits.
 */

import type { StatementResult } from '../../api/sql.ts'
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
import { PLAIN_ROUTINE } from '../../sql/ddl/routines.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { ResolvedRoutine } from '../../sql/expression/routine-access.ts'
import { printName } from '../../sql/names/print-name.ts'
import { NO_TABLES, plainSelect, queryOf } from '../../sql/parser/queries.ts'
import type { InsertSyntax } from '../../sql/parser/query-syntax.ts'
import { markedAuthor } from '../../sql/printer/author-marks.ts'
import type { Definitions, MaterializedView, TableDefinition } from '../../sql/schema/definition.ts'
import { isMaterialized } from '../../sql/schema/materialized-views.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { creationNamespace } from '../../sql/schema/resolver.ts'
import type { TableReplacement } from '../../sql/schema/schema-change.ts'
import { declaredOid } from '../../sql/types/postgres/builtin-types.ts'
import { authorOf } from '../authorize-change.ts'
import type { ExecutableStatement, RunnerOf, SyntaxOf, TransactionCall } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { message } from '../runtime/outcome.ts'
import { changeSchema, checkStorage, ddlContext, replaced } from '../schema/change-schema.ts'
import { skipRelation } from '../schema/objects.ts'
import { inSchemaTransaction } from '../schema/own-transaction.ts'
import { insertOf, resultColumn } from '../schema/table-as.ts'
import { runSteps } from '../schema/table-steps.ts'
import { waitForTable } from '../transaction/table-wait.ts'
import { RoutineInvoker, type RoutineLanguage } from './invoker.ts'
import { runForStatement } from './routine-run.ts'

export const createMaterializedView: RunnerOf<'create materialized view'> = (given, statement) => {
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

const ROW_COUNT = { kind: 'bigint' } as const

/**
 * Inserts the rows of the view's query, and returns their number. It runs as a SECURITY DEFINER function of its author
 * would, so it gains nothing from whoever refreshes the view, and cannot change that session's role or settings.
 */
function insertQueryRows(call: TransactionCall, view: MaterializedView): Pauses<number> {
  const statement = refreshStatement(call.definitions, view)
  const insert: RoutineLanguage = function* (run) {
    return (yield* run.execute(statement, 0)).count
  }
  const { nowMs } = new GatewayContext(call.host, call)
  const invoker = new RoutineInvoker(call, nowMs, insert)
  return runForStatement(call, () => invoker.invoke(routineOf(view), [])) as Pauses<number>
}

/** INSERT INTO view SELECT * FROM view, with the marks by which the binder reads the query and allows the write. */
function refreshStatement(definitions: Definitions, view: MaterializedView): ExecutableStatement {
  const table = { namespace: schemaName(definitions, view.namespace), name: view.name, at: -1 }
  const text = `SELECT * FROM ${printName(table.namespace)}.${printName(table.name)}`
  const from = { kind: 'table', table, alias: '', columns: [], isRefresh: true, at: -1 } as const
  const source = queryOf(NO_TABLES, plainSelect([{ kind: 'star', table: '', at: -1 }], from, -1), -1)
  const statement: InsertSyntax = { ...insertOf(table, source), isRefresh: true }
  return { statement, text, literals: [], parameters: 0, values: [], isInternal: true }
}

function routineOf({ namespace, name, materialized }: MaterializedView): ResolvedRoutine {
  const { author } = materialized.query
  const code = { language: 'sql', body: '', parameters: [], typeOid: declaredOid(ROW_COUNT) } as const
  const definition = { ...PLAIN_ROUTINE, ...code, oid: 0, namespace, name, author, isSecurityDefiner: true }
  return { definition, argumentTypes: [], resultType: ROW_COUNT, isRefresh: true }
}
