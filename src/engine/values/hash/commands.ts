/** The hash commands. */
import type { CommandRow } from '../../commands/command.ts'
import { combinedCommands } from './combined.ts'
import { expireCommands } from './expire.ts'
import { incrementCommands } from './increment.ts'
import { randomCommands } from './random.ts'
import { readCommands } from './read.ts'
import { readAllCommands } from './read-all.ts'
import { ttlCommands } from './ttl.ts'
import { writeCommands } from './write.ts'

export const hashCommands: readonly CommandRow[] = [
  ...writeCommands,
  ...readCommands,
  ...readAllCommands,
  ...randomCommands,
  ...incrementCommands,
  ...expireCommands,
  ...ttlCommands,
  ...combinedCommands,
]
