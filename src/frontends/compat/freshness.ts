/**
 * Reads of doors that would rather answer with what this node has than refuse: linearizable while a majority can
 * confirm them, else stale. Such a door says which it was, or its protocol has no room for it.
 */
import type { Consistency, Executor } from '../../api/execute.ts'
import type { ErrorCode } from '../../protocol/errors.ts'
import type { Call, Reading } from '../http/call.ts'

/** Refusals of a read for which this node's own state is the next best answer. */
const UNCONFIRMED: ReadonlySet<ErrorCode> = new Set(['NO_LEADER', 'NO_QUORUM'])
/** Says how fresh an answer over HTTP is. */
const CONSISTENCY_HEADER = 'x-kvorum-consistency'

/** What to ask for first: waiting for a majority makes sense while a leader is known, or one can be elected. */
export function bestConsistency(executor: Executor): Consistency {
  return executor.position().leader !== '' || !executor.status().quorumLost ? 'linearizable' : 'stale'
}

/** True when a linearizable read that ended with `error` is to be asked again as a stale one. */
export function isUnconfirmed(error: ErrorCode | null): boolean {
  return error !== null && UNCONFIRMED.has(error)
}

/** What `read` gives as fresh as it can be had. */
export async function readFreshest<Answer extends { readonly error: ErrorCode | null }>(
  { door, reply }: Call,
  read: (reading: Reading) => Promise<Answer>,
): Promise<Answer> {
  const consistency = bestConsistency(door.executor)
  reply.header(CONSISTENCY_HEADER, consistency)
  const answer = await read({ consistency })
  if (consistency === 'stale' || !isUnconfirmed(answer.error)) return answer
  reply.header(CONSISTENCY_HEADER, 'stale')
  return read({ consistency: 'stale' })
}
