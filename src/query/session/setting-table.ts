/**
 * The session settings of the `postgres` dialect. A setting is accepted if it has PostgreSQL's effect, or if it cannot
 * change a result here. A value that would need an effect that we lack is refused.
 */

import { limits } from '../../protocol/limits.ts'
import { POSTGRES_VERSIONS, serverVersion, serverVersionNumber } from '../../protocol/postgres-versions.ts'
import { notSupported, SqlFailure } from '../../sql/errors/failure.ts'
import { THRESHOLDS } from '../../sql/functions/postgres/similarity.ts'
import { CONFIG_SETTING, DEFAULT_CONFIG } from '../../sql/functions/postgres/text-search/configurations.ts'
import { findSearchObject } from '../../sql/functions/postgres/text-search/search-objects.ts'
import { quoteName } from '../../sql/functions/quotes.ts'
import { parseObjectName, readNameList } from '../../sql/names/object-name.ts'
import { canonicalTimeZone } from '../../sql/types/postgres/time-zone.ts'
import { IGNORED_SETTINGS } from './ignored-settings.ts'
import {
  fixed,
  flag,
  INT_MAX,
  integer,
  oneOf,
  only,
  privileged,
  real,
  reported,
  type SettingKind,
  type SettingSpec,
  text,
} from './setting-kinds.ts'

export const DEFAULT_PATH = '"$user", public'
export const WIDE_STATEMENTS = 'wide_statements'
export const LOG_MIN_DURATION = 'log_min_duration_statement'
export const REPLICATION_ROLE = 'session_replication_role'
export const POSTGRES_VERSION = 'postgres_version'
export const IDLE_IN_TRANSACTION_MS = 600_000
export const SENDER_TIMEOUT_MS = 60_000
const ISOLATION = ['read committed', 'read uncommitted', 'repeatable read', 'serializable']
const MESSAGE_LEVELS = 'notice debug5 debug4 debug3 debug2 debug1 debug log info warning error'.split(' ')

function readEncoding(value: string): string {
  const name = value.toUpperCase().replace(/[^A-Z0-9]/g, '')
  return name === 'UNICODE' ? 'UTF8' : name === 'SQLASCII' ? 'SQL_ASCII' : name
}

function readDateStyle(value: string): string | null {
  let style = 'ISO'
  let order = 'MDY'
  for (const word of value.split(',').map((part) => part.trim().toUpperCase())) {
    if (['ISO', 'SQL', 'POSTGRES', 'GERMAN'].includes(word)) style = word
    else if (word === 'YMD' || word === 'DMY') order = word
    else if (word.startsWith('EURO')) order = 'DMY'
    else if (!['MDY', 'US', 'DEFAULT'].includes(word) && !word.startsWith('NONEURO')) return null
  }
  return `${style}, ${order}`
}

/** PostgreSQL keeps 63 printable ASCII characters of it. */
function readApplicationName(value: string): string {
  return Buffer.from(value.slice(0, 63))
    .toString('latin1', 0, 63)
    .replace(/[^\x20-\x7e]/g, '?')
}

function readSearchConfig(value: string): string | null {
  const config = findSearchObject('configuration', value)
  if (config !== undefined) return `pg_catalog.${config.name}`
  // F43: a configuration of the schema is looked up when it is used.
  return ['', 'pg_catalog'].includes(parseObjectName(value).namespace) ? null : value
}

const timeout = integer(0, 0, INT_MAX, 'ms')
const locale = only(text('C'), 'POSIX', 'C.UTF-8', 'C.utf8')
const NO_WORKERS = 'A node is one process.'
const NO_EFFECT = 'Accepted without effect.'

