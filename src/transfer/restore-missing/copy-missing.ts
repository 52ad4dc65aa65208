/**
 * The copy phase of `restore --missing`: writes what a data directory has and the running cluster lacks, using public
 * commands only.
 */

import { usageError } from '../../remote/cli-error.ts'
import type { TargetOptions } from '../../remote/target.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import { DEFAULT_NAMESPACE, standsForDefault } from '../../sql/schema/namespace-names.ts'
import { bulkBytes, itemsOf } from './collection-copiers.ts'
import { ConcurrencyLimiter } from './concurrency-limiter.ts'
import { RestoreCounts } from './counts.ts'
import { httpLink } from './http-link.ts'
import { copyMissingClusterKeys } from './missing-cluster-keys.ts'
import { MissingKeys } from './missing-keys.ts'
import { copyMissingLibraries } from './missing-libraries.ts'
import { MissingTables } from './missing-tables.ts'
import { MissingUsers } from './missing-users.ts'
import type { OfflineNode } from './offline-node.ts'
import { RedisLink } from './redis-link.ts'
import { SqlLink } from './sql-link.ts'

/** Selects what to restore. Without any filter, everything is restored. */
export interface MissingFilter {
  /** Only keys that match this glob pattern, as in KEYS. */
  readonly match?: string
  /** Only keys of this database, and so none of Redis Cluster. */
  readonly database?: number
  /** Only rows of this table: `namespace.table`, or a bare name in the namespace `default`. */
  readonly table?: string
  readonly isDryRun: boolean
}

export interface MissingReport {
  /** Null if no keys were requested. */
  readonly keys: RestoreCounts | null
  readonly rows: RestoreCounts | null
  /** Descriptions of the libraries, users, tables, namespaces and storages that were recreated. */
  readonly made: readonly string[]
  /** Further notes for the operator. */
  readonly notes: readonly string[]
}

/** `onProgress` receives the number of keys and rows examined so far, and the total. */
export async function copyMissing(
  node: OfflineNode,
  target: TargetOptions,
  filter: MissingFilter,
  onProgress: (done: number, total: number) => void,
): Promise<MissingReport> {
  const { match, database, table, isDryRun } = filter
  const wantsKeys = match !== undefined || database !== undefined || table === undefined
  const wantsTables = table !== undefined || (match === undefined && database === undefined)
  const tables = wantsTables ? tablesOf(node.definitions, table) : []
  const databases = node.keyspace.filter((one) => wantsKeys && (database ?? one.database) === one.database)
  const keys = new RestoreCounts()
  const rows = new RestoreCounts()
  const made: string[] = []
  const notes: string[] = []
  const wantsShards = wantsKeys && database === undefined && node.shards > 0
  const wantsLibraries = wantsTables && table === undefined
  const total =
    (wantsShards ? node.clusterKeys : 0) +
    sumOf(databases, (one) => one.keys) +
    sumOf(tables, (one) => node.rowsOf(one))
  const reportProgress = (): void => onProgress(keys.total + rows.total, total)
  const redis = new RedisLink(target)
  const redisForLarge = new RedisLink(target)
  const http = httpLink(target)
  try {
    if (databases.length > 0 || wantsShards) {
      const task = {
        node,
        redis,
        redisForLarge,
        http,
        pace: new ConcurrencyLimiter(),
        counts: keys,
        pattern: match === undefined ? null : Buffer.from(match),
        isDryRun,
        aheadMs: await clockOffsetOf(redis),
        onProgress: reportProgress,
      }
      for (const one of databases) await new MissingKeys(task, one.database).run()
      if (wantsShards) await copyMissingClusterKeys({ ...task, target, wantsLibraries, made, notes })
    }
    if (wantsLibraries) await copyMissingLibraries({ node, redis, made, counts: keys, isDryRun })
    if (wantsTables) {
      const common = { node, sql: new SqlLink(http), counts: rows, made, notes, isDryRun }
      const users = new MissingUsers({ ...common, redis })
      if (table === undefined) await users.run()
      const task = { ...common, users, onProgress: reportProgress }
      const missing = await MissingTables.open(task, await users.definitions())
      await missing.run(tables, table !== undefined)
    }
  } finally {
    await redis.close()
    await redisForLarge.close()
    http.close()
  }
  return { keys: wantsKeys ? keys : null, rows: wantsTables ? rows : null, made, notes }
}

/** The tables that `--table` selects, or all without it. */
export function tablesOf(definitions: Definitions, name: string | undefined): readonly TableDefinition[] {
  if (name === undefined) return definitions.tables
  const [first = '', ...rest] = name.split('.')
  const namespace = standsForDefault(definitions, first) ? DEFAULT_NAMESPACE : first
  const table =
    rest.length === 0
      ? definitions.table(DEFAULT_NAMESPACE, first)
      : definitions.table(namespace, rest.join('.'))
  const found = table ?? definitions.tables.find((one) => `${one.namespace}.${one.name}` === name)
  if (found !== undefined) return [found]
  const known = definitions.tables.slice(0, 10).map((one) => `${one.namespace}.${one.name}`)
  const remedy =
    known.length === 0 ? 'the backup contains no tables' : `use one of its tables: ${known.join(', ')}`
  throw usageError(`The backup has no table '${name}'`, remedy)
}

/** The cluster's clock minus this machine's. Expiry times refer to the cluster's clock. */
async function clockOffsetOf(redis: RedisLink): Promise<number> {
  const { value } = await redis.ask('TIME')
  const [seconds = 0, micros = 0] = itemsOf(value).map((item) => Number(bulkBytes(item).toString()))
  return seconds === 0 ? 0 : seconds * 1000 + micros / 1000 - Date.now()
}

function sumOf<T>(items: readonly T[], value: (item: T) => number): number {
  return items.reduce((sum, item) => sum + value(item), 0)
}
