/** The sorted set commands. */
import type { CommandRow } from '../../commands/command.ts'
import { addCommands } from './add.ts'
import { blockingCommands } from './blocking.ts'
import { combineCommands } from './combine.ts'
import { popCommands } from './pop.ts'
import { randomCommands } from './random.ts'
import { rangeCommands } from './range.ts'
import { readCommands } from './read.ts'
import { removeCommands } from './remove.ts'
import { scanCommands } from './scan.ts'

export const sortedSetCommands: readonly CommandRow[] = [
  ...addCommands,
  ...removeCommands,
  ...readCommands,
  ...rangeCommands,
  ...popCommands,
  ...randomCommands,
  ...scanCommands,
  ...combineCommands,
  ...blockingCommands,
]
