/** CREATE, ALTER and DROP VIEW (P10). */

import type { StatementResult } from '../../api/sql.ts'
import { defineView } from '../../sql/binder/define-view.ts'
import { findRelation } from '../../sql/binder/find-table.ts'
import { bindStoredView, mayGroup } from '../../sql/binder/stored-view.ts'
import { sourceColumns } from '../../sql/binder/view-inputs.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import { queriesUsing, viewsUsing, withDependents } from '../../sql/ddl/dependencies.ts'
import { checkQuotedName } from '../../sql/ddl/names.ts'
import { withTable } from '../../sql/ddl/schema-draft.ts'
import { movedRelation } from '../../sql/ddl/set-schema.ts'
import { temporaryAmong } from '../../sql/ddl/temporary-rules.ts'
import { withViewAction, withViewOptions } from '../../sql/ddl/view-changes.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { QueryMeter } from '../../sql/expression-binder/query-meter.ts'
import { matchName } from '../../sql/names/name-match.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { ofRelation } from '../../sql/names/qualifiers.ts'
import type { ViewChange } from '../../sql/parser/name-syntax.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { TableChange } from '../../sql/parser/syntax.ts'
import { temporaryName } from '../../sql/parser/temporary.ts'
import { markedAuthor } from '../../sql/printer/author-marks.ts'
import { type Definitions, primaryKeyName, type TableDefinition } from '../../sql/schema/definition.ts'
import type { ViewDefinition } from '../../sql/schema/objects.ts'
import { creationNamespace, lookUpRelation, type NameResolution } from '../../sql/schema/resolver.ts'
import type { ObjectReplacement } from '../../sql/schema/schema-change.ts'
import { isTemporaryNamespace } from '../../sql/schema/temporary.ts'
import { authorOf } from '../authorize-change.ts'
import type { RunnerOf, StatementCall, SyntaxOf } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import { message } from '../runtime/outcome.ts'
import { notice } from '../runtime/reports.ts'
import { changeSchema, confirmSchema, ddlContext, replaced } from './change-schema.ts'
import { prepareForTemporary } from './temporary-objects.ts'

/** The most views that a message names. */
const LISTED = 20

export function createView(call: StatementCall, statement: SyntaxOf<'create view'>): Pauses<StatementResult> {
  const { host, definitions, environment } = call
  const { dialect } = environment
  const { name, at } = statement.view
  const { name: namespace } = creationNamespace(call, statement.view)
  const known = statement.isReplace ? definitions.member(namespace, name, dialect) : null
  if (known !== null && known.kind !== 'view')
    throw new SqlFailure('WRONG_OBJECT_KIND', [known.name, 'a view', ''], at)
  const { hasSideEffects, ...query } = defineView(statement, call, known, new GatewayContext(host, call))
  const oids = query.dependsOn.map(({ oid }) => oid)
  if (!isTemporaryNamespace(namespace) && temporaryAmong(definitions, oids) !== undefined)
    return createAsTemporary(call, statement)
  if (known === null) checkNewName(call, namespace, { text: name, at })
  // Routines have an author, and so do the views that use them or have side effects.
  const hasAuthor =
    known?.author !== undefined ||
    (hasSideEffects && dialect === 'postgres') ||
    query.dependsOn.some(({ oid }) => 'author' in (definitions.objectByOid(oid) ?? {}))
  const plain: ViewDefinition = {
    kind: 'view',
    oid: definitions.nextOid,
    namespace,
    name,
    dialect,
    ...known,
    ...query,
    options: [],
    ...(hasAuthor && { author: markedAuthor(statement.text, authorOf(call), definitions) }),
  }
  const after = withViewOptions(plain, statement.options, false, ddlContext(call, null))
  const answer = message(
    `View ${namespace}.${after.name} ${known === null ? 'created' : 'replaced'} successfully`,
  )
  return changeSchema(call, { objects: [{ oid: after.oid, after }] }, answer)
}

/** F11: a view that uses a temporary object is temporary itself. */
function* createAsTemporary(
  call: StatementCall,
  statement: SyntaxOf<'create view'>,
): Pauses<StatementResult> {
  const view = temporaryName(statement.view)
  yield* prepareForTemporary(call)
  yield* createView(call, { ...statement, view })
  const text = `view "${view.name}" will be a temporary view`
  return message(text, notice(text))
}

export const alterView: RunnerOf<'alter view'> = (call, { view: name, ifExists, change }) => {
  const find = (scope: NameResolution): unknown => lookUpRelation(scope, name)
  if (ifExists && find(call) === null)
    return confirmSchema(call, find, message(`View ${name.name} does not exist (skipped)`))
  const view = viewNamed(call, name)
  const answer = message(`View ${view.namespace}.${view.name} altered successfully`)
  const objects = [{ oid: view.oid, after: altered(call, view, change) }]
  return changeSchema(call, { objects }, answer)
}

/** The actions that ALTER VIEW shares with ALTER TABLE. */
export function applyViewActions(
  call: StatementCall,
  name: QualifiedName,
  actions: readonly TableChange[],
): Pauses<StatementResult> {
  const view = viewNamed(call, name)
  const ddl = ddlContext(call, null)
  const after = actions.reduce((each, action) => withViewAction(each, action, ddl), view)
  const answer = message(`View ${view.namespace}.${view.name} altered successfully`)
  return changeSchema(call, { objects: [{ oid: view.oid, after }] }, answer)
}

