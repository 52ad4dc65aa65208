/** Retry helper for the final checks: sends a request to one node until it is answered. */

import type { Parsed } from './commands.ts'
import { Connection, type Request } from './connection.ts'
import type { Machine } from './machine.ts'
import type { Recorder } from './recorder.ts'

export const INSIST_MS = 12_000
const AGAIN_MS = 50
/** Its client id in the history. */
const JUDGE = 1_000

export function insist(
  machine: Machine,
  recorder: Recorder,
  request: Request,
  done: (reply: Parsed) => void,
): void {
  const { node } = machine
  const again = (): void => {
    machine.sim.world.schedule(AGAIN_MS, 'again', () => insist(machine, recorder, request, done))
  }
  if (node === null) return again()
  const connection = new Connection(JUDGE, machine, node, recorder, INSIST_MS)
  connection.turn(0, () => {
    connection.send({
      ...request,
      done: (outcome, reply) => {
        if (outcome === 'answer') done(reply)
        else again()
      },
    })
  })
}
