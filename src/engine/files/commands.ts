/** Internal commands that store and remove the contents of files. Write plans attach them to rows (file-links.ts). */

import { fromByteString, toByteString } from '../../lib/bytes.ts'
import { integerReply, OK_REPLY } from '../../protocol/reply.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { failedReply } from '../../sql/write-format/outcome.ts'
import { internalCommand } from '../commands/command.ts'
import type { CommandContext } from '../context.ts'
import { FILES_LEVEL } from '../history/versions.ts'
import type { Rows } from '../state/rows.ts'
import { fileColumnIds, removeLinks } from './file-links.ts'
import {
  chunkKey,
  type FileRecord,
  fileKey,
  linksOfTable,
  parseLinkKey,
  readFileRecord,
  sweepKey,
  writeFileRecord,
} from './file-records.ts'

/** A staged file is removed if its gateway node does not renew it for this long. */
export const STAGED_FILE_TTL_MS = 30_000
/** A command of the GC stops with the file that reaches this many records. */
const REMOVED_RECORDS = 1_000
const SWEPT_LINKS = 250

function storeChunk({ rows, stampMs }: CommandContext, args: readonly Buffer[]): Buffer {
  const [name, number, bytes, ref] = args as [Buffer, Buffer, Buffer, Buffer | undefined]
  const [id, chunk] = [`${name}`, Number(`${number}`)]
  const before = readFileRecord(rows, id)
  const dueMs = stampMs + STAGED_FILE_TTL_MS
  const file = before ?? { ref: '', chunks: 0, table: 0, owner: '', links: 0, dueMs }
  if (file.chunks !== chunk || file.ref !== '') return failedReply(new SqlFailure('UPLOAD_EXPIRED'), 0)
  rows.put(chunkKey(id, chunk), bytes)
  writeFileRecord(rows, id, before, { ...file, chunks: chunk + 1, ref: ref?.toString() ?? '' })
  return OK_REPLY
}

/** The files among `args` that exist. */
function filesNamed(rows: Rows, args: readonly Buffer[]): readonly (readonly [string, FileRecord])[] {
  const ids = [...new Set(args.map(String))]
  rows.need(ids.map(fileKey))
  return ids.flatMap((id) => {
    const file = readFileRecord(rows, id)
    return file === null ? [] : [[id, file] as const]
  })
}

function renewStaged({ rows, stampMs }: CommandContext, args: readonly Buffer[]): Buffer {
  for (const [id, file] of filesNamed(rows, args))
    if (file.table === 0) writeFileRecord(rows, id, file, { ...file, dueMs: stampMs + STAGED_FILE_TTL_MS })
  return OK_REPLY
}

function discardStaged({ rows }: CommandContext, args: readonly Buffer[]): Buffer {
  for (const [id, file] of filesNamed(rows, args)) if (file.table === 0) removeFile(rows, id, file)
  return OK_REPLY
}

/** Replies with the number of records removed. */
function removeDue({ rows, stampMs }: CommandContext, args: readonly Buffer[]): Buffer {
  let removed = 0
  for (const [id, file] of filesNamed(rows, args)) {
    if (removed >= REMOVED_RECORDS) break
    if (file.links > 0 || file.dueMs >= stampMs) continue
    removeFile(rows, id, file)
    removed += 1 + file.chunks
  }
  return integerReply(removed)
}

function removeFile(rows: Rows, id: string, file: FileRecord): void {
  for (let chunk = 0; chunk < file.chunks; chunk++) rows.put(chunkKey(id, chunk), null)
  writeFileRecord(rows, id, file, null)
}

/** Checks the next batch of a table's links, and removes those whose column is gone. */
function sweepLinks(context: CommandContext, [arg]: readonly Buffer[]): Buffer {
  const { rows, tables } = context
  const table = Number(`${arg}`)
  const cursor = rows.get(sweepKey(table))
  if (cursor === null) return OK_REPLY
  const keys = rows.range(toByteString(cursor), linksOfTable(table).to, SWEPT_LINKS, 0).map(({ key }) => key)
  const kept = fileColumnIds(tables.definitions.tableById(table))
  removeLinks(
    context,
    keys.filter((key) => !kept.has(parseLinkKey(key).column)),
  )
  rows.put(sweepKey(table), keys.length < SWEPT_LINKS ? null : fromByteString(`${keys.at(-1)}\0`))
  return OK_REPLY
}

const CLEANUP = { does: 'write', isNeverRefused: true, level: FILES_LEVEL } as const

export const fileCommands = {
  storeFileChunk: internalCommand(80, 'internal|storechunk', {
    syntax: 'file:string number:string bytes:string [ref:string]',
    does: 'grow',
    level: FILES_LEVEL,
    summary: 'Stores the next chunk of a staged file. The last one comes with the reference.',
    execute: storeChunk,
  }),
  renewFiles: internalCommand(81, 'internal|renewfiles', {
    ...CLEANUP,
    syntax: 'file:string...',
    summary: 'Extends the TTL of staged files.',
    execute: renewStaged,
  }),
  discardFiles: internalCommand(82, 'internal|discardfiles', {
    ...CLEANUP,
    syntax: 'file:string...',
    summary: 'Removes files that are still staged.',
    execute: discardStaged,
  }),
  removeFiles: internalCommand(83, 'internal|removefiles', {
    ...CLEANUP,
    syntax: 'file:string...',
    summary: 'Removes files that have expired or that no row refers to any more.',
    execute: removeDue,
  }),
  sweepFileLinks: internalCommand(84, 'internal|sweeplinks', {
    ...CLEANUP,
    syntax: 'table:string',
    summary: 'Releases part of the files of a dropped table or column.',
    execute: sweepLinks,
  }),
}
