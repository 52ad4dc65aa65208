/** CREATE TABLE AS and SELECT INTO: a CREATE TABLE and an INSERT … SELECT in one transaction. */

import type { StatementResult } from '../../api/sql.ts'
import { bindStatement } from '../../sql/binder/bind-query.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { plainColumn } from '../../sql/parser/columns.ts'
import type { InsertSyntax, Name, QuerySyntax } from '../../sql/parser/query-syntax.ts'
import type { ColumnSyntax, CreateTableSyntax, TableContents } from '../../sql/parser/syntax.ts'
import { mapSyntax, tablesInFrom, writesInWith } from '../../sql/parser/walk.ts'
import { schemaName } from '../../sql/schema/namespace-names.ts'
import { creationNamespace, lookUpRelation } from '../../sql/schema/resolver.ts'
import type { SqlType } from '../../sql/types/sql-type.ts'
import type { RunnerOf, StatementCall, TransactionCall } from '../call.ts'
import { enterHome } from '../home/enter-home.ts'
import type { QueryDeps } from '../reads/select.ts'
import { asFinal } from '../runtime/outcome.ts'
import { inTransaction } from '../transaction/scope.ts'
import { planAsQuery, runOperators } from '../write/operators.ts'
import { inSchemaTransaction } from './own-transaction.ts'
import { createPartition } from './partitions.ts'
import { createTableLike } from './table-like.ts'
import { createTable } from './tables.ts'

/** The runner of every CREATE TABLE. */
export const createAnyTable: RunnerOf<'create table', QueryDeps> = (call, statement, deps) => {
  const { contents, likes, partitionOf } = statement
  if (partitionOf !== undefined) return createPartition(call, statement, partitionOf)
  if (likes !== undefined) return createTableLike(call, likes)
  if (contents === undefined) return createTable(call, statement)
  return inSchemaTransaction(call, (own) => createAndFill(deps, own, statement, contents))
}

function* createAndFill(
  deps: QueryDeps,
  call: TransactionCall,
  statement: CreateTableSyntax,
  contents: TableContents,
): Pauses<StatementResult> {
  const { transaction } = call
  const { state } = transaction
  const { name: namespace } = creationNamespace(call, statement.table, statement.at)
  const isPostgres = call.environment.dialect === 'postgres'
  // In `classic`, CREATE TABLE accepts an equal table, but its rows would not be those of the query.
  if (
    !isPostgres &&
    !statement.ifNotExists &&
    call.definitions.table(namespace, statement.table.name) !== null
  )
    throw new SqlFailure('TABLE_EXISTS', [namespace, statement.table.name], statement.table.at)
  const table = {
    ...statement.table,
    namespace: isPostgres ? schemaName(call.definitions, namespace) : namespace,
  }
  const created = yield* createTable(call, { ...statement, columns: columnsOf(call, contents) })
  if (!contents.hasData || transaction.state.draft === state.draft) return created
  try {
    const { count } = yield* fill(deps, call, insertOf(table, contents.query))
    return { ...created, count }
  } catch (thrown) {
    transaction.restore(state)
    throw asFinal(thrown)
  }
}

function columnsOf(call: StatementCall, { query, names }: TableContents): readonly ColumnSyntax[] {
  const { parsed, parameters, definitions, namespace, environment } = call
  const inputs = inputsOf(parsed.literals, parameters, undefined, environment, definitions)
  const context = { definitions, namespace, inputs, rowsOf: () => 0 }
  const { columns } = bindStatement({ ...query, omitsSystemColumns: true }, context).query
  const { at } = query
  if (names.length > columns.length) throw new SqlFailure('TOO_MANY_NAMES', [], at)
  return columns.map(({ name, type }, position) => resultColumn(names[position] ?? { text: name, at }, type))
}

/** The column that stores a result column of a query. */
export function resultColumn(name: Name, type: SqlType): ColumnSyntax {
  return plainColumn(name, { name: '', parameters: [], isArray: false, resolved: type, at: name.at })
}

/** The WITH of the query becomes that of the statement, where it may write. */
export function insertOf(table: InsertSyntax['table'], query: QuerySyntax): InsertSyntax {
  return {
    kind: 'insert',
    with: query.with,
    isRecursive: query.isRecursive,
    table,
    alias: '',
    columns: [],
    source: { ...query, with: [] },
    isOverriding: false,
    conflict: null,
    returning: [],
    at: query.at,
  }
}

/** Qualifies the names in the query that the new table would hide. `call` has the schema without that table. */
function withHiddenNames(call: StatementCall, insert: InsertSyntax): InsertSyntax {
  const { definitions, environment } = call
  const names = [
    ...tablesInFrom(insert, environment.dialect),
    ...writesInWith(insert).map(({ table }) => table),
  ]
  const qualified = new Map<unknown, QualifiedName>()
  for (const name of names) {
    const found = name.namespace === '' && name.name === insert.table.name ? lookUpRelation(call, name) : null
    if (found !== null) qualified.set(name, { ...name, namespace: schemaName(definitions, found.namespace) })
  }
  return qualified.size === 0
    ? insert
    : mapSyntax(insert, (node, original) => qualified.get(original) ?? node)
}

/** `before` has the schema without the new table. */
function* fill(deps: QueryDeps, before: TransactionCall, insert: InsertSyntax): Pauses<StatementResult> {
  const { tables } = before.transaction
  const call = {
    ...before,
    tables,
    definitions: tables.definitions,
    parsed: { ...before.parsed, statement: withHiddenNames(before, insert) },
  }
  const query = yield* planAsQuery(deps, call)
  const home = deps.host.hosts.hasShards ? yield* enterHome(deps, call, query.prepared.plan.uses) : { call }
  return yield* inTransaction(deps, home.call, null, (own) => runOperators(deps, own, query, false))
}
