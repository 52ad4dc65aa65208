/**
 * User purge. Once a dropped user can no longer be restored, a series of commands removes their rows and all related
 * metadata in batches, and then their account. A queue ordered by time says who is next. With shards, the meta group
 * decides and removes the account, and the owner's shard removes the data in between (M12).
 *
 *   0 u32 | 0x0a | 'erase' | time u64 BE | owner   ─► u32 id: tables up to this one are purged; or
 *                                                      u64 number of a flush: only the account is left
 */

import { bigEndian32, bigEndian64, readBigEndian64 } from '../../lib/big-endian.ts'
import {
  type ByteString,
  fromByteString,
  readU32,
  readU64,
  toByteString,
  utf8Of,
  writeU32,
  writeU64,
} from '../../lib/bytes.ts'
import { integerReply } from '../../protocol/reply.ts'
import { kinds, ownerAt, type StorageKeyRange, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned } from '../../sql/schema/definition.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { unlinkOwner } from '../files/file-links.ts'
import { ACCOUNTS_LEVEL, MAINTENANCE_LEVEL } from '../history/versions.ts'
import { cancelSweep } from '../owners/retention-queue.ts'
import { sendAnswer, sendOrder } from '../shards/task-messages.ts'
import type { Rows } from '../state/rows.ts'
import { dropOwnerExports } from '../tables/maintenance/owner-records.ts'
import { removeUserExports } from '../tables/maintenance/user-exports.ts'
import {
  type Account,
  accountKey,
  accountOf,
  decodeAccount,
  encodeAccount,
  ownerOf,
  revisionIn,
} from './account.ts'

/** How long a dropped user can be restored. */
export const RESTORABLE_MS = 30 * 24 * 60 * 60 * 1000
/** The most rows that one command removes, and the most tables that it visits. */
const ROWS_MAX = 250
const TABLES_MAX = 100
/** How often to check whether a flush has finished. */
const FLUSH_POLL_MS = 60 * 1000

const LIST = `${bigEndian32(0)}\x0aerase`
const TIME_AT = LIST.length
const OWNER_AT = TIME_AT + 8
const FLUSH_SIZE = 8

/** The queue entries that are due by `nowMs` (log time). */
export function duePurgesRange(nowMs: number): StorageKeyRange {
  return { from: LIST, to: LIST + bigEndian64(Math.floor(nowMs) + 1) }
}

/** Queues the purge of an account that was just dropped, whether restorably or permanently. */
export function schedulePurge(rows: Rows, account: Account): void {
  queuePurge(rows, ownerOf(account), purgeAtMs(account))
}

export function queuePurge(rows: Rows, owner: string, atMs: number): void {
  rows.putIndex(LIST + bigEndian64(atMs) + utf8Of(owner), encodeId(0))
}

/** Does nothing if the name has been given to a new user since its shard finished the purge. */
export function removePurgedAccount(context: CommandContext, name: string, revision: number): void {
  const row = context.rows.get(accountKey(name))
  if (row === null || revisionIn(row) !== revision) return
  context.touch()
  context.rows.put(accountKey(name), null)
}

export function ownerOfPurge(entry: ByteString): string {
  return fromByteString(entry.slice(OWNER_AT)).toString()
}

function timeIn(entry: ByteString): number {
  return readBigEndian64(entry, TIME_AT)
}

function purgeAtMs({ droppedMs, updatedMs, isErased }: Account): number {
  return isErased ? updatedMs : droppedMs + RESTORABLE_MS
}

/** Does one batch of the work for a queue entry, and replies with the number of rows removed. */
function execute(context: CommandContext, [arg]: readonly Buffer[]): Buffer {
  const { rows, sharding, stampMs } = context
  const entry = toByteString(arg as Buffer)
  const progress = rows.get(entry)
  // Another leader may have finished the purge, or its clock may lag that of the proposer.
  if (progress === null || timeIn(entry) > stampMs) return integerReply(0)
  const owner = ownerOfPurge(entry)
  const { name } = accountOf(owner)
  const row = rows.get(accountKey(name))
  const account = row === null ? null : decodeAccount(name, row)
  const isNewest = account !== null && ownerOf(account) === owner
  // A shard's log time says nothing about whether the meta group can still restore the user.
  const isKept =
    isNewest &&
    (sharding.isShard ? !account.isErased : account.droppedMs === 0 || purgeAtMs(account) > stampMs)
  // Either the user was restored (a later drop has its own entry), or the data was purged with a later incarnation.
  if (account === null || isKept) {
    rows.putIndex(entry, null)
    return integerReply(0)
  }
  context.touch()
  if (isNewest && !account.isErased) {
    const after = { ...account, isErased: true, revision: context.revision, updatedMs: stampMs }
    rows.put(accountKey(name), encodeAccount(after))
  }
  if (sharding.hasShards) {
    rows.putIndex(entry, null)
    sendOrder(context, { kind: 'purge', owner })
    return integerReply(0)
  }
  removeUserExports(context.tables.maintenance, (job) =>
    isNewest ? accountOf(job.owner).name === name : job.owner === owner,
  )
  const purge = new UserPurge(context, owner, isNewest)
  const doneId = progress.length === FLUSH_SIZE ? null : purge.run(readU32(progress, 0))
  rows.putIndex(entry, doneId === null ? null : encodeId(doneId))
  if (doneId === null && isNewest && !waitsForFlush(context, entry, progress)) {
    if (sharding.isShard) sendAnswer(context, { kind: 'purged', name, revision: account.revision })
    else rows.put(accountKey(name), null)
  }
  return integerReply(ROWS_MAX - purge.left)
}

