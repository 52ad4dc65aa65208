/**
 * Configuration sources: finds the text of each setting, with the precedence flag > environment > file. Unknown names
 * are rejected here, with a suggestion.
 */

import { parseHostPort } from '../lib/host-port.ts'
import { suggestion } from '../lib/suggest.ts'
import { decodeText, foreignSecretIn, foreignText, markOf, readFailure, secretIn } from '../lib/text-file.ts'
import { envName, fileKey, type NodeSettingName, type Setting, settingRows } from './config-settings.ts'
import { flag as flagValue } from './config-values.ts'
import { isKalamFile, isOfKalam, levelOfRustLog, readKalamFile } from './kalamdb-config.ts'
import { isTable, type KeyPosition, parseToml, positionOfKey, tomlProblems } from './toml.ts'

/** TOML tables that group settings: `every` under [backup] is the setting backup_every. */
const TABLES: readonly string[] = ['backup']

/** Redis' settings that only tune how it evicts. They are accepted with a warning, so that its command lines work. */
export const IGNORED_FLAGS: readonly string[] = [
  'maxmemory-eviction-tenacity',
  'lfu-log-factor',
  'lfu-decay-time',
  'lazyfree-lazy-eviction',
]

interface FileEntry {
  /** The name of the setting. */
  readonly key: string
  readonly value: unknown
  /** The name as written in the file. */
  readonly shown: string
  readonly position: KeyPosition
}

export interface MachineMemory {
  /** The limit of the container, or the memory of the machine if that is less. */
  readonly limitBytes: number
  readonly heapBytes: number
}

export interface ConfigSources {
  /** By flag name without dashes; 'config' names the file. A flag without a value is 'true'. */
  readonly flags: Readonly<Record<string, string>>
  /** The flags did not come from a command line, so other users cannot see them. */
  readonly areFlagsPrivate?: boolean
  readonly env: Readonly<Record<string, string | undefined>>
  /** Reads the --config file or a *_FILE variable's file, or throws. A string result is not decoded. */
  readonly readFile: (path: string) => Uint8Array | string
  /** Without it, the image does not choose among data directories by their contents. */
  readonly directoryState?: (path: string) => DirectoryState
  /** Without it, memory counts as unlimited. */
  readonly machine?: MachineMemory
  /** Present if the node was started as `redis-server`. */
  readonly redisCommand?: RedisCommandSettings
}

/** What the options and the configuration file of `redis-server` ask for (redis-image.ts). */
export interface RedisCommandSettings {
  readonly settings: GivenTexts
  /** protected-mode is yes. */
  readonly isProtected: boolean
}

/** A directory has a node's data, or a new node can start in it, or neither. */
export type DirectoryState = 'node' | 'empty' | 'unusable'

export interface GivenSetting {
  readonly text: string
  /** The setting's name in its source, for messages: '--host', 'KVORUM_HOST', 'host (k.toml:3)'. */
  readonly name: string
  /** The source alone: '--host', 'KVORUM_HOST', 'k.toml:3'. */
  readonly from: string
  /** The value was read from its own file, which starts with a byte order mark. */
  readonly isMarked?: boolean
  /** The same text decoded in its file's apparent encoding, if that is not UTF-8. */
  readonly foreign?: string | undefined
}

export type GivenTexts = ReadonlyMap<NodeSettingName, GivenSetting>

const ENV_PREFIX = 'KVORUM_'
/** Only the container image sets it: the directory with the SQL files for a new cluster (postgres-image.ts). */
export const INITDB_VARIABLE = 'KVORUM_INITDB'
/** Variables with our prefix that are not settings of a node. */
const OTHER_VARIABLES = [
  INITDB_VARIABLE,
  'KVORUM_CONFIG',
  'KVORUM_URL',
  'KVORUM_NODE',
  'KVORUM_CACERT',
  'KVORUM_CERT',
  'KVORUM_KEY',
  'KVORUM_SOURCE_PASSWORD',
]

/** Matches the variables that Kubernetes sets in every container for a service named 'kvorum…'. */
const SERVICE_LINK = /_(SERVICE_(HOST|PORT)(_\w+)?|PORT(_\d+_(TCP|UDP)(_(PROTO|PORT|ADDR))?)?)$/

/**
 * A file that is not UTF-8 only causes a warning: existing nodes and their data depend on such files, and re-encoding a
 * secret or a path would change it.
 */
const NON_UTF8_NOTE =
  'Until then, each invalid character is read as U+FFFD, even in paths and the cluster secret. Only the ' +
  'password is read as Windows-1252'

const FLAGS = [...settingRows().map(([, row]) => row.flag), ...IGNORED_FLAGS]
const KEYS = FLAGS.map(fileKey)
const SECRET_KEYS = settingRows().flatMap(([, row]) => (row.secret ? [fileKey(row.flag)] : []))

/** Problems and warnings for the operator, collected while reading. */
export interface ConfigDiagnostics {
  readonly problems: string[]
  readonly warnings: string[]
}

