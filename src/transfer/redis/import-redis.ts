/** Live migration from Redis: as a replica if the source allows it, otherwise with SCAN. */
import type { ServerUrl } from '../../client/url.ts'
import { bytesText } from '../../lib/bytes-text.ts'
import { CliError, exitCodes, usageError } from '../../remote/cli-error.ts'
import { mapRecords, type RecordBatches } from '../bad-input.ts'
import { loadKeys } from '../keys/import-keys.ts'
import type { KeyImportOptions } from '../keys/key-columns.ts'
import { KeyCommands } from '../keys/key-commands.ts'
import { LibrarySink } from '../keys/library-sink.ts'
import type { Loader } from '../loader.ts'
import { flagText, type ImportOptions } from '../options.ts'
import { bulkBytes, fieldsIn, itemsOf } from '../restore-missing/collection-copiers.ts'
import { amount } from '../summary.ts'
import { type TransferTask, unlessStopped } from '../task.ts'
import { ChangeSink, translatedChanges } from './change-sink.ts'
import { ChangeTranslator } from './change-translator.ts'
import { RedisReplica, replicationOffset } from './redis-replica.ts'
import { RedisSource, sourceUrl } from './redis-source.ts'
import { databasesOf, scannedKeys } from './scanned-keys.ts'
import { mastersOf } from './source-masters.ts'
import { SuspendedTtls } from './suspended-ttls.ts'

/** The replication stream covers all keys, under their original names. */
const NOT_WITH_FOLLOW = ['scan', 'dryRun', 'match', 'database', 'keyPrefix'] as const
const KEY_BY_KEY =
  'The keys were read with SCAN, not from a snapshot, so writes made during the import may be missing'

interface Migration {
  readonly task: TransferTask
  readonly loader: Loader
  readonly url: ServerUrl
  readonly keyOptions: KeyImportOptions
  readonly libraries: LibrarySink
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
  const migration = { task, loader, url, keyOptions, libraries: new LibrarySink(task, keyOptions) }
  if (!options.redisCluster) return copyServer(migration)
  const mastersAt = (at: ServerUrl) =>
    withSource({ ...migration, url: at }, false, (source) => mastersOf(source, at))
  const masters = await mastersAt(url)
  // Only a master itself knows that its slots are being migrated.
  for (const master of masters) await mastersAt(master)
  for (const master of masters) await copyServer({ ...migration, url: master })
}

