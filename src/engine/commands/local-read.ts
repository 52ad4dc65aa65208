/** Local reads never leave their node, so they bring a function in place of encoded arguments and replies. */

import type { Command } from '../../protocol/commands.ts'
import { OK_REPLY } from '../../protocol/reply.ts'
import type { CommandContext } from '../context.ts'
import type { CommandRow } from './command.ts'

/** A command of the kind `row` that calls `run`, and calls it again after each miss. `run` must pass a miss on. */
export function localRead(row: CommandRow, run: (context: CommandContext) => void): Command {
  const spec: CommandRow = {
    ...row,
    execute: (context) => {
      run(context)
      return OK_REPLY
    },
  }
  return { spec, database: 0, args: [] }
}
