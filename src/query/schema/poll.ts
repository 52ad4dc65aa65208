/** Polling for a change in this node's replicated state. */

import { type Backoff, backoffMs } from '../../lib/backoff.ts'
import type { QueryHost, StatementCall } from '../host.ts'

const BACKOFF: Backoff = { initialMs: 5, maxMs: 200 }

/** Calls `then` once `isOver` holds or the statement's deadline has passed. */
export function poll(
  { clock }: QueryHost,
  call: Pick<StatementCall, 'options'>,
  isOver: () => boolean,
  then: () => void,
): void {
  const check = (retries: number): void => {
    if (isOver() || clock.monotonicMs() >= call.options.deadlineMs) then()
    else clock.setTimer(backoffMs(BACKOFF, retries), () => check(retries + 1))
  }
  check(0)
}
