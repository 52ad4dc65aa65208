/**
 * Index backfill and constraint validation at apply (F18). The leader names a batch of existing rows; the command adds
 * them to a new index, tests them against a new constraint, or removes entries of a dropped index. Writes maintain the
 * rows that they change meanwhile. A batch that would read too much is refused, and the leader names fewer rows.
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import { type ByteString, fromByteString, toByteString } from '../../lib/bytes.ts'
import { errorCodeOf } from '../../protocol/kv-reply.ts'
import { integerReply, OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import {
  INDEX_SIZE,
  keySuffix,
  ownerAt,
  TableKeyspace,
  withTablePrefix,
} from '../../sql/rows/storage-keys.ts'
import { foreignKeysOf, isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import { isUnvalidated } from '../../sql/schema/pending-change.ts'
import { failedReply, PLAN_AGAIN, readOutcome } from '../../sql/write-format/outcome.ts'
import type { CommandContext } from '../context.ts'
import { JOB_CAUSE_LEVEL } from '../history/versions.ts'
import { objectLock } from '../locks/lock-request.ts'
import { CommandAborted } from '../state/abort.ts'
import { ApplyStatementContext } from './apply-statement-context.ts'
import { WriteBudget } from './budget.ts'
import { passesCheck } from './constraints.ts'
import { linksOf } from './key-link.ts'
import { KeyLookups } from './key-lookups.ts'
import { TableRows } from './table-rows.ts'
import { shapeOf } from './table-shape.ts'

/**
 * One pass over a table. `position` is the position of the index, check or foreign key, in the pending definition if
 * there is one.
 */
export interface TableWork {
  readonly kind: 'fill' | 'check' | 'drop' | 'key'
  readonly position: number
}

const KINDS = ['fill', 'check', 'drop', 'key'] as const
/** The user and time that constraints see. */
const HEAD = { isKept: true, rowsFor: 0, nowMs: 0, user: 'root', owner: '' }

/** A batch ends early at this cost, about 50 ms, so that it does not delay other commands for long. */
const BATCH_COST = 50_000_000
/** It also ends after this many owners: the rows of each may have to be fetched, which restarts the command. */
const BATCH_OWNERS = 64
/** Meter charges for decoding a row, and for each column of its index entry. */
const ROW_COST = 2_000
const INDEX_COLUMN_COST = 1_000

/** The passes that must succeed before the table's definition is next replaced; none if it is complete. */
export function workOf(table: TableDefinition): readonly TableWork[] {
  const { indexes, checks, foreignKeys = [] } = table.pending ?? table
  const validations = [
    ...foreignKeys.flatMap((key, position) =>
      isUnvalidated(key) ? [{ kind: 'key', position } as const] : [],
    ),
    ...indexes.flatMap((index, position) =>
      isUnvalidated(index) ? [{ kind: 'fill', position } as const] : [],
    ),
    ...checks.flatMap((check, position) =>
      isUnvalidated(check) ? [{ kind: 'check', position } as const] : [],
    ),
  ]
  if (table.pending !== undefined) return validations
  const dropped = indexes.findIndex(({ state }) => state === 'dropped')
  return dropped < 0 ? validations.slice(0, 1) : [{ kind: 'drop', position: dropped }]
}

/**
 * `keys` are primary keys or, for a dropped index, the keys of its entries after the index prefix. In a table with
 * owners, they are what stripTablePrefix() returns for either.
 */
export function encodeBackfill(
  { id, version }: TableDefinition,
  { kind, position }: TableWork,
  keys: readonly ByteString[],
): Buffer[] {
  const writer = new ByteWriter()
  writer.u32(id)
  writer.u32(version)
  writer.u8(KINDS.indexOf(kind))
  writer.u32(position)
  return [writer.finish(), ...keys.map(fromByteString)]
}

/** Replies OK, or with the number of keys that were processed if the batch ended early. */
export function backfillRows(context: CommandContext, [head, ...args]: readonly Buffer[]): Buffer {
  const reader = new ByteReader(head as Buffer)
  const [id, version] = [reader.u32(), reader.u32()]
  const work = { kind: KINDS[reader.u8()] ?? 'fill', position: reader.u32() }
  const table = context.tables.definitions.tableById(id)
  if (table?.version !== version) return PLAN_AGAIN
  // P21: a transaction that has locked the table may be filling a dropped index. It waits for a pending change.
  if (table.oid !== undefined && table.pending === undefined)
    context.locks.require(objectLock(table.oid, 'shared'))
  try {
    const keys = args.map(toByteString)
    const count = processRows(context, table, work, keys)
    return count === keys.length ? OK_REPLY : integerReply(count)
  } catch (error) {
    if (error instanceof SqlFailure) throw new CommandAborted(failedReply(error, 0))
    throw error
  }
}

