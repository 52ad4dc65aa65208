/** The catalog records (M7) in an entry of a shard's log, which can be read without applying it. */
import { CommandCursor } from '../../protocol/command-cursor.ts'
import { type Entry, EntryKind } from '../../protocol/entry.ts'
import { shardCommands } from './commands.ts'
import { decodeItem, type NumberedItem } from './numbered-log.ts'

/** A record, with the index of its entry and the number of its command in that entry. */
export interface LoggedRecord extends NumberedItem {
  readonly index: number
  readonly command: number
}

/** Includes records that the shard ignores because they are not its next one. */
export function recordsIn(entry: Entry): LoggedRecord[] {
  const records: LoggedRecord[] = []
  if (entry.kind !== EntryKind.commands) return records
  for (const cursor = new CommandCursor(entry); cursor.hasCommand(); cursor.next()) {
    if (cursor.code !== shardCommands.applyRecord.code) continue
    const record = decodeItem(cursor.decode().args[0] as Buffer)
    records.push({ ...record, index: entry.index, command: cursor.number })
  }
  return records
}
