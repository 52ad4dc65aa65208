/** ALTER TABLE, REINDEX, and CREATE, ALTER and DROP INDEX. */

import type { StatementResult } from '../../api/sql.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import { renameIndex } from '../../sql/ddl/alter-constraints.ts'
import { type AlteredTable, alteredTable, withoutIndex } from '../../sql/ddl/alter-table.ts'
import { missingCompanions } from '../../sql/ddl/companions.ts'
import { type TableDdlContext, withIndex } from '../../sql/ddl/constraints.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { substitutionNotice, withKeyParameters, withStorageParameters } from '../../sql/ddl/index-methods.ts'
import { alteredRelation } from '../../sql/ddl/materialized-views.ts'
import { keepsTuning } from '../../sql/ddl/tuning.ts'
import { checkUserQuota } from '../../sql/ddl/user-quota.ts'
import { withOutdatedCells } from '../../sql/ddl/vector-companions.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import type { MayPause, Pauses } from '../../sql/expression/pauses.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { ViewChange } from '../../sql/parser/name-syntax.ts'
import type { TableChange } from '../../sql/parser/syntax.ts'
import type { ErrorReport } from '../../sql/printer/error-report.ts'
import {
  type IndexDefinition,
  isTable,
  liveColumns,
  nextVersion,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { hiddenColumnsOf } from '../../sql/schema/gateway-expressions.ts'
import { partitionsOf } from '../../sql/schema/partitions.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import {
  lookUpIndex,
  lookUpPrimaryKey,
  lookUpRelation,
  type NameResolution,
  searchedName,
} from '../../sql/schema/resolver.ts'
import { type RunnerOf, type StatementCall, type SyntaxOf, storedRelationOf } from '../call.ts'
import { authorizeAccess } from '../privileges/object-access.ts'
import { resultOf } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { notice, warning } from '../runtime/reports.ts'
import { waitForTable } from '../transaction/table-wait.ts'
import {
  changeSchema,
  checkStorage,
  confirmNewest,
  confirmSchema,
  ddlContext,
  nextVersions,
  replaced,
  requireIdle,
} from './change-schema.ts'
import { createComputedIndex, waitForComputing } from './computed-index.ts'
import { newHiddenColumns } from './hidden-fill.ts'
import { confirmUnchanged, skipRelation } from './objects.ts'
import { inSchemaTransaction, type SchemaStep } from './own-transaction.ts'
import { alterSequence } from './sequences.ts'
import { checkUnlockedInShards, mayHaveShardedRows } from './sharded-rows.ts'
import { runSteps } from './table-steps.ts'
import { replaceTable } from './validation.ts'
import { alterView, applyViewActions, viewsLosingKey } from './views.ts'

export function* alterTable(
  call: StatementCall,
  statement: SyntaxOf<'alter table'>,
): Pauses<StatementResult> {
  const { table: name, changes, ifExists, at } = statement
  const found = alteredRelation(call, statement)
  const isPostgres = call.environment.dialect === 'postgres'
  const index = isPostgres && found === null ? findIndex(call, name) : null
  if (index !== null) {
    authorizeAccess(call.actor, call.definitions, index.table, { use: 'alter' }, name.at)
    return yield* resultOf(alterOtherRelation(call, statement, 'index'))
  }
  if (ifExists && found === null) {
    const missing = message(`Table ${searchedName(call, name)}.${name.name} does not exist (skipped)`)
    const find = (scope: NameResolution): unknown =>
      lookUpRelation(scope, name) ?? (isPostgres && findIndex(scope, name))
    return yield* confirmSchema(call, find, missing)
  }
  if (statement.isView) return yield* applyViewActions(call, name, changes)
  const isKept = found !== null && isTable(found) && found.kind !== 'system' && keepsTuning(call.environment)
  if (found !== null && changes.every((change) => change.kind === 'no effect' && !(isKept && change.setting)))
    return yield* confirmUnchanged(call, `${found.name} unchanged`)
  if (isPostgres && (found?.kind === 'sequence' || found?.kind === 'view'))
    return yield* resultOf(alterOtherRelation(call, statement, found.kind))
  const table = storedRelationOf(call, name)
  yield* requireIdle(call, [table])
  const ddl = ddlContext(call, table)
  const plan = (context: TableDdlContext): AlteredTable =>
    alteredTable(table, nextVersion(table), changes, context)
  const { table: after, said, isChanged } = planned(call, table, ddl, plan)
  const label = `Table ${table.namespace}.${table.name}`
  if (!isChanged) {
    const unchanged = message(`${label} unchanged: ${said} (version ${table.version} - no changes needed)`)
    return yield* confirmSchema(call, ({ definitions }) => definitions.tableById(table.id), unchanged)
  }
  checkStorage(call.host, after, at)
  const isByUser = !isAtLeast(call.actor.role, 'service') && table.kind !== 'shared'
  if (isByUser) checkUserChange(call, statement, table, after)
  const isCascade = changes.some((change) => 'isCascade' in change && change.isCascade)
  if (isCascade) checkRestrictedDrops(call, [table], () => changes)
  const rerun: SchemaStep = (own) => alterTable(own, statement)
  // Row-level security and the modes of triggers do not depend on the table being empty.
  const hasRows =
    ddl.hasRows || changes.every(({ kind }) => kind === 'trigger mode' || kind === 'row security')
  if (isByUser && mayHaveShardedRows(call.host, table)) yield* checkUnlockedInShards(call, table)
  return yield* replaceTable(call, { ...ddl, hasRows, table, after, isCascade, rerun }, (version) => {
    const text =
      vectorIndexMessage(table, changes) ?? `${label} altered successfully: ${said} (version ${version})`
    const loss = ddl.hasRows ? fileLoss(table, after) : null
    return loss === null ? message(text) : message(`${text}; warning: ${loss}`, warning('01000', loss))
  })
}

