/** Live migration from Redis: as a replica if the source allows it, otherwise with SCAN. */
import type { ServerUrl } from '../../../client/url.ts'
import { CliError, exitCodes, usageError } from '../../exit.ts'
import { bytesText } from '../../progress.ts'
import { mapRecords, type RecordBatches } from '../bad-input.ts'
import { type KeyImportOptions, loadKeys } from '../keys/import-keys.ts'
import { KeyCommands } from '../keys/key-commands.ts'
import type { Loader } from '../loader.ts'
import { flagText, type ImportOptions } from '../options.ts'
import { amount } from '../summary.ts'
import { type TransferTask, unlessStopped } from '../task.ts'
import { ChangeSink } from './change-sink.ts'
import { RedisReplica } from './redis-replica.ts'
import { RedisSource, sourceUrl } from './redis-source.ts'
import { databasesIn, scannedKeys } from './scanned-keys.ts'
import { resumeTtls, suspendedExpiry } from './suspended-ttls.ts'

/** The replication stream covers all keys, under their original names. */
const NOT_WITH_FOLLOW = ['scan', 'dryRun', 'match', 'database', 'keyPrefix'] as const
const KEY_BY_KEY = 'Read key by key, which is no single moment: what was written meanwhile may be missing'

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
    throw usageError('Keys keep their database, and the source names another one than the target')
  }
  const keyOptions = { ...options, ...only, nowMs: await commands.clock() }
  if (options.follow === true) await checkFollowing(keyOptions, commands)
  const migration = { task, loader, url, keyOptions }
  if (options.scan !== true) {
    const refusal = await withSource(migration, true, (source) => replicate(migration, source))
    if (refusal === null) return
    if (options.follow === true) {
      const remedy = 'a user who may run PSYNC and REPLCONF; or stop its writers, and import without --follow'
      throw new CliError(exitCodes.failed, `The source lets nobody follow it: ${refusal}`, remedy)
    }
    task.listener.note(`The source gives no snapshot: ${refusal}`)
  }
  await withSource(migration, false, (source) => scan(migration, source))
}

async function checkFollowing(options: ImportOptions, commands: KeyCommands): Promise<void> {
  const other = NOT_WITH_FOLLOW.find((flag) => options[flag] !== undefined)
  if (other !== undefined)
    throw usageError(`--follow moves all of a Redis as it is: not with ${flagText(other)}`)
  if (options.onConflict === 'replace') return
  if (options.onConflict !== undefined) throw usageError('--follow replaces keys that are there')
  if ((await commands.sizes()).size > 0) {
    const what =
      'The cluster has keys, which the changes of the source may replace or remove, FLUSHALL included'
    throw usageError(what, 'begin with an empty cluster, or say --on-conflict replace')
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
    task.tally.warn('Media types come along only by export and import')
  const libraries = await source.ask(['FUNCTION', 'LIST'])
  if (libraries.kind === 'array' && libraries.items.length > 0) task.tally.warn('Functions do not come along')
  const databases = database === undefined ? databasesIn(keyspace) : [database]
  const keys = scannedKeys(source, task.tally, { databases, match, nowMs })
  await loadKeys(task, loader, withProgress(task, keys, total), keyOptions)
}

/** Returns the source's error if it refuses replication, or null on success. */
async function replicate(migration: Migration, source: RedisSource): Promise<string | null> {
  const { task, loader, keyOptions } = migration
  const { total } = await survey(migration, source)
  task.listener.progress('Waiting for the snapshot of', total, 0, (count) => amount(count, 'key'))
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
      task.tally.warn('Keys that should expire do not: FLUSHALL, and import again')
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
    `Copied ${amount(tally.written, 'key')}; following. Stop the programs that write, then press Ctrl-C.`,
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