const ROWS: readonly (readonly [name: string, kind: SettingKind, description: string])[] = [
  ['application_name', reported(text('', readApplicationName)), 'The name of the client application.'],
  ['array_nulls', only(flag('on')), 'Whether NULL in the text of an array is a null element.'],
  ['autovacuum_max_workers', fixed('0', 'integer'), NO_WORKERS],
  ['backslash_quote', oneOf('safe_encoding', 'on'), "Whether \\' is allowed in an escape string."],
  ['block_size', fixed('8192', 'integer'), "The size of PostgreSQL's disk blocks."],
  ['bytea_output', only(oneOf('hex', 'escape')), 'The output format of bytea.'],
  ['client_encoding', reported(only(text('UTF8', readEncoding), 'SQL_ASCII')), "The client's character set."],
  ['client_min_messages', oneOf(...MESSAGE_LEVELS), 'The lowest level of the messages that the client gets.'],
  ['data_directory', fixed(''), "This node's data directory. Only administrators see it."],
  ['data_directory_mode', fixed('0700', 'integer'), 'The permissions that pg_recvlogical gives its files.'],
  ['DateStyle', reported(only(text('ISO, MDY', readDateStyle))), 'The format of dates and times.'],
  [
    CONFIG_SETTING,
    text(DEFAULT_CONFIG, readSearchConfig),
    'The text search configuration of calls that name none.',
  ],
  ['default_transaction_isolation', oneOf(...ISOLATION), 'The isolation level of new transactions.'],
  ['default_transaction_read_only', reported(flag('off')), 'Whether new transactions are read-only.'],
  ['extra_float_digits', only(integer(1, -15, 3), '2', '3'), 'Above 0, floats are printed exactly.'],
  [
    'idle_in_transaction_session_timeout',
    integer(IDLE_IN_TRANSACTION_MS, 0, INT_MAX, 'ms'),
    'The longest that a transaction may wait for its client; 0 means no limit.',
  ],
  ['idle_session_timeout', timeout, 'The longest that a connection may be idle; 0 means no limit.'],
  ['in_hot_standby', reported(fixed('off', 'bool')), 'Every node accepts writes.'],
  ['integer_datetimes', reported(fixed('on', 'bool')), 'Times are stored as integers.'],
  [
    'IntervalStyle',
    reported(oneOf('postgres', 'postgres_verbose', 'sql_standard', 'iso_8601')),
    'The format of intervals.',
  ],
  ['is_superuser', reported(fixed('off', 'bool')), 'Whether the user has the role dba or system.'],
  ['lc_collate', fixed('C'), 'The locale by which the database sorts text.'],
  ['lc_ctype', fixed('C'), 'The locale for classifying characters.'],
  ['lc_messages', only(text('C'), 'POSIX', 'en_US.UTF-8'), 'The language of messages.'],
  [
    'lc_monetary',
    only(text('C'), 'POSIX', 'C.UTF-8', 'C.utf8', 'en_US', 'en_US.UTF-8', 'en_US.utf8'),
    'The locale for formatting amounts of money.',
  ],
  ['lc_numeric', locale, 'The locale for formatting numbers.'],
  ['lc_time', locale, 'The locale for formatting dates and times.'],
  ['lock_timeout', timeout, 'The longest that a statement may wait for one lock; 0 means no limit.'],
  [
    LOG_MIN_DURATION,
    privileged(integer(-1, -1, INT_MAX, 'ms')),
    'Statements that take this long are logged; -1 means none.',
  ],
  ['max_connections', fixed('', 'integer'), 'The most clients that this node accepts, in all protocols.'],
  ['max_identifier_length', fixed('63', 'integer'), 'The longest name, in bytes.'],
  ['max_index_keys', fixed('32', 'integer'), "The most columns in one of PostgreSQL's indexes."],
  ['max_logical_replication_workers', fixed('0', 'integer'), NO_WORKERS],
  ['max_prepared_transactions', fixed('0', 'integer'), 'Two-phase commit is not supported.'],
  ['max_replication_slots', fixed(`${limits.replicationSlots}`, 'integer'), 'The most slots in the cluster.'],
  [
    'max_slot_wal_keep_size',
    { ...fixed('-1', 'integer'), unit: 'MB' },
    'How far a replication slot may be behind; -1 means no limit.',
  ],
  [
    'max_wal_senders',
    fixed(`${limits.replicationSlots}`, 'integer'),
    'Every replication slot can have a stream.',
  ],
  ['max_worker_processes', fixed('0', 'integer'), NO_WORKERS],
  ['password_encryption', only(oneOf('scram-sha-256', 'md5')), 'How passwords are stored.'],
  ...THRESHOLDS.map(
    ({ name, initial, operators }) =>
      [name, real(initial, 0, 1), `The least similarity for ${operators}.`] as const,
  ),
  ['port', fixed('', 'integer'), 'The port of this connection on the server.'],
  [
    POSTGRES_VERSION,
    oneOf(...POSTGRES_VERSIONS.map(String)),
    'The version of PostgreSQL to report, from login on.',
  ],
  ['read_consistency', oneOf('linearizable', 'leader', 'stale'), 'How recent the data of a read must be.'],
  ['role', text('none'), 'The current role, which SET ROLE changes.'],
  ['row_security', flag('on'), 'If off, queries fail where rows would be hidden.'],
  ['plpgsql.check_asserts', flag('on'), 'Whether ASSERT checks its condition.'],
  ['plpgsql.print_strict_params', flag('off'), 'Whether an error of INTO STRICT shows the parameters.'],
  [
    'search_path',
    text(DEFAULT_PATH, (value) => (readNameList(value) === null ? null : value)),
    'The schemas in which unqualified names are looked up.',
  ],
  ['server_encoding', reported(fixed('UTF8')), "The server's character set."],
  ['server_version', reported(fixed(serverVersion())), 'The version of PostgreSQL whose dialect this is.'],
  ['server_version_num', fixed(`${serverVersionNumber()}`, 'integer'), 'The same as a number.'],
  ['session_authorization', reported(only(text(''))), 'The user who logged in.'],
  [
    REPLICATION_ROLE,
    privileged(oneOf('origin', 'replica', 'local'), 'origin'),
    'With replica, only the triggers in the modes REPLICA and ALWAYS fire, and foreign keys wait for the commit.',
  ],
  [
    'standard_conforming_strings',
    reported(only(flag('on'))),
    'A backslash in a string is an ordinary character.',
  ],
  ['statement_timeout', timeout, 'The longest that a statement may run; 0 means no limit.'],
  [
    'synchronous_commit',
    oneOf('on', 'off', 'local', 'remote_write', 'remote_apply'),
    'No effect, because every commit waits for a majority of the nodes.',
  ],
  [
    'TimeZone',
    reported(text('UTC', canonicalTimeZone)),
    'The time zone in which times are read and printed.',
  ],
  ['transaction_isolation', oneOf(...ISOLATION), 'The isolation level of the current transaction.'],
  ['transaction_read_only', flag('off'), 'Whether the current transaction is read-only.'],
  ['transaction_timeout', only(timeout), 'A setting of PostgreSQL 17, which its dumps turn off.'],
  ['wal_level', fixed('logical', 'enum'), 'Logical replication is always available.'],
  [
    'wal_segment_size',
    { ...fixed(`${2 ** 24}`, 'integer'), unit: 'B' },
    "The size of PostgreSQL's WAL files.",
  ],
  [
    'wal_sender_timeout',
    integer(SENDER_TIMEOUT_MS, 0, INT_MAX, 'ms'),
    'The longest that the client of a replication stream may be silent; 0 means no limit.',
  ],
  ['enable_indexscan', flag('on'), 'If off, vector searches are exact. It has no effect on other indexes.'],
  ['hnsw.ef_search', integer(40, 1, 1_000), 'Above 40, vector searches read more cells.'],
  ['ivfflat.probes', integer(1, 1, 32_768), "Vector searches read at least this share of an index's lists."],
  [WIDE_STATEMENTS, oneOf('refuse', 'batches'), 'What happens to an UPDATE or DELETE that is too large.'],
]