/** M11: a sharded table counts as nonempty. If only that makes `plan` fail, the error says so. */
function planned<T>(
  call: StatementCall,
  table: TableDefinition,
  ddl: TableDdlContext,
  plan: (context: TableDdlContext) => T,
): T {
  try {
    return plan(ddl)
  } catch (error) {
    if (!(error instanceof SqlFailure) || !mayHaveShardedRows(call.host, table)) throw error
    plan(ddlContext(call, table, 0))
    throw new SqlFailure('SHARDED_TABLE_ROWS', [`${table.namespace}.${table.name}`, error.message], error.at)
  }
}

function checkUserChange(
  call: StatementCall,
  { table: name, at }: SyntaxOf<'alter table'>,
  table: TableDefinition,
  after: TableDefinition,
): void {
  if (addsDomainColumn(after)) authorizeAccess(call.actor, call.definitions, table, { use: 'alter' }, name.at)
  checkUserQuota(table, after, at)
}

/** F10: that is no mere extension, because the constraints of a domain could block the writes of other users. */
function addsDomainColumn({ columns, version }: TableDefinition): boolean {
  return columns.some(({ domain, addedIn }) => domain !== undefined && addedIn === version)
}

/** As in PostgreSQL, ALTER TABLE can stand for ALTER INDEX, ALTER SEQUENCE and ALTER VIEW. */
function alterOtherRelation(
  call: StatementCall,
  { table: name, changes, ifExists, at }: SyntaxOf<'alter table'>,
  kind: 'index' | 'sequence' | 'view',
): MayPause<StatementResult> {
  const change = changes.length === 1 ? changes[0] : undefined
  const changeView = (change: ViewChange): MayPause<StatementResult> =>
    alterView(call, { kind: 'alter view', view: name, ifExists, change, at })
  if (change?.kind === 'options' && kind === 'index') {
    const to = { parameters: change.options, isReset: change.isReset === true }
    return alterIndex(call, { kind: 'alter index', name, ifExists, to, at })
  }
  if (change?.kind === 'rename table' && kind === 'index')
    return alterIndex(call, { kind: 'alter index', name, ifExists, to: change.to, at })
  if ((change?.kind === 'rename table' || change?.kind === 'set schema') && kind !== 'index') {
    const own = { kind: change.kind === 'set schema' ? 'set schema' : 'rename', to: change.to } as const
    if (kind === 'view') return changeView(own)
    return alterSequence(call, { kind: 'alter sequence', name, ifExists, change: own, at })
  }
  if (kind === 'view' && change?.kind === 'rename column') return changeView(change)
  if (kind === 'view') return applyViewActions(call, name, changes)
  const validInPostgres = {
    index: ['options', 'no effect', 'rename column'],
    sequence: ['no effect'],
  }[kind]
  if (changes.every((each) => validInPostgres.includes(each.kind)))
    throw notSupported(`this action on the ${kind} ${name.name}`, '', at)
  throw new SqlFailure(
    'WRONG_OBJECT_KIND',
    [name.name, 'a table', `It is ${kind === 'index' ? 'an' : 'a'} ${kind}.`],
    name.at,
  )
}

/** A FILE column that gets another type keeps the text of its references, so nothing else shows the loss. */
function fileLoss(before: TableDefinition, after: TableDefinition): string | null {
  const retyped = fileColumnsOf(before).filter((column) =>
    liveColumns(after).some(({ id, type }) => id === column.id && type.kind !== 'file'),
  )
  const names = retyped.map(({ name }) => `column '${name}'`).join(' and ')
  return names === '' ? null : `the files that were uploaded to ${names} are removed`
}

