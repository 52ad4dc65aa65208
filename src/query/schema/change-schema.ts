/** Schema changes: how a DDL statement proposes its change, or confirms that there is nothing to do. */

import { errorOf, StatementFailure } from '../../api/command-error.ts'
import type { StatementResult } from '../../api/sql.ts'
import { isAtLeast } from '../../engine/accounts/account.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { assert } from '../../lib/assert.ts'
import type { Command } from '../../protocol/commands.ts'
import { decodeOnceReply, encodeIdempotency } from '../../protocol/once.ts'
import { integerReply } from '../../protocol/reply.ts'
import type { TableDdlContext } from '../../sql/ddl/constraints.ts'
import { isRetyped } from '../../sql/ddl/dependencies.ts'
import { withPublications } from '../../sql/ddl/publications.ts'
import { DdlSideEffects } from '../../sql/ddl/side-effects.ts'
import { checkTemporaryRules } from '../../sql/ddl/temporary-rules.ts'
import { checkTypeUsers } from '../../sql/ddl/type-users.ts'
import type { Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { inputsOf } from '../../sql/expression-binder/inputs.ts'
import { namedIn } from '../../sql/names/name-match.ts'
import type { AnyDefinition } from '../../sql/schema/access-changes.ts'
import {
  type ColumnDefinition,
  type Definitions,
  isTable,
  type NamespaceDefinition,
  nextVersion,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import { dependenciesOf } from '../../sql/schema/object-kinds.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { policiesOf, policyDependencies } from '../../sql/schema/policies.ts'
import type { NameResolution } from '../../sql/schema/resolver.ts'
import {
  encodeSchemaChange,
  limitFailure,
  type NamespaceReplacement,
  type SchemaChange,
  type TableReplacement,
} from '../../sql/schema/schema-change.ts'
import { SCHEMA_LIMITS } from '../../sql/schema/schema-usage.ts'
import { isTemporaryChange } from '../../sql/schema/temporary-changes.ts'
import { authorizedChange, authorOf } from '../authorize-change.ts'
import { type StatementCall, withoutNote } from '../call.ts'
import { GatewayContext } from '../gateway-context.ts'
import type { QueryHost } from '../host.ts'
import { message, Restart } from '../runtime/outcome.ts'
import { notice } from '../runtime/reports.ts'
import { sendWrite } from '../session/session-holder.ts'
import { waitForTable } from '../transaction/table-wait.ts'
import { readBarrier, replyOf } from '../waits.ts'
import { draftChange, type PlannedChange } from './draft-change.ts'
import { mayHaveShardedRows } from './sharded-rows.ts'

export type NamespaceProperties = Omit<NamespaceDefinition, 'name' | 'revision' | 'createdMs'>
/** Looks up what the result of a statement depends on. */
type Selection = (scope: NameResolution) => unknown
type DefinitionChange = Required<Pick<SchemaChange, 'namespaces' | 'tables' | 'objects'>>

const ZERO = 0x30
const BULK = 0x24
const ARRAY = 0x2a

/** Returns `result` once the change is in force, or the result of an earlier request with the same key. */
export function* changeSchema(
  call: StatementCall,
  change: Partial<PlannedChange>,
  result: StatementResult,
): Pauses<StatementResult> {
  const answer = yield* proposeChange(call, change)
  return typeof answer === 'string' ? result : answer
}

/**
 * Proposes a schema change, or adds it to the statement's transaction. Returns '' once it is in force for the session,
 * or the id of its job if it is pending. Returns a result if an earlier request with the same key has made it.
 */
export function* proposeChange(
  given: StatementCall,
  planned: Partial<PlannedChange>,
): Pauses<string | StatementResult> {
  const { host, transaction, definitions } = given
  // F11: temporary objects leave nothing behind, not even in the audit log.
  const call = isTemporaryChange(planned, definitions) ? withoutNote(given) : given
  let change: Partial<PlannedChange>
  try {
    change = authorizedChange(call, planned, transaction && host.group.state.tables.definitions)
    change = withPublications(definitions, change)
    checkVersions(change)
    assertSameLayouts(definitions, change)
    checkTypeUsers(call, change)
    checkTemporaryRules(definitions, change)
  } catch (thrown) {
    const failure = new StatementFailure(errorOf(host, thrown))
    // F24: this node may not have applied a GRANT yet.
    if (call.actor.holders !== undefined)
      yield* confirmNewest(call, ({ definitions }) => definitions.rulesEpoch)
    throw failure
  }
  const busy = busyDependency(definitions, change)
  if (busy !== undefined) return yield* waitForTable(call, busy)
  if (transaction !== null) {
    yield* draftChange({ ...call, transaction }, { namespaces: [], tables: [], ...change })
    return ''
  }
  const { epoch, nextOid } = call.definitions
  const args = [encodeSchemaChange({ namespaces: [], tables: [], ...change, ...(nextOid > 0 && { epoch }) })]
  const record = call.record?.isStoredBySchemaChange ? call.record : null
  if (record !== null) args.push(encodeIdempotency(record.idempotency))
  const reply = replyOf(
    yield* sendWrite(host, call, { spec: internalCommands.changeSchema, database: 0, args }),
  )
  if (record !== null && reply[0] === ARRAY) {
    const earlier = yield* record.follow(decodeOnceReply(reply).reply)
    if (earlier.kind === 'error') throw new StatementFailure(earlier.error)
    return earlier.results[0] as StatementResult
  }
  const job = jobOf(reply)
  if (job === null) {
    const limit = SCHEMA_LIMITS[(reply[1] as number) - ZERO - 2]
    throw limit === undefined
      ? new Restart('schema')
      : new StatementFailure(limitFailure(limit, call.tables.definitions))
  }
  if (record !== null) record.isChecked = true
  return job
}

/** The job that the reply to a schema change names; '' if the change is complete; null for any other reply. */
export function jobOf(reply: Buffer): string | null {
  if (reply[0] === BULK) return reply.toString('latin1').split('\r\n')[1] as string
  return reply.equals(integerReply(1)) ? '' : null
}

/** Submits a command that replies 1 on success, or 0 if it lost a race. On 0 the statement is planned again. */
export function* submit(call: StatementCall, command: Command): Pauses {
  const reply = replyOf(yield* sendWrite(call.host, call, command))
  if (reply[1] !== ZERO + 1) throw new Restart('schema')
}

/** Throws Restart unless `select` finds the same in the cluster's newest schema as in the planned one. */
export function* confirmNewest(call: StatementCall, select: Selection): Pauses {
  const planned = select(call)
  yield* readBarrier(call.host.group, call.options)
  if (select({ ...call, definitions: call.tables.definitions }) !== planned) throw new Restart('schema')
}

/** For a result that depends only on what `select` finds in the schema. Returns it after confirmNewest(). */
export function* confirmSchema(
  call: StatementCall,
  select: Selection,
  result: StatementResult,
): Pauses<StatementResult> {
  yield* confirmNewest(call, select)
  return withSkipNotice(call, result)
}

/** PostgreSQL sends a notice when IF EXISTS or IF NOT EXISTS makes a statement do nothing. */
function withSkipNotice(
  { environment, parsed: { statement } }: StatementCall,
  result: StatementResult,
): StatementResult {
  if (environment.dialect !== 'postgres' || result.kind !== 'done') return result
  const isCreation = 'ifNotExists' in statement && statement.ifNotExists
  if (!isCreation && !('ifExists' in statement && statement.ifExists)) return result
  const code = !isCreation ? '00000' : statement.kind === 'create namespace' ? '42P06' : '42P07'
  return message(result.message, notice(result.message, code))
}

/** A version must fit into the header of a row. Some are kept in reserve for validating existing rows. */
function checkVersions({ tables = [] }: Partial<PlannedChange>): void {
  const most = 16_000_000
  if (tables.some(({ after }) => after !== null && (after.pending ?? after).version > most))
    throw new SqlFailure('SCHEMA_LIMIT', ['schema changes to one table', `${most}`, 'of the storage format'])
}

/** Stored rows are decoded by their version, so no column may be added or dropped in an existing one. */
function assertSameLayouts(definitions: Definitions, { tables = [] }: Partial<PlannedChange>): void {
  for (const { id, after, isEmptied } of tables) {
    const old = definitions.tableById(id)
    if (old === null || after === null || isEmptied) continue
    const isKept = ({ addedIn, droppedIn }: ColumnDefinition, at: number): boolean =>
      (addedIn > old.version || addedIn === old.columns[at]?.addedIn) &&
      (droppedIn === 0 || droppedIn > old.version || droppedIn === old.columns[at]?.droppedIn)
    assert(after.columns.every(isKept), 'A schema change would alter the layout of stored rows')
  }
}

/** Replaces `table` with a new definition, or drops it if `after` is null. */
export function replaced(table: TableDefinition, after: TableDefinition | null): TableReplacement {
  return { id: table.id, before: table.version, after, isEmptied: false, isEmpty: false }
}

/** Q18: if another statement is changing one of the tables, waits for it, and has this one planned again. */
export function* requireIdle(call: StatementCall, tables: readonly TableDefinition[]): Pauses {
  const busy = tables.find(isBeingChanged)
  if (busy !== undefined) yield* waitForTable(call, busy)
}

/** Replaces each table with its next version, or with what `change` makes of that. See requireIdle(). */
export function* nextVersions(
  call: StatementCall,
  tables: readonly TableDefinition[],
  change = (next: TableDefinition): TableDefinition => next,
): Pauses<TableReplacement[]> {
  yield* requireIdle(call, tables)
  return tables.map((table) => replaced(table, change(nextVersion(table))))
}

/** The change that stores definitions of any kind in place of their current ones. See requireIdle(). */
export function* replacing(call: StatementCall, all: readonly AnyDefinition[]): Pauses<DefinitionChange> {
  const members = all.filter((each) => 'kind' in each)
  return {
    namespaces: all.flatMap((each) => ('kind' in each ? [] : replacedNamespace(each, each))),
    tables: yield* nextVersions(call, members.filter(isTable)),
    objects: members.flatMap((after) => (isTable(after) ? [] : { oid: after.oid, after })),
  }
}

/** Replaces a namespace with a new definition, or drops it if `after` is null. */
export function replacedNamespace(
  { name, revision }: NamespaceDefinition,
  after: NamespaceDefinition | null,
): NamespaceReplacement {
  return { name, before: revision, after: after && { ...after, revision: revision + 1 } }
}

export function newNamespace(
  name: string,
  dialect: Dialect,
  properties: NamespaceProperties,
): NamespaceReplacement {
  return { name, before: 0, after: { ...properties, ...namedIn(dialect), name, revision: 1, createdMs: 0 } }
}

export function checkStorage({ group }: QueryHost, { options }: TableDefinition, at: number): void {
  if (group.state.tables.maintenance.storage(options.storage) !== null) return
  throw new SqlFailure('UNKNOWN_STORAGE', [options.storage], at)
}

/** `table` is null if it is being created. `assumedRows` replaces its row count (M11). */
export function ddlContext(
  call: StatementCall,
  table: TableDefinition | null,
  assumedRows = table !== null && mayHaveShardedRows(call.host, table) ? 1 : null,
): TableDdlContext {
  const { parsed, parameters, definitions, environment } = call
  const context = new GatewayContext(call.host, call)
  const inputs = inputsOf(parsed.literals, parameters, undefined, environment, definitions)
  const { sequences } = call.tables
  const rows = assumedRows ?? (table === null ? 0 : call.tables.rowsOf(table.id))
  const mayRewriteRows = table?.kind === 'shared'
  const effects = new DdlSideEffects(definitions, rows, mayRewriteRows, call.hints.mustRewrite)
  effects.mayFillRows = table !== null && mayFillRows(call, table)
  return {
    definitions,
    namespace: call.namespace,
    inputs,
    context,
    // P17: the transaction will read the rows of its snapshot with the new definition.
    hasRows:
      rows > 0 ||
      (table !== null &&
        ((assumedRows ?? call.transaction?.tables.rowsOf(table.id) ?? 0) > 0 || hasLoggedRows(call, table))),
    effects,
    author: () => authorOf(call),
    counterOf: (sequence) => sequences.counterOf(sequence),
  }
}

/** D4: a table that is taken for empty gets a new id, which would hide the deletion of its committed rows. */
function hasLoggedRows({ host, definitions }: StatementCall, table: TableDefinition): boolean {
  const { replication, tables } = host.group.state
  return replication.logged(definitions, table) !== null && tables.rowsOf(table.id) > 0
}

/** F16: no gateway node can reach sharded rows, and an ordinary user must not enlarge the rows of other users. */
function mayFillRows({ host, actor }: StatementCall, table: TableDefinition): boolean {
  return table.kind === 'shared' || (isAtLeast(actor.role, 'service') && !mayHaveShardedRows(host, table))
}

/** The deadline has passed while rows are validated. `where` tells the user where the outcome will appear. */
export function stillValidating(
  { namespace, name }: Pick<TableDefinition, 'namespace' | 'name'>,
  where: string,
): StatementFailure {
  const failure = new SqlFailure('ROWS_NOT_SEEN', [`${namespace}.${name}`, where])
  return new StatementFailure({ kind: 'sql', failure, effect: 'unknown' })
}

/**
 * Q18: a table whose pending change must end before `change` can be planned, although `change` does not replace it.
 * The end of a job checks nothing, so no change may undermine its validation, or rely on a column that it alters.
 */
function busyDependency(
  definitions: Definitions,
  { objects = [], tables = [], rewrite }: Partial<PlannedChange>,
): TableDefinition | undefined {
  const needs = [
    ...objects.flatMap(({ after }) => (after ? dependenciesOf(after) : [])),
    ...tables.flatMap(({ after }) => policiesOf(after ?? {}).flatMap(policyDependencies)),
    ...tables.flatMap(({ id, after }) => (id === 0 && after?.materialized?.query.dependsOn) || []),
  ]
  for (const { oid, column } of needs) {
    const table = definitions.tableByOid(oid)
    if (table?.pending === undefined) continue
    const [now, next] = [table, table.pending].map(({ columns }) => columns.find(({ id }) => id === column))
    if (now && next && (next.droppedIn !== 0 || isRetyped(now, next))) return table
  }
  return definitions.tablesReferencing(rewrite?.table.oid ?? 0).find(({ pending }) => pending !== undefined)
}
