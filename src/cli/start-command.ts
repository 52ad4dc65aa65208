/** `kvorum start`: runs one node in this process. Its flags come from the settings table; the server validates them. */

import { readFileSync } from 'node:fs'
import { type Command, Option } from 'commander'
import { usageError } from '../remote/cli-error.ts'
import { visibleText } from '../remote/text-width.ts'
import { ConfigError, type ConfigSources, type ResolvedConfig, resolveConfig } from '../server/config.ts'
import { envName, type Setting, settingRows } from '../server/config-settings.ts'
import { IGNORED_FLAGS } from '../server/config-sources.ts'
import { machineMemory } from '../server/machine-memory.ts'
import { directoryState } from '../server/postgres-volume.ts'
import { withStoredNodeId } from '../server/stored-node-id.ts'
import { note } from './exit.ts'
import type { PostgresCommand } from './initdb/postgres-command.ts'
import { translateFlags, vikdbFlags } from './start-flags.ts'
import { withExamples, withJson } from './subcommand.ts'
import { printConsoleUrl } from './web-console.ts'

export function addStartCommand(program: Command): void {
  const start = program
    .command('start')
    .description(
      'Run one node in the foreground. Flags override KVORUM_* environment variables, which override the configuration file.',
    )
    .action(({ json, ...flags }: Record<string, string | boolean>) =>
      startNode(json === true ? { logFormat: 'json', ...flags } : flags, program.opts().tls === true),
    )
  addSettingOptions(start)
  withExamples(withJson(start, 'Write the log as JSON, even on a terminal.'), [
    'kvorum start',
    'kvorum start --data /var/lib/kvorum --redis-port 7000',
    'kvorum start --node-id n1 --host 10.0.0.1 --cluster n1=10.0.0.1:9090,n2=10.0.0.2:9090,n3=10.0.0.3:9090',
    'kvorum start --host 0.0.0.0 --cluster dns:kvorum.example.com --expect 3',
  ])
}

/** Adds an option for every node setting. */
export function addSettingOptions(command: Command): void {
  command.option(
    '--config <FILE>',
    'TOML configuration file. Its keys are the flag names with _ instead of -. [KVORUM_CONFIG]',
  )
  for (const [, setting] of settingRows()) command.addOption(optionOf(setting))
  for (const [flag, help] of Object.entries(vikdbFlags))
    command.addOption(new Option(`--${flag} <VALUE>`, help).hideHelp())
  for (const flag of IGNORED_FLAGS)
    command.addOption(new Option(`--${flag} <VALUE>`, 'A setting of Redis that has no effect.').hideHelp())
}

/** Flags that may be given with one dash as well. */
export function startFlagNames(): ReadonlySet<string> {
  return new Set(['config', ...settingRows().map(([, { flag }]) => flag), ...Object.keys(vikdbFlags)])
}

function optionOf(setting: Setting<unknown>): Option {
  const { placeholder } = setting.kind
  const name = placeholder === '' ? `--${setting.flag} [BOOLEAN]` : `--${setting.flag} <${placeholder}>`
  const fallback = setting.kind.format(setting.fallback)
  const shown = fallback === '' || fallback === 'false' ? '' : ` (default: ${fallback})`
  const option = new Option(name, `${setting.help}${shown} [${envName(setting.flag)}]`)
  return setting.hidden ? option.hideHelp() : option
}

export async function startNode(
  options: Readonly<Record<string, string | boolean>>,
  hasClientTlsFlag: boolean,
  postgres: PostgresCommand | null = null,
): Promise<void> {
  const flags = flagsOf(options)
  const { config, image } = configure(sourcesOf(flags))
  // Such a node would not open the PostgreSQL port, or create the account and the database.
  if (postgres !== null && image === undefined)
    throw usageError('Remove the command postgres, or remove KVORUM_PASSWORD and KVORUM_INSECURE')
  const { defaults = {}, ignored = [] } =
    postgres === null ? {} : (await import('./initdb/session-defaults.ts')).sessionDefaults(postgres.settings)
  if (ignored.length > 0) note(`warning: These settings of PostgreSQL have no effect: ${ignored.join(', ')}`)
  if (hasClientTlsFlag && config.tlsCert === '')
    note('warning: TLS is OFF. --tls is a client option; a node requires --tls-cert, --tls-key and --tls-ca')
  const { runNode } = await import('../server/main.ts')
  const initializer =
    image && new (await import('./initdb/initialize.ts')).Initializer(config, image, defaults)
  const node = runNode(
    config,
    () => resolveSources(sourcesOf(flags)),
    flags.config ?? process.env.KVORUM_CONFIG ?? '',
    null,
    initializer,
  )
  // The port of an image may move.
  if (image === undefined) printConsoleUrl(config)
  else void node.httpPort.then((httpPort) => printConsoleUrl({ ...config, httpPort }))
}

/** Converts commander's options to flags, and prints notes about translated VikDB flags. */
export function flagsOf(options: Readonly<Record<string, string | boolean>>): Record<string, string> {
  const given: Record<string, string> = {}
  for (const [name, value] of Object.entries(options)) given[toFlag(name)] = String(value)
  const { flags, notes } = translateFlags(given)
  for (const text of notes) note(text)
  return flags
}

export function sourcesOf(flags: Readonly<Record<string, string>>): ConfigSources {
  return {
    flags,
    env: process.env,
    readFile: (path) => readFileSync(path),
    directoryState,
    machine: machineMemory(),
  }
}

/** Resolves the configuration from all current sources and the data directory. Throws ConfigError. */
export function resolveSources(sources: ConfigSources): ResolvedConfig {
  return withStoredNodeId(resolveConfig(sources))
}

/** Like resolveSources(), but prints the warnings and throws a usage error. */
export function configure(sources: ConfigSources): ResolvedConfig {
  try {
    const resolved = resolveSources(sources)
    const { config, origins, warnings } = resolved
    for (const warning of warnings) note(`warning: ${warning}`)
    if (origins.nodeId === config.data)
      note(`Starting as ${config.nodeId}, the node ID stored in ${visibleText(config.data)}`)
    return resolved
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    throw usageError(error.message, 'kvorum start --help, or kvorum config check')
  }
}

/** Commander passes options by their camel-case names. */
function toFlag(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)
}
