/**
 * Withheld settings (F26): values that PostgreSQL would use, but that come from code or a caller with fewer privileges.
 * They take no effect, and a statement whose result would depend on the difference fails. They are entries of the
 * session's setting maps, so they end with the same commits and rollbacks as any other value.
 */

import { SqlFailure } from '../../sql/errors/failure.ts'
import { readNameList } from '../../sql/names/object-name.ts'
import { PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { IGNORED_SETTINGS } from './ignored-settings.ts'
import { changesBetween, type SettingValues, WITHHELD, withValue } from './setting-map.ts'
import { DEFAULT_PATH, SETTINGS } from './setting-table.ts'

export const SEARCH_PATH = 'search_path'
export const WITHHELD_PATH = WITHHELD + SEARCH_PATH

/** These change no result. The modes of a transaction also change when a procedure commits. */
const HARMLESS =
  /^(?:\w+_timeout|application_name|client_min_messages|synchronous_commit|transaction_\w+|plpgsql\.\w+)$/

/** The value that PostgreSQL would have. */
function wanted(values: SettingValues, key: string): string | undefined {
  return values.get(WITHHELD + key) ?? values.get(key)
}

function changedKeys(before: SettingValues, after: SettingValues): string[] {
  if (before === after) return []
  const keys = changesBetween(before, after).map(([key]) => key.replace(WITHHELD, ''))
  return [...new Set(keys)]
}

/** `values`, in which `key` has its value from `before`, and withholds the one from `after`. */
function withheld(values: SettingValues, key: string, before: SettingValues, after: SettingValues) {
  const [own, value] = [before.get(key), wanted(after, key)]
  const blank = key === SEARCH_PATH ? DEFAULT_PATH : ''
  const isSame = (own ?? blank) === (value ?? blank)
  // A custom setting exists from its first use on.
  const kept = withValue(values, key, isSame && key !== SEARCH_PATH ? (own ?? value) : own)
  return withValue(kept, WITHHELD + key, isSame ? undefined : (value ?? blank))
}

export function hasSamePath(a: SettingValues, b: SettingValues): boolean {
  return a.get(SEARCH_PATH) === b.get(SEARCH_PATH) && a.get(WITHHELD_PATH) === b.get(WITHHELD_PATH)
}

/** `after`, with any change of the search path withheld. */
export function withholdPath(before: SettingValues, after: SettingValues): SettingValues {
  return hasSamePath(before, after) ? after : withheld(after, SEARCH_PATH, before, after)
}

/** `before`, which withholds the search path and the custom settings of `after`. */
export function withholdAll(before: SettingValues, after: SettingValues): SettingValues {
  return changedKeys(before, after)
    .filter((key) => key === SEARCH_PATH || !SETTINGS.has(key))
    .reduce((values, key) => withheld(values, key, before, after), before)
}

/** Nothing tracks what depends on the other settings, so a change of one fails at once. Throws SqlFailure. */
export function checkWithholdable(before: SettingValues, after: SettingValues): void {
  for (const key of changedKeys(before, after)) {
    const spec = SETTINGS.get(key)
    if (spec === undefined || key === SEARCH_PATH || key in IGNORED_SETTINGS || HARMLESS.test(key)) continue
    if ((before.get(key) ?? spec.initial) !== (after.get(key) ?? spec.initial))
      throw new SqlFailure('SETTING_WITHHELD', [spec.name])
  }
}

/**
 * The settings of a SECURITY DEFINER routine that must not use its caller's path. `public` is added to that path,
 * because a name that only `public` has can mean nothing else.
 */
export function withPublicPath(values: SettingValues, defaultPath: string): SettingValues {
  const path = wanted(values, SEARCH_PATH) ?? defaultPath
  const names = readNameList(path) ?? []
  const added = names.length === 0 ? PUBLIC_SCHEMA : `${path}, ${PUBLIC_SCHEMA}`
  const withPath = withValue(values, SEARCH_PATH, PUBLIC_SCHEMA)
  return withValue(withPath, WITHHELD_PATH, names.includes(PUBLIC_SCHEMA) ? path : added)
}

/** Undoes withPublicPath(), whose result was `pinned`, unless the routine has chosen a path of its own. */
export function withoutPublicPath(before: SettingValues, pinned: SettingValues, after: SettingValues) {
  const path = after.get(WITHHELD_PATH)
  if (path === undefined || after.get(SEARCH_PATH) !== PUBLIC_SCHEMA) return after
  return withheld(after, SEARCH_PATH, before, path === pinned.get(WITHHELD_PATH) ? before : after)
}

/**
 * The value of a setting that has a withheld one; undefined if it has none. The default path is safe to show, even
 * to a routine that sets it again. Throws SqlFailure.
 */
export function withheldValue(values: SettingValues, key: string, isConfined: boolean): string | undefined {
  const value = values.get(WITHHELD + key)
  if (value === undefined) return undefined
  if (key === SEARCH_PATH ? value === DEFAULT_PATH || value === values.get(key) : isConfined) return value
  throw key === SEARCH_PATH
    ? new SqlFailure('PATH_WITHHELD', ['the value of search_path'])
    : new SqlFailure('SETTING_WITHHELD', [key])
}
