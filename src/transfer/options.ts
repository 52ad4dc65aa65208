/** The options of import and export: format detection and validation of flag combinations. */

import { usageError } from '../remote/cli-error.ts'
import type { Dialect } from '../sql/environment.ts'

export const FORMATS = ['csv', 'jsonl', 'rdb', 'sql', 'parquet'] as const
export const CONFLICT_RULES = ['replace', 'skip', 'error'] as const
export const DATE_ORDERS = ['dmy', 'mdy'] as const
export const KEY_TYPES = ['string', 'hash', 'set', 'list', 'zset', 'stream'] as const

export type TransferFormat = (typeof FORMATS)[number]
export type ConflictRule = (typeof CONFLICT_RULES)[number]
export type TransferKeyType = (typeof KEY_TYPES)[number]

interface SharedOptions {
  readonly format?: TransferFormat
  readonly table?: string
  readonly match?: string
  readonly database?: number
  /** The keys are those of the Redis Cluster ports. */
  readonly redisCluster?: boolean
  readonly delimiter?: string
  readonly dryRun?: boolean
  readonly json?: boolean
}

export interface ImportOptions extends SharedOptions {
  readonly onConflict?: ConflictRule
  readonly maxErrors?: number
  readonly resumeAt?: number
  readonly create?: boolean
  readonly primaryKey?: readonly string[]
  /** Each is COLUMN=TYPE. */
  readonly columnType?: readonly string[]
  readonly columns?: readonly string[]
  readonly keyColumn?: string
  readonly valueColumn?: string
  readonly keyPrefix?: string
  readonly header?: boolean
  readonly headerLine?: number
  /** Unless this is given, quotes enclose cells, but those that look like stray ones are reported. */
  readonly quotes?: boolean
  readonly null?: string
  readonly encoding?: string
  readonly dialect?: Dialect
  readonly skipUnsupported?: boolean
  readonly missingOwner?: string
  readonly decimal?: 'point' | 'comma'
  readonly dateOrder?: (typeof DATE_ORDERS)[number]
  /** Years with two digits are among the 100 years that start with this one. */
  readonly firstYear?: number
  readonly follow?: boolean
  /** The database that a PostgreSQL server's is copied into. */
  readonly into?: string
  readonly compare?: boolean
  readonly cutOver?: boolean
  readonly scan?: boolean
  readonly sourceCacert?: string
  readonly sourceCert?: string
  readonly sourceKey?: string
}

export interface ExportOptions extends SharedOptions {
  readonly query?: string
  readonly type?: TransferKeyType
  readonly force?: boolean
  readonly escapeFormulas?: boolean
}

const EXTENSIONS: ReadonlyMap<string, TransferFormat> = new Map([
  ...FORMATS.map((format) => [format, format] as const),
  ['tsv', 'csv'],
  ['ndjson', 'jsonl'],
  ['json', 'jsonl'],
])

export function formatOf(path: string, { format }: SharedOptions): TransferFormat {
  // The message omits the URL, because it may contain a password.
  if (/^[\w+.-]{2,}:\//.test(path)) {
    throw usageError(
      'Only redis://, rediss:// and postgres:// URLs can be imported, and exporting to a URL is not supported',
      "use a pipe, with '-' as the file name and --format; to choose the cluster, use -u",
    )
  }
  const found = format ?? EXTENSIONS.get(extensionOf(path))
  if (found !== undefined) return found
  if (/^(xlsx?|ods)$/.test(extensionOf(path)))
    throw usageError('Spreadsheet files are not supported: use CSV')
  const what = path === '-' ? 'standard input or output' : path
  throw usageError(`Cannot infer the format of ${what}`, `--format ${FORMATS.join('|')}`)
}

/** The lower-case extension, ignoring a trailing .gz. */
export function extensionOf(path: string): string {
  return /\.(\w+)(?:\.gz)?$/.exec(path.toLowerCase().replace(/\.gz$/, ''))?.[1] ?? ''
}

