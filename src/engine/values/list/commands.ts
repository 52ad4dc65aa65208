/** The list commands. */
import type { CommandRow } from '../../commands/command.ts'
import { blockingCommands } from './blocking.ts'
import { moveCommands } from './move.ts'
import { popCommands } from './pop.ts'
import { pushCommands } from './push.ts'
import { readCommands } from './read.ts'
import { removeCommands } from './remove.ts'
import { setCommands } from './set.ts'

export const listCommands: readonly CommandRow[] = [
  ...pushCommands,
  ...popCommands,
  ...readCommands,
  ...setCommands,
  ...removeCommands,
  ...moveCommands,
  ...blockingCommands,
]
