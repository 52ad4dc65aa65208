/** ALTER TABLE, REINDEX, and CREATE, ALTER and DROP INDEX. */

import type { StatementResult } from '../../api/sql.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import { FILES_LEVEL, ROLES_LEVEL, VECTORS_LEVEL } from '../../protocol/cluster-versions.ts'
import { renameIndex } from '../../sql/ddl/alter-constraints.ts'
import { type AlteredTable, alteredTable, withoutIndex } from '../../sql/ddl/alter-table.ts'
import { type TableDdlContext, withIndex } from '../../sql/ddl/constraints.ts'
import { isRelationName } from '../../sql/ddl/default-names.ts'
import { withDependents } from '../../sql/ddl/dependencies.ts'
import { substitutionNotice, withStorageParameters } from '../../sql/ddl/index-methods.ts'
import { alteredRelation } from '../../sql/ddl/materialized-views.ts'
import { checkUserQuota } from '../../sql/ddl/user-quota.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import type { ViewChange } from '../../sql/parser/name-syntax.ts'
import type { TableChange } from '../../sql/parser/syntax.ts'
import {
  type Definitions,
  type IndexDefinition,
  liveColumns,
  nextVersion,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { fileColumnsOf } from '../../sql/schema/file-columns.ts'
import { hiddenColumnsOf } from '../../sql/schema/gateway-expressions.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { lookUpIndex, lookUpPrimaryKey, lookUpRelation, searchedName } from '../../sql/schema/resolver.ts'
import { type CallbackRunnerOf, type StatementCall, type SyntaxOf, storedRelationOf } from '../call.ts'
import type { QueryHost } from '../host.ts'
import { authorizeAccess } from '../privileges/object-access.ts'
import { fromRunner } from '../runtime/bridges.ts'
import {
  messageResult,
  refusedWith,
  type StatementCallback,
  type StatementOutcome,
} from '../runtime/outcome.ts'
import type { ReadDeps } from '../scans/reads.ts'
import { waitForTableCallback } from '../write-sets/table-wait.ts'
import {
  changeSchemaCallback,
  checkStorage,
  confirmSchemaCallback,
  ddlContext,
  replaced,
} from './change-schema.ts'
import { confirmUnchangedCallback, skipRelationCallback } from './objects.ts'
import { inSchemaTransactionCallback } from './own-transaction.ts'
import { alterSequence } from './sequences.ts'
import { explainingAssumedRows, mayHaveShardedRows, whenUnlockedInShards } from './sharded-rows.ts'
import { replaceTable } from './validation.ts'
import { alterView, viewsLosingKey } from './views.ts'

export const alterTableCallback: CallbackRunnerOf<'alter table', ReadDeps> = (
  host,
  call,
  statement,
  done,
  { reads },
) => {
  const { table: name, changes, ifExists, at } = statement
  const found = alteredRelation(call, statement)
  const isPostgres = call.environment.dialect === 'postgres'
  const index = isPostgres && found === null ? findIndex(call, name) : null
  if (index !== null) {
    authorizeAccess(call.actor, call.definitions, index.table, { use: 'alter' }, name.at)
    return alterOtherRelation(host, call, statement, 'index', done)
  }
  if (ifExists && found === null) {
    const missing = messageResult(`Table ${searchedName(call, name)}.${name.name} does not exist (skipped)`)
    const find = (definitions: Definitions): unknown =>
      lookUpRelation({ ...call, definitions }, name) ??
      (isPostgres && findIndex({ ...call, definitions }, name))
    return confirmSchemaCallback(host, call, find, missing, done)
  }
  if (found !== null && changes.every(({ kind }) => kind === 'no effect'))
    return confirmUnchangedCallback(host, call, `${found.name} unchanged`, done)
  if (isPostgres && (found?.kind === 'sequence' || found?.kind === 'view'))
    return alterOtherRelation(host, call, statement, found.kind, done)
  if (call.environment.clusterVersion < VECTORS_LEVEL && changes.some(({ kind }) => kind === 'vector index'))
    return done(refusedWith('UPGRADING'))
  const table = storedRelationOf(call, name)
  if (isBeingChanged(table)) return waitForTableCallback(host, call, table, done)
  const ddl = ddlContext(host, call, table)
  const plan = (context = ddl): AlteredTable => alteredTable(table, nextVersion(table), changes, context)
  const altered = mayHaveShardedRows(host, table)
    ? explainingAssumedRows(table, plan, () => plan(ddlContext(host, call, table, 0)))
    : plan()
  const { table: after, said, isChanged } = altered
  const label = `Table ${table.namespace}.${table.name}`
  if (!isChanged) {
    const unchanged = messageResult(
      `${label} unchanged: ${said} (version ${table.version} - no changes needed)`,
    )
    return confirmSchemaCallback(host, call, (newest) => newest.tableById(table.id), unchanged, done)
  }
  if (after.rowSecurity && call.environment.clusterVersion < ROLES_LEVEL)
    return done(refusedWith('UPGRADING'))
  checkStorage(host, after, at)
  const isByUser = !isAtLeast(call.actor.role, 'service') && table.kind !== 'shared'
  if (isByUser) checkUserChange(call, statement, table, after)
  const isCascade = changes.some((change) => 'isCascade' in change && change.isCascade)
  if (isCascade) checkRestrictedDrops(host, call, [table], () => changes)
  const inTransaction = (): void =>
    inSchemaTransactionCallback(
      host,
      reads,
      call,
      (own, end) => alterTableCallback(host, own, statement, end, { host, reads }),
      done,
    )
  // Row-level security and the modes of triggers do not depend on the table being empty.
  const hasRows =
    ddl.hasRows || changes.every(({ kind }) => kind === 'trigger mode' || kind === 'row security')
  const replace = (): void =>
    replaceTable(host, call, { ...ddl, hasRows, table, after, isCascade, inTransaction }, done, (version) => {
      const message =
        vectorIndexMessage(table, changes) ?? `${label} altered successfully: ${said} (version ${version})`
      const loss =
        ddl.hasRows && call.environment.clusterVersion >= FILES_LEVEL ? fileLoss(table, after) : null
      done(resultWithWarning(message, loss))
    })
  if (isByUser && mayHaveShardedRows(host, table)) whenUnlockedInShards(host, call, table, done, replace)
  else replace()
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

function resultWithWarning(message: string, loss: string | null): StatementOutcome {
  if (loss === null) return messageResult(message)
  return messageResult(`${message}; warning: ${loss}`, { severity: 'WARNING', code: '01000', message: loss })
}

/** F10: that is no mere extension, because the constraints of a domain could block the writes of other users. */
function addsDomainColumn({ columns, version }: TableDefinition): boolean {
  return columns.some(({ domain, addedIn }) => domain !== undefined && addedIn === version)
}

/** As in PostgreSQL, ALTER TABLE can stand for ALTER INDEX, ALTER SEQUENCE and ALTER VIEW. */
function alterOtherRelation(
  host: QueryHost,
  call: StatementCall,
  { table: name, changes, ifExists, at }: SyntaxOf<'alter table'>,
  kind: 'index' | 'sequence' | 'view',
  done: StatementCallback,
): void {
  const change = changes.length === 1 ? changes[0] : undefined
  const changeView = (change: ViewChange): void =>
    alterView(host, call, { kind: 'alter view', view: name, ifExists, change, at }, done)
  if (change?.kind === 'rename table' && kind === 'index')
    return alterIndex(host, call, { kind: 'alter index', name, ifExists, to: change.to, at }, done)
  if ((change?.kind === 'rename table' || change?.kind === 'set schema') && kind !== 'index') {
    const own = { kind: change.kind === 'set schema' ? 'set schema' : 'rename', to: change.to } as const
    if (kind === 'view') return changeView(own)
    return alterSequence(host, call, { kind: 'alter sequence', name, ifExists, change: own, at }, done)
  }
  if (kind === 'view' && change?.kind === 'rename column') return changeView(change)
  const validInPostgres = {
    index: ['options', 'no effect', 'rename column'],
    view: ['options', 'no effect', 'default'],
    sequence: ['no effect'],
  }[kind]
  if (changes.every((each) => validInPostgres.includes(each.kind)))
    throw new SqlFailure('NOT_SUPPORTED', [`this action on the ${kind} ${name.name}`, ''], at)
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
  host: QueryHost,
  call: StatementCall,
  tables: readonly TableDefinition[],
  changesOf: (table: TableDefinition) => readonly TableChange[],
): void {
  const replacements = tables.flatMap((table) => {
    const drops = changesOf(table).filter((change) => 'isCascade' in change && !change.isCascade)
    if (drops.length === 0) return []
    const { table: after } = alteredTable(table, nextVersion(table), drops, ddlContext(host, call, table))
    viewsLosingKey(call, table, after, false)
    return replaced(table, after)
  })
  withDependents(call.definitions, { tables: replacements }, false)
}

export const createIndex: CallbackRunnerOf<'create index', ReadDeps> = (
  host,
  call,
  statement,
  done,
  { reads },
) => {
  const { name, table: wanted, ifNotExists } = statement
  const { definitions, environment } = call
  const table = storedRelationOf(call, wanted)
  const known = name === '' ? null : definitions.indexNamed(table.namespace, name, environment.dialect)
  // The name is taken only if the statement that is building that index succeeds.
  const busy = known?.index.state === 'filling' ? known.table : table
  const isSkipped = ifNotExists && known?.index.state === 'ready'
  if (!isSkipped && isBeingChanged(busy)) return waitForTableCallback(host, call, busy, done)
  if (isSkipped) {
    const exists = messageResult(`Index ${name} already exists (IF NOT EXISTS)`)
    return confirmSchemaCallback(host, call, (newest) => newest.tableById(known.table.id), exists, done)
  }
  if (ifNotExists && environment.dialect === 'postgres' && isRelationName(definitions, table.namespace, name))
    return skipRelationCallback(host, call, table.namespace, name, done)
  const ddl = ddlContext(host, call, table)
  const plan = (context = ddl): TableDefinition => withIndex(nextVersion(table), statement, context, 'idx')
  const after = mayHaveShardedRows(host, table)
    ? explainingAssumedRows(table, plan, () => plan(ddlContext(host, call, table, 0)))
    : plan()
  const made = after.indexes.at(-1) as IndexDefinition
  const message = substitutionNotice(made)
  const notice = message === null ? undefined : ({ severity: 'NOTICE', code: '00000', message } as const)
  const inTransaction = (): void =>
    inSchemaTransactionCallback(
      host,
      reads,
      call,
      (own, end) => createIndex(host, own, statement, end, { host, reads }),
      done,
    )
  replaceTable(host, call, { ...ddl, table, after, inTransaction }, done, () =>
    done(
      messageResult(
        `Index ${made.name} on ${table.namespace}.${table.name} created successfully`,
        rewriteWarning(call, ddl) ?? notice,
      ),
    ),
  )
}

/** In `postgres`, the primary key is an index too. Its `index` is null. */
export function findIndex(
  call: StatementCall,
  name: QualifiedName,
): { readonly table: TableDefinition; readonly index: IndexDefinition | null } | null {
  const found = lookUpIndex(call, name)
  if (found !== null || call.environment.dialect === 'classic') return found
  const other = lookUpRelation(call, name)
  if (other !== null) throw new SqlFailure('WRONG_OBJECT_KIND', [other.name, 'an index', ''], name.at)
  const table = lookUpPrimaryKey(call, name)
  return table && { table, index: null }
}

export const alterIndex: CallbackRunnerOf<'alter index'> = (host, call, { name, ifExists, to }, done) => {
  if (lookUpIndex(call, name) === null && lookUpRelation(call, name) !== null)
    throw new SqlFailure(
      'NOT_SUPPORTED',
      ['ALTER INDEX on another kind of relation', 'use ALTER TABLE'],
      name.at,
    )
  const found = findIndex(call, name)
  if (found === null && ifExists)
    return confirmUnchangedCallback(host, call, `Index ${name.name} does not exist (skipped)`, done)
  if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [name.name], name.at)
  const { table, index } = found
  if (isBeingChanged(table)) return waitForTableCallback(host, call, table, done)
  const next = nextVersion(table)
  const after =
    'parameters' in to
      ? {
          ...next,
          indexes: next.indexes.map((each) =>
            each === index ? withStorageParameters(each, to.parameters, to.isReset) : each,
          ),
        }
      : renameIndex(next, index, to, ddlContext(host, call, table))
  changeSchemaCallback(host, call, { tables: [replaced(table, after)] }, done, () =>
    done(messageResult(`Index ${name.name} ${'parameters' in to ? 'altered' : 'renamed'}`)),
  )
}

/** F16: only hidden columns can be outdated, so no other index needs any work. */
export const reindex: CallbackRunnerOf<'reindex', ReadDeps> = (
  host,
  given,
  { target, name, at },
  done,
  { reads },
) => {
  const run = (call: StatementCall, end: StatementCallback): void => {
    const found =
      target === 'table' ? { table: storedRelationOf(call, name), index: null } : findIndex(call, name)
    if (found === null) throw new SqlFailure('NO_SUCH_RELATION', [name.name], name.at)
    const { table } = found
    authorizeAccess(call.actor, call.definitions, table, { use: 'alter' }, name.at)
    if (isBeingChanged(table)) return waitForTableCallback(host, call, table, end)
    const indexes = table.indexes.filter((index) => target === 'table' || index === found.index)
    if (indexes.every((index) => hiddenColumnsOf(table, index).length === 0))
      return confirmUnchangedCallback(host, call, `${name.name} is up to date`, end)
    const ddl = ddlContext(host, call, table)
    ddl.effects.rewrite('REINDEX', at)
    replaceTable(host, call, { ...ddl, table, after: nextVersion(table) }, end, () =>
      end(messageResult(`${name.name} reindexed`, rewriteWarning(call, ddl))),
    )
  }
  inSchemaTransactionCallback(host, reads, given, run, done)
}

function rewriteWarning(
  { parsed }: StatementCall,
  { effects }: TableDdlContext,
): Parameters<typeof messageResult>[1] {
  if (!effects.isRewritten || !('isConcurrent' in parsed.statement)) return undefined
  return {
    severity: 'WARNING',
    code: '01000',
    message: 'the table was rewritten to store the index expression, so its writers had to wait',
  }
}

export const dropIndex: CallbackRunnerOf<'drop index'> = (
  host,
  call,
  { indexes, ifExists, isCascade },
  done,
) => {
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
    if (table.pending !== undefined) return waitForTableCallback(host, call, table, done)
    changed.set(table, withoutIndex(changed.get(table) ?? nextVersion(table), index))
    messages.push(`Index ${namespace}.${index.name} dropped successfully`)
  }
  const answer = messageResult(messages.join('; '))
  const dropped = [...changed].map(([table, after]) => replaced(table, after))
  const { tables } = withDependents(call.definitions, { tables: dropped }, isCascade)
  const drop = (): void => changeSchemaCallback(host, call, { tables }, done, () => done(answer))
  if (indexes.every((name) => lookUpIndex(call, name) !== null)) return drop()
  const existing = (definitions: Definitions): number =>
    indexes.filter((name) => lookUpIndex({ ...call, definitions }, name)).length
  confirmSchemaCallback(host, call, existing, answer, (outcome) =>
    outcome.kind === 'result' && tables.length > 0 ? drop() : done(outcome),
  )
}

export function alterTable(
  host: QueryHost,
  call: StatementCall,
  statement: SyntaxOf<'alter table'>,
  deps: ReadDeps,
): Pauses<StatementResult> {
  return fromRunner((done) => alterTableCallback(host, call, statement, done, deps))
}
