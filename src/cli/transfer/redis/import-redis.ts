/** Live migration from Redis: as a replica if the source allows it, otherwise with SCAN. */
import type { ServerUrl } from '../../../client/url.ts'
import { encodeDump } from '../../../engine/values/any/rdb/dump-format.ts'
import { FIRST_ID } from '../../../engine/values/stream/ids.ts'
import { CliError, exitCodes, usageError } from '../../exit.ts'
import { bytesText } from '../../progress.ts'
import { mapRecords, quoteValue, type RecordBatches } from '../bad-input.ts'
import { WITHOUT_GROUPS } from '../keys/collection-pages.ts'
import { type KeyImportOptions, loadKeys } from '../keys/import-keys.ts'
import { type CommandArgs, KeyCommands, SCRIPT_WORDS_MAX } from '../keys/key-commands.ts'
import type { ImportSink, Loader, SendResult } from '../loader.ts'
import { flagText, type ImportOptions } from '../options.ts'
import { amount } from '../summary.ts'
import { type TransferTask, unlessStopped } from '../task.ts'
import { RedisReplica, type ReplicatedCommand } from './redis-replica.ts'
import { RedisSource, sourceUrl } from './redis-source.ts'
import { databasesIn, scannedKeys } from './scanned-keys.ts'
import { resumeTtls, suspendedExpiry, withSuspendedTtl } from './suspended-ttls.ts'

const REQUEST_CHANGES = 1_000
const REQUEST_BYTES = 512 * 1024

/** The replication stream covers all keys, under their original names. */
const NOT_WITH_FOLLOW = ['scan', 'dryRun', 'match', 'database', 'keyPrefix'] as const
const KEY_BY_KEY =
  'The keys were read with SCAN, not from a snapshot, so writes made during the import may be missing'

interface Migration {
  readonly task: TransferTask
  readonly loader: Loader
  readonly url: ServerUrl
  readonly keyOptions: KeyImportOptions
}

export async function importRedis(
  task: TransferTask,
  loader: Loader,
  text: string,
  options: ImportOptions,
): Promise<void> {
  const url = sourceUrl(text)
  const commands = new KeyCommands(task.link)
  const only = /\/\d+$/.test(text) && { database: url.database }
  if (only !== false && (options.database ?? url.database) !== url.database) {
    throw usageError(
      'The source and the target specify different databases, but an import cannot move keys between databases',
    )
  }
  const keyOptions = { ...options, ...only, nowMs: await commands.clock() }
  if (options.follow === true) await checkFollowing(keyOptions, commands)
  const migration = { task, loader, url, keyOptions }
  if (options.scan !== true) {
    const refusal = await withSource(migration, true, (source) => replicate(migration, source))
    if (refusal === null) return
    if (options.follow === true) {
      const remedy =
        'connect as a user that may run PSYNC and REPLCONF, or stop all writes to the source and import without --follow'
      throw new CliError(
        exitCodes.failed,
        `Cannot use --follow, because the source refused replication: ${refusal}`,
        remedy,
      )
    }
    task.listener.note(`Falling back to SCAN, because the source refused to send a snapshot: ${refusal}`)
  }
  await withSource(migration, false, (source) => scan(migration, source))
}

async function checkFollowing(options: ImportOptions, commands: KeyCommands): Promise<void> {
  const other = NOT_WITH_FOLLOW.find((flag) => options[flag] !== undefined)
  if (other !== undefined)
    throw usageError(`--follow copies all keys unchanged and cannot be combined with ${flagText(other)}`)
  if (options.onConflict === 'replace') return
  if (options.onConflict !== undefined)
    throw usageError('--follow always replaces existing keys, so --on-conflict must be replace')
  if ((await commands.sizes()).size > 0) {
    const what =
      'The cluster is not empty, and changes from the source (including FLUSHALL) could replace or delete its keys'
    throw usageError(what, 'start with an empty cluster, or use --on-conflict replace')
  }
}

async function withSource<T>(
  { task, url, keyOptions }: Migration,
  isReplica: boolean,
  use: (source: RedisSource) => Promise<T>,
): Promise<T> {
  const source = await RedisSource.open(url, keyOptions, isReplica, task.stop)
  try {
    return await use(source)
  } finally {
    source.close()
  }
}

/** Fetches the source's keyspace statistics. */
async function survey(
  { task }: Migration,
  source: RedisSource,
): Promise<{ keyspace: string; total: number }> {
  if (/^cluster_enabled:1/m.test(await unlessStopped(source.info('cluster'), task.stop))) {
    task.tally.warn('The source is one shard of a Redis Cluster: import each of its masters')
  }
  const keyspace = await unlessStopped(source.info('keyspace'), task.stop)
  const total = Array.from(keyspace.matchAll(/:keys=(\d+)/g)).reduce((sum, [, keys]) => sum + Number(keys), 0)
  return { keyspace, total }
}

