/** The types of command-index.ts, bound to the FrontendContext. */
import type { CommandEntryOf, CommandIndex } from '../command-index.ts'
import type { Door } from '../door.ts'

export { supportedSubcommands } from '../command-index.ts'

export type CommandEntry = CommandEntryOf<Door>
export type Commands = CommandIndex<Door>