/** KalamDB's message for a statement that only creates or drops a vector index; null for any other. */
function vectorIndexMessage(
  { namespace, name }: TableDefinition,
  [change, other]: readonly TableChange[],
): string | null {
  if (change?.kind !== 'vector index' || other !== undefined) return null
  const column = `${namespace}.${name}.${change.column.text}`
  if (change.metric === null) return `Vector index disabled on ${column}`
  const metric = change.metric.replace(/^./, (first) => first.toUpperCase())
  return `Vector index enabled on ${column} (${metric})`
}

/** The CASCADE of one action does not extend to the others. Throws SqlFailure. */
export function checkRestrictedDrops(
  call: StatementCall,
  tables: readonly TableDefinition[],
  changesOf: (table: TableDefinition) => readonly TableChange[],
): void {
  const replacements = tables.flatMap((table) => {
    const drops = changesOf(table).filter((change) => 'isCascade' in change && !change.isCascade)
    if (drops.length === 0) return []
    const { table: after } = alteredTable(table, nextVersion(table), drops, ddlContext(call, table))
    viewsLosingKey(call, table, after, false)
    return replaced(table, after)
  })
  withDependents(call.definitions, { tables: replacements }, false)
}

export function createIndex(
  call: StatementCall,
  statement: SyntaxOf<'create index'>,
): Pauses<StatementResult> {
  const { name, table: wanted, ifNotExists } = statement
  const { definitions, environment } = call
  const table = storedRelationOf(call, wanted)
  const known = name === '' ? null : definitions.indexNamed(table.namespace, name, environment.dialect)
  // The name is taken only if the statement that is building that index succeeds.
  const busy = known?.index.state === 'filling' ? known.table : table
  const isSkipped = ifNotExists && known?.index.state === 'ready'
  if (!isSkipped && isBeingChanged(busy)) return waitForTable(call, busy)
  if (known?.index.state === 'computing') return waitForComputing(call, known)
  if (isSkipped) {
    const exists = message(`Index ${name} already exists (IF NOT EXISTS)`)
    return confirmSchema(call, ({ definitions }) => definitions.tableById(known.table.id), exists)
  }
  if (ifNotExists && environment.dialect === 'postgres' && isRelationName(definitions, table.namespace, name))
    return skipRelation(call, table.namespace, name)
  const ddl = ddlContext(call, table)
  const after = planned(call, table, ddl, (context) =>
    withIndex(nextVersion(table), statement, context, 'idx'),
  )
  const made = after.indexes.at(-1) as IndexDefinition
  const substitution = substitutionNotice(made)
  const rerun: SchemaStep = (own) => createIndex(own, statement)
  const text = `Index ${made.name} on ${table.namespace}.${table.name} created successfully`
  const result = message(
    text,
    rewriteWarning(call, ddl) ?? (substitution === null ? undefined : notice(substitution)),
  )
  const mustFill = ddl.hasRows && !ddl.effects.isRewritten && newHiddenColumns(after).length > 0
  if (mustFill && call.transaction === null) return createComputedIndex(call, table, after, result)
  return replaceTable(call, { ...ddl, table, after, rerun }, () => result)
}

/** In `postgres`, the primary key is an index too. Its `index` is null. */
export function findIndex(
  call: NameResolution,
  name: QualifiedName,
): { readonly table: TableDefinition; readonly index: IndexDefinition | null } | null {
  const found = lookUpIndex(call, name)
  if (found !== null || call.environment.dialect === 'classic') return found
  const other = lookUpRelation(call, name)
  if (other !== null) throw new SqlFailure('WRONG_OBJECT_KIND', [other.name, 'an index', ''], name.at)
  const table = lookUpPrimaryKey(call, name)
  return table && { table, index: null }
}

export const alterIndex: RunnerOf<'alter index'> = function* (call, { name, ifExists, to }) {
  if (lookUpIndex(call, name) === null && lookUpRelation(call, name) !== null)
    throw notSupported('ALTER INDEX on another kind of relation', 'use ALTER TABLE', name.at)
  const found = findIndex(call, name)
  if (found === null && ifExists)
    return yield* confirmUnchanged(call, `Index ${name.name} does not exist (skipped)`)
  if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [name.name], name.at)
  const { table, index } = found
  const tables = yield* nextVersions(call, [table], (next) => {
    if (!('parameters' in to)) return renameIndex(next, index, to, ddlContext(call, table))
    if (index === null) return withKeyParameters(next, to.parameters, call.environment, to.isReset)
    const altered = withStorageParameters(index, to.parameters, call.environment, to.isReset)
    return { ...next, indexes: next.indexes.map((each) => (each === index ? altered : each)) }
  })
  const answer = message(`Index ${name.name} ${'parameters' in to ? 'altered' : 'renamed'}`)
  return yield* changeSchema(call, { tables }, answer)
}

