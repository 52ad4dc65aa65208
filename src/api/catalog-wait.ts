/** Catalog wait (M9): a statement or command that may have changed the catalog answers only when all shards have it. */

import type { Clock } from '../lib/clock.ts'
import type { ExecuteOptions, Session } from './execute.ts'
import type { Group } from './group.ts'

/** Gets null, or the detail of SHARD_BEHIND. */
export type ShardsDone = (behind: string | null) => void

/** How often a wait checks whether its client has given up. */
const REVIEW_MS = 50

/** What is to follow the answer of each session that is waiting. */
const postponed = new WeakMap<Session, (() => void)[]>()

/**
 * Calls `close` at once, or after the session's wait. A client that has changed its own password thus gets the answer
 * before it loses its connection. A later revocation by someone else waits at least as long, so it is not weakened.
 */
export function afterCatalogWait(session: Session, close: () => void): void {
  const list = postponed.get(session)
  if (list === undefined) close()
  else list.push(close)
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
  const untilMs = Number.isFinite(deadlineMs) ? deadlineMs : meta.ownReadOptions('stale').deadlineMs
  const closes: (() => void)[] = []
  postponed.set(session, closes)
  const end = (): void => {
    const behind = sharding.reports.flatMap((report, at) =>
      report.version < version ? `shard ${at + 1}` : [],
    )
    timer.cancel()
    stopListening()
    const detail = `${behind.join(', ')} did not confirm catalog version ${version} in time`
    clock.defer(() => {
      postponed.delete(session)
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