/** Why a batch failed, and whether a smaller one may succeed; null if the same batch can be retried. */
export function batchFailureOf(
  reply: Buffer,
): { readonly problem: string; readonly isOfBatch: boolean } | null {
  const outcome = readOutcome(reply)
  if (outcome?.kind === 'failed') {
    return { problem: outcome.failure.message, isOfBatch: outcome.failure.form.isStatementLevel === true }
  }
  if (errorCodeOf(reply.toString('utf8', 1)) !== 'TOO_LARGE') return null
  return { problem: 'validating one row exceeds the cost limit of a command', isOfBatch: true }
}

/** Returns how many of `keys` were processed. Throws SqlFailure. */
export function processRows(
  context: CommandContext,
  table: TableDefinition,
  work: TableWork,
  keys: readonly ByteString[],
): number {
  return isOwned(table) ? runForOwners(context, table, work, keys) : run(context, table, '', work, keys)
}

/** Errors are masked, so that they reveal nothing about another user's row. */
function runForOwners(
  context: CommandContext,
  table: TableDefinition,
  work: TableWork,
  parts: readonly ByteString[],
): number {
  const owners = new Map<string, ByteString[]>()
  for (const part of parts) {
    const storageKey = withTablePrefix(table.id, part)
    const owner = ownerAt(storageKey)
    const own = keySuffix(storageKey)
    const keys = owners.get(owner) ?? []
    owners.set(owner, keys)
    keys.push(work.kind === 'drop' ? own.slice(INDEX_SIZE) : own)
  }
  try {
    let count = 0
    for (const [owner, keys] of [...owners].slice(0, context.isMetered ? BATCH_OWNERS : owners.size)) {
      count += run(context, table, owner, work, keys)
      if (isBatchFull(context)) break
    }
    return count
  } catch (error) {
    if (!(error instanceof SqlFailure) || error.form.isStatementLevel === true) throw error
    // The names of the table and the check are not part of the row. They let the gateway recognize NOT NULL.
    const isCheck = error.code === 'OLD_ROW_VIOLATION' || error.code === 'CHECK_VIOLATION'
    const names = isCheck && context.engineLevel >= JOB_CAUSE_LEVEL ? error.values.slice(0, 2) : []
    throw new SqlFailure('ROW_OF_ONE_USER', names)
  }
}

function isBatchFull({ isMetered, meter }: CommandContext): boolean {
  return isMetered && meter.cost >= BATCH_COST
}

/** Returns how many of `keys` were processed: at least one, and all unless the batch is full. */
function run(
  context: CommandContext,
  table: TableDefinition,
  owner: string,
  { kind, position }: TableWork,
  keys: readonly ByteString[],
): number {
  const { rows, meter } = context
  const shape = shapeOf(table)
  const keyspace = TableKeyspace.of(table, owner)
  if (kind === 'drop') {
    const index = keyspace.index(table.indexes[position]?.id ?? 0)
    for (const key of keys) rows.putIndex(index + key, null)
    return keys.length
  }
  const budget = new WriteBudget()
  const own = new TableRows(context, shape, keyspace, budget)
  own.needSome(keys)
  meter.charge(keys.length * ROW_COST)
  const { indexes, checks } = table.pending ?? table
  const found = keys.flatMap((key) => {
    const bytes = own.get(key)
    return bytes === null ? [] : [{ key, row: new StoredRow(meter).set(table, keyspace.row(key), bytes) }]
  })
  if (kind === 'fill') {
    const index = shape.indexes.find(({ definition }) => definition === indexes[position])
    if (index === undefined) return keys.length
    meter.charge(found.length * index.types.length * INDEX_COLUMN_COST)
    if (!shape.gins.includes(index)) own.backfillIndex(index, found)
    else
      for (const each of found) {
        own.backfillIndex(index, [each])
        if (isBatchFull(context)) return keys.indexOf(each.key) + 1
      }
    return keys.length
  }
  if (kind === 'key') {
    const key = foreignKeysOf(table.pending ?? table)[position]
    const links = linksOf(context.tables.definitions, table).outgoing.filter(
      (link) => link.declaredKey === key,
    )
    const referencing = links.flatMap((link) => found.map(({ row }) => ({ link, row })))
    const orphan = new KeyLookups(context, owner).firstOrphan(referencing, false)
    if (orphan !== null) throw orphan.link.orphanFailure(orphan.row)
    return keys.length
  }
  // The checks of a pending change come last, and one may have the name of a check that it replaces.
  const check = shape.checks.findLast(({ name }) => name === checks[position]?.name)
  for (const { key, row } of found) {
    if (check !== undefined && !passesCheck(row, check, new ApplyStatementContext(context, HEAD, budget))) {
      const code = shape.hasKey ? 'OLD_ROW_VIOLATION' : 'CHECK_VIOLATION'
      throw new SqlFailure(code, [table.name, check.name, ...own.valuesIn(table.primaryKey, row)])
    }
    if (isBatchFull(context)) return keys.indexOf(key) + 1
  }
  return keys.length
}
