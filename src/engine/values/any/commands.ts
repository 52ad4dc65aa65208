/** The generic commands: those that work on keys of any type or on whole databases. */
import type { CommandRow } from '../../commands/command.ts'
import { dbsize, flushall, flushdb, swapdb } from './database.ts'
import { dumpCommands } from './dump.ts'
import { expire, expireat, pexpire, pexpireat } from './expire.ts'
import { delCommands, existsCommands, type } from './keys.ts'
import { memoryCommands } from './memory.ts'
import { objectCommands } from './object.ts'
import { renameCommands } from './rename.ts'
import { scanCommands } from './scan.ts'
import { expiretime, persist, pexpiretime, pttl, ttl } from './ttl.ts'

export const anyCommands: readonly CommandRow[] = [
  ...delCommands,
  ...existsCommands,
  expire,
  pexpire,
  expireat,
  pexpireat,
  ttl,
  pttl,
  expiretime,
  pexpiretime,
  persist,
  type,
  ...renameCommands,
  ...objectCommands,
  ...memoryCommands,
  ...dumpCommands,
  ...scanCommands,
  dbsize,
  flushall,
  flushdb,
  swapdb,
]
