/**
 * The reader of ~/.kalam/config.toml, where users of KalamDB's CLI keep their server and preferences. Flags and
 * Kvorum's environment variables take precedence.
 */

import { existsSync, readFileSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { decodeText, readFailure } from '../../lib/text-file.ts'
import { usageError } from '../../remote/cli-error.ts'
import { parseToml } from '../../server/toml.ts'
import { note } from '../exit.ts'
import { FORMATS, type OutputFormat } from './formats.ts'

export interface KalamConfig {
  /** '' if there is no config file. */
  readonly path: string
  readonly url?: string
  /** The file exists, but the server that it names cannot be determined. */
  readonly isServerUnknown?: true
  readonly timeoutSeconds?: number
  readonly token?: string
  readonly format?: OutputFormat
  /** Keys that Kvorum does not use. */
  readonly ignored: readonly string[]
}

type SettingParser = (value: unknown) => Partial<KalamConfig> | null

/** Keyed by TOML table and key. A parser returns null for an invalid value. */
const SETTING_PARSERS: Readonly<Record<string, SettingParser>> = {
  'server.url': (value) => (typeof value === 'string' ? { url: value } : null),
  'server.timeout': (value) =>
    typeof value === 'number' && Number.isInteger(value) && value >= 0 ? { timeoutSeconds: value } : null,
  'auth.jwt_token': (value) => (typeof value === 'string' ? { token: value } : null),
  'ui.format': (value) => {
    const format = FORMATS.find((one) => one === value)
    return format === undefined ? null : { format }
  },
}

const NONE: KalamConfig = { path: '', ignored: [] }

/**
 * `named` is the value of --config; with it, any problem throws CliError. The default file may be absent, and its
 * problems only cause warnings, so that they never block access to a server that is specified another way.
 */
export function readKalamConfig(named: string | undefined): KalamConfig {
  const path = named?.replace(/^~(?=\/)/, homedir()) ?? join(homedir(), '.kalam', 'config.toml')
  if (named === undefined && !existsSync(path)) return NONE
  const refuse = (problem: string): void => {
    if (named !== undefined) throw usageError(problem)
    note(`warning: ${problem}; ignoring it`)
  }
  let values: Record<string, unknown>
  try {
    values = parseToml(decodeText(readFileSync(path)))
  } catch (error) {
    refuse(`Cannot read ${path}: ${readFailure(error)}`)
    return { ...NONE, isServerUnknown: true }
  }
  const known: Partial<KalamConfig>[] = []
  const ignored: string[] = []
  for (const [key, value] of entriesOf(values)) {
    const parser = Object.hasOwn(SETTING_PARSERS, key) ? SETTING_PARSERS[key] : undefined
    if (parser === undefined) {
      ignored.push(key)
      continue
    }
    const part = parser(value)
    if (part !== null) {
      known.push(part)
      continue
    }
    // The value is not printed, because it may be a secret.
    refuse(`Invalid value for ${key} in ${path}`)
    if (key === 'server.url') known.push({ isServerUnknown: true })
  }
  return Object.assign({ path, ignored }, ...known)
}

/** Flattens the TOML tables into `table.key` entries. */
function entriesOf(values: Readonly<Record<string, unknown>>): (readonly [string, unknown])[] {
  return Object.entries(values).flatMap(([name, value]) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return [[name, value] as const]
    return Object.entries(value).map(([key, inner]) => [`${name}.${key}`, inner] as const)
  })
}
