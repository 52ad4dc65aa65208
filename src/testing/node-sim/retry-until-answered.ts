/** Retry helper for the final checks: sends a request to one node until it is answered. */

import type { ParsedReply } from './commands.ts'
import { SimClientConnection, type SimRequest } from './connection.ts'
import type { Machine } from './machine.ts'
import type { HistoryRecorder } from './recorder.ts'

export const RETRY_TIMEOUT_MS = 12_000
const RETRY_DELAY_MS = 50
/** Its client id in the history. */
const CHECKER_CLIENT_ID = 1_000

export function retryUntilAnswered(
  machine: Machine,
  recorder: HistoryRecorder,
  request: SimRequest,
  done: (reply: ParsedReply) => void,
): void {
  const { node } = machine
  const again = (): void => {
    machine.sim.world.schedule(RETRY_DELAY_MS, 'again', () =>
      retryUntilAnswered(machine, recorder, request, done),
    )
  }
  if (node === null) return again()
  const connection = new SimClientConnection(CHECKER_CLIENT_ID, machine, node, recorder, RETRY_TIMEOUT_MS)
  connection.schedule(0, () => {
    connection.send({
      ...request,
      done: (outcome, reply) => {
        if (outcome === 'answer') done(reply)
        else again()
      },
    })
  })
}