async function scan(migration: Migration, source: RedisSource): Promise<void> {
  const { task, loader, keyOptions } = migration
  const { keyspace, total } = await survey(migration, source)
  const { database, match = '*', nowMs } = keyOptions
  task.tally.warn(KEY_BY_KEY)
  if (/^# Raft/im.test(await source.info('raft')))
    task.tally.warn('Media types are not copied; to keep them, export to a JSON Lines file and import that')
  const libraries = await source.ask(['FUNCTION', 'LIST'])
  if (libraries.kind === 'array' && libraries.items.length > 0)
    task.tally.warn('Redis functions are not imported')
  const databases = database === undefined ? databasesIn(keyspace) : [database]
  const keys = scannedKeys(source, task.tally, { databases, match, nowMs })
  await loadKeys(task, loader, withProgress(task, keys, total), keyOptions)
}

/** Returns the source's error if it refuses replication, or null on success. */
async function replicate(migration: Migration, source: RedisSource): Promise<string | null> {
  const { task, loader, keyOptions } = migration
  const { total } = await survey(migration, source)
  task.listener.progress('Waiting for a snapshot of', total, 0, (count) => amount(count, 'key'))
  const replica = await unlessStopped(RedisReplica.begin(source), task.stop).catch((error: Error) => {
    // Proxies close the connection on an unknown command.
    if (error instanceof CliError && error.exitCode === exitCodes.unreachable) return error.message
    throw error
  })
  if (typeof replica === 'string') return replica
  try {
    const keys = withProgress(task, replica.snapshot(task.tally), total)
    if (keyOptions.follow !== true) await loadKeys(task, loader, keys, keyOptions)
    else {
      await withSuspendedTtls(task, async () => {
        const suspendedKeys = mapRecords(keys, (record) => ({
          ...record,
          expiresAt: suspendedExpiry(record.expiresAt),
        }))
        await loadKeys(task, loader, suspendedKeys, keyOptions)
        await follow(migration, replica)
      }).finally(() => source.close())
    }
    return null
  } finally {
    replica.close()
  }
}

async function withSuspendedTtls(task: TransferTask, run: () => Promise<void>): Promise<void> {
  const release = (): Promise<void> =>
    resumeTtls(task).catch((error) => {
      task.tally.warn(
        'TTLs could not be restored, so some keys will not expire: run FLUSHALL and import again',
      )
      throw error
    })
  try {
    await run()
  } catch (error) {
    await release().catch(() => {})
    throw error
  }
  await release()
}

/** Applies changes until Ctrl-C, then catches up to the source's offset at that time. */
async function follow({ task, loader, url, keyOptions }: Migration, replica: RedisReplica): Promise<void> {
  const { listener, tally, stop, abort } = task
  const finish = async (): Promise<void> => {
    const source = await RedisSource.open(url, keyOptions, false, abort).catch(() => null)
    const info = (await source?.info('replication').catch(() => '')) ?? ''
    source?.close()
    const offset = /^master_repl_offset:(\d+)/m.exec(info)?.[1]
    replica.endAt(offset === undefined ? null : Number(offset))
  }
  listener.note(
    `Copied ${amount(tally.written, 'key')}; now following changes. Stop all writes to the source, then press Ctrl-C.`,
  )
  const textOf = (count: number): string => `${amount(count, 'change')}, ${bytesText(replica.waiting)} behind`
  const timer = setInterval(() => listener.progress('Following:', tally.changes, 0, textOf), 200)
  if (stop.aborted) void finish()
  else stop.addEventListener('abort', finish)
  try {
    await loader.load(replica.changes(), new ChangeSink(task, replica, keyOptions.nowMs), abort)
  } finally {
    clearInterval(timer)
    stop.removeEventListener('abort', finish)
  }
}

async function* withProgress<T>(
  { tally, listener }: TransferTask,
  records: RecordBatches<T>,
  total: number,
): RecordBatches<T> {
  for await (const batch of records) {
    yield batch
    listener.progress('Importing', tally.written + tally.skipped, total, (count) => amount(count, 'key'))
  }
}

/** Commands that change no data. */
const IGNORED = new Set(['PING', 'REPLCONF', 'SELECT', 'MULTI', 'EXEC', 'PUBLISH', 'SPUBLISH'])
/** Commands that change state which is not imported. */
const UNSUPPORTED: ReadonlyMap<string, string> = new Map([
  ...['XGROUP', 'XCLAIM', 'XAUTOCLAIM', 'XACK'].map((name) => [name, WITHOUT_GROUPS] as const),
  ['FUNCTION', 'Redis functions are not imported'],
])
/** Commands that a script cannot call. Redis before 7 may replicate scripts instead of their effects. */
const NOT_IN_SCRIPTS = new Set(['EVAL', 'EVALSHA', 'SCRIPT'])
const WITHOUT_KEY = new Set(['FLUSHALL', 'FLUSHDB', 'SWAPDB', 'BITOP'])
const MAKE_STREAM =
  "if redis.call('EXISTS', KEYS[1]) == 0 then redis.call('RESTORE', KEYS[1], 0, ARGV[1]) end"
const EMPTY_STREAM = encodeDump({
  type: 'stream',
  entries: [],
  lastId: FIRST_ID,
  highestDeletedId: FIRST_ID,
  added: 0,
})

/** The sink for a Redis replication stream: applies each change once, in order, and transactions atomically. */
class ChangeSink implements ImportSink<ReplicatedCommand> {
  /** Larger than a normal request, so that transactions up to this size are not split. */
  readonly recordsMax = 10 * REQUEST_CHANGES
  readonly #task: TransferTask
  readonly #commands: KeyCommands
  readonly #replica: RedisReplica
  readonly #nowMs: () => number

  constructor(task: TransferTask, replica: RedisReplica, nowMs: () => number) {
    this.#task = task
    this.#commands = new KeyCommands(task.link)
    this.#replica = replica
    this.#nowMs = nowMs
  }

  fitting(changes: readonly ReplicatedCommand[]): number {
    let bytes = 0
    for (const [at, change] of changes.entries()) {
      if (needsOwnRequest(change)) return Math.max(1, at)
      for (const { length } of change.args) bytes += length
      if (!change.isOpen && (at >= REQUEST_CHANGES || bytes > REQUEST_BYTES)) return at + 1
    }
    return changes.length
  }

  async send(changes: readonly ReplicatedCommand[]): Promise<SendResult> {
    const wanted = changes.filter((change) => this.#isWanted(change))
    const sent = await this.#apply(wanted)
    const refused = sent.refusal === null ? undefined : wanted[sent.done]
    const isAny = sent.refusal !== null && sent.of === 'any'
    const done = refused === undefined ? changes.length : isAny ? 0 : changes.indexOf(refused)
    this.#task.tally.changes += sent.done
    this.#replica.applied = changes[done - 1]?.position ?? this.#replica.applied
    if (changes.some(({ name }) => name === 'REPLCONF')) this.#replica.acknowledge()
    if (sent.refusal === null || refused === undefined) return { done, refusal: null }
    const message = `${refused.name} ${quoteValue(refused.args[0] ?? '')}: ${sent.refusal.message}`
    return { done, refusal: { message, remedy: 'use --max-errors N to skip it' }, of: sent.of }
  }

  #isWanted(change: ReplicatedCommand): boolean {
    const loss = UNSUPPORTED.get(change.name)
    if (loss !== undefined) this.#task.tally.warn(loss)
    return makesStream(change) || (loss === undefined && !IGNORED.has(change.name))
  }

  async #apply(changes: readonly ReplicatedCommand[]): Promise<SendResult> {
    const [first] = changes
    if (first === undefined) return { done: 0, refusal: null }
    if (needsOwnRequest(first)) return this.#commands.write(first.database, this.#wordsOf(first), 1)
    const commands = changes.flatMap((change, at) => {
      const isElsewhere = change.database !== (changes[at - 1] ?? first).database
      return [...(isElsewhere ? [['SELECT', `${change.database}`]] : []), this.#wordsOf(change)]
    })
    const keys = changes
      .filter(({ name, database }) => database === first.database && !WITHOUT_KEY.has(name))
      .flatMap(({ args }) => args.slice(0, 1))
    return this.#commands.runBatch(first.database, commands, keys, 'replace')
  }

  #wordsOf(change: ReplicatedCommand): CommandArgs {
    if (makesStream(change)) return ['EVAL', MAKE_STREAM, '1', change.args[1] ?? '', EMPTY_STREAM]
    return withSuspendedTtl(change, this.#nowMs())
  }
}

/** XGROUP CREATE … MKSTREAM: the group is not imported, but the stream is. */
function makesStream({ name, args }: ReplicatedCommand): boolean {
  return name === 'XGROUP' && args.slice(4).some((word) => /^mkstream$/i.test(word.toString()))
}

function needsOwnRequest(change: ReplicatedCommand): boolean {
  return NOT_IN_SCRIPTS.has(change.name) || change.args.length > SCRIPT_WORDS_MAX || makesStream(change)
}
