/**
 * A SCAN reader for a Redis that cannot be replicated. Each key is read as it is when the scan reaches it. Only
 * ordinary read commands are used, because DUMP may be refused or have an unknown format.
 */
import type { Reply } from '../../client/reply.ts'
import { limits } from '../../protocol/limits.ts'
import { CliError, exitCodes } from '../../remote/cli-error.ts'
import { BadInput, quoteValue, type RecordBatches } from '../bad-input.ts'
import { MEMBER_TTLS, pagedCollection, requirePermission } from '../keys/collection-pages.ts'
import {
  bytesOf,
  type KeyHead,
  limitKeyTime,
  PART_ENTRIES,
  type PartRecord,
  type TransferCollectionType,
  type TransferKey,
} from '../keys/key-record.ts'
import { bulkBytes, itemsOf } from '../restore-missing/collection-copiers.ts'
import type { TransferStats } from '../task.ts'
import type { RedisSource } from './redis-source.ts'

const SCAN_COUNT = '500'
/** Bounds the search for databases, because some servers accept any number in SELECT. */
const PROBED_DATABASES = 1_024
const BATCH_BYTES = 1024 * 1024
/** Small collections with this many entries in total share their round trips. */
const PIPELINED_ENTRIES = 5 * PART_ENTRIES
/** The command that returns the size of each type. */
const SIZES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    string: 'STRLEN',
    hash: 'HLEN',
    set: 'SCARD',
    list: 'LLEN',
    zset: 'ZCARD',
    stream: 'XLEN',
  }),
)

interface ScannedKey {
  readonly head: KeyHead
  readonly type: string
  readonly size: number
}

export interface RedisScanOptions {
  readonly databases: readonly number[]
  readonly match: string
  readonly nowMs: () => number
}

/** The databases listed by INFO keyspace. If the server does not report it, they are found with SELECT. */
export async function databasesOf(source: RedisSource, keyspace: string): Promise<number[]> {
  if (keyspace !== '') return Array.from(keyspace.matchAll(/^db(\d+):/gm), ([, number]) => Number(number))
  const numbers = [...Array(PROBED_DATABASES).keys()]
  const replies = await source.askAll(numbers.map((number) => ['SELECT', `${number}`]))
  const errors = replies.map((reply) => (reply.kind === 'error' ? reply.text : ''))
  const end = errors.findIndex((text, at) => at > 0 && text !== '')
  if (end < 0) return numbers
  // Any other error may hide a database, so the scan must meet it and report it.
  return numbers.slice(0, /out of range|invalid DB index/.test(errors[end] as string) ? end : end + 1)
}

export async function* scannedKeys(
  source: RedisSource,
  tally: TransferStats,
  options: RedisScanOptions,
): RecordBatches<TransferKey> {
  for (const database of options.databases) {
    // Some servers have a single database and no SELECT.
    const selected = await source.ask(['SELECT', `${database}`])
    if (selected.kind === 'error' && database !== 0) {
      tally.warn(`Skipped a database that could not be selected (${selected.text})`, `database ${database}`)
      continue
    }
    let cursor = '0'
    do {
      const [next, keys] = itemsOf(
        checked(await source.ask(['SCAN', cursor, 'MATCH', options.match, 'COUNT', SCAN_COUNT])),
      )
      cursor = bulkBytes(next).toString()
      const found = await describeKeys(source, database, itemsOf(keys).map(bulkBytes), options.nowMs)
      yield* recordsOf(source, found, tally, options.nowMs)
    } while (cursor !== '0')
  }
}