/** Returns the text of every given setting. Adds whatever cannot be read to the problems. */
export function readSources(sources: ConfigSources, diagnostics: ConfigDiagnostics): GivenTexts {
  const { problems, warnings } = diagnostics
  const file = readConfigFile(sources, diagnostics)
  checkNames(sources, problems)
  const found = new Map<NodeSettingName, GivenSetting>()
  for (const [name, setting] of settingRows()) {
    try {
      const given = givenText(setting, sources, file, warnings)
      if (given !== null) found.set(name, given)
    } catch (error) {
      problems.push(messageOf(error))
    }
  }
  for (const flag of IGNORED_FLAGS) {
    const given = givenText({ flag, secret: false }, sources, file, warnings)
    if (given !== null) warnings.push(`${given.name} has no effect: it only tunes how Redis evicts keys`)
  }
  return found
}

/** Returns the file's settings as text by key; empty if no file is named. */
function readConfigFile(
  sources: ConfigSources,
  { problems, warnings }: ConfigDiagnostics,
): Map<string, GivenSetting> {
  const path = sources.flags.config ?? sources.env.KVORUM_CONFIG
  const found = new Map<string, GivenSetting>()
  if (path === undefined || path === '') return found
  const refuse = (error: unknown): void => {
    problems.push(`Cannot read the configuration file ${path}: ${readFailure(error)}`)
  }
  let text = ''
  let values: Record<string, unknown> = {}
  let foreign: Record<string, unknown> = {}
  try {
    const content = sources.readFile(path)
    const onForeign = (problem: string): void => {
      warnings.push(`In the configuration file ${path}, ${problem}. ${NON_UTF8_NOTE}`)
    }
    text = withLineFeeds(typeof content === 'string' ? content : decodeText(content, onForeign))
    if (text.trim() === '') warnings.push(`The configuration file ${path} is empty`)
    values = parseToml(text)
    const other = typeof content === 'string' ? null : foreignText(content)
    if (other !== null) foreign = parseToml(withLineFeeds(other))
  } catch (error) {
    const all = text === '' ? [] : tomlProblems(text)
    if (all.length === 0) refuse(error)
    all.forEach(refuse)
    return found
  }
  const isKalam = isKalamFile(values)
  const oidc = sources.flags.oidc ?? sources.env.KVORUM_OIDC ?? values.oidc
  if (isKalam) readKalam(values, path, flagValue.parse(String(oidc)) === true, found, warnings)
  for (const { key, value, shown, position } of fileEntries(values, text)) {
    if (isKalam && isOfKalam(key, value)) continue
    const { line, written } = position
    const from = line === 0 ? path : `${path}:${line}`
    const name = `${shown} (${from})`
    const twice = shown === key ? undefined : found.get(key)
    if (twice !== undefined) problems.push(`Both ${twice.name} and ${name} are set: use only one`)
    try {
      const other = foreign[key]
      found.set(key, {
        text: tomlText(key, value),
        name,
        from,
        foreign: typeof other === 'string' ? other : undefined,
      })
    } catch (error) {
      problems.push(`Cannot use ${name}: ${messageOf(error)}`)
    }
    if (isReadOtherwise(key, value, written)) {
      warnings.push(
        `${name} is read as a number, which changes its text. Put it in quotes to keep it as written`,
      )
    }
    if (!KEYS.includes(key) && !isTable(value)) problems.push(`Unknown setting ${name}${suggestKey(key)}`)
  }
  return found
}

/** Reads a KalamDB file. Our own settings above its tables take precedence. */
function readKalam(
  values: Record<string, unknown>,
  path: string,
  usesOidc: boolean,
  found: Map<string, GivenSetting>,
  warnings: string[],
): void {
  const theirs = Object.entries(values).filter(([key]) => !isOwnTable(key))
  const { settings, ignored, hasOidc, hasUserShards } = readKalamFile(Object.fromEntries(theirs), usesOidc)
  for (const { key, text, path: name } of settings) {
    found.set(key, { text, name: `${name} (${path})`, from: `${path}: ${name}` })
  }
  if (hasOidc && !found.has('oidc_issuers')) {
    const advice = usesOidc ? 'it names no issuer: use --oidc-issuers' : 'its settings apply only with --oidc'
    warnings.push(`${path} enables OIDC, but ${advice}`)
  }
  if (ignored.length > 0) {
    const advice = hasUserShards ? '. To shard a new cluster, use --shards or KVORUM_SHARDS' : ''
    warnings.push(
      `${path} is a KalamDB configuration file. These settings are ignored: ${ignored.join(', ')}${advice}`,
    )
  }
}

function withLineFeeds(text: string): string {
  return text.replace(/\r\n?/g, '\n')
}

/** Lists may be written as TOML arrays, and --cluster as a table of name = 'host:port'. */
function tomlText(key: string, value: unknown): string {
  if (typeof value === 'string') return value
  if (Array.isArray(value)) return value.map((item) => tomlText(key, item)).join(',')
  if (isTable(value)) {
    if (key !== 'cluster') throw new Error('unknown section; settings belong above the first section')
    return Object.entries(value)
      .map(([name, item]) => memberText(name, item))
      .join(',')
  }
  if (value instanceof Date) throw new Error('put the value in quotes')
  return String(value)
}

