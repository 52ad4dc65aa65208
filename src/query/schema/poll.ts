/** Waiting for a change in this node's replicated state. */

import type { QueryHost, StatementCall } from '../host.ts'

const FIRST_DELAY_MS = 5
const DELAY_MS_MAX = 200

/** Calls `then` once `isOver` holds or the statement's deadline has passed. */
export function poll(
  { clock }: QueryHost,
  call: Pick<StatementCall, 'options'>,
  isOver: () => boolean,
  then: () => void,
): void {
  const look = (delayMs: number): void => {
    if (isOver() || clock.monotonicMs() >= call.options.deadlineMs) then()
    else clock.setTimer(delayMs, () => look(Math.min(2 * delayMs, DELAY_MS_MAX)))
  }
  look(FIRST_DELAY_MS)
}
