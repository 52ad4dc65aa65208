/**
 * Generator of the reference docs (settings, CLI, errors, limits) from tables in the code. Each section sits between
 * two markers in its document. `npm run docs` writes them, and a test checks that they are current.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command, Option } from 'commander'
import { errors } from '../protocol/errors.ts'
import { limits } from '../protocol/limits.ts'
import { envName, fileKey, type Setting, settingRows } from '../server/config-settings.ts'
import { formatBytes } from '../server/config-values.ts'
import { clientSections } from './client-reference.ts'
import { parameterTable, refusedTable, supportedCommands } from './compatibility.ts'
import { exitCodes, exitMeanings } from './exit.ts'
import { code, table } from './markdown.ts'
import { metricsSections } from './metrics-table.ts'
import { buildProgram } from './program.ts'
import { projectRoot } from './project-root.ts'
import { buildKalamProgram, refusedFlags } from './sql/kalam-program.ts'
import { aggregateTable, functionTables } from './sql-functions.ts'

const SECTIONS: Readonly<Record<string, () => string>> = {
  settings: () => settingsTable(false),
  'hidden settings': () => settingsTable(true),
  commands: () => commandSections(buildProgram(), ''),
  'kalam-cli': kalamSection,
  'exit statuses': exitTable,
  errors: errorTable,
  client: clientSections,
  limits: limitTable,
  metrics: metricsSections,
  'supported commands': supportedCommands,
  'refused commands': refusedTable,
  'configuration parameters': parameterTable,
  'sql functions': functionTables,
  'sql aggregates': aggregateTable,
}

/** Every document with generated sections, by its path in the project. */
export const GENERATED_DOCUMENTS = [
  'docs/reference/configuration.md',
  'docs/reference/cli.md',
  'docs/internals/errors.md',
  'docs/reference/client.md',
  'docs/internals/limits.md',
  'docs/metrics.md',
  'docs/compatibility.md',
  'docs/sql-functions.md',
] as const

const SETTING_FLAGS = new Set<string | undefined>(settingRows().map(([, { flag }]) => `--${flag}`))
const MARKED = /<!-- begin generated: (.+?) -->\n[\s\S]*?<!-- end generated -->/g

/** Returns the document with its sections regenerated. Throws if a marker names an unknown section. */
export function regenerate(document: string): string {
  return document.replace(MARKED, (_whole, name: string) => {
    const section = SECTIONS[name]
    if (section === undefined) throw new Error(`Cannot generate '${name}': there is no such section`)
    return `<!-- begin generated: ${name} -->\n${section()}\n<!-- end generated -->`
  })
}

function settingsTable(hidden: boolean): string {
  const rows = settingRows().filter(([, setting]) => setting.hidden === hidden)
  return table(
    ['Flag', 'Environment', 'File', 'Default', 'Meaning'],
    rows.map(([, setting]) => [
      code(`--${setting.flag}`),
      environment(setting),
      code(fileKey(setting.flag)),
      code(setting.kind.format(setting.fallback)),
      `${setting.help} Value: ${setting.kind.wanted}.`,
    ]),
  )
}

function environment(setting: Setting<unknown>): string {
  const name = envName(setting.flag)
  return setting.secret ? `${code(name)}, ${code(`${name}_FILE`)}` : code(name)
}

/** One section per runnable subcommand. Command groups get none. */
function commandSections(command: Command, parents: string): string {
  const path = `${parents}${parents === '' ? '' : ' '}${command.name()}`
  // A group does nothing by itself, and has no options.
  const isGroup = command.commands.length > 0 && command.options.length === 0
  const own = isGroup ? [] : [commandSection(command, path)]
  return [...own, ...command.commands.map((child) => commandSections(child, path))].join('\n\n')
}

function commandSection(command: Command, path: string): string {
  const isRoot = !path.includes(' ')
  const words = command.registeredArguments.map((argument) => {
    const name = `${argument.name()}${argument.variadic ? '...' : ''}`
    return argument.required ? `<${name}>` : `[${name}]`
  })
  const title = isRoot ? 'Options of every command' : `\`${[path, ...words].join(' ')}\``
  // Node settings have their own page.
  const takesNodeSettings = command.options.some(({ long }) => long === '--config')
  const options = takesNodeSettings
    ? command.options.filter(({ long }) => !SETTING_FLAGS.has(long))
    : command.options
  const lines = options.filter((option) => !option.hidden).map(optionLine)
  const more = takesNodeSettings ? ['- All settings: see [configuration](configuration.md).'] : []
  const text = isRoot ? 'They may stand before or behind the verb.' : command.description()
  return [`### ${title}`, '', text, ...(lines.length + more.length > 0 ? ['', ...lines, ...more] : [])].join(
    '\n',
  )
}

function kalamSection(): string {
  const shown = buildKalamProgram('').options.filter((option) => !option.hidden)
  const rows = refusedFlags.map(({ flags, why, instead }) => [flags.map(code).join(' '), why, instead])
  return [...shown.map(optionLine), '', table(['Refused', 'Why', 'Instead'], rows)].join('\n')
}

function optionLine(option: Option): string {
  const fallback = option.defaultValue === undefined ? '' : ` Default: \`${option.defaultValue}\`.`
  return `- \`${option.flags}\`: ${option.description}${fallback}`
}

function exitTable(): string {
  const names = Object.keys(exitCodes) as (keyof typeof exitCodes)[]
  return table(
    ['Status', 'Meaning'],
    names.map((name) => [exitCodes[name], exitMeanings[name]]),
  )
}

function errorTable(): string {
  return table(
    ['Code', 'Effect', 'Retry', 'RESP', 'HTTP', 'Exit'],
    Object.entries(errors).map(([name, error]) => [
      code(name),
      error.effect,
      error.retryable ? 'yes' : 'no',
      code(error.resp),
      error.http,
      error.exit,
    ]),
  )
}

/** The descriptions are the doc comments in protocol/limits.ts. */
function limitTable(): string {
  const source = readFileSync(join(projectRoot(), 'src', 'protocol', 'limits.ts'), 'utf8')
  const meanings = commentsByProperty(source)
  return table(
    ['Limit', 'Value', 'Meaning'],
    Object.entries(limits).map(([name, value]) => [
      code(name),
      limitValue(name, value),
      meanings.get(name) ?? '',
    ]),
  )
}

function limitValue(name: string, value: number): string {
  if (/Bytes(Max)?$/.test(name)) return formatBytes(value)
  return name.endsWith('Ms') ? `${value} ms` : String(value)
}

/** A comment applies to the properties that follow it, up to the next comment. */
export function commentsByProperty(source: string): Map<string, string> {
  const found = new Map<string, string>()
  let comment = ''
  for (const match of source.matchAll(/\/\*\*([\s\S]*?)\*\/|^ {2}(\w+):/gm)) {
    if (match[1] !== undefined) comment = match[1].replace(/\s*\n\s*\*\s*/g, ' ').trim()
    else if (match[2] !== undefined) found.set(match[2], comment)
  }
  return found
}
