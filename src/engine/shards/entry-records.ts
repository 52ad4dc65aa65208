/** The catalog records (M7) in an entry of a shard's log, which can be read without applying it. */
import { commandCodeAt, decodeCommand, skipCommand } from '../../protocol/commands.ts'
import { type Entry, EntryKind, entryPayload } from '../../protocol/entry.ts'
import { decodeRunHeader, STAMP_SIZE } from '../../protocol/runs.ts'
import { shardCommands } from './commands.ts'
import { decodeItem, type NumberedItem } from './numbered-log.ts'

/** Includes records that the shard ignores because they are not its next one. */
export function recordsIn(entry: Entry): NumberedItem[] {
  const records: NumberedItem[] = []
  if (entry.kind !== EntryKind.commands) return records
  const payload = entryPayload(entry)
  for (let at = STAMP_SIZE; at < payload.length; ) {
    const { start, count } = decodeRunHeader(payload, at)
    at = start
    for (let left = count; left > 0; left--, at = skipCommand(payload, at)) {
      if (commandCodeAt(payload, at) === shardCommands.applyRecord.code)
        records.push(decodeItem(decodeCommand(payload, at).args[0] as Buffer))
    }
  }
  return records
}
