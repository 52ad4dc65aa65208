/** The running statements and open transactions of the cluster with their locks, and the signals that end them. */

import { type CellValue, MAIN_DATABASE, type RunText } from './catalog.ts'

export const ACTIVITY_ROWS = 200

export type SessionSignal = 'cancel' | 'terminate'

export interface ActiveSession {
  readonly pid: string
  readonly account: string
  readonly database: string
  readonly node: string
  readonly client: string
  readonly state: string
  readonly isWaiting: boolean
  /** The time since the statement began, or since the transaction became idle. */
  readonly stateMs: number
  readonly query: string
  /** The start times, which tell this statement and transaction from later ones of the same connection. */
  readonly startedAt: Readonly<Record<SessionSignal, string>>
  /** Null if they could not be read, which must not keep anyone from canceling a statement. */
  readonly locks: readonly SessionLock[] | null
}

export interface SessionLock {
  readonly text: string
  /** The process ids that it waits for; null if it is granted. */
  readonly blockers: string | null
}

/** As in PostgreSQL, a transaction that has failed has no start time. It may still hold locks. */
const TRANSACTION_TIME = 'coalesce(xact_start, state_change)'
const SESSIONS = `SELECT pid::text, usename::text, datname::text, node, concat_ws(' at ', nullif(application_name, ''),
    host(client_addr)), state, wait_event_type,
    (1000 * extract(epoch FROM clock_timestamp() - state_change))::text, query, query_start::text,
    ${TRANSACTION_TIME}::text
  FROM pg_catalog.pg_stat_activity
  WHERE state <> 'idle' AND backend_type = 'client backend' AND pid <> pg_backend_pid()
  ORDER BY xact_start, pid LIMIT ${ACTIVITY_ROWS}`
const LOCKS = `SELECT pid::text, locktype, relation::regclass::text, mode, count(*)::text,
    CASE WHEN NOT granted THEN array_to_string(pg_blocking_pids(pid), ', ') END
  FROM pg_catalog.pg_locks WHERE pid = ANY ($1::int[])
  GROUP BY pid, locktype, relation, mode, granted ORDER BY granted, 3, 2, 4`
/** A connection may have gone on to another statement or transaction since it was listed. */
const SIGNALS = {
  cancel: `SELECT pg_cancel_backend(pid)::text FROM pg_catalog.pg_stat_activity
    WHERE pid = $1 AND state = 'active' AND query_start = $2`,
  terminate: `SELECT pg_terminate_backend(pid)::text FROM pg_catalog.pg_stat_activity
    WHERE pid = $1 AND state <> 'idle' AND ${TRANSACTION_TIME} = $2`,
}

/** The oldest come first. */
export async function readActivity(runIn: (database: string) => RunText): Promise<ActiveSession[]> {
  const rows = await runIn(MAIN_DATABASE)({ sql: SESSIONS, params: [] })
  // Only its own database knows the name of a table.
  const readLocks = async (database: CellValue) => {
    const pids = rows.flatMap((row) => (row[2] === database ? [row[0]] : []))
    const locks = await runIn(`${database}`)({ sql: LOCKS, params: [`{${pids}}`] }).catch(() => null)
    return [database, locks] as const
  }
  const locks = new Map(await Promise.all([...new Set(rows.map((row) => row[2] ?? null))].map(readLocks)))
  return rows.map(
    ([pid, account, database = null, node, client, state, waitType, stateMs, query, ...starts]) => ({
      ...{ pid: `${pid}`, account: `${account}`, database: `${database}`, node: `${node}` },
      ...{ client: `${client}`, state: `${state}`, query: `${query}` },
      startedAt: { cancel: `${starts[0]}`, terminate: `${starts[1]}` },
      isWaiting: waitType === 'Lock',
      stateMs: Number(stateMs),
      locks: locks.get(database)?.flatMap((lock) => (lock[0] === pid ? lockOf(lock) : [])) ?? null,
    }),
  )
}

function lockOf([, type, table, mode, count, blockers = null]: readonly CellValue[]): SessionLock {
  const rows = `${count} ${count === '1' ? 'row' : 'rows'} of ${table}`
  const target = type === 'tuple' ? rows : type === 'relation' ? table : `${type} (${count})`
  return { text: `${mode} on ${target}`, blockers }
}

/** Throws if there was nothing left to end. */
export async function signalSession(
  run: RunText,
  { pid, startedAt }: ActiveSession,
  action: SessionSignal,
): Promise<void> {
  const [found] = await run({ sql: SIGNALS[action], params: [pid, startedAt[action]] })
  const what = action === 'cancel' ? 'statement' : 'transaction'
  if (found?.[0] !== 'true') throw new Error(`This ${what} has already ended, so nothing was done`)
}