/** F23: the rows of a partitioned table are in its partitions, whose indexes stand for those of the parent. */
export const reindex: RunnerOf<'reindex'> = (given, statement) =>
  inSchemaTransaction(given, (call) => {
    const { target, name } = statement
    const found =
      target === 'table' ? { table: storedRelationOf(call, name), index: null } : findIndex(call, name)
    if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [name.name], name.at)
    const { table } = found
    // The primary key has no definition, and its id is 0.
    const id = found.index?.id ?? 0
    const own: SchemaStep = (step) => rebuildIndexes(step, statement, table, (each) => each === id)
    if (table.partitioning === undefined) return own(call)
    const steps = partitionsOf(call.definitions, table).map(
      ({ oid = 0 }): SchemaStep =>
        (step) => {
          const partition = step.definitions.tableByOid(oid)
          if (partition === null) return resultOf(message(''))
          const attached = partition.indexes.find(({ parentIndex }) => parentIndex === id)
          return rebuildIndexes(step, statement, partition, (each) => each === (id === 0 ? 0 : attached?.id))
        },
    )
    return runSteps(call, [own, ...steps])
  })

/**
 * Only hidden columns (F16) and cells (D35) can be outdated. For other indexes, it requests their companions (D19).
 * `isNamed` selects the index of REINDEX INDEX by its id.
 */
function rebuildIndexes(
  call: StatementCall,
  { target, name, at }: SyntaxOf<'reindex'>,
  table: TableDefinition,
  isNamed: (id: number) => boolean,
): Pauses<StatementResult> {
  authorizeAccess(call.actor, call.definitions, table, { use: 'alter' }, name.at)
  if (isBeingChanged(table)) return waitForTable(call, table)
  const indexes = table.indexes.filter((index) => target === 'table' || isNamed(index.id))
  for (const { companionOf = 0 } of missingCompanions(
    call.definitions,
    table,
    call.environment.clusterVersion,
  ))
    if (target === 'table' || isNamed(companionOf)) call.host.hosts.requestCompanion(table.id, companionOf)
  const outdated = withOutdatedCells(table, indexes)
  const isRewritten = indexes.some((index) => hiddenColumnsOf(table, index).length > 0)
  if (outdated === null && !isRewritten) return confirmUnchanged(call, `${name.name} is up to date`)
  const ddl = ddlContext(call, table)
  if (isRewritten) ddl.effects.rewrite('REINDEX', at)
  return replaceTable(call, { ...ddl, table, after: nextVersion(outdated ?? table) }, () =>
    message(`${name.name} reindexed`, rewriteWarning(call, ddl)),
  )
}

function rewriteWarning({ parsed }: StatementCall, { effects }: TableDdlContext): ErrorReport | undefined {
  if (!effects.isRewritten || !('isConcurrent' in parsed.statement)) return undefined
  return warning('01000', 'the table was rewritten to store the index expression, so its writers had to wait')
}

export const dropIndex: RunnerOf<'drop index'> = function* (call, { indexes, ifExists, isCascade }) {
  const changed = new Map<TableDefinition, TableDefinition>()
  const messages: string[] = []
  for (const name of indexes) {
    const namespace = searchedName(call, name)
    const found = findIndex(call, name)
    if (found === null && !ifExists) throw new SqlFailure('INDEX_NOT_FOUND', [namespace, name.name], name.at)
    if (found === null) {
      messages.push(`Index ${namespace}.${name.name} does not exist (skipped)`)
      continue
    }
    const { table, index } = found
    if (index === null || (index.isConstraint === true && call.environment.dialect === 'postgres'))
      throw new SqlFailure(
        'OBJECT_REQUIRED',
        [`index ${name.name}`, `constraint ${name.name} on table ${table.name}`],
        name.at,
      )
    if (table.pending !== undefined) return yield* waitForTable(call, table)
    changed.set(table, withoutIndex(changed.get(table) ?? nextVersion(table), index))
    messages.push(`Index ${namespace}.${index.name} dropped successfully`)
  }
  const answer = message(messages.join('; '))
  const dropped = [...changed].map(([table, after]) => replaced(table, after))
  const { tables } = withDependents(call.definitions, { tables: dropped }, isCascade)
  const existing = (scope: NameResolution): number =>
    indexes.filter((name) => lookUpIndex(scope, name)).length
  if (existing(call) < indexes.length) {
    if (tables.length === 0) return yield* confirmSchema(call, existing, answer)
    yield* confirmNewest(call, existing)
  }
  return yield* changeSchema(call, { tables }, answer)
}