export const dropView: RunnerOf<'drop view'> = (call, { views: names, ifExists, isCascade, isRestrict }) => {
  const existing = (scope: NameResolution): readonly QualifiedName[] =>
    names.filter((name) => lookUpRelation(scope, name) !== null)
  const views = [...new Set((ifExists ? existing(call) : names).map((name) => viewNamed(call, name)))]
  if (views.length === 0) {
    const skipped = message(`View ${names.map(({ name }) => name).join(', ')} does not exist (skipped)`)
    return confirmSchema(call, (scope) => existing(scope).length, skipped)
  }
  const objects = views.map(({ oid }) => ({ oid, after: null }))
  const dropped = new Set(views)
  const users = [...new Set(views.flatMap(({ oid }) => viewsUsing(call.definitions, oid)))].filter(
    (user) => !dropped.has(user),
  )
  // As in SQLite and MySQL, `classic` lets views be dropped in any order. Those that are left fail when they are read.
  const isLenient =
    call.environment.dialect === 'classic' &&
    !isCascade &&
    !isRestrict &&
    users.every(({ queryDialect }) => queryDialect === 'classic') &&
    views.every(({ oid }) => queriesUsing(call.definitions, oid).length === 0)
  const change = isLenient ? { objects } : withDependents(call.definitions, { objects }, isCascade)
  const warning = isLenient && users.length > 0 ? `. These views no longer work: ${listed(users)}` : ''
  return changeSchema(call, change, message(`View ${listed(views)} dropped successfully${warning}`))
}

/**
 * The drops of the views whose GROUP BY needs a primary key that `after` no longer has. No definition records that, so
 * they are bound again. Throws SqlFailure if there are some, unless `isCascade` is set.
 */
export function viewsLosingKey(
  { definitions, environment }: StatementCall,
  table: TableDefinition,
  after: TableDefinition,
  isCascade: boolean,
): readonly ObjectReplacement[] {
  if (table.primaryKey.length === 0 || `${table.primaryKey}` === `${after.primaryKey}`) return []
  const changed = withTable(definitions, replaced(table, after)) ?? definitions
  const meter = new QueryMeter()
  const fails = (view: ViewDefinition, schema: Definitions): boolean =>
    bindStoredView(view, schema, environment, meter) instanceof SqlFailure
  const isLost = (view: ViewDefinition): boolean =>
    mayGroup(view) && fails(view, changed) && !fails(view, definitions)
  const query = queriesUsing(definitions, table.oid ?? 0).find(isLost)
  if (query !== undefined && isCascade)
    throw notSupported('dropping a key that a materialized view needs', `drop ${query.name} first`)
  const lost = [...viewsUsing(definitions, table.oid ?? 0).filter(isLost), ...(query ? [query] : [])]
  if (isCascade || lost.length === 0) return lost.map(({ oid }) => ({ oid, after: null }))
  const key = `constraint ${primaryKeyName(table)} on table ${table.name}`
  const reasons = lost.slice(0, LISTED).map(({ name }) => `view ${name} depends on ${key}`)
  throw new SqlFailure('HAS_DEPENDENTS', [key, reasons.join('\n')])
}

function listed(views: readonly ViewDefinition[]): string {
  const names = views.slice(0, LISTED).map(({ namespace, name }) => `${namespace}.${name}`)
  return names.join(', ') + (views.length > LISTED ? ', …' : '')
}

function altered(call: StatementCall, view: ViewDefinition, change: ViewChange): ViewDefinition {
  const { dialect } = call.environment
  const { to } = change
  if (change.kind === 'rename column') {
    const columns = sourceColumns(view)
    const column = matchName(columns, change.column.text, dialect)
    if (column === null) throw new SqlFailure('COLUMN_NOT_FOUND', [change.column.text], change.column.at)
    if (matchName(columns, to.text, dialect) !== null)
      throw new SqlFailure('COLUMN_EXISTS', [to.text, ofRelation(view)], to.at)
    return {
      ...view,
      columns: view.columns.map((each, at) => (at + 1 === column.id ? { ...each, name: to.text } : each)),
    }
  }
  if (change.kind === 'rename') {
    checkNewName(call, view.namespace, to)
    return { ...view, name: to.text, dialect }
  }
  return movedRelation(call, view, to)
}

function viewNamed(call: StatementCall, name: QualifiedName): ViewDefinition {
  const found = findRelation(call, name)
  if (found.kind === 'view') return found
  throw new SqlFailure('WRONG_OBJECT_KIND', [found.name, 'a view', ''], name.at)
}

function checkNewName(
  { definitions, environment: { dialect } }: StatementCall,
  namespace: string,
  name: Name,
): void {
  checkQuotedName(name, dialect)
  if (
    definitions.isTaken(namespace, { name: name.text, dialect }) ||
    isRelationName(definitions, namespace, name.text)
  )
    throw new SqlFailure('NAME_TAKEN', [name.text], name.at)
}
