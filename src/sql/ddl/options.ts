/** Namespace and table options: validation of the names and values in statements. */

import { nearestWord } from '../../lib/suggest.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { CreateTableSyntax, OptionSyntax } from '../parser/syntax.ts'
import { ON_COMMIT } from '../parser/temporary.ts'
import type { NamespaceDefinition, TableKind, TableOptions } from '../schema/definition.ts'
import { ACCESS_LEVELS, COMPRESSIONS, type TableDefinition } from '../schema/definition.ts'

export const COMPATIBILITY = 'compatibility'
const ROWS_MAX = 999_999
const SECONDS_MAX = 86_399
const TTL_MAX = 100 * 366 * 24 * 3600
const HOURS_MAX = 100 * 366 * 24

const DEFAULT_OPTIONS: TableOptions = {
  storage: 'local',
  flushRows: 10_000,
  flushSeconds: 0,
  deletedRetentionHours: 720,
  accessLevel: 'private',
  compression: '',
  ttlSeconds: 0,
}

/** Whether a new table has options other than the defaults, or a change alters them. */
export function hasStorageOptions(before: TableDefinition | null, { options }: TableDefinition): boolean {
  const usual = before?.options ?? { ...DEFAULT_OPTIONS, ...(options.flushRows === 0 && { flushRows: 0 }) }
  return Object.entries(usual).some(([name, value]) => options[name as keyof TableOptions] !== value)
}

/** Merges the statement's options into `known`. An empty value removes an option. */
export function namespaceOptions(
  known: Readonly<Record<string, string>>,
  options: readonly OptionSyntax[],
): Pick<NamespaceDefinition, 'options' | 'isPlain'> {
  const all = new Map(Object.entries(known))
  for (const { name, value, at } of options) {
    if (name === COMPATIBILITY && !['postgresql', 'kalamdb', ''].includes(value.toLowerCase())) {
      throw new SqlFailure('INVALID_OPTION', [`${name} must be 'postgresql' or 'kalamdb'`], at)
    }
    // Users may store options under any name, but one that is close to ours is a typo.
    if (name !== COMPATIBILITY && nearestWord(name, [COMPATIBILITY]) !== null) {
      throw new SqlFailure('INVALID_OPTION', [`Unknown option '${name}': did you mean ${COMPATIBILITY}?`], at)
    }
    if (value === '') all.delete(name)
    else all.set(name, value)
  }
  const entries = [...all].sort(([a], [b]) => (a < b ? -1 : 1))
  if (Buffer.byteLength(JSON.stringify(entries)) > limits.sqlOptionBytes) {
    throw new SqlFailure('SCHEMA_LIMIT', [
      'bytes in the options of a namespace',
      `${limits.sqlOptionBytes}`,
      'sqlOptionBytes',
    ])
  }
  return {
    options: Object.fromEntries(entries),
    isPlain: all.get(COMPATIBILITY)?.toLowerCase() === 'postgresql',
  }
}

/** The table kind that CREATE TABLE specifies, or '' if it specifies none. Throws SqlFailure. */
export function requestedKind({ tableKind, options, at }: CreateTableSyntax): TableKind | '' {
  const named = options.find(({ name }) => name === 'type')
  const kind = named?.value.toLowerCase() ?? ''
  if (named !== undefined && !isKind(kind)) {
    throw new SqlFailure('INVALID_OPTION', [`Unknown table type '${named.value}'`], named.at)
  }
  if (tableKind !== '' && kind !== '' && tableKind !== kind) {
    const text = `Conflicting table type definitions: CREATE ${tableKind.toUpperCase()} TABLE and TYPE = '${kind}'`
    throw new SqlFailure('INVALID_OPTION', [text], at)
  }
  return isKind(kind) ? kind : tableKind
}

function isKind(text: string): text is TableKind {
  return text === 'user' || text === 'shared' || text === 'stream'
}