/** The file format, and whether it holds keys or rows. */
export type TransferKind =
  `${'csv' | 'jsonl' | 'rdb' | 'redis'} keys` | `${'csv' | 'jsonl' | 'parquet' | 'sql' | 'postgres'} rows`

export function transferKindOf(
  format: TransferFormat | 'redis' | 'postgres',
  hasRows: boolean,
): TransferKind {
  if (format === 'postgres') {
    if (hasRows)
      throw usageError('--table cannot be used with a PostgreSQL server, whose whole database is copied')
    return 'postgres rows'
  }
  if (format === 'sql') return 'sql rows'
  if (format === 'rdb' || format === 'redis') {
    if (hasRows) throw usageError('Redis and RDB files contain only keys, not table rows')
    return `${format} keys`
  }
  if (hasRows) return `${format} rows`
  if (format === 'parquet') throw usageError('The Parquet format requires a table', '--table shop.items')
  return `${format} keys`
}

type Flag = keyof ImportOptions | keyof ExportOptions

/** Flags that only apply to some transfers. One without effect is rejected, since the user relies on it. */
const FLAG_SCOPES: readonly (readonly [readonly Flag[], RegExp, string])[] = [
  [['match', 'database', 'type', 'keyPrefix', 'redisCluster'], /keys/, 'keys'],
  [['keyColumn', 'valueColumn'], /(csv|jsonl) keys/, 'keys in CSV or JSON Lines'],
  [
    ['create', 'primaryKey', 'columnType', 'columns', 'decimal', 'dateOrder', 'firstYear'],
    /(csv|jsonl|parquet) rows/,
    'CSV, JSON Lines or Parquet files with --table',
  ],
  [['delimiter', 'headerLine', 'quotes', 'escapeFormulas'], /csv/, 'CSV'],
  [['null'], /csv rows/, 'CSV with --table'],
  [['encoding'], /csv|jsonl|sql/, 'text files'],
  [['dialect'], /sql/, 'SQL files'],
  [['skipUnsupported', 'missingOwner'], /sql|postgres/, 'SQL files and PostgreSQL servers'],
  [['onConflict'], /^(?!sql|postgres)/, 'formats other than SQL; in a SQL file, use ON CONFLICT'],
  [['resumeAt', 'format'], /^(?!redis|postgres)/, 'files'],
  [['follow'], /redis|postgres/, 'imports from a running Redis or PostgreSQL server'],
  [['into', 'compare', 'cutOver'], /postgres/, 'imports from a running PostgreSQL server'],
  [['scan', 'sourceCacert', 'sourceCert', 'sourceKey'], /redis/, 'imports from a running Redis server'],
]

export function checkFlags(work: TransferKind, options: ImportOptions & ExportOptions): void {
  if (options.header === false && !work.startsWith('csv')) throw usageError('--no-header applies only to CSV')
  if (options.quotes === false && !work.startsWith('csv')) throw usageError('--no-quotes applies only to CSV')
  if (options.redisCluster && options.database) throw usageError('Redis Cluster has only database 0')
  if (options.redisCluster && options.follow)
    throw usageError(
      '--follow cannot be combined with --redis-cluster',
      'stop all writes to the source and import without --follow',
    )
  const [step, other] = (['compare', 'cutOver', 'follow', 'dryRun', 'skipUnsupported'] as const).filter(
    (flag) => options[flag],
  )
  if ((step === 'compare' || step === 'cutOver') && other !== undefined)
    throw usageError(`${flagText(step)} cannot be combined with ${flagText(other)}`)
  for (const [flags, pattern, what] of FLAG_SCOPES) {
    const given = flags.find((flag) => options[flag] !== undefined)
    if (given !== undefined && !pattern.test(work))
      throw usageError(`${flagText(given)} applies only to ${what}`)
  }
}

export function flagText(flag: Flag): string {
  return `--${flag.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`
}
