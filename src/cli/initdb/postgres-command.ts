/**
 * The command of PostgreSQL's image, `postgres -c name=value …`. The settings that protect the server or its data, or
 * that change what a statement stores, stop the start. The others are for session-defaults.ts.
 */

import { usageError } from '../../remote/cli-error.ts'
import { INITDB_VARIABLE } from '../../server/config-sources.ts'

/** The settings behind the options of `postgres` that take a value. */
const OPTIONS: Readonly<Record<string, string>> = {
  B: 'shared_buffers',
  D: 'data_directory',
  N: 'max_connections',
  S: 'work_mem',
  d: 'log_min_messages',
  h: 'listen_addresses',
  k: 'unix_socket_directories',
  p: 'port',
}
const OFF = /^(?:off|false|no|0|)$/i
const NEVER = /(?!)/
const PER_SESSION = 'Clients can set it in their connection string, as in options=-c%20NAME=VALUE'

/** The names of settings, the values with which they may be ignored, and what to do otherwise. */
const GUARDED: readonly (readonly [names: RegExp, harmless: RegExp, remedy: string])[] = [
  [/^ssl$/, OFF, 'For TLS, set KVORUM_TLS_CERT, KVORUM_TLS_KEY and KVORUM_TLS_CA'],
  [/^(?:config|hba|ident)_file$/, NEVER, 'Kvorum does not read that file, which may restrict access'],
  [/^listen_addresses$/, /^(?:\*|0\.0\.0\.0)$/, 'Set KVORUM_HOST instead'],
  [/^data_directory$/, NEVER, 'Set PGDATA instead'],
  [/^archive_mode$/, OFF, 'For backups, set KVORUM_BACKUP_TO'],
  [
    /^(?:primary_conninfo|restore_command|synchronous_standby_names)$/,
    /^$/,
    'For replicas, set KVORUM_CLUSTER',
  ],
  [/^default_transaction_read_only$/, OFF, PER_SESSION],
  [/^default_transaction_isolation$/, /^read committed$/i, PER_SESSION],
  [/^default_text_search_config$/, /^(?:pg_catalog\.)?english$/i, PER_SESSION],
  [/^timezone$/, /^(?:Etc\/)?(?:UTC|GMT)$/i, PER_SESSION],
  [/^datestyle$/, /^ISO(?:, *MDY)?$/i, PER_SESSION],
  [/^search_path$/, /^(?:"\$user", *)?public$/, PER_SESSION],
  [
    /^transaction_timeout$/,
    /^0\D*$/,
    'Set statement_timeout and idle_in_transaction_session_timeout instead',
  ],
  [/^standard_conforming_strings$/, /^(?:on|true|yes|1)$/i, "Write backslash escapes as E'…'"],
]

export interface PostgresCommand {
  /** The flags of `kvorum start` that it implies. */
  readonly flags: Readonly<Record<string, string>>
  /** The other settings. Their values may be secret. */
  readonly settings: Readonly<Record<string, string>>
}

/** Returns null unless this is the image and the words are for `postgres`, whose own image lets them omit its name. */
export function readPostgresCommand(
  words: readonly string[],
  env: NodeJS.ProcessEnv,
): PostgresCommand | null {
  const [first = ''] = words
  if (!env[INITDB_VARIABLE] || !/^(?:postgres$|-[cBN]|--\w+_\w+=)/.test(first)) return null
  const { port, ...others } = settingsIn(words.slice(first === 'postgres' ? 1 : 0))
  for (const [name, value] of Object.entries(others)) {
    const remedy = remedyForSetting(name, value)
    if (remedy !== undefined)
      throw usageError(`Cannot ignore PostgreSQL's setting ${name}: remove it from the command. ${remedy}`)
  }
  return { flags: port === undefined ? {} : { 'postgres-port': port }, settings: others }
}

/** Returns what to do instead, unless the setting may be ignored. */
export function remedyForSetting(name: string, value: string): string | undefined {
  const [, harmless, remedy] = GUARDED.find(([names]) => names.test(name)) ?? []
  return harmless?.test(value.replace(/^'(.*)'$/s, '$1')) === false ? remedy : undefined
}

function settingsIn(words: string[]): Record<string, string> {
  const settings: Record<string, string> = {}
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const [, letter = '', attached] = /^-(.)(.*)$/s.exec(word) ?? []
    const argument = attached || words.shift()
    const text =
      letter === 'c' || letter === '-' ? argument : OPTIONS[letter] && `${OPTIONS[letter]}=${argument}`
    const [, name, value = ''] = /^\s*([\w.-]+)=(.*)$/s.exec(text ?? '') ?? []
    if (name === undefined || argument === undefined)
      throw usageError(`Cannot use '${word.split('=')[0]}' in the command postgres: expected -c NAME=VALUE`)
    settings[name.toLowerCase().replaceAll('-', '_')] = value
  }
  return settings
}
