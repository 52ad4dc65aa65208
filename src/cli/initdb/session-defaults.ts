/** The settings of the command `postgres` that become defaults of sessions. Most others only tune or log. */
import { IGNORED_SETTINGS } from '../../query/session/ignored-settings.ts'
import { isCustomSetting, SETTINGS } from '../../query/session/setting-table.ts'
import { usageError } from '../../remote/cli-error.ts'

/** These describe one session or transaction. */
const NO_DEFAULTS = /^(?:role|session_authorization|transaction_(?:isolation|read_only))$/

export interface SessionDefaults {
  readonly defaults: Readonly<Record<string, string>>
  /** The names of the settings that have no effect. */
  readonly ignored: readonly string[]
}

export function sessionDefaults(settings: Readonly<Record<string, string>>): SessionDefaults {
  const defaults: Record<string, string> = {}
  const libraries = settings.shared_preload_libraries?.match(/\w+/g) ?? []
  for (const [name, given] of Object.entries(settings)) {
    const value = given.replace(/^'(.*)'$/s, '$1')
    const spec = SETTINGS.get(name)
    const prefix = name.split('.', 1)[0]
    const isOfLibrary = libraries.some((library) => library === prefix || library === `pg_${prefix}`)
    if (spec === undefined && isCustomSetting(name) && !isOfLibrary) defaults[name] = value
    // A session could not set a privileged one, and has a fixed value for those with `supported`.
    if (spec?.read === undefined || spec.openValues || spec.supported) continue
    if (Object.hasOwn(IGNORED_SETTINGS, name) || name === 'synchronous_commit' || NO_DEFAULTS.test(name))
      continue
    if (spec.read(value) === null)
      throw usageError(`Invalid value of PostgreSQL's setting ${name} in the command`)
    defaults[name] = value
  }
  return { defaults, ignored: Object.keys(settings).filter((name) => !Object.hasOwn(defaults, name)) }
}
