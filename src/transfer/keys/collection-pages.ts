/** A paged reader for collections of any size, from a cluster or Redis. The collection may change meanwhile. */
import type { Reply } from '../../client/reply.ts'
import { FIELD_TIME_MAX_MS } from '../../engine/values/hash/expire.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { quoteValue } from '../bad-input.ts'
import {
  BEGINNING,
  bulkBytes,
  type CollectionCopier,
  type CollectionCursor,
  type CollectionEntry,
  copiers,
  fieldsIn,
  itemsOf,
} from '../restore-missing/collection-copiers.ts'
import type { TransferStats } from '../task.ts'
import { fieldEntry } from './dump-values.ts'
import { pagedGroups } from './group-pages.ts'
import type { RunCommand } from './key-commands.ts'
import {
  bytesOf,
  type KeyHead,
  PART_ENTRIES,
  type PartRecord,
  PartSplitter,
  type StreamMetadata,
  type TextOrBytes,
  type TransferCollectionType,
} from './key-record.ts'

/** A server whose collections are read. */
export interface PagedSource {
  readonly ask: RunCommand
  /** The time on which idle times are based. */
  readonly nowMs: () => number
}

export const WITHOUT_PRODUCERS = 'The idempotency state of streams (XADD IDMP) is not copied'
export const WITHOUT_BLESSING = 'The protection of keys from eviction (BLESS) is not copied'
export const MEMBER_TTLS = 'TTLs of set members are not supported'
/** By default the first page is small, because the size of the entries is not known yet. */
const FIRST_PAGE_ENTRIES = 8
const PAGE_BYTES = 2 * 1024 * 1024
/** HPEXPIRETIME's result for a field that no longer exists. */
const NO_FIELD = -2

export async function* pagedCollection(
  { ask, nowMs }: PagedSource,
  head: KeyHead,
  type: TransferCollectionType,
  tally: TransferStats,
  firstPageEntries = FIRST_PAGE_ENTRIES,
): AsyncGenerator<PartRecord[]> {
  const form = copiers[type] as CollectionCopier
  const key = bytesOf(head.key)
  const parts = new PartSplitter(head, type)
  let limit = firstPageEntries
  let count = 0
  for (let cursor: CollectionCursor | null = BEGINNING; cursor !== null;) {
    const page = await ask(form.read(key, cursor, limit))
    if (page.kind === 'error') {
      if (limit === 1)
        throw new CliError(exitCodes.failed, `Cannot read key ${quoteValue(key)}: ${page.text}`)
      limit = 1
      continue
    }
    const entries = form.entriesIn(page)
    const isAtEnd = (type === 'list' || type === 'stream') && entries.length < limit
    cursor = isAtEnd ? null : form.next(page, cursor, entries)
    count += entries.length
    const bytes = entries.flat().reduce((sum, { length }) => sum + length, 1)
    limit = Math.max(1, Math.min(PART_ENTRIES, 8 * limit, Math.floor((limit * PAGE_BYTES) / bytes)))
    yield parts.add(type === 'hash' ? await withFieldExpiries(ask, key, entries, tally) : entries)
  }
  const info = type === 'stream' ? requirePermission(key, await ask(['XINFO', 'STREAM', key])) : null
  if (info?.kind === 'error' && count === 0) return
  const facts = info === null ? null : infoIn(info)
  if (Number(facts?.get('groups')) > 0) {
    for await (const group of pagedGroups(ask, key, nowMs)) yield [...parts.addGroup(group)]
  }
  if (Number(facts?.get('pids-tracked')) > 0) tally.warn(WITHOUT_PRODUCERS, `key ${quoteValue(key)}`)
  yield parts.end(streamMetadataIn(facts, count))
}

/** Valkey allows later expiry times for hash fields than Redis and Kvorum do. */
export function limitFieldTime(
  expiresAt: number,
  key: TextOrBytes,
  tally: TransferStats,
  latest = FIELD_TIME_MAX_MS,
): number {
  if (expiresAt <= latest) return expiresAt
  const year = new Date(latest).getUTCFullYear()
  tally.warn(`Later expiry times of hash fields were moved to the year ${year}`, `key ${quoteValue(key)}`)
  return latest
}

/** Other errors mean that there is nothing to read, but a permission error hides existing data. */
export function requirePermission(key: Buffer, reply: Reply): Reply {
  if (reply.kind !== 'error' || !/NOPERM|ACL failure/.test(reply.text)) return reply
  throw new CliError(exitCodes.forbidden, `Cannot read key ${quoteValue(key)}: ${reply.text}`)
}

/** Redis before 7.4 rejects the command, and has no field expiry. */
async function withFieldExpiries(
  ask: RunCommand,
  key: Buffer,
  fields: readonly CollectionEntry[],
  tally: TransferStats,
): Promise<readonly CollectionEntry[]> {
  if (fields.length === 0) return fields
  const names = fields.map(([name]) => name as Buffer)
  const times = itemsOf(
    requirePermission(key, await ask(['HPEXPIRETIME', key, 'FIELDS', `${names.length}`, ...names])),
  )
  return fields.flatMap(([name, value], at) => {
    const time = times[at]
    const expiresAt = time?.kind === 'integer' ? Number(time.value) : 0
    return expiresAt === NO_FIELD
      ? []
      : [fieldEntry(name as Buffer, value as Buffer, limitFieldTime(Math.max(0, expiresAt), key, tally))]
  })
}

function infoIn(reply: Reply): ReadonlyMap<string, string> {
  const textOf = (item: Reply | undefined): string =>
    `${item?.kind === 'integer' ? item.value : bulkBytes(item)}`
  return new Map(Array.from(fieldsIn(reply), ([name, item]) => [name, textOf(item)]))
}

function streamMetadataIn(info: ReadonlyMap<string, string> | null, entries: number): StreamMetadata | null {
  const lastId = info?.get('last-generated-id')
  if (info === null || lastId === undefined) return null
  const added = Math.max(entries, Number(info.get('entries-added') ?? 0))
  return { lastId, highestDeletedId: info.get('max-deleted-entry-id') ?? '0-0', added }
}