async function copyServer(migration: Migration): Promise<void> {
  const { task, keyOptions: options } = migration
  if (options.scan !== true) {
    const refusal = await withSource(migration, true, (source) => replicate(migration, source))
    if (refusal === null) return
    if (options.follow === true) {
      const otherUser = refusal.startsWith('NOPERM')
        ? 'connect as a user that may run PSYNC, REPLCONF and INFO, or '
        : ''
      const remedy = `${otherUser}stop all writes to the source and import without --follow`
      throw new CliError(
        exitCodes.failed,
        `Cannot use --follow, because the source cannot be replicated: ${refusal}`,
        remedy,
      )
    }
    task.listener.note(`Falling back to SCAN, because the source cannot be replicated: ${refusal}`)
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
  { task, keyOptions }: Migration,
  source: RedisSource,
): Promise<{ keyspace: string; total: number }> {
  if (
    !keyOptions.redisCluster &&
    /^cluster_enabled:1/m.test(await unlessStopped(source.info('cluster'), task.stop))
  ) {
    task.tally.warn(
      'The source is one shard of a Redis Cluster: import each of its masters, or use --redis-cluster',
    )
  }
  const keyspace = await unlessStopped(source.info('keyspace'), task.stop)
  // Progress counts the keys of earlier masters too.
  const before = task.tally.written + task.tally.skipped
  const total = Array.from(keyspace.matchAll(/:keys=(\d+)/g)).reduce(
    (sum, [, keys]) => sum + Number(keys),
    before,
  )
  return { keyspace, total }
}

async function scan(migration: Migration, source: RedisSource): Promise<void> {
  const { task, loader, keyOptions } = migration
  const { keyspace, total } = await survey(migration, source)
  const { database, match = '*', nowMs } = keyOptions
  task.tally.warn(KEY_BY_KEY)
  if (/^# Raft/im.test(await source.info('raft')))
    task.tally.warn('Media types are not copied; to keep them, export to a JSON Lines file and import that')
  await copyLibraries(migration, source)
  const databases = database === undefined ? await databasesOf(source, keyspace) : [database]
  const keys = scannedKeys(source, task.tally, { databases, match, nowMs })
  await loadKeys(task, loader, withProgress(task, keys, total), keyOptions)
}

/** Other errors than a missing permission mean that the source has no functions. */
async function copyLibraries({ task, libraries }: Migration, source: RedisSource): Promise<void> {
  const listed = await source.ask(['FUNCTION', 'LIST', 'WITHCODE'])
  if (listed.kind === 'error' && listed.text.startsWith('NOPERM')) {
    task.tally.warn(`Functions were not imported, if the source has any (${listed.text})`)
  }
  for (const library of itemsOf(listed))
    await libraries.load(bulkBytes(fieldsIn(library).get('library_code')))
}

/** Returns the reason if the source cannot be replicated, or null on success. */
async function replicate(migration: Migration, source: RedisSource): Promise<string | null> {
  const { task, loader, keyOptions } = migration
  const { total } = await survey(migration, source)
  // Without its offset, there would be no way to tell when the last change has arrived.
  const offset = keyOptions.follow === true ? await replicationOffset(source) : 0
  if (typeof offset === 'string') return offset
  task.listener.progress('Waiting for a snapshot of', total, 0, (count) => amount(count, 'key'))
  const replica = await unlessStopped(RedisReplica.begin(source), task.stop).catch((error: Error) => {
    // Proxies close the connection on an unknown command.
    if (error instanceof CliError && error.exitCode === exitCodes.unreachable) return error.message
    throw error
  })
  if (typeof replica === 'string') return replica
  try {
    const keys = withProgress(
      task,
      replica.snapshot(task.tally, (code) => migration.libraries.load(code)),
      total,
    )
    if (keyOptions.follow !== true) await loadKeys(task, loader, keys, keyOptions)
    else {
      await withSuspendedTtls(task, async (ttls) => {
        const suspendedKeys = mapRecords(keys, (record) => ttls.record(record))
        await loadKeys(task, loader, suspendedKeys, keyOptions)
        await follow(migration, replica, ttls)
      }).finally(() => source.close())
    }
    return null
  } finally {
    replica.close()
  }
}

async function withSuspendedTtls(
  task: TransferTask,
  run: (ttls: SuspendedTtls) => Promise<void>,
): Promise<void> {
  const ttls = new SuspendedTtls(task)
  const release = (): Promise<void> =>
    ttls.resume().catch((error) => {
      task.tally.warn(
        'TTLs could not be restored, so some keys will not expire: run FLUSHALL and import again',
      )
      throw error
    })
  try {
    await run(ttls)
  } catch (error) {
    await release().catch(() => {})
    throw error
  }
  await release()
}

/** Applies changes until Ctrl-C, then catches up to the source's offset at that time. */
async function follow(
  { task, loader, url, keyOptions, libraries }: Migration,
  replica: RedisReplica,
  ttls: SuspendedTtls,
): Promise<void> {
  const { listener, tally, stop, abort } = task
  const finish = async (): Promise<void> => {
    const source = await RedisSource.open(url, keyOptions, false, abort).catch(() => null)
    const offset = source && (await replicationOffset(source).catch(() => null))
    source?.close()
    replica.endAt(typeof offset === 'number' ? offset : null)
  }
  listener.note(
    `Copied ${amount(tally.written, 'key')}; now following changes. Stop all writes to the source, then press Ctrl-C.`,
  )
  const textOf = (count: number): string => `${amount(count, 'change')}, ${bytesText(replica.waiting)} behind`
  const timer = setInterval(() => listener.progress('Following:', tally.changes, 0, textOf), 200)
  if (stop.aborted) void finish()
  else stop.addEventListener('abort', finish)
  try {
    const changes = translatedChanges(replica.changes(), new ChangeTranslator(ttls, tally, keyOptions.nowMs))
    await loader.load(changes, new ChangeSink(task, replica, libraries), abort)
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
