/** The set commands. */
import type { CommandRow } from '../../commands/command.ts'
import { changeCommands } from './change.ts'
import { combineCommands } from './combine.ts'
import { randomCommands } from './random.ts'
import { readCommands } from './read.ts'

export const setCommands: readonly CommandRow[] = [
  ...changeCommands,
  ...readCommands,
  ...randomCommands,
  ...combineCommands,
]
