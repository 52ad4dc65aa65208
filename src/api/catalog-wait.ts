/** Catalog wait (M9): a statement or command that may have changed the catalog answers only when all shards have it. */

import type { Clock } from '../lib/clock.ts'
import type { ExecuteOptions, Session } from './execute.ts'
import type { Group } from './group.ts'

/** Gets null, or the detail of SHARD_BEHIND. */
export type ShardsDone = (behind: string | null) => void

/** How often a wait checks whether its client has given up. */
const REVIEW_MS = 50

/** How long a revoked client may still wait. It keeps its subscriptions meanwhile, and could choose a long timeout. */
const REVOKED_MS = 1_000

/** For each wait of a session, the function that makes a callback follow its answer. */
const waits = new WeakMap<Session, Set<(close: () => void) => void>>()

/**
 * Calls `close` at once, or after the session's current waits, which it shortens. A client that has changed its own
 * password thus gets the answer before it loses its connection.
 */
export function afterCatalogWait(session: Session, close: () => void): void {
  const current = [...(waits.get(session) ?? [])]
  let left = current.length
  if (left === 0) return close()
  for (const postpone of current)
    postpone(() => {
      if (--left === 0) close()
    })
}

/**
 * Waits until every shard has reported the catalog version that this node has now. Without shards, `done` is called at
 * once. A caller that has no deadline gets the default one.
 */
export function awaitShards(
  meta: Group,
  clock: Clock,
  { session, deadlineMs }: ExecuteOptions,
  done: ShardsDone,
  isCanceled: () => boolean = () => false,
): void {
  const { sharding } = meta.state
  const { version } = sharding
  const isConfirmed = (): boolean => sharding.reportedByAll.version >= version
  if (isConfirmed()) return done(null)
  let untilMs = Number.isFinite(deadlineMs) ? deadlineMs : meta.ownReadOptions('stale').deadlineMs
  const closes: (() => void)[] = []
  const postpone = (close: () => void): void => {
    untilMs = Math.min(untilMs, clock.monotonicMs() + REVOKED_MS)
    closes.push(close)
  }
  waits.set(session, (waits.get(session) ?? new Set()).add(postpone))
  const end = (): void => {
    const behind = sharding.reports.flatMap((report, at) =>
      report.version < version ? `shard ${at + 1}` : [],
    )
    timer.cancel()
    stopListening()
    const detail = `${behind.join(', ')} did not confirm catalog version ${version} in time`
    clock.defer(() => {
      waits.get(session)?.delete(postpone)
      done(behind.length === 0 ? null : detail)
      for (const close of closes) clock.defer(close)
    })
  }
  const review = (): void => {
    if (session.closed || isCanceled() || clock.monotonicMs() >= untilMs) end()
    else timer = clock.setTimer(REVIEW_MS, review)
  }
  let timer = clock.setTimer(REVIEW_MS, review)
  const stopListening = sharding.onChange(() => {
    if (isConfirmed()) end()
  })
}
