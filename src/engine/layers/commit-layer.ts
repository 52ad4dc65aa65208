/**
 * The commit of a layer (L6). The gateway node has checked the rows under its locks, so this does only what depends on
 * the moment of the commit, at a cost that does not depend on the number of rows.
 */

import { must } from '../../lib/assert.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { seqOf } from '../../sql/rows/row-codec.ts'
import { stripTablePrefix } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { routesOf } from '../../sql/schema/topics.ts'
import type { LayeredTable, StagedLayer } from '../../sql/write-format/commit-request.ts'
import type { CommandContext } from '../context.ts'
import { layerLock, tableLock } from '../locks/lock-request.ts'
import { LAYERS_SESSION } from '../locks/lock-view.ts'
import { retentionMs, scheduleSweep } from '../owners/retention-queue.ts'
import { newlyLogged } from '../replication/logged-schema.ts'
import { countChanges } from '../tables/maintenance/owner-records.ts'
import type { TableRows } from '../write-plans/table-rows.ts'
import type { WritePlanTables } from '../write-plans/targets.ts'
import { blocksOf } from './layer-format.ts'
import { routesChecksum } from './layer-messages.ts'

/** Must follow all reads of the command, which would otherwise find their keyspace merging. Throws SqlFailure. */
export function commitLayer(context: CommandContext, planTables: WritePlanTables, staged: StagedLayer): void {
  const { layers, locks, lockTable, tables, effects, stampMs } = context
  const { id, blocks, seqCount, logBytes } = staged
  const lock = layerLock(id, 'exclusive')
  if (!locks.holds(lock) || layers.stagedBlocks(id) !== blocks)
    throw new SqlFailure('COMMIT_OUTDATED', ['a layer'])
  const opened = staged.tables.map((each) => countTable(context, planTables, each))
  // It is also the number of the layer's holder, so it must be unique even if all rows were deleted again.
  const firstSeq = tables.takeSeq(stampMs, Math.max(1, seqCount))
  const routes = opened.flatMap(({ shape }) => routesOf(tables.definitions, shape.table))
  if (logBytes > 0) context.replication.reserve(id, logBytes)
  layers.setStagedBlocks(id, 0)
  layers.setMerging([
    ...layers.merging,
    {
      id,
      prefixes: opened.map(({ keyspace }) => keyspace.prefix),
      firstSeq,
      seqCount,
      committedMs: context.wallTime.toWall(stampMs),
      topics: [...new Map(routes.map(({ topic }) => [topic.oid, topic.clears]))],
      blocks,
      mergedBlocks: 0,
      cursor: blocksOf(id).from,
    },
  ])
  // The shared locks keep schema changes away until the merge has ended.
  lockTable.handOver(
    must(locks.holder, 'holder of a commit'),
    { session: LAYERS_SESSION, number: firstSeq },
    [lock, ...opened.map(({ shape }) => tableLock(shape.table, 'shared'))],
  )
  for (const { shape, keyspace } of opened) {
    const { prefix } = keyspace
    const table = shape.table.id
    if (effects.rowTables.has(table))
      effects.row({ table, prefix, storageKey: prefix, before: null, after: null, seq: firstSeq - 1 })
  }
  context.touch()
}

function countTable(context: CommandContext, planTables: WritePlanTables, changes: LayeredTable): TableRows {
  const { tables, rows, stampMs } = context
  const { insertedRows, deletedRows, changedRows, replaced } = changes
  const table = tables.definitions.tableById(changes.table)
  if (table === null) throw new SqlFailure('COMMIT_OUTDATED', [`${changes.table}`])
  const opened = planTables.open(table.id, table.version)
  const { keyspace } = opened
  // One layer at a time keeps the blocks of a keyspace in one order, and lets every merge end.
  context.merges.checkKeyspace(keyspace.all)
  // A user purge ignores locks. It removes all rows of the keyspace, so one of them can stand for the others.
  const witness = replaced && opened.get(replaced.key)
  if (replaced?.seq !== (witness ? seqOf(witness) : undefined) || tables.rowsOf(table.id) < deletedRows)
    throw new SqlFailure('COMMIT_OUTDATED', [table.name])
  if (changes.routesChecksum !== routesChecksum(tables.definitions, table))
    throw new SqlFailure('CONCURRENT_UPDATE', ['change of a topic'])
  if (opened.log !== null && !changes.isLogged) throw newlyLogged()
  opened.log?.describe()
  tables.count(table.id, insertedRows - deletedRows, changedRows)
  if (isOwned(table)) {
    if (deletedRows > 0) scheduleSweep(rows, keyspace, stampMs + retentionMs(table))
    countChanges(context, table, stripTablePrefix(keyspace.prefix), insertedRows - deletedRows, changedRows)
  }
  return opened
}
