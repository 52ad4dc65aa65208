/**
 * Generator of the reference docs (settings, CLI, errors, limits) from tables in the code. Each section sits between
 * two markers in its document. `npm run docs` writes them, and a test checks that they are current.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Command, Option } from 'commander'
import { parameterTable, refusedTable, supportedCommands } from '../../cli/compatibility.ts'
import { exitMeanings } from '../../cli/exit.ts'
import { code, table } from '../../cli/markdown.ts'
import { buildProgram } from '../../cli/program.ts'
import { buildKalamProgram, refusedFlags } from '../../cli/sql/kalam-program.ts'
import { type FamilyGroup, familyGroups } from '../../frontends/http/metrics/families.ts'
import { errors } from '../../protocol/errors.ts'
import { limits } from '../../protocol/limits.ts'
import { exitCodes } from '../../remote/cli-error.ts'
import { settingRows } from '../../server/config-settings.ts'
import { aggregateFunctions } from '../../sql/functions/aggregates.ts'
import type { FunctionSignature, ParameterType, SqlFunction } from '../../sql/functions/function.ts'
import { functionGroups, postgresSets } from '../../sql/functions/function-table.ts'
import { projectRoot } from '../../testing/project-root.ts'
import { clientSections } from './client-reference.ts'

const SECTIONS: Readonly<Record<string, () => string>> = {
  settings: () => settingsTable(false),
  'hidden settings': () => settingsTable(true),
  commands: () => commandSections(buildProgram(), ''),
  'kalam-cli': kalamSection,
  'exit statuses': exitTable,
  errors: errorTable,
  client: clientSections,
  limits: limitSections,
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

/** The page explains how the names of variables and file keys follow from the flags. */
function settingsTable(hidden: boolean): string {
  const rows = settingRows().filter(([, setting]) => setting.hidden === hidden)
  return table(
    ['Flag', 'Default', 'Value', 'Description'],
    rows.map(([, { flag, kind, fallback, help, secret }]) => [
      code(`--${flag}`),
      code(kind.format(fallback)),
      secret ? 'a secret' : shortValue(kind.wanted),
      help,
    ]),
  )
}

