/** Lock entries (R23): the log entries whose effects end with the process that sent them. */

import { lockCommands } from '../../engine/locks/commands.ts'
import { CommandCursor } from '../../protocol/command-cursor.ts'
import { type Entry, EntryKind } from '../../protocol/entry.ts'

export function hasOnlyLocks(entry: Entry): boolean {
  if (entry.kind !== EntryKind.commands) return false
  const { takeLocks, releaseLocks } = lockCommands
  for (const cursor = new CommandCursor(entry); cursor.hasCommand(); cursor.next())
    if (cursor.code !== takeLocks.code && cursor.code !== releaseLocks.code) return false
  return true
}
