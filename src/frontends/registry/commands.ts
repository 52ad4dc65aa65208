/** The types of command-index.ts, bound to the FrontendContext. */
import type { CommandEntryOf, CommandIndex } from '../command-index.ts'
import type { FrontendContext } from '../context.ts'

export { supportedSubcommands } from '../command-index.ts'

export type CommandEntry = CommandEntryOf<FrontendContext>
export type Commands = CommandIndex<FrontendContext>