/** Fetches the type, expiry and size of the keys that still exist. */
async function describeKeys(
  source: RedisSource,
  database: number,
  keys: Buffer[],
  nowMs: () => number,
): Promise<ScannedKey[]> {
  const types = (await source.askAll(keys.map((key) => ['TYPE', key]))).map((reply) =>
    checked(reply).kind === 'status' ? (reply as Reply & { kind: 'status' }).text : '',
  )
  const askedMs = nowMs()
  const numbers = await source.askAll(
    keys.flatMap((key, at) => [
      ['PTTL', key],
      [SIZES.get(types[at] ?? '') ?? 'EXISTS', key],
    ]),
  )
  return keys.flatMap((key, at) => {
    const leftMs = numberIn(checked(numbers[2 * at] as Reply))
    if (leftMs < -1 || types[at] === 'none') return []
    const head = { position: 0, database, key, expiresAt: leftMs === -1 ? 0 : limitKeyTime(askedMs + leftMs) }
    return [{ head, type: types[at] ?? '', size: numberIn(numbers[2 * at + 1]) }]
  })
}

async function* recordsOf(
  source: RedisSource,
  found: readonly ScannedKey[],
  tally: TransferStats,
  nowMs: () => number,
): RecordBatches<TransferKey> {
  async function* pagesOf({ head, type }: ScannedKey, firstPageEntries?: number): RecordBatches<TransferKey> {
    const pages = pagedCollection(
      { ask: (words) => source.ask(words), nowMs },
      head,
      type as TransferCollectionType,
      tally,
      firstPageEntries,
    )
    for await (const parts of pages) {
      if (type === 'set' && (await hasMemberTtls(source, parts))) return yield [leftOut(head, MEMBER_TTLS)]
      yield parts
    }
  }
  const readWhole = async (one: ScannedKey): Promise<(TransferKey | BadInput)[]> => {
    const parts: (TransferKey | BadInput)[] = []
    for await (const page of pagesOf(one, one.size + 1)) parts.push(...page)
    return parts
  }
  const strings: KeyHead[] = []
  let small: ScannedKey[] = []
  let entries = 0
  for (const one of found) {
    const { head, type, size } = one
    if (!SIZES.has(type)) yield [leftOut(head, `type ${type} is not supported`)]
    else if (type === 'string' && size > limits.valueBytes)
      yield [leftOut(head, `the value is ${size} bytes long; the limit is ${limits.valueBytes}`)]
    else if (type === 'string') strings.push(head)
    else if (size > PART_ENTRIES) yield* pagesOf(one)
    else {
      small.push(one)
      entries += size
      if (entries < PIPELINED_ENTRIES) continue
      yield (await Promise.all(small.map(readWhole))).flat()
      small = []
      entries = 0
    }
  }
  yield (await Promise.all(small.map(readWhole))).flat()
  yield* stringsOf(source, strings)
}

/** Redis before 8.12 rejects the command, and has no such TTLs. */
async function hasMemberTtls(source: RedisSource, parts: readonly PartRecord[]): Promise<boolean> {
  for (const { key, entries } of parts) {
    const reply = await source.ask(['SPEXPIRETIME', key, 'MEMBERS', `${entries.length}`, ...entries.flat()])
    if (itemsOf(requirePermission(bytesOf(key), reply)).some((time) => numberIn(time) > 0)) return true
  }
  return false
}

/** Replies are read one at a time, because each may be large. */
async function* stringsOf(source: RedisSource, heads: readonly KeyHead[]): RecordBatches<TransferKey> {
  source.send(heads.map(({ key }) => ['GET', key]))
  let batch: (TransferKey | BadInput)[] = []
  let bytes = 0
  for (const head of heads) {
    const reply = await source.reply()
    if (reply.kind === 'null') continue
    if (reply.kind === 'error') batch.push(leftOut(head, reply.text))
    else batch.push({ ...head, type: 'string', value: bulkBytes(reply), mediaType: null })
    bytes += bulkBytes(reply).length
    if (bytes < BATCH_BYTES) continue
    yield batch
    batch = []
    bytes = 0
  }
  yield batch
}

function leftOut({ key }: KeyHead, why: string): BadInput {
  return new BadInput(`key ${quoteValue(key)}: ${why}`, 'use --max-errors N to skip it')
}

function checked(reply: Reply): Reply {
  if (reply.kind !== 'error') return reply
  throw new CliError(exitCodes.failed, `Cannot read from the source: ${reply.text}`)
}

function numberIn(reply: Reply | undefined): number {
  return reply?.kind === 'integer' ? Number(reply.value) : 0
}
