/**
 * Generator of the reference docs (settings, CLI, errors, limits) from tables in the code. Each section sits between
 * two markers in its document. `npm run docs` writes them, and a test checks that they are current.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command, Option } from 'commander'
import { type FamilyGroup, familyGroups } from '../frontends/http/metrics/families.ts'
import type { MetricFamily } from '../frontends/http/metrics/family.ts'
import { errors } from '../protocol/errors.ts'
import { limits } from '../protocol/limits.ts'
import { envName, fileKey, type Setting, settingRows } from '../server/config-settings.ts'
import { formatBytes } from '../server/config-values.ts'
import { aggregateFunctions } from '../sql/functions/aggregates.ts'
import type { FunctionSignature, ParameterType, SqlFunction } from '../sql/functions/function.ts'
import { functionGroups, postgresSets } from '../sql/functions/function-table.ts'
import { clientSections } from './client-reference.ts'
import { parameterTable, refusedTable, supportedCommands } from './compatibility.ts'
import { exitCodes, exitMeanings } from './exit.ts'
import { code, table } from './markdown.ts'
import { buildProgram } from './program.ts'
import { projectRoot } from './project-root.ts'
import { buildKalamProgram, refusedFlags } from './sql/kalam-program.ts'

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
  'postgres functions': postgresFunctionTable,
}

/** Every document with generated sections, by its path in the project. */
export const GENERATED_DOCUMENTS = [
  'docs/reference/configuration.md',
  'docs/reference/cli.md',
  'docs/reference/errors.md',
  'docs/reference/client.md',
  'docs/reference/limits.md',
  'docs/reference/metrics.md',
  'docs/reference/redis.md',
  'docs/reference/sql-functions.md',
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
    ['Flag', 'Environment variable', 'File key', 'Default', 'Description'],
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
  const title = isRoot ? 'Global options' : `\`${[path, ...words].join(' ')}\``
  // Node settings have their own page.
  const takesNodeSettings = command.options.some(({ long }) => long === '--config')
  const options = takesNodeSettings
    ? command.options.filter(({ long }) => !SETTING_FLAGS.has(long))
    : command.options
  const lines = options.filter((option) => !option.hidden).map(optionLine)
  const more = takesNodeSettings
    ? ['- Accepts every node setting as a flag. See [configuration](configuration.md).']
    : []
  const text = isRoot ? 'These options can appear before or after the subcommand.' : command.description()
  return [`### ${title}`, '', text, ...(lines.length + more.length > 0 ? ['', ...lines, ...more] : [])].join(
    '\n',
  )
}

function kalamSection(): string {
  const shown = buildKalamProgram('').options.filter((option) => !option.hidden)
  const rows = refusedFlags.map(({ flags, why, instead }) => [flags.map(code).join(' '), why, instead])
  return [...shown.map(optionLine), '', table(['Unsupported flag', 'Reason', 'Alternative'], rows)].join('\n')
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
    ['Code', 'Effect', 'Retryable', 'Redis error', 'HTTP status', 'Exit status'],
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
    ['Limit', 'Value', 'Description'],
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

/** Unit suffixes by Prometheus convention. A name without one is a count or a state. */
const UNITS = ['seconds', 'bytes', 'ratio'] as const

/** The tables of docs/reference/metrics.md: every metric family that /metrics serves, by group. */
function metricsSections(): string {
  return familyGroups.map(section).join('\n\n')
}

function section({ title, families }: FamilyGroup): string {
  const rows = families.map((family) => [
    code(family.name),
    family.type,
    family.labels.map(code).join(' '),
    unitOf(family),
    family.help,
  ])
  return `### ${title}\n\n${table(['Metric', 'Type', 'Labels', 'Unit', 'Description'], rows)}`
}

function unitOf({ name }: MetricFamily): string {
  const words = name.replace(/_total$/, '').split('_')
  return UNITS.find((unit) => words.includes(unit)) ?? ''
}

/** Names for parameters that accept more than one type. */
const WORDS: Readonly<Partial<Record<ParameterType, string>>> = {
  whole: 'WHOLE',
  any: 'ANY',
  shown: 'ANY',
  same: 'SAME',
}

/** The tables of docs/reference/sql-functions.md. Special syntax has no function name and is documented elsewhere. */
function functionTables(): string {
  return functionGroups
    .map(({ title, functions }) => {
      const named = functions.filter(({ names }) => names.length > 0)
      return `### ${title}\n\n${table(['Function', 'Return type', 'Aliases'], rowsOf(named))}`
    })
    .join('\n\n')
}

function aggregateTable(): string {
  return table(['Function', 'Return type', 'Aliases'], rowsOf(aggregateFunctions))
}

function postgresFunctionTable(): string {
  const rows = postgresSets.map(({ title, functions, aggregates = [], setFunctions = [] }) => {
    const names = [...functions, ...aggregates, ...setFunctions].flatMap((each) => each.names)
    return [title, [...new Set(names)].sort().map(code).join(' ')]
  })
  return table(['Topic', 'Functions and operators'], rows)
}

/** One row per name, covering all of its overloads. */
function rowsOf(functions: readonly Pick<SqlFunction, 'names' | 'signatures'>[]): string[][] {
  const rows = new Map<string, { calls: string[]; results: Set<string>; others: string }>()
  for (const { names, signatures } of functions) {
    const [name = '', ...others] = names
    const aliases = others.map((other) => code(other.toUpperCase())).join(' ')
    const key = `${name}${isOperator(name) ? '' : '()'}`
    const found = rows.get(key) ?? { calls: [], results: new Set(), others: aliases }
    found.calls.push(...signatures.map((signature) => code(callText(name, signature))))
    for (const signature of signatures) found.results.add(code(resultText(signature)))
    rows.set(key, found)
  }
  return Array.from(rows.values(), ({ calls, results, others }) => [
    calls.join(' '),
    [...results].join(' '),
    others,
  ])
}

function isOperator(name: string): boolean {
  return /^[^a-z]/.test(name)
}

/** SUBSTRING(TEXT, WHOLE [, WHOLE]); CONCAT([ANY …]) */
function callText(name: string, { parameters, required, isVariadic }: FunctionSignature): string {
  if (isOperator(name)) {
    const [left = '', right] = parameters.map(parameterText)
    return right === undefined ? `${name} ${left}` : `${left} ${name} ${right}`
  }
  if (name === 'count' && parameters.length === 0) return 'COUNT(*)'
  let text = ''
  for (const [at, parameter] of parameters.entries()) {
    const isMany = isVariadic && at === parameters.length - 1
    const shown = `${at === 0 ? '' : ', '}${parameterText(parameter)}${isMany ? ' …' : ''}`
    text += at < required ? shown : `${at === 0 ? '' : ' '}[${shown}]`
  }
  return `${name.toUpperCase()}(${text})`
}

function parameterText(parameter: ParameterType): string {
  return WORDS[parameter] ?? parameter.toUpperCase()
}

/** The result type, read from the signature's text. */
function resultText({ text, parameters }: FunctionSignature): string {
  const result = text.split('->')[1]?.trim() ?? ''
  if (result === 'first') return parameterText(parameters[0] ?? 'any')
  return result === 'widest' ? 'WHOLE' : result.toUpperCase()
}
