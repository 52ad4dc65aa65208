/** `kvorum config check`: prints a node's effective settings, their sources and any problems. It is read-only. */

import type { Command } from 'commander'
import { usageError } from '../remote/cli-error.ts'
import { examineConfig, type ResolvedConfig } from '../server/config.ts'
import { fileKey, settingRows } from '../server/config-settings.ts'
import { withStoredNodeId } from '../server/stored-node-id.ts'
import { note, print } from './exit.ts'
import { addSettingOptions, flagsOf, sourcesOf } from './start-command.ts'
import { withExamples } from './subcommand.ts'
import { formatTable } from './table.ts'

interface Row {
  readonly value: unknown
  /** The human-readable value. */
  readonly text: string
  readonly from: string
}

export function addConfigCommand(program: Command): void {
  const config = program.command('config').description('Check the configuration of a node.')
  const check = config
    .command('check')
    .description(
      'Show every setting with its value and source, and validate the settings, certificates and secrets as ' +
        '`kvorum start` would with the same flags. Does not start a node. Exits with status 2 if there is a problem.',
    )
    .option('--json', 'Print JSON.')
    .action(({ json, ...options }: Record<string, string | boolean>) => checkConfig(options, json === true))
  addSettingOptions(check)
  withExamples(check, ['kvorum config check --config kvorum.toml', 'kvorum config check --json'])
}

async function checkConfig(
  options: Readonly<Record<string, string | boolean>>,
  isJson: boolean,
): Promise<void> {
  const { resolved: given, problems } = examineConfig(sourcesOf(flagsOf(options)))
  const resolved = given === null ? null : withStoredNodeId(given)
  const { startProblems } = await import('../server/start-checks.ts')
  const start = resolved === null ? { problems: [], warnings: [] } : startProblems(resolved.config)
  const found = {
    settings: resolved === null ? {} : rowsOf(resolved),
    warnings: [...(resolved?.warnings ?? []), ...start.warnings],
    problems: [...problems, ...start.problems],
  }
  if (isJson) print(JSON.stringify(found, (key, value) => (key === 'text' ? undefined : value), 2))
  else if (resolved !== null) print(tableOf(found.settings))
  for (const warning of found.warnings) note(`warning: ${warning}`)
  if (found.problems.length > 0) throw usageError(found.problems.join('\n'))
}

/** The settings, keyed by their names in the configuration file. */
function rowsOf({ config, origins }: ResolvedConfig): Record<string, Row> {
  const rows = settingRows().map(([name, { flag, kind, secret }]) => {
    const text = kind.format(config[name])
    return [fileKey(flag), { value: secret ? text : config[name], text, from: origins[name] }] as const
  })
  return Object.fromEntries(rows)
}

function tableOf(settings: Readonly<Record<string, Row>>): string {
  const rows = Object.entries(settings).map(([name, { text, from }]) => [name, from, oneLine(text)])
  return formatTable(['SETTING', 'FROM', 'VALUE'], rows)
}

/** Escapes control characters, which a terminal would interpret. */
function oneLine(text: string): string {
  return JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll('\\\\', '\\')
}