/** TOML reads 1.10 and 0x10 as numbers, which changes a name or secret. `written` is '' if unknown. */
function isReadOtherwise(key: string, value: unknown, written: string): boolean {
  if (typeof value !== 'number' || written === '' || String(value) === written) return false
  return !Number.isInteger(value) || SECRET_KEYS.includes(key)
}

/** Reads a line of [cluster]. Errors omit the value, because a misplaced line may hold a secret. */
function memberText(name: string, value: unknown): string {
  const address = tomlText('cluster', value)
  const isAddress = parseHostPort(address) !== null
  if (KEYS.includes(name) && (name.includes('_') || !isAddress))
    throw new Error(`${name} is inside the [cluster] section; move it above that section`)
  if (!isAddress) throw new Error(`expected "host:port" for ${name}`)
  return `${name}=${address}`
}

function checkNames(sources: ConfigSources, problems: string[]): void {
  const rows = settingRows().map(([, setting]) => setting)
  const flags = ['config', ...FLAGS]
  for (const flag of Object.keys(sources.flags)) {
    if (!flags.includes(flag)) problems.push(`Unknown flag --${flag}${suggestion(flag, flags, '--')}`)
  }
  const variables = rows
    .flatMap((row) => (row.secret ? [row.flag, `${row.flag}-file`] : [row.flag]))
    .map(envName)
  const known = [...variables, ...IGNORED_FLAGS.map(envName), ...OTHER_VARIABLES]
  for (const name of Object.keys(sources.env)) {
    if (!name.startsWith(ENV_PREFIX) || known.includes(name) || SERVICE_LINK.test(name)) continue
    const meant = suggestion(withoutPrefix(name), known.map(withoutPrefix), ENV_PREFIX)
    problems.push(`Unknown environment variable ${name}${meant}`)
  }
}

/** Also matches variable names, because a line of an environment file may be valid TOML. */
function suggestKey(key: string): string {
  return suggestion(key.replace(/^KVORUM_/i, ''), KEYS)
}

function withoutPrefix(name: string): string {
  return name.slice(ENV_PREFIX.length)
}

function givenText(
  setting: Pick<Setting<unknown>, 'flag' | 'secret'>,
  sources: ConfigSources,
  file: ReadonlyMap<string, GivenSetting>,
  warnings: string[],
): GivenSetting | null {
  const text = sources.flags[setting.flag]
  const flag = `--${setting.flag}`
  if (text !== undefined) return { text, name: flag, from: flag }
  return (
    variableText(envName(setting.flag), setting.secret, sources, warnings) ??
    rustLogText(setting.flag, sources) ??
    file.get(fileKey(setting.flag)) ??
    null
  )
}

/** Other software uses RUST_LOG too, so an unrecognized value is not an error. */
function rustLogText(flag: string, { env }: ConfigSources): GivenSetting | null {
  const level = flag === 'log-level' ? levelOfRustLog(env.RUST_LOG ?? '') : null
  return level === null ? null : { text: level, name: 'RUST_LOG', from: 'RUST_LOG' }
}

/**
 * Reads a variable or, with `hasFile`, the file that its _FILE form names. An empty variable counts as unset, because
 * that is how Compose files leave a value open.
 */
export function variableText(
  name: string,
  hasFile: boolean,
  sources: ConfigSources,
  warnings: string[],
): GivenSetting | null {
  const text = sources.env[name] ?? ''
  const path = hasFile ? (sources.env[`${name}_FILE`] ?? '') : ''
  if (text !== '' && path !== '') throw new Error(`Both ${name} and ${name}_FILE are set: use only one`)
  if (path === '') return text === '' ? null : { text, name, from: name }
  const source = `${path} (${name}_FILE)`
  try {
    const content = sources.readFile(path)
    const bytes = typeof content === 'string' ? new TextEncoder().encode(content) : content
    const secret = secretIn(bytes, (problem) => {
      warnings.push(`${source}: ${problem}. ${NON_UTF8_NOTE}`)
    })
    if (secret === '') throw new Error('it is empty')
    const isMarked = markOf(bytes)?.encoding === 'utf-8'
    return { text: secret, name: source, from: path, isMarked, foreign: foreignSecretIn(bytes) ?? undefined }
  } catch (error) {
    throw new Error(`Cannot read ${source}: ${readFailure(error)}`)
  }
}

function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Returns the file's settings in order. */
function fileEntries(values: Readonly<Record<string, unknown>>, text: string): FileEntry[] {
  return Object.entries(values).flatMap(([key, value]) => {
    const position = positionOfKey(text, key)
    if (!TABLES.includes(key) || !isTable(value)) return [{ key, value, shown: key, position }]
    return Object.entries(value).map(([name, item]) => {
      const own = positionOfKey(text, name, key)
      return {
        key: `${key}_${name}`,
        value: item,
        shown: `[${key}] ${name}`,
        // It may be written inline, as backup = { to = ... }.
        position: own.line === 0 ? position : own,
      }
    })
  })
}

/** Whether the table holds our settings, even in a KalamDB file. */
function isOwnTable(key: string): boolean {
  return TABLES.includes(key)
}
