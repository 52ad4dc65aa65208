/**
 * Stale-read fallback for compatibility frontends: reads are linearizable while a majority can confirm them, and stale
 * otherwise. The frontend reports which it was if its protocol allows. A restarted node applies the end of its log
 * only once a leader confirms it, and may lack writes that it has acknowledged, so it has no fallback until then.
 */
import type { Consistency } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { HttpCall, ReadConsistency } from '../http/call.ts'

/** The read errors that trigger the fallback. */
const UNCONFIRMED: ReadonlySet<ErrorCode> = new Set(['NO_LEADER', 'NO_QUORUM'])
/** Reports the consistency level of an HTTP response. */
const CONSISTENCY_HEADER = 'x-kvorum-consistency'

/** The consistency to try first: linearizable while a leader is known or can be elected. */
export function bestConsistency(executor: Executor): Consistency {
  const { leader, hasCaughtUp } = executor.position()
  return leader === '' && hasCaughtUp && executor.status().quorumLost ? 'stale' : 'linearizable'
}

/** Whether a linearizable read that failed with `error` should be retried as a stale read. */
export function mayFallBack(executor: Executor, error: ErrorCode | null): boolean {
  return error !== null && UNCONFIRMED.has(error) && executor.position().hasCaughtUp
}

/** Runs `read` at the best available consistency level. */
export async function readFreshest<Answer extends { readonly error: ErrorCode | null }>(
  { frontend, reply }: HttpCall,
  read: (reading: ReadConsistency) => Promise<Answer>,
): Promise<Answer> {
  const consistency = bestConsistency(frontend.executor)
  reply.header(CONSISTENCY_HEADER, consistency)
  const answer = await read({ consistency })
  if (consistency === 'stale' || !mayFallBack(frontend.executor, answer.error)) return answer
  reply.header(CONSISTENCY_HEADER, 'stale')
  return read({ consistency: 'stale' })
}
