/**
 * The follower: applies changes and shows the lag until the cut-over (D8). It reconnects to the source, and pauses
 * while another command has the lock.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { backoffMs } from '../../lib/backoff.ts'
import { bytesText } from '../../lib/bytes-text.ts'
import { readPosition } from '../../sql/types/kinds/lsn.ts'
import { RetryableError } from '../retry-policy.ts'
import { amount } from '../summary.ts'
import { unlessStopped } from '../task.ts'
import { ChangeApplier } from './change-applier.ts'
import type { ImportPlan } from './import-target.ts'
import { checkSameSource, type PostgresMigration } from './migration.ts'
import { SourceConnection } from './source-connection.ts'
import { isLockWanted, tryLock, unlock } from './source-slot.ts'
import { withStatus } from './status-line.ts'

const POLL_MS = 250
const RECONNECT = { initialMs: 250, maxMs: 5_000 }
const SOURCE_NOW = "SELECT pg_current_wal_lsn(), extract(epoch FROM now() - '2000-01-01 00:00+00')"

/** `first` holds the lock. Returns when another command has made the cut-over. */
export async function followChanges(
  migration: PostgresMigration,
  first: SourceConnection,
  plan: ImportPlan,
): Promise<void> {
  const { task, url } = migration
  let source: SourceConnection | null = first
  let failures = 0
  try {
    for (let hasLock = true; ; hasLock = false) {
      try {
        source ??= await SourceConnection.open(url, task.stop)
        if (!hasLock && !(await regainLock(migration, source, plan))) return
        failures = 0
        await applyUntilWanted(migration, source, plan)
        await unlock(source, plan.slot)
        task.listener.note('Paused for a comparison or the cut-over.')
      } catch (error) {
        if (!(error instanceof RetryableError)) throw error
        if (failures === 0) task.listener.note(`Waiting for the source: ${error.message}`)
        source?.close()
        source = null
        await unlessStopped(pause(backoffMs(RECONNECT, failures++)), task.stop)
      }
    }
  } finally {
    source?.close()
  }
}

/** It polls, because the holder takes a waiter for a command that must go first. Returns false after the cut-over. */
async function regainLock(
  migration: PostgresMigration,
  source: SourceConnection,
  plan: ImportPlan,
): Promise<boolean> {
  const { task, target } = migration
  await checkSameSource(migration, source, plan)
  while (!(await tryLock(source, plan.slot))) await pause(POLL_MS)
  const state = await target.state()
  const isCutOver =
    state.kind === 'other' || state.kind === 'empty' || (state.kind === 'copied' && state.isCutOver)
  task.listener.note(isCutOver ? 'Another command has made the cut-over.' : 'Following changes again.')
  return !isCutOver
}

async function applyUntilWanted(
  migration: PostgresMigration,
  source: SourceConnection,
  plan: ImportPlan,
): Promise<void> {
  const { listener, tally } = migration.task
  const applier = await ChangeApplier.open(migration, source, plan)
  let status = ''
  const apply = async (): Promise<void> => {
    for (let polledMs = 0; ; await applier.step()) {
      if (performance.now() - polledMs < POLL_MS) continue
      polledMs = performance.now()
      if (await isLockWanted(source, plan.slot)) return
      status = `${amount(tally.changes, 'change')}, ${await lagText(source, applier)}`
    }
  }
  try {
    await withStatus(listener, 'Following:', () => status, apply())
  } finally {
    applier.close()
  }
}

/** Both times are the source's, so the clocks need not agree. */
async function lagText(source: SourceConnection, applier: ChangeApplier): Promise<string> {
  const [[lsn, now] = []] = await source.rows(SOURCE_NOW)
  const bytes = Number((readPosition(lsn ?? '') ?? 0n) - applier.lsn)
  const { oldestTime } = applier
  const seconds = oldestTime === null ? 0 : Number(now) - Number(oldestTime) / 1e6
  return `${Math.max(0, seconds).toFixed(1)} s and ${bytesText(Math.max(0, bytes))} of WAL behind`
}
