/** KILL LIVE QUERY. */

import { internalCommands } from '../../engine/commands/command-table.ts'
import type { RunnerOf } from '../call.ts'
import { message } from '../runtime/outcome.ts'
import { execute } from '../waits.ts'

/** The command is applied on every node, and the one that has the live query ends it. */
export const killLive: RunnerOf<'kill live'> = function* ({ host, options }, { query }) {
  const command = { spec: internalCommands.killLive, database: 0, args: [Buffer.from(query)] }
  yield* execute(host.group, command, options)
  return message(`Live query killed: ${query}`)
}
