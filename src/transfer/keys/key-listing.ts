/** The key source of an export: strings come from the listing's snapshot, and collections are read just after. */
import type { Reply } from '../../client/reply.ts'
import { decodeDump } from '../../engine/values/any/rdb/dump-format.ts'
import { globMatches } from '../../protocol/glob.ts'
import type { ExportOptions } from '../options.ts'
import { amount } from '../summary.ts'
import { type KeyspaceTask, keyspaceTasksOf, type TransferTask } from '../task.ts'
import { pagedCollection } from './collection-pages.ts'
import { entriesOf, streamMetadataOf, typeOf } from './dump-values.ts'
import { type CommandArgs, isError, type JsonWord, KeyCommands } from './key-commands.ts'
import {
  bytesOf,
  isLast,
  type KeyHead,
  PART_ENTRIES,
  PartSplitter,
  type TransferCollectionType,
  type TransferKey,
} from './key-record.ts'
import { expiryOf, keyOf, type ListedKeyJson, listingPages } from './listing-pages.ts'

/** The number of collections fetched by one request. */
const DUMPS_MAX = 500
/** Dumps the keys in order, until the dumps exceed a megabyte. */
const DUMPS = `local dumps, bytes = {}, 0
for at, key in ipairs(KEYS) do
  dumps[at] = redis.pcall('DUMP', key)
  if type(dumps[at]) == 'string' then bytes = bytes + #dumps[at] end
  if bytes > 1048576 then break end
end
return dumps`
/** XINFO needs a connection or a script. */
const STREAM_INFO = "return redis.pcall('XINFO', ARGV[1], KEYS[1], unpack(ARGV, 2))"
const SNAPSHOT_LOST =
  'The export is not a consistent snapshot: a node lost the snapshot, so the remaining keys were read from a newer one'

export async function* listedKeys(
  task: TransferTask,
  options: ExportOptions,
): AsyncGenerator<readonly TransferKey[]> {
  for (const each of await keyspaceTasksOf(task, options)) yield* keysOfTask(each, options)
}

async function* keysOfTask(
  task: KeyspaceTask,
  options: ExportOptions,
): AsyncGenerator<readonly TransferKey[]> {
  const { link, tally, listener } = task
  const commands = new KeyCommands(link)
  const { match = '*', type } = options
  const pattern = Buffer.from(match)
  const prefix = Buffer.from(/^[^*?[\\]*/.exec(match)?.[0] ?? '')
  const isWanted = (item: ListedKeyJson): boolean =>
    (type === undefined || type === (item.members === undefined ? 'string' : item.type)) &&
    (match === '*' || globMatches(pattern, bytesOf(keyOf(item))))
  const sizes = await commands.sizes(options.database)
  const total = prefix.length > 0 ? 0 : [...sizes.values()].reduce((sum, size) => sum + size, 0)
  let seen = 0
  for (const database of sizes.keys()) {
    const listing = { database, prefix, isKeysOnly: false, onBreak: () => tally.warn(SNAPSHOT_LOST) }
    for await (const items of listingPages(link, listing)) {
      for await (const records of recordsOf(task, commands, database, items.filter(isWanted))) {
        tally.written += records.filter(isLast).length
        yield records
      }
      seen += items.length
      listener.progress(
        link.shard ? `Exporting shard ${link.shard.group}` : 'Exporting',
        seen,
        total,
        (count) => amount(count, 'key'),
      )
    }
  }
}

async function* recordsOf(
  task: KeyspaceTask,
  commands: KeyCommands,
  database: number,
  items: readonly ListedKeyJson[],
): AsyncGenerator<readonly TransferKey[]> {
  const headOf = (item: ListedKeyJson): KeyHead => ({
    position: 0,
    database,
    key: keyOf(item),
    expiresAt: expiryOf(item),
  })
  yield items
    .filter(({ members }) => members === undefined)
    .map((item) => {
      const value = item.value ?? Buffer.from(item.value_base64 ?? '', 'base64')
      return { ...headOf(item), type: 'string', value, mediaType: item.type }
    })
  const small = items.filter(({ members = Number.NaN }) => members <= PART_ENTRIES)
  const large = items.filter(({ members = 0 }) => members > PART_ENTRIES)
  for (let at = 0; at < small.length;) {
    const keys = small.slice(at, at + DUMPS_MAX).map(keyOf)
    const result = await commands.tryRead(database, ['EVAL_RO', DUMPS, `${keys.length}`, ...keys])
    const dumps = (isError(result) ? [result] : result) as readonly (JsonWord | { error: string } | null)[]
    yield dumps.flatMap((dump) => {
      const item = small[at++] as ListedKeyJson
      const records = isError(dump) ? null : dumped(headOf(item), dump)
      if (records === null) large.push(item)
      return records ?? []
    })
  }
  const ask = async (words: CommandArgs): Promise<Reply> => {
    const [name, subcommand = '', key = '', ...rest] = words
    const sent = name === 'XINFO' ? ['EVAL_RO', STREAM_INFO, '1', key, subcommand, ...rest] : words
    return replyOf(await commands.tryRead(database, sent))
  }
  const nowMs = large.some(({ type }) => type === 'stream') ? await commands.clock() : Date.now
  for (const item of large)
    yield* pagedCollection({ ask, nowMs }, headOf(item), item.type as TransferCollectionType, task.tally)
}

/** Returns null if the collection has grown too large to dump. */
function dumped(head: KeyHead, dump: JsonWord | null): TransferKey[] | null {
  if (dump === null) return []
  const whole = decodeDump(bytesIn(dump))
  if (Buffer.isBuffer(whole)) return null
  if (whole.type === 'string') return [{ ...head, type: 'string', value: whole.value, mediaType: null }]
  const parts = new PartSplitter(head, typeOf(whole))
  const groups = whole.type === 'stream' ? whole.groups : []
  return [
    ...parts.add(entriesOf(whole)),
    ...groups.flatMap((group) => [...parts.addGroup(group)]),
    ...parts.end(streamMetadataOf(whole)),
  ]
}

export function bytesIn(word: JsonWord): Buffer {
  return typeof word === 'string' ? Buffer.from(word) : Buffer.from(word.base64, 'base64')
}

/** Converts a result of /v1/command to the equivalent RESP reply. */
function replyOf(result: unknown): Reply {
  if (result === null) return { kind: 'null' }
  if (Array.isArray(result)) return { kind: 'array', items: result.map(replyOf) }
  if (typeof result === 'number') return { kind: 'integer', value: result }
  return isError(result)
    ? { kind: 'error', text: result.error }
    : { kind: 'bulk', bytes: bytesIn(result as JsonWord) }
}
