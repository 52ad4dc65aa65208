/**
 * File reader: reads a stored file from the applied state, chunk by chunk. It pins no snapshot, so a slow client holds
 * nothing. Chunks never change and ids are never reused, so a read gets the right bytes or finds that they are gone.
 */

import type { FileReader } from '../api/files.ts'
import type { Group } from '../api/group.ts'
import { clusterError, type StatementError } from '../api/sql.ts'
import { fileColumnIds } from '../engine/files/file-links.ts'
import {
  CHUNK_BYTES,
  chunkKey,
  decodeFileRecord,
  fileKey,
  linksOfFile,
  parseLinkKey,
} from '../engine/files/file-records.ts'
import type { ByteString } from '../lib/bytes.ts'
import { errorCode } from '../lib/coded-error.ts'
import { absentShard } from '../query/runtime/outcome.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import { TableKeyspace } from '../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../sql/schema/definition.ts'
import { type FileRef, isStoredFileId, parseFileRef } from '../sql/types/file-ref.ts'

/**
 * Opens a file that a row of `owner` refers to, or fails with FILE_NOT_FOUND. `owner` is ignored for a shared table.
 * Authorization and the read barrier are up to the caller. `done` may be called at once.
 */
export function openStoredFile(
  group: Group,
  table: TableDefinition,
  owner: string,
  id: string,
  done: (file: FileReader | StatementError) => void,
): void {
  const notFound = (): void => done({ kind: 'sql', failure: new SqlFailure('FILE_NOT_FOUND') })
  if (!isStoredFileId(id)) return notFound()
  group.readRange(
    linksOfFile(TableKeyspace.visibleTo(owner, table), id),
    table.columns.length,
    (error, links) => {
      if (error !== null) return done(readError(group, error))
      const now = group.state.tables.definitions.tableByOid(table.oid ?? 0)
      // A rewrite moves the links to the table's new id.
      if (now !== null && now.id !== table.id) return openStoredFile(group, now, owner, id, done)
      const columns = fileColumnIds(now)
      if (!links.some(({ key }) => columns.has(parseLinkKey(key).column))) return notFound()
      readValue(group, fileKey(id), done, (record) =>
        record === null ? notFound() : done(readerOf(group, parseFileRef(decodeFileRecord(record).ref))),
      )
    },
  )
}

function readerOf(group: Group, ref: FileRef): FileReader {
  return {
    ref,
    read: (offset, done) =>
      readValue(group, chunkKey(ref.id, Math.floor(offset / CHUNK_BYTES)), done, (chunk) => {
        if (offset >= ref.size) done(null)
        else if (chunk !== null) done(chunk.subarray(offset % CHUNK_BYTES))
        else done({ kind: 'sql', failure: new SqlFailure('FILE_REMOVED', [ref.name]) })
      }),
  }
}

function readValue(
  group: Group,
  key: ByteString,
  fail: (error: StatementError) => void,
  done: (value: Buffer | null) => void,
): void {
  group.readRange({ from: key, to: `${key}\0` }, 1, (error, rows) =>
    error === null ? done(rows[0]?.value ?? null) : fail(readError(group, error)),
  )
}

function readError(group: Group, error: Error): StatementError {
  if (errorCode(error) === 'CLOSED' && group.state.sharding.isShard) return absentShard(group.id)
  return { ...clusterError('INTERNAL', error.message), effect: 'none' }
}
