/** The hash commands. */
import type { CommandRow } from '../../commands/command.ts'
import { expireCommands } from './expire.ts'
import { incrementCommands } from './increment.ts'
import { randomCommands } from './random.ts'
import { readCommands } from './read.ts'
import { ttlCommands } from './ttl.ts'
import { wholeCommands } from './whole.ts'
import { writeCommands } from './write.ts'

export const hashCommands: readonly CommandRow[] = [
  ...writeCommands,
  ...readCommands,
  ...wholeCommands,
  ...randomCommands,
  ...incrementCommands,
  ...expireCommands,
  ...ttlCommands,
]