/** By name in lower case, in that order. */
export const SETTINGS: ReadonlyMap<string, SettingSpec> = new Map(
  [...ROWS, ...Object.entries(IGNORED_SETTINGS).map(([name, kind]) => [name, kind, NO_EFFECT] as const)]
    .map(([name, kind, description]) => [name.toLowerCase(), { name, description, ...kind }] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1)),
)

/** The namespace of an HTTP request replaces the default search path. */
export function defaultPathIn(namespace: string): string {
  return namespace === 'default' ? DEFAULT_PATH : quoteName(namespace)
}

/** Every HTTP request starts a session, and most have the path of the one before. */
let lastPath: { readonly text: string; readonly names: readonly string[] } = { text: '', names: [] }

/** The schemas that a value of search_path names. */
export function schemasIn(path: string, user: string): readonly string[] {
  if (lastPath.text !== path) lastPath = { text: path, names: readNameList(path) ?? [] }
  return lastPath.names.map((name) => (name === '$user' ? user : name))
}

/** Applications may define settings of their own, whose names have a dot. */
export function isCustomSetting(name: string): boolean {
  return (
    name.includes('.') && name.split('.').every((part) => /^[a-z_\x80-\uffff][\w$\x80-\uffff]*$/i.test(part))
  )
}

/** Returns the canonical form of a new value. `current` is always accepted. Throws SqlFailure. */
export function readSetting(
  { name, read, choices, supported }: SettingSpec,
  value: string,
  current: string,
): string {
  if (read === undefined) throw new SqlFailure('FIXED_SETTING', [name])
  const canonical = read(value)
  if (canonical === null) {
    const hint = choices === undefined ? '' : `Available values: ${choices.join(', ')}.`
    throw new SqlFailure('INVALID_SETTING', [name, value, hint])
  }
  if (supported === undefined || canonical === current || supported.includes(canonical)) return canonical
  throw notSupported(`${name} = '${value}'`, `leave it at '${current}'`)
}