/**
 * Once the account row is gone, the next user of the name gets the same owner string, and a running flush may have read
 * rows of the old one. Returns true if the account must stay for now; a later check is then queued.
 */
function waitsForFlush(
  { rows, tables, stampMs, engineLevel }: CommandContext,
  entry: ByteString,
  progress: Buffer,
): boolean {
  const { maintenance } = tables
  const oldest = maintenance.nextFlush
  if (oldest === null) return false
  // Flushes to a bucket run alongside those to disk, so a running flush need not be the oldest.
  const running =
    engineLevel < MAINTENANCE_LEVEL ? [] : maintenance.flushes.filter(({ state }) => state === 'running')
  const last = progress.length === FLUSH_SIZE ? readU64(progress, 0) : (running.at(-1) ?? oldest).number
  if (oldest.number > last) return false
  const number = Buffer.allocUnsafe(FLUSH_SIZE)
  writeU64(number, 0, last)
  rows.putIndex(LIST + bigEndian64(stampMs + FLUSH_POLL_MS) + entry.slice(OWNER_AT), number)
  return true
}

export const purgeUser = internalCommand(49, 'internal|erase', {
  syntax: 'entry:string',
  does: 'write',
  isNeverRefused: true,
  level: ACCOUNTS_LEVEL,
  summary: 'Purges part of the data of a dropped user.',
  execute,
})

class UserPurge {
  readonly #context: CommandContext
  readonly #owner: string
  readonly #isNewest: boolean
  left = ROWS_MAX

  /** With `isNewest`, all earlier incarnations are purged too, because no record of them will remain. */
  constructor(context: CommandContext, owner: string, isNewest: boolean) {
    this.#context = context
    this.#owner = owner
    this.#isNewest = isNewest
  }

  /** Purges the tables after `doneId`. Returns the last one that is complete, or null if all are. */
  run(doneId: number): number | null {
    const { tables } = this.#context.tables.definitions
    const ids = tables.filter((table) => isOwned(table) && table.id > doneId).map(({ id }) => id)
    ids.sort((a, b) => a - b)
    let done = doneId
    // C2: all rows that are not in memory cause a single miss, however many tables there are.
    this.#context.rows.needEach(ids.slice(0, TABLES_MAX), (id) => {
      if (this.left > 0 && this.#purgeTable(id)) done = id
    })
    return done === (ids.at(-1) ?? doneId) ? null : done
  }

  /** False if rows may remain after this command. */
  #purgeTable(table: number): boolean {
    const { rows } = this.#context
    let { from, to } = TableKeyspace.ofRecord(table, accountOf(this.#owner).name).allNamed
    const isInFiles = this.#context.tables.definitions.tableById(table)?.kind === 'user'
    let owner = this.#owner
    for (;;) {
      const keyspace = TableKeyspace.ofRecord(table, owner)
      // This comes first, because the command may reach its limit at the owner's last row.
      if (isInFiles) dropOwnerExports(this.#context, table, owner)
      cancelSweep(rows, keyspace)
      this.left -= unlinkOwner(this.#context, table, keyspace, this.left)
      if (this.left === 0) return false
      // Rows go last: a reader that follows the change log or an index must still find them.
      const own = keyspace.range(kinds.row)
      if (!this.#remove({ from: own.to, to: keyspace.all.to })) return false
      const before = this.left
      const isAll = this.#remove(own)
      if (this.left < before) this.#context.tables.count(table, this.left - before)
      if (!isAll) return false
      const [next] = this.#isNewest ? rows.range(from, to, 1, 0) : []
      if (next === undefined) return true
      owner = ownerAt(next.key)
      // C13: skip the rows that are already removed, since every scan over them is charged.
      from = TableKeyspace.ofRecord(table, owner).all.to
    }
  }

  #remove({ from, to }: StorageKeyRange): boolean {
    const { rows } = this.#context
    const found = rows.range(from, to, this.left, 0)
    for (const { key } of found) rows.putIndex(key, null)
    this.left -= found.length
    return this.left > 0
  }
}

function encodeId(id: number): Buffer {
  const bytes = Buffer.allocUnsafe(4)
  writeU32(bytes, 0, id)
  return bytes
}
