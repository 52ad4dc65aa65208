/**
 * Schema changes at apply (Q5, Q18). A change that needs validation starts a job. Ending that job commits or rolls back
 * the change in the same command, so the job's state is always the statement's outcome.
 */

import { must } from '../../lib/assert.ts'
import { namesClash } from '../../sql/names/name-match.ts'
import type { Definitions, IndexDefinition, TableDefinition } from '../../sql/schema/definition.ts'
import { committed, rolledBack } from '../../sql/schema/pending-change.ts'
import type { SchemaChange, SchemaRefusal, TableReplacement } from '../../sql/schema/schema-change.ts'
import { isTemporaryChange } from '../../sql/schema/temporary-changes.ts'
import { topicOf } from '../../sql/schema/topics.ts'
import type { CommandContext } from '../context.ts'
import { scheduleLinkSweep } from '../files/file-links.ts'
import { ATOMIC_SCHEMA_LEVEL } from '../history/versions.ts'
import type { ObjectLockMode } from '../locks/lock-request.ts'
import { locksOfSchemaChange } from '../locks/schema-locks.ts'
import { logSchemaChange } from '../replication/logged-schema.ts'
import { isInShards, scheduleTableTasks } from '../shards/task-scheduling.ts'
import { clearPartitions } from '../topics/partitions.ts'
import { topicRange } from '../topics/topic-keys.ts'
import type { TableJob } from './maintenance/definitions.ts'
import type { EndState } from './maintenance/job-steps.ts'

/** Meter charges. They let one command drop all tables that a cluster can have. */
const REPLACED_TABLE_COST = 100_000
const REPLACED_OBJECT_COST = 10_000
const TABLE_LISTING_COST = 2_000
const NAME_COST = 100

/** Meter charge for decoding a definition and encoding it again. */
export const DEFINITION_BYTE_COST = 100

const CONFLICT = 'its new name was taken or its new storage was dropped while rows were validated'

/** Returns why nothing has changed, the job of a change that is now pending, or null when the change is complete. */
export function changeSchema(
  context: CommandContext,
  change: SchemaChange,
  mode: ObjectLockMode = 'exclusive',
): SchemaRefusal | TableJob | null {
  const { definitions, maintenance } = context.tables
  if (context.locks.isChecking) {
    for (const request of locksOfSchemaChange(definitions, change, mode)) context.locks.require(request)
  }
  if (context.engineLevel >= ATOMIC_SCHEMA_LEVEL && conflicts(context, change)) return 'again'
  const refusal = replaceDefinitions(context, change)
  if (refusal !== null) return refusal
  const begun = change.tables.find(({ after }) => after?.pending !== undefined)
  if (begun === undefined) return null
  const { id: tableId, namespace, name: table } = must(definitions.tableById(begun.id), 'table')
  return maintenance.addJob(
    { kind: 'schema', state: 'running', tableId, namespace, table, folder: '' },
    context.stampMs,
  )
}

/**
 * Commits the job's pending change if `state` is 'completed'; otherwise rolls it back. It ignores locks, because a
 * transaction that has locked the table exclusively waits for it.
 */
export function endSchemaJob(context: CommandContext, job: TableJob, state: EndState, message: string): void {
  const { definitions, maintenance } = context.tables
  const table = must(definitions.tableById(job.tableId), 'table of a schema job')
  const replaceWith = (after: TableDefinition): SchemaRefusal | null => {
    const replacement = { id: table.id, before: table.version, after, isEmptied: false, isEmpty: false }
    return replaceDefinitions(context, { namespaces: [], tables: [replacement] })
  }
  if (state !== 'completed') replaceWith(rolledBack(table))
  else if (replaceWith(committed(must(table.pending, 'pending change'))) !== null) {
    return endSchemaJob(context, job, 'failed', CONFLICT)
  }
  maintenance.putJob({ ...job, state, message }, context.stampMs)
}

/** `takeId` gives a new or emptied table its id. */
export function replaceDefinitions(
  context: CommandContext,
  change: SchemaChange,
  takeId: (after: TableDefinition) => number = () => context.databases.takeId(),
): SchemaRefusal | null {
  const { tables } = context
  const { definitions, maintenance } = tables
  context.meter.charge(
    change.tables.length * REPLACED_TABLE_COST + (change.objects?.length ?? 0) * REPLACED_OBJECT_COST,
  )
  if (
    change.tables.some(({ after }) => after !== null && maintenance.storage(after.options.storage) === null)
  ) {
    return 'again'
  }
  // M11: the meta group's row count of a sharded table is always 0.
  if (
    change.tables.some(
      ({ id, isEmpty }) => isEmpty && isInShards(context.sharding, definitions.tableById(id)),
    )
  )
    return 'again'
  // Q14: a table may take the name of one in another group, so its floor must not be the old `_seq` of an idle group.
  if (context.sharding.count > 0 && change.tables.length > 0) tables.takeSeq(context.stampMs)
  const left = tables.change(change, context.nowMs, takeId, context.engineLevel)
  if (typeof left === 'string') return left
  for (const id of left) {
    if (tables.changesOf(id) > 0) context.rows.drop(id)
    const table = definitions.tableById(id)
    if (table !== null) maintenance.release(table, context.stampMs, context.engineLevel)
  }
  for (const { id, after } of change.tables) maintenance.alter(definitions.tableById(id), after)
  for (const { id } of change.tables) scheduleLinkSweep(context, definitions.tableById(id))
  for (const { oid, after } of change.objects ?? []) {
    const topic = topicOf(definitions, oid)
    if (topic === null) continue
    if (after?.kind !== 'topic') context.rows.dropRange(topicRange(oid))
    else if (after.clears !== topic.clears) clearPartitions(context.rows, topic)
  }
  for (const { id } of change.tables) scheduleTableTasks(context, definitions.tableById(id))
  logSchemaChange(context, change, definitions)
  context.touch()
  // F11: no live query or topic can depend on a temporary object.
  if (!isTemporaryChange(change, definitions)) context.effects.schema()
  return null
}

/** Conflicts that a table's version does not reveal. A table with a pending change can only be dropped. */
function conflicts(context: CommandContext, { tables }: SchemaChange): boolean {
  const { definitions } = context.tables
  return tables.some(
    (replacement) =>
      (replacement.after !== null && definitions.tableById(replacement.id)?.pending !== undefined) ||
      reusesIndexName(context, definitions, replacement),
  )
}

/** Index names are unique in a namespace, so statements on different tables can compete for one. */
function reusesIndexName(
  { meter }: CommandContext,
  definitions: Definitions,
  { id, after }: TableReplacement,
): boolean {
  if (after === null) return false
  const before = definitions.tableById(id)
  const kept = before?.namespace === after.namespace ? namedIndexes(before) : []
  const added = namedIndexes(after).filter((index) => !kept.some((old) => namesClash(index, old)))
  if (added.length === 0) return false
  // Before cluster version 12, the check cost as much as listing the namespace.
  const listed = definitions.nextOid === 0 ? definitions.tablesOf(after.namespace) : []
  meter.charge(listed.reduce((sum, { indexes }) => sum + TABLE_LISTING_COST + indexes.length * NAME_COST, 0))
  return added.some((index) =>
    definitions
      .tablesWithIndex(after.namespace, index.name)
      .some((other) => namedIndexes(other).some((taken) => namesClash(index, taken))),
  )
}

function namedIndexes({ indexes, pending }: TableDefinition): readonly IndexDefinition[] {
  const all = pending === undefined ? indexes : [...indexes, ...pending.indexes]
  return all.filter(({ state }) => state !== 'dropped')
}
