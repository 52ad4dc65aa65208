/**
 * The catalog log (M7): the meta group stores a record for each command that changes the catalog, and every shard
 * applies the records in order (M8). A record is an item of a numbered log with this body:
 *
 *   digest, 32 bytes | number of parts u32 | for each part: tag u8 | its changes (catalog-parts.ts)
 */

import { ByteReader } from '../../lib/byte-reader.ts'
import { ByteWriter } from '../../lib/byte-writer.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { sha2 } from '../../lib/digests.ts'
import { limits } from '../../protocol/limits.ts'
import { errorCodeReply } from '../../protocol/reply.ts'
import { isAdmin } from '../accounts/audit-log.ts'
import type { CommandContext } from '../context.ts'
import { SHARDS_LEVEL } from '../history/versions.ts'
import { CommandAborted } from '../state/abort.ts'
import { tooNew } from '../too-new.ts'
import { CATALOG_PARTS } from './catalog-parts.ts'
import { CATALOG_LOG, decodeItem } from './numbered-log.ts'
import { DIGEST_SIZE } from './sharding.ts'

/** Meter charge for encoding and hashing a record. */
const RECORD_BYTE_COST = 50

const NOT_IN_SHARD = errorCodeReply('CROSS_GROUP', 'only the meta group changes the catalog')

export function recordKey(number: number): ByteString {
  return CATALOG_LOG.key(number)
}

/** Runs at the end of every write in a sharded cluster, while the command can still be undone. */
export function recordCatalogChanges(context: CommandContext): void {
  const { sharding, catalog, engineLevel } = context
  if (engineLevel < SHARDS_LEVEL || sharding.head !== sharding.committed.head) return
  if (!catalog.isRequested && CATALOG_PARTS.every((part) => part.changes(context, false) === null)) return
  if (sharding.isShard) throw new CommandAborted(NOT_IN_SHARD)
  // The record of a new cluster version comes with whichever command is next, and must not fail it.
  if (engineLevel === sharding.head.level) checkBacklog(context)
  storeRecord(context)
}

/** The cluster's own commands, such as those of tasks, have no account. */
function checkBacklog({ sharding, account, rows }: CommandContext): void {
  const { version, bytes } = sharding.reportedByAll
  if (sharding.head.bytes - bytes <= limits.catalogLogBytes || account === '' || isAdmin(rows, account))
    return
  const shard = 1 + sharding.reports.findIndex((report) => report.version === version)
  const detail = `shard ${shard} lacks more than ${limits.catalogLogBytes} bytes of catalog changes`
  throw new CommandAborted(errorCodeReply('OVERLOADED', `${detail}, so only administrators can make more`))
}

function storeRecord(context: CommandContext): void {
  const { sharding, catalog, engineLevel, meter } = context
  const { head } = sharding
  const parts = CATALOG_PARTS.flatMap((part) => {
    const write = part.changes(context, head.version === 0)
    return write === null ? [] : [{ tag: part.tag, write }]
  })
  const writer = new ByteWriter()
  writer.raw(head.digest)
  writer.u64(catalog.term)
  writer.u64(catalog.index)
  const partsAt = writer.size
  writer.list(parts, ({ tag, write }) => {
    writer.u8(tag)
    write(writer)
  })
  const hashed = writer.finish()
  meter.charge(RECORD_BYTE_COST * hashed.length)
  meter.hold(2 * hashed.length)
  const digest = sha2(hashed, 256)
  const version = head.version + 1
  const size = CATALOG_LOG.append(context, version, head.bytes, [digest, hashed.subarray(partsAt)])
  sharding.update({ head: { version, bytes: head.bytes + size, digest, level: engineLevel } })
}

/** Does nothing unless the record is the shard's next one. */
export function applyRecord(context: CommandContext, record: Buffer): void {
  const { sharding } = context
  const { number, endBytes, body } = decodeItem(record)
  if (number !== sharding.version + 1) return
  const reader = new ByteReader(body)
  const digest = Buffer.from(reader.raw(DIGEST_SIZE))
  reader.list(() => {
    const tag = reader.u8()
    const part = CATALOG_PARTS.find((one) => one.tag === tag)
    if (part === undefined) throw tooNew(`part ${tag} of a catalog record`)
    part.apply(context, reader)
  })
  reader.end()
  sharding.update({ head: { version: number, bytes: endBytes, digest, level: context.engineLevel } })
}

/** Deletes records up to `until`, but none that a shard has not reported. */
export function deleteRecords({ sharding, rows }: CommandContext, until: number): void {
  const last = Math.min(until, sharding.reportedByAll.version)
  if (last <= sharding.deleted.version) return
  const { number, endBytes } = CATALOG_LOG.remove(rows, sharding.deleted.version, last)
  sharding.update({ deleted: { version: number, bytes: endBytes } })
}
