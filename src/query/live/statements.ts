/** KILL LIVE QUERY. */

import { errorOfResult } from '../../api/command-error.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { CallbackRunnerOf } from '../call.ts'
import { messageResult } from '../runtime/outcome.ts'

/** The command is applied on every node, and the one that has the live query ends it. */
export const killLive: CallbackRunnerOf<'kill live'> = (host, { options }, { query }, done) => {
  const command = { spec: internalCommands.killLive, database: 0, args: [Buffer.from(query)] }
  host.group.execute(command, options, (result) => {
    const error = errorOfResult(result)
    done(error === null ? messageResult(`Live query killed: ${query}`) : { kind: 'error', error })
  })
}
