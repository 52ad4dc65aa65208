/** Internal commands of Parquet export, which change storages and jobs. */

import { must } from '../../../lib/assert.ts'
import { ByteReader } from '../../../lib/byte-reader.ts'
import { ByteWriter } from '../../../lib/byte-writer.ts'
import { readU32 } from '../../../lib/bytes.ts'
import { bulkReply, integerReply } from '../../../protocol/reply.ts'
import type { Definitions, TableDefinition } from '../../../sql/schema/definition.ts'
import { internalCommand } from '../../commands/command.ts'
import type { CommandContext } from '../../context.ts'
import { MAINTENANCE_LEVEL, SQL_LEVEL } from '../../history/versions.ts'
import { answerEndedTasks } from '../../shards/task-results.ts'
import { isInShards, scheduleFlushTask } from '../../shards/task-scheduling.ts'
import { applyStep } from './apply-step.ts'
import { readStorage, writeStorage } from './codec.ts'
import { ONLY_DUE, OUTDATED, type StorageDefinition } from './definitions.ts'
import { successMessage } from './finish.ts'
import { decodeStep } from './job-steps.ts'
import { OwnerRecords } from './owner-records.ts'
import { beginTask } from './tasks.ts'
import { userExportCommands } from './user-exports.ts'

/** Replaces or removes the storage of that name. */
export interface StorageChange {
  readonly storage: StorageDefinition
  readonly isRemoved: boolean
  /** `updatedMs` of the definition that this one is based on; 0 = there was none. */
  readonly replacedMs: number
}

export function encodeStorageChange({ storage, isRemoved, replacedMs }: StorageChange): Buffer {
  const writer = new ByteWriter()
  writer.u8(isRemoved ? 1 : 0)
  writer.u64(replacedMs)
  writeStorage(writer, storage)
  return writer.finish()
}

/** Replies 1, or 0 without any change if the storage has changed meanwhile or is removed while in use (Q5). */
const changeStorage = internalCommand(36, 'internal|storage', {
  syntax: 'change:string',
  does: 'write',
  level: SQL_LEVEL,
  summary: 'Creates, changes or drops a Parquet export destination.',
  execute: (context, args) => {
    const { maintenance, definitions } = context.tables
    const reader = new ByteReader(args[0] as Buffer)
    const isRemoved = reader.u8() === 1
    const replacedMs = reader.u64()
    const storage = readStorage(reader)
    const before = maintenance.storage(storage.name)
    if ((before?.updatedMs ?? 0) !== replacedMs) return integerReply(0)
    if (isRemoved && tablesIn(definitions, storage.name) > 0) return integerReply(0)
    // The time serves as a version, so it must increase even within one millisecond.
    const updatedMs = Math.max(context.stampMs, replacedMs + 1)
    if (isRemoved) maintenance.removeStorage(storage.name)
    else maintenance.putStorage({ ...storage, createdMs: before?.createdMs ?? updatedMs, updatedMs })
    // Only a command that takes a revision is audited.
    if (context.engineLevel >= MAINTENANCE_LEVEL) context.touch()
    return integerReply(1)
  },
})

/** The number of tables that use the storage. */
export function tablesIn(definitions: Definitions, storage: string): number {
  let count = 0
  for (const { name } of definitions.namespaces) {
    for (const { options } of definitions.tablesOf(name))
      if (options.storage.toLowerCase() === storage) count++
  }
  return count
}

/**
 * Starts flushes of the tables whose ids are packed into the argument. For each table, replies with the number of the
 * job that will export all current rows, which may be an existing job; 0 means that everything is exported or the table
 * is gone. With DUE, a USER table is flushed only for owners who have reached its policy's threshold.
 */
const beginFlushes = internalCommand(37, 'internal|flush', {
  syntax: 'tables:string [DUE]',
  does: 'grow',
  level: SQL_LEVEL,
  summary: 'Starts a Parquet export of tables.',
  execute: (context, args) => {
    const ids = args[0] as Buffer
    const isOnlyDue = args.length > 1
    const writer = new ByteWriter()
    for (let at = 0; at < ids.length; at += 4) writer.u64(beginFlush(context, readU32(ids, at), isOnlyDue))
    return bulkReply(writer.finish())
  },
})

