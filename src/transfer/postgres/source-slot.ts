/**
 * What an import keeps on the source (D8): a slot and a publication of the same name, and an advisory lock. Only the
 * holder of the lock reads the slot. A follower releases it as soon as another command waits for it.
 */
import { readPosition } from '../../sql/types/kinds/lsn.ts'
import type { PostgresMigration } from './migration.ts'
import { majorVersionOf } from './preflight.ts'
import { SourceConnection, withConnection } from './source-connection.ts'
import type { SourceTable } from './source-tables.ts'

const LOCK_CLASS = 0x6b766f72
const LOCK = `${LOCK_CLASS}, hashtext($1)`

export async function tryLock(source: SourceConnection, slot: string): Promise<boolean> {
  return (await source.value(`SELECT pg_try_advisory_lock(${LOCK})`, slot)) === 't'
}

export async function lock(source: SourceConnection, slot: string): Promise<void> {
  await source.rows(`SELECT pg_advisory_lock(${LOCK})`, slot)
}

export async function unlock(source: SourceConnection, slot: string): Promise<void> {
  await source.rows(`SELECT pg_advisory_unlock(${LOCK})`, slot)
}

export async function isLockWanted(source: SourceConnection, slot: string): Promise<boolean> {
  const waiters = `SELECT FROM pg_locks
    WHERE locktype = 'advisory' AND NOT granted AND classid = ${LOCK_CLASS} AND objid = hashtext($1)::oid`
  return (await source.rows(waiters, slot)).length > 0
}

/** Returns null if there is no such slot. */
export async function slotState(
  source: SourceConnection,
  slot: string,
): Promise<{ readonly confirmed: bigint; readonly isLost: boolean } | null> {
  const [row] = await source.rows(
    'SELECT confirmed_flush_lsn, wal_status FROM pg_replication_slots WHERE slot_name = $1',
    slot,
  )
  return row === undefined ? null : { confirmed: readPosition(row[0] ?? '') ?? 0n, isLost: row[1] === 'lost' }
}

/** It lists its tables, because with ALL TABLES the source would reject the updates of a new table without a key. */
export async function createPublication(
  source: SourceConnection,
  slot: string,
  tables: readonly SourceTable[],
): Promise<void> {
  const list = tables.length === 0 ? '' : `FOR TABLE ${tables.map(({ name }) => `ONLY ${name}`)}`
  // Version 18 rejects updates if a generated column of the replica identity is not published.
  const options = (await majorVersionOf(source)) < 18 ? '' : 'WITH (publish_generated_columns = stored)'
  await source.rows(`CREATE PUBLICATION ${slot} ${list} ${options}`)
}

/**
 * Creates a slot, and begins a transaction on `source` that sees exactly the commits before the slot's LSN. The
 * snapshot can be imported until `use` ends, and the transaction remains open.
 */
export function withNewSlot<T>(
  { url, task }: PostgresMigration,
  source: SourceConnection,
  slot: { readonly name: string; readonly isTemporary: boolean },
  use: (lsn: bigint, snapshot: string) => Promise<T>,
): Promise<T> {
  return withConnection(SourceConnection.open(url, task.stop, true), async (sender) => {
    task.listener.progress('Waiting for the open transactions of the source', 0, 0, () => '')
    const [[, lsn, snapshot] = []] = await sender.rows(
      `CREATE_REPLICATION_SLOT ${slot.name} ${slot.isTemporary ? 'TEMPORARY' : ''} LOGICAL pgoutput EXPORT_SNAPSHOT`,
    )
    await source.rows('BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY')
    await source.rows(`SET TRANSACTION SNAPSHOT '${snapshot}'`)
    return use(readPosition(lsn as string) as bigint, snapshot as string)
  })
}

/** It also runs after the first Ctrl-C. */
export function dropSlot({ url, task }: PostgresMigration, slot: string): Promise<void> {
  return withConnection(SourceConnection.open(url, task.abort, true), async (sender) => {
    const found = await sender.rows(`SELECT FROM pg_replication_slots WHERE slot_name = '${slot}'`)
    if (found.length > 0) {
      // A slot whose creation was interrupted disappears by itself.
      await sender.rows(`DROP_REPLICATION_SLOT ${slot} WAIT`).catch((error: Error) => {
        if (!error.message.includes('does not exist')) throw error
      })
    }
    await sender.rows(`DROP PUBLICATION IF EXISTS ${slot}`)
  })
}

/** The warning of every command that ends while the slot remains (D10). */
export function slotWarning(slot: string): string {
  return (
    `The replication slot ${slot} remains, and fills the disk of the source while no import follows it. ` +
    `To give up, run there: SELECT pg_drop_replication_slot('${slot}'); DROP PUBLICATION ${slot};`
  )
}
