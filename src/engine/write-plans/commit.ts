/**
 * The `commit` command (P11): stores the write set of a transaction. Its locks guarantee that the rows are unchanged,
 * but replicas verify that and all constraints anyway, except for a layer (L6). It replies with the constant OK (P20).
 */

import { AssertionError } from '../../lib/assert.ts'
import { errorCodeReply, OK_REPLY } from '../../protocol/reply.ts'
import { asSqlFailure } from '../../sql/errors/cost-limit.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { StatementContext } from '../../sql/expression/expression.ts'
import { StoredRow, seqOf } from '../../sql/rows/row-codec.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { decodeHeader } from '../../sql/write-format/codec.ts'
import {
  type CommittedTable,
  readAnswer,
  readCommittedTable,
  readFinalInsert,
  readKeyChanges,
  readLayer,
  readMessages,
  readPrivateTable,
  readTableReads,
  SECTIONS,
  sectionReader,
} from '../../sql/write-format/commit-request.ts'
import { readNotifications } from '../../sql/write-format/committed-notifications.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import { rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { CommandContext } from '../context.ts'
import { replyToRepeat } from '../kv/once.ts'
import { commitLayer } from '../layers/commit-layer.ts'
import { privateTableLock } from '../locks/lock-request.ts'
import { logMessage } from '../replication/commands.ts'
import { isInserted } from '../replication/table-log.ts'
import { addToOutbox, OutboxKind } from '../shards/outbox.ts'
import { CommandAborted } from '../state/abort.ts'
import { commitSchema } from '../tables/commit-schema.ts'
import { ApplyStatementContext } from './apply-statement-context.ts'
import { COST, OBJECT_BYTES, WriteBudget } from './budget.ts'
import { clearBuiltEntries } from './build-index.ts'
import { checkRow } from './constraints.ts'
import { checkReads } from './read-validation.ts'
import type { RowChange } from './returned-rows.ts'
import { runWritePlans } from './run.ts'
import { shapeForOldRows } from './table-shape.ts'
import { WritePlanTables } from './targets.ts'

const NOT_KEPT = errorCodeReply('REPLY_NOT_KEPT')
const DISK_FULL = errorCodeReply('DISK_FULL')

export function commitTransaction(context: CommandContext, [header, ...sections]: readonly Buffer[]): Buffer {
  const head = decodeHeader(header as Buffer)
  const budget = new WriteBudget(rowLimitOf({ dialect: 'postgres', clusterVersion: context.engineLevel }))
  const tables = new WritePlanTables(context, head, budget)
  const statement = new ApplyStatementContext(context, head, budget)
  const earlier = context.tables.definitions
  let finalInsert: readonly Buffer[] | null = null
  let hasLayer = false
  try {
    for (const section of sections) {
      context.meter.charge(COST.statement + COST.inputByte * section.length)
      const reader = sectionReader(section)
      switch (section[0]) {
        case SECTIONS.reads:
          checkReads(context, head.owner, readTableReads(reader))
          break
        case SECTIONS.schema:
          tables.copied = commitSchema(context, section)
          break
        case SECTIONS.privateTable: {
          const { table, rows } = readPrivateTable(reader)
          if (!context.locks.holds(privateTableLock(table)))
            throw new SqlFailure('COMMIT_OUTDATED', [`${table}`])
          context.tables.count(table, rows, rows)
          break
        }
        case SECTIONS.rows:
          storeRows(context, tables, readCommittedTable(reader), statement, earlier)
          break
        case SECTIONS.layer:
          commitLayer(context, tables, readLayer(reader))
          hasLayer = true
          break
        case SECTIONS.keyChanges:
          for (const id of readKeyChanges(reader)) context.tables.noteKeyChange(id)
          break
        case SECTIONS.notifications:
          notify(context, section)
          break
        case SECTIONS.messages:
          for (const message of readMessages(reader)) logMessage(context, message, true)
          break
        case SECTIONS.answer: {
          const { idempotency, reply } = readAnswer(reader)
          if (replyToRepeat(context, idempotency) !== null) throw new SqlFailure('ALREADY_ANSWERED')
          // If a later section fails, this is undone with the rest.
          context.idempotency.remember(context, idempotency, reply, NOT_KEPT)
          break
        }
        case SECTIONS.finalInsert:
          if (context.growthRefused) throw new CommandAborted(DISK_FULL)
          finalInsert = readFinalInsert(reader)
          break
        default:
          throw new AssertionError(`Unknown section ${section[0]} in a commit`)
      }
    }
    // L6: a key may lead into the layer, so the gateway node has checked them all.
    if (!hasLayer) tables.keys?.verify(() => true)
  } catch (thrown) {
    const error = asSqlFailure(thrown)
    throw error instanceof SqlFailure ? new CommandAborted(failedReply(error, 0)) : error
  }
  if (finalInsert !== null) runWritePlans(context, finalInsert)
  return OK_REPLY
}

function notify(context: CommandContext, section: Buffer): void {
  const notified = readNotifications(sectionReader(section))
  context.meter.charge(COST.key * notified.messages.length)
  if (context.sharding.isShard) addToOutbox(context, OutboxKind.notifications, section)
  else context.effects.notified(notified)
}

/** Any version of the table is accepted, because its lock lets only a backfill change it (P21). */
function storeRows(
  context: CommandContext,
  tables: WritePlanTables,
  { table: id, rows, lost, discarded = [] }: CommittedTable,
  statement: StatementContext,
  earlier: Definitions,
): void {
  const { meter } = context
  const table = context.tables.definitions.tableById(id)
  if (table === null) throw new SqlFailure('COMMIT_OUTDATED', [`${id}`])
  if (context.growthRefused && rows.some(({ bytes }) => bytes !== null)) throw new CommandAborted(DISK_FULL)
  meter.charge(COST.foundRow * (rows.length + lost.length))
  meter.hold(3 * OBJECT_BYTES * rows.length)
  const stored = tables.open(id, table.version)
  stored.needSome(rows.filter(({ replacedSeq }) => replacedSeq > 0).map(({ key }) => key))
  // The statements have enforced each NOT VALID check, except on rows that were rewritten or written before it.
  const rules = { shape: shapeForOldRows(stored.shape), isPostgres: stored.isPostgres }
  const changes: RowChange[] = []
  /** The provisional `_seq` of each change, or 0 for a deletion. */
  const written: number[] = []
  for (const { key, replacedSeq, bytes } of rows) {
    const old = replacedSeq === 0 ? null : stored.get(key)
    const hasExpired = old === null && table.kind === 'stream'
    if (!hasExpired && replacedSeq !== (old === null ? 0 : seqOf(old)))
      throw new SqlFailure('COMMIT_OUTDATED', [table.name])
    const after = bytes && new StoredRow(meter).set(table, stored.keyspace.row(key), bytes)
    if (after !== null) checkRow(after, rules, statement)
    if (old === null && after === null) continue
    changes.push({ before: old && { key, bytes: old }, after })
    if (stored.log === null) continue
    written.push(bytes === null ? 0 : seqOf(bytes))
    if (old !== null && bytes !== null && isInserted(bytes)) stored.log.reusedKeys.add(key)
  }
  stored.onChange?.(lost.map((before) => ({ key: '', before, after: null })))
  clearBuiltEntries(context, stored, earlier.tableById(id), changes)
  stored.log?.addDiscarded(discarded)
  const order = written.map((_seq, at) => at).sort((a, b) => (written[a] as number) - (written[b] as number))
  if (stored.change(changes, order).length > 0) context.touch()
}
