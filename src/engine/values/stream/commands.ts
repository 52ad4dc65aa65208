/** The stream commands. */
import type { CommandRow } from '../../commands/command.ts'
import { xaddCommand } from './add.ts'
import { changeCommands } from './change.ts'
import { infoCommands } from './info.ts'
import { rangeCommands } from './range.ts'
import { xreadCommand } from './read.ts'
import { xtrimCommand } from './trim.ts'

export const streamCommands: readonly CommandRow[] = [
  xaddCommand,
  xtrimCommand,
  ...changeCommands,
  ...rangeCommands,
  xreadCommand,
  ...infoCommands,
]
