/** Counts the blocked clients: those in a blocking command, and those held by CLIENT PAUSE. */
import type { FrontendContext } from '../context.ts'

export function blockedClients({ clients, gate }: FrontendContext): number {
  // A paused client has exactly one held command, because later ones are not processed.
  let blocked = gate.pause.waitingCount
  for (const client of clients.resp.values()) if (client.unblocker !== null) blocked++
  return blocked
}
