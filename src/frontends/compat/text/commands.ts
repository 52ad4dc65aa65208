/** Builds cluster commands by name for the compatibility frontends, which always use database 0. */
import { must } from '../../../lib/assert.ts'
import type { Command } from '../../../protocol/commands.ts'
import type { FrontendContext } from '../../context.ts'

/** The command `name` with `args`; asserts that there is such a command. */
export function commandOf(frontend: FrontendContext, name: string, args: readonly Buffer[]): Command {
  return { spec: must(frontend.executor.commands.get(name), `command ${name}`), database: 0, args }
}