/** The options of a new table. `isPlain` is the flag of its namespace. Throws SqlFailure. */
export function newTableOptions(
  { options, at }: CreateTableSyntax,
  kind: TableKind,
  isPlain: boolean,
): TableOptions {
  // Only KalamDB-compatible tables flush to files by default, and streams never do.
  const first = isPlain || kind === 'stream' ? { ...DEFAULT_OPTIONS, flushRows: 0 } : DEFAULT_OPTIONS
  const made = tableOptions(
    kind,
    first,
    options.filter(({ name }) => name !== 'type' && name !== ON_COMMIT),
  )
  if (kind !== 'stream' || made.ttlSeconds > 0) return made
  throw new SqlFailure('INVALID_OPTION', ["STREAM tables must specify 'TTL_SECONDS'"], at)
}

/** Returns `before`, overridden by the statement's options. */
export function tableOptions(
  kind: TableDefinition['kind'],
  before: TableOptions,
  options: readonly OptionSyntax[],
): TableOptions {
  let result = before
  for (const option of options) result = { ...result, ...tableOption(kind, option) }
  return result
}

function tableOption(
  kind: TableDefinition['kind'],
  { name, value, at }: OptionSyntax,
): Partial<TableOptions> {
  const fail = (text: string): never => {
    throw new SqlFailure('INVALID_OPTION', [text], at)
  }
  switch (name) {
    case 'storage_id':
    case 'storage':
      return { storage: value }
    case 'flush_policy':
      if (kind === 'stream') return fail('FLUSH_POLICY is not supported for STREAM tables')
      return flushPolicy(value, fail)
    case 'deleted_retention_hours':
      if (kind === 'stream') return fail('DELETED_RETENTION_HOURS is not supported for STREAM tables')
      return {
        deletedRetentionHours:
          whole(value, HOURS_MAX) ?? fail(`${name} must be between 0 and ${HOURS_MAX} hours`),
      }
    case 'access_level':
      if (kind !== 'shared') return fail('ACCESS_LEVEL is only supported for SHARED tables')
      return { accessLevel: oneOf(ACCESS_LEVELS, value) ?? fail(`Unknown access level '${value}'`) }
    case 'compression':
      return {
        compression:
          oneOf(COMPRESSIONS, value) ?? fail(`COMPRESSION must be one of ${COMPRESSIONS.join(', ')}`),
      }
    case 'use_user_storage':
      if (value.toLowerCase() === 'false') return {}
      if (kind !== 'user') return fail('USE_USER_STORAGE is only supported for USER tables')
      throw new SqlFailure(
        'NOT_SUPPORTED',
        ['USE_USER_STORAGE', 'the rows of all users go to the same storage'],
        at,
      )
    case 'ttl_seconds':
    case 'ttl': {
      if (kind !== 'stream') return fail('TTL_SECONDS is only supported for STREAM tables')
      const ttlSeconds = whole(value, TTL_MAX) ?? 0
      return ttlSeconds > 0
        ? { ttlSeconds }
        : fail(`${name.toUpperCase()} must be between 1 and ${TTL_MAX} seconds`)
    }
    default:
      return fail(`Unknown table option '${name.toUpperCase()}'`)
  }
}

function oneOf<T extends string>(known: readonly T[], value: string): T | null {
  return known.find((one) => one === value.toLowerCase()) ?? null
}

/** 'rows:1000,interval:60', one of them, or 'none'. */
function flushPolicy(value: string, fail: (text: string) => never): Partial<TableOptions> {
  const policy = { flushRows: 0, flushSeconds: 0 }
  if (value.toLowerCase() === 'none') return policy
  for (const part of value.split(',')) {
    const [word = '', number = ''] = part.split(':').map((text) => text.trim().toLowerCase())
    const max = word === 'rows' ? ROWS_MAX : SECONDS_MAX
    if (word !== 'rows' && word !== 'interval')
      return fail(`FLUSH_POLICY must have the form 'rows:N,interval:SECONDS', not '${value}'`)
    const count = whole(number, max) ?? fail(`FLUSH_POLICY ${word} must be between 1 and ${max}`)
    if (word === 'rows') policy.flushRows = count
    else policy.flushSeconds = count
  }
  if (policy.flushRows + policy.flushSeconds > 0) return policy
  return fail(`FLUSH_POLICY must specify 'rows' or 'interval' > 0`)
}

function whole(text: string, max: number): number | null {
  return /^[0-9]{1,10}$/.test(text) && Number(text) <= max ? Number(text) : null
}
