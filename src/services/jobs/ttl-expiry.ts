/**
 * TTL expiry (R12): leader jobs that scan an index ordered by expiry time and propose commands that delete what is due.
 * There is one job each for keys, hash fields, leases, and the expired rows and tombstones of USER and STREAM tables. A
 * command deletes only what is still due and unchanged when it applies. Deletion only frees space, because reads
 * already hide what has expired.
 *
 * A pass continues after the rows that it has proposed, so several commands can be in flight however far away the other
 * nodes are. Each pass starts at the front of the index, where it finds again what was refused, was changed meanwhile
 * or came late. The store skips the deleted rows there (storage/lsm/tombstone-gaps.ts).
 */
import type { AppliedState, JobPass, JobSteps, LeaderJob, OwnCommand, RowBounds } from '../../api/group.ts'
import { expireCommand } from '../../engine/cluster/housekeeping.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeDueFields } from '../../engine/keyspace/collections/field-expiry.ts'
import { fieldExpiryUntil } from '../../engine/keyspace/collections/row-keys.ts'
import { expiryRangeUntil } from '../../engine/keyspace/expiry-index.ts'
import { endedFullBatch } from '../../engine/leases/commands.ts'
import { leaseEndsUntil, leaseOfEnd } from '../../engine/leases/lease.ts'
import { dueRange } from '../../engine/owners/retention-queue.ts'
import { wasFull } from '../../engine/owners/sweep.ts'
import type { Row } from '../../engine/state/store.ts'
import { type ByteString, fromByteString } from '../../lib/bytes.ts'
import { isOwned, isTable } from '../../sql/schema/definition.ts'
import { reverseIndex } from '../../sql/schema/reverse-index.ts'

const INTERVAL_MS = 100
/** One command per tick deletes 40 000 keys a second. Each takes a few milliseconds on every replica. */
const BATCH_ROWS = 400
const BATCH_KEY_BYTES = 256 * 1024
const MAX_PENDING = 16
/** A longer scan returns to the front, so that nothing before its cursor waits forever. */
const MAX_BATCHES = 256

interface ExpiryIndex {
  /** The rows that are due at `nowMs`; null if there can be none. */
  range(nowMs: number): RowBounds | null
  /** The command that deletes what these rows stand for. It is not proposed if it has no arguments. */
  command(rows: readonly Row[]): OwnCommand
  /** Whether the command with this reply reached its limit and left something that is due. */
  hasMore?(reply: Buffer): boolean
}

const tablesOfKind = reverseIndex(isTable, (table) => (isOwned(table) ? ['owned'] : []))

function ownerRowExpiry({ tables }: Pick<AppliedState, 'tables'>): LeaderJob {
  return expiryJob('owner_row_expiry', {
    range: (nowMs) => (tablesOfKind(tables.definitions, 'owned').length > 0 ? dueRange(nowMs) : null),
    command: (rows) => ({
      code: internalCommands.sweep.code,
      args: rows.map(({ key }) => fromByteString(key)),
    }),
    hasMore: wasFull,
  })
}

export function ttlExpiryJobs(state: Pick<AppliedState, 'tables'>): LeaderJob[] {
  const { expireFields } = internalCommands
  return [
    expiryJob('key_expiry', { range: expiryRangeUntil, command: expireCommand }),
    expiryJob('field_expiry', {
      range: fieldExpiryUntil,
      command: (rows) => ({ code: expireFields.code, args: encodeDueFields(rows) }),
    }),
    ownerRowExpiry(state),
  ]
}

export function leaseExpiry(): LeaderJob {
  return expiryJob('lease_expiry', {
    range: leaseEndsUntil,
    command: (rows) => ({
      code: internalCommands.endLeases.code,
      args: rows.map(({ key }) => Buffer.from(String(leaseOfEnd(key)))),
    }),
    hasMore: endedFullBatch,
  })
}

function expiryJob(name: string, index: ExpiryIndex): LeaderJob {
  return {
    name,
    intervalMs: INTERVAL_MS,
    *run(pass) {
      while (yield* scan(pass, index));
    },
  }
}

/** Scans the index from the front. Returns true if a command has left something that is due. */
function* scan(pass: JobPass, index: ExpiryIndex): JobSteps<boolean> {
  let hasMore = false
  let cursor: ByteString | null = null
  for (let batches = 0; batches < MAX_BATCHES && !hasMore; batches++) {
    const due = index.range(pass.nowMs())
    if (due === null) break
    const rows: Row[] = yield* pass.read({ from: cursor ?? due.from, to: due.to }, BATCH_ROWS)
    const batch = firstBytes(rows, BATCH_KEY_BYTES)
    const last = batch.at(-1)
    if (last === undefined) break
    cursor = `${last.key}\0`
    const command = index.command(batch)
    if (command.args.length > 0) {
      pass.propose(command, (reply) => {
        hasMore ||= index.hasMore?.(reply) === true
      })
    }
    if (batch.length === rows.length && rows.length < BATCH_ROWS) break
    yield* pass.sleep(0, MAX_PENDING - 1)
  }
  if (cursor !== null) yield* pass.sleep(0)
  return hasMore
}

/** The first rows whose keys fit into `bytes`, and at least one. */
function firstBytes(rows: readonly Row[], bytes: number): readonly Row[] {
  let sum = 0
  const end = rows.findIndex((row, i) => {
    sum += row.key.length
    return i > 0 && sum > bytes
  })
  return end < 0 ? rows : rows.slice(0, end)
}