export function beginFlush(context: CommandContext, tableId: number, isOnlyDue: boolean): number {
  const { tables, stampMs } = context
  const { maintenance, definitions } = tables
  const table = definitions.tableById(tableId)
  if (table === null) return 0
  if (isInShards(context.sharding, table)) return beginInShards(context, table, 'flush')
  const changes = tables.changesOf(tableId)
  const last = maintenance.lastFlushOf(tableId)
  // A queued flush will export whatever exists when it starts.
  if (last !== null && (isOnlyDue || last.changes === changes)) return last.number
  if (last?.state === 'queued') {
    if (last.changes === ONLY_DUE) maintenance.putJob({ ...last, changes: 0 }, stampMs)
    return last.number
  }
  if (last === null && isWritten(context, table, changes)) return 0
  const { namespace, name } = table
  const job = { kind: 'flush', state: 'queued', tableId, namespace, table: name, folder: '' } as const
  const { number } = maintenance.addJob(job, stampMs)
  if (isOnlyDue)
    maintenance.putJob({ ...must(maintenance.job(number), 'new job'), changes: ONLY_DUE }, stampMs)
  return number
}

function isWritten(
  { tables: { maintenance }, rows }: CommandContext,
  table: TableDefinition,
  changes: number,
): boolean {
  const { id } = table
  if (maintenance.unwritten(id, changes) === 0) return true
  const directory = maintenance.directoryOf(id)
  if (table.kind !== 'user' || directory === null || directory.changes === OUTDATED) return false
  // Flushes by policy go owner by owner and do not update the table's count.
  const { from, to } = new OwnerRecords(id).range('unwritten')
  if (rows.range(from, to, 1, 0).length > 0) return false
  maintenance.putDirectory({ ...directory, changes })
  return true
}

/**
 * Starts compactions of the tables whose ids are packed into the argument, and replies like `beginFlushes`. 0 means
 * that the table is gone, or that its queue is full of flushes. A table without files gets a job that is complete.
 */
const beginCompactions = internalCommand(89, 'internal|compact', {
  syntax: 'tables:string',
  does: 'grow',
  level: MAINTENANCE_LEVEL,
  summary: 'Starts merging the Parquet files of tables.',
  execute: (context, args) => {
    const ids = args[0] as Buffer
    const writer = new ByteWriter()
    for (let at = 0; at < ids.length; at += 4) writer.u64(beginCompaction(context, readU32(ids, at)))
    return bulkReply(writer.finish())
  },
})

export function beginCompaction(context: CommandContext, tableId: number): number {
  const { tables, stampMs, engineLevel } = context
  const { maintenance, definitions } = tables
  const table = definitions.tableById(tableId)
  if (table === null) return 0
  if (isInShards(context.sharding, table)) return beginInShards(context, table, 'compact')
  const current = maintenance.flushOf(tableId)
  const last = maintenance.lastFlushOf(tableId)
  // A running job may leave out the changes that were made after it began.
  if (last?.kind === 'compact' && (last.state === 'queued' || last.changes === tables.changesOf(tableId)))
    return last.number
  if (last !== current) return 0
  const { namespace, name } = table
  const job = maintenance.addJob(
    { kind: 'compact', state: 'queued', tableId, namespace, table: name, folder: '' },
    stampMs,
  )
  if (current === null && (maintenance.directoryOf(tableId)?.files ?? 0) === 0) {
    const message = successMessage(job, 'Nothing to compact: the table has no Parquet files', engineLevel)
    maintenance.putJob({ ...job, state: 'completed', message }, stampMs)
  }
  return job.number
}

/** M12: the shards may have changes that the running job leaves out, so only a queued one is reused. */
function beginInShards(context: CommandContext, table: TableDefinition, kind: 'flush' | 'compact'): number {
  const { maintenance } = context.tables
  const { id: tableId, namespace, name } = table
  const last = maintenance.lastFlushOf(tableId)
  if (last?.state === 'queued') return kind === 'flush' || last.kind === kind ? last.number : 0
  const job = { kind, state: 'queued', tableId, namespace, table: name, folder: '' } as const
  const { number } = maintenance.addJob(job, context.stampMs)
  scheduleFlushTask(context, tableId)
  return number
}

/** Replies 1, or 0 if the job has changed since the step was proposed. */
const stepJob = internalCommand(38, 'internal|job', {
  syntax: 'step:string',
  does: 'write',
  isNeverRefused: true,
  level: SQL_LEVEL,
  summary: 'Advances or finishes a job.',
  execute: (context, args) => {
    const isDone = applyStep(context, decodeStep(args[0] as Buffer))
    if (context.sharding.isShard) answerEndedTasks(context, context.sharding.tasks.all)
    return integerReply(isDone ? 1 : 0)
  },
})

export const exportCommands = {
  changeStorage,
  beginFlushes,
  beginCompactions,
  beginTask,
  stepJob,
  ...userExportCommands,
}