/** Leaves out what the page says once for all ports, sizes, durations and Redis parameters. */
function shortValue(wanted: string): string {
  return wanted
    .replace(/^a port from .* free port/, 'a port')
    .replace(/^a value that CONFIG SET .*/, 'as for `CONFIG SET`')
    .replace(/^(?:a size|a duration|an integer) from (\S+ to [^\s,]+)(?:, e\.g\. .*)?$/, '$1')
    .replace(/^(host:port), e\.g\. .*/, '$1')
    .replace(/^one of /, '')
    .replace(/^values of at most 255 characters, separated by commas$/, 'a list')
    .replace(/^(name=host:port pairs) with .*(, or dns:.*)/, '$1$2')
    .replace(/^a size in Redis' units.*/, "a size in Redis' units")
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
  const start = command.name() === 'restart' ? subcommand(command.parent, 'start') : undefined
  const lines = ownOptionLines(options, start)
  if (start !== undefined) lines.push('- Accepts the options of `kvorum cluster start`.')
  const more = takesNodeSettings
    ? ['- Accepts every node setting as a flag. See [configuration](configuration.md).']
    : []
  const text = isRoot ? 'These options can appear before or after the subcommand.' : command.description()
  return [`### ${title}`, '', text, ...(lines.length + more.length > 0 ? ['', ...lines, ...more] : [])].join(
    '\n',
  )
}

function subcommand(parent: Command | null, name: string): Command | undefined {
  return parent?.commands.find((command) => command.name() === name)
}

/** Leaves out the options that `other` documents, and a `--json` that adds nothing to the global one. */
function ownOptionLines(options: readonly Option[], other: Command | undefined): string[] {
  const known = new Set(other?.options.map(optionLine))
  return options
    .filter(({ hidden }) => !hidden)
    .map(optionLine)
    .filter((line) => !known.has(line) && !/^- `--json`: Print (JSON|.* as JSON)\.$/.test(line))
}

function kalamSection(): string {
  const shown = ownOptionLines(buildKalamProgram('').options, subcommand(buildProgram(), 'sql'))
  const rows = refusedFlags.map(({ flags, why, instead }) => [flags.map(code).join(' '), why, instead])
  return [...shown, '', table(['Unsupported flag', 'Reason', 'Alternative'], rows)].join('\n')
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

/** One table for each heading in protocol/limits.ts. The descriptions are its doc comments. */
function limitSections(): string {
  const source = readFileSync(join(projectRoot(), 'src', 'protocol', 'limits.ts'), 'utf8')
  const groups = source.split('\n  // # ').slice(1)
  return groups
    .map((group) => {
      const rows = [...commentsByProperty(group)].map(([name, meaning]) => [
        meaning,
        limitValue(name, limits[name as keyof typeof limits]),
        code(name),
      ])
      return `## ${group.split('\n')[0]}\n\n${table(['Limit', 'Value', 'Name'], rows)}`
    })
    .join('\n\n')
}

/** Units with their sizes, the largest first. */
const BYTE_UNITS = { GiB: 1024 ** 3, MiB: 1024 ** 2, KiB: 1024, bytes: 1 }
const TIME_UNITS = { h: 3_600_000, min: 60_000, s: 1000, ms: 1 }

function limitValue(name: string, value: number): string {
  const units = /Bytes(Max)?$/.test(name) ? BYTE_UNITS : name.endsWith('Ms') ? TIME_UNITS : {}
  const [unit, size] = Object.entries<number>(units).find(([, size]) => value % size === 0) ?? ['', 1]
  return `${(value / size).toLocaleString('en-US')} ${unit}`.trimEnd()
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

/** The tables of docs/reference/metrics.md: every metric family that /metrics serves, by group. */
function metricsSections(): string {
  return familyGroups.map(section).join('\n\n')
}

function section({ title, families }: FamilyGroup): string {
  // redis_exporter documents its own series, so the page has only their names and what differs.
  if (families.every(({ name }) => name.startsWith('redis_')))
    return `## ${title}\n\n${families.map(({ name }) => code(name)).join(' ')}`
  const rows = families.map(({ name, labels, type, help }) => [
    code(labels.length === 0 ? name : `${name}{${labels.join(',')}}`),
    type,
    help,
  ])
  return `## ${title}\n\n${table(['Metric', 'Type', 'Description'], rows)}`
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
      return `### ${title}\n\n${table(['Function', 'Return type'], rowsOf(named))}`
    })
    .join('\n\n')
}

function aggregateTable(): string {
  return table(['Function', 'Return type'], rowsOf(aggregateFunctions))
}

function postgresFunctionTable(): string {
  const rows = postgresSets.map(({ title, functions, aggregates = [], setFunctions = [] }) => {
    const names = [...functions, ...aggregates, ...setFunctions].flatMap((each) => each.names)
    return [
      title,
      [...new Set(names)]
        .filter((name) => !name.includes(' or '))
        .sort()
        .map(code)
        .join(' '),
    ]
  })
  return table(['Topic', 'Functions and operators'], rows)
}

/** One row per name, covering all of its overloads. Neighbors that have one form and the same result share a row. */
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
  const merged: [calls: string, result: string][] = []
  let open: (typeof merged)[number] | undefined
  for (const { calls, results, others } of rows.values()) {
    const isSimple = calls.length === 1 && others === ''
    const text = calls.join(' ') + (others === '' ? '' : `, also ${others}`)
    const result = [...results].join(' ')
    if (isSimple && open?.[1] === result) open[0] += ` ${text}`
    else {
      merged.push([text, result])
      open = isSimple ? merged.at(-1) : undefined
    }
  }
  return merged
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
