/** Setting maps: the immutable maps that hold the settings of a session, and what is read from them. */

import type { Consistency } from '../../api/execute.ts'
import { limits } from '../../protocol/limits.ts'
import { DEFAULT_POSTGRES_VERSION, type PostgresVersion } from '../../protocol/postgres-versions.ts'
import type { IntervalStyle } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { detachedText } from '../../sql/functions/characters.ts'
import type { Isolation } from '../transaction/state/transaction.ts'
import { LOG_MIN_DURATION, POSTGRES_VERSION, SETTINGS } from './setting-table.ts'

/** The settings that differ from their defaults, by name in lower case. */
export type SettingValues = ReadonlyMap<string, string>

export const NO_VALUES: SettingValues = new Map()

/** The prefix of the entries of withheld-settings.ts. No setting has it, because it is not in lower case. */
export const WITHHELD = 'Withheld '

/** The settings at a savepoint. */
export interface SavedSettings {
  readonly values: SettingValues
  readonly afterCommit: SettingValues
  readonly afterRollback: SettingValues
}

/** The settings that every statement asks for, and the maps that they were read from. */
export interface CommonSettings {
  readonly values: SettingValues
  readonly defaults: SettingValues
  readonly applicationName: string
  readonly role: string | undefined
  readonly logFromMs: number | undefined
  readonly timeZone: string
  readonly intervalStyle: IntervalStyle
  /** Undefined for the default, so that all such sessions share their plans. */
  readonly postgresVersion: PostgresVersion | undefined
  readonly statementTimeoutMs: number
  readonly idleSessionTimeoutMs: number
  readonly isReadOnly: boolean
  readonly isolation: Isolation
  readonly consistency: Consistency | undefined
}

/** Each entry counts as this many characters, in addition to its name and value. */
const ENTRY_LENGTH = 64

export function commonSettings(values: SettingValues, defaults: SettingValues): CommonSettings {
  const isolation = transactionMode(values, defaults, 'transaction_isolation')
  const version = Number(values.get(POSTGRES_VERSION) ?? DEFAULT_POSTGRES_VERSION) as PostgresVersion
  return {
    values,
    defaults,
    postgresVersion: version === DEFAULT_POSTGRES_VERSION ? undefined : version,
    role: values.get('role'),
    applicationName: values.get('application_name') ?? '',
    logFromMs: values.has(LOG_MIN_DURATION) ? Number(values.get(LOG_MIN_DURATION)) : undefined,
    timeZone: values.get('timezone') ?? 'UTC',
    intervalStyle: (values.get('intervalstyle') ?? 'postgres') as IntervalStyle,
    idleSessionTimeoutMs: Number(values.get('idle_session_timeout') ?? 0),
    statementTimeoutMs: Number(values.get('statement_timeout') ?? 0),
    isReadOnly: transactionMode(values, defaults, 'transaction_read_only') === 'on',
    isolation: isolation === 'repeatable read' || isolation === 'serializable' ? isolation : 'read committed',
    consistency: values.get('read_consistency') as Consistency | undefined,
  }
}

/** A transaction keeps the defaults that it started with. */
export function transactionMode(
  values: SettingValues,
  defaults: SettingValues,
  key: string,
): string | undefined {
  return values.get(key) ?? defaults.get(`default_${key}`)
}

export function isTransactionMode(key: string): boolean {
  return key.startsWith('transaction_') && SETTINGS.has(key)
}

/** For a mode that is set after a query or a savepoint. Throws SqlFailure. */
export function checkLateMode(
  key: string,
  value: string,
  current: string | null,
  { hasQueried, hasSavepoints }: { readonly hasQueried: boolean; readonly hasSavepoints: boolean },
): void {
  let text = ''
  if (key === 'transaction_read_only' && value === 'off' && value !== current) {
    text = hasSavepoints
      ? 'cannot set transaction read-write mode inside a read-only transaction'
      : 'transaction read-write mode must be set before any query'
  } else if (key === 'transaction_deferrable' || (key === 'transaction_isolation' && value !== current)) {
    const mode = key === 'transaction_isolation' ? 'ISOLATION LEVEL' : '[NOT] DEFERRABLE'
    const rule = hasQueried ? 'be called before any query' : 'not be called in a subtransaction'
    text = `SET TRANSACTION ${mode} must ${rule}`
  }
  if (text !== '') throw new SqlFailure('TRANSACTION_MODE_FIXED', [text])
}

export function withValue(values: SettingValues, key: string, value: string | undefined): SettingValues {
  if (values.get(key) === value) return values
  const changed = new Map(values)
  if (value === undefined) changed.delete(key)
  else changed.set(detachedText(key), value)
  checkLength(lengthOfSettings(changed))
  return changed
}

export function isCustomName(key: string): boolean {
  return !SETTINGS.has(key) && !key.startsWith(WITHHELD)
}

/** `values` with the defaults `after`, for those settings that still have their defaults from `before`. */
export function withDefaults(
  values: SettingValues,
  before: SettingValues,
  after: SettingValues,
): SettingValues {
  if (values === before) return after
  return changesBetween(before, after)
    .filter(([key]) => values.get(key) === before.get(key))
    .reduce((all, [key, value]) => withValue(all, key, value ?? undefined), values)
}

/** Ends the SET clause of a routine. As in PostgreSQL, a SET without LOCAL in its body outlasts it. */
export function withSavedValue(
  values: SettingValues,
  name: string,
  saved: SavedSettings,
  { afterCommit }: SavedSettings,
): SettingValues {
  const key = name.toLowerCase()
  const blank = SETTINGS.has(key) ? undefined : ''
  const isSet =
    (afterCommit.get(key) ?? blank) !== (saved.afterCommit.get(key) ?? blank) ||
    afterCommit.get(WITHHELD + key) !== saved.afterCommit.get(WITHHELD + key)
  const source = isSet ? afterCommit : saved.values
  return withValue(
    withValue(values, key, source.get(key) ?? blank),
    WITHHELD + key,
    source.get(WITHHELD + key),
  )
}

/** As in PostgreSQL, a rollback leaves the custom settings that `undone` has added, with empty values. */
export function withCustomNames(values: SettingValues, undone: SettingValues): SettingValues {
  if (values === undone) return values
  const added = [...undone.keys()].filter((key) => !values.has(key) && isCustomName(key))
  if (added.length === 0) return values
  const all = new Map([...values, ...added.map((key) => [key, ''] as const)])
  return lengthOfSettings(all) > limits.sqlSettingsLength ? values : all
}

export function isSameValues(a: SettingValues, b: SettingValues): boolean {
  return a === b || (a.size === b.size && a.entries().every(([key, value]) => b.get(key) === value))
}

/** A null value means that the setting has been reset. */
export function changesBetween(
  before: SettingValues,
  after: SettingValues,
): [name: string, value: string | null][] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .filter((name) => before.get(name) !== after.get(name))
    .map((name) => [name, after.get(name) ?? null])
}

export function lengthOfSettings(values: Iterable<readonly [name: string, value: string]>): number {
  let length = 0
  for (const [name, text] of values) length += ENTRY_LENGTH + name.length + text.length
  return length
}

export function checkLength(length: number): void {
  if (length > limits.sqlSettingsLength)
    throw new SqlFailure('SETTINGS_TOO_LARGE', [`${limits.sqlSettingsLength}`])
}
