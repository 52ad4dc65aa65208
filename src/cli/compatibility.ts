/** Generator of the tables in docs/reference/redis.md, from the frontends' command and parameter tables. */
import { commandTable as remote } from '../engine/commands/command-table.ts'
import { localCommands } from '../frontends/registry/local-commands.ts'
import { refusedCommands } from '../frontends/registry/redis-commands.ts'
import { type ConfigParameter, configParameters } from '../frontends/settings/config-parameters.ts'
import { displaySyntax } from '../protocol/command-syntax.ts'
import type { CommandSpec } from '../protocol/commands.ts'
import { code, table } from './markdown.ts'

/** One table per command group, sorted by group name. */
export function supportedCommands(): string {
  const groups = new Map<string, CommandSpec[]>()
  for (const spec of publicSpecs()) groups.set(spec.group, [...(groups.get(spec.group) ?? []), spec])
  return [...groups.keys()]
    .sort()
    .map((group) => {
      const specs = (groups.get(group) ?? []).sort((a, b) => (a.name < b.name ? -1 : 1))
      return `### ${group.charAt(0).toUpperCase()}${group.slice(1).replace('-', ' ')}\n\n${commandRows(specs)}`
    })
    .join('\n\n')
}

/** Unsupported commands, by topic and reason. */
export function refusedTable(): string {
  return table(
    ['Topic', 'Commands', 'Error message'],
    refusedCommands.map(({ topic, names, reason, literal }) => [
      topic,
      names
        .split(' ')
        .map((name) => code(shownName(name)))
        .join(' '),
      literal === undefined ? `… ${reason}` : `${code(literal)}: ${reason}`,
    ]),
  )
}

/** The parameters of CONFIG, and whether they can change. */
export function parameterTable(): string {
  return table(
    ['Parameter', 'CONFIG SET'],
    configParameters.map((parameter) => [code(parameter.name), changeText(parameter)]),
  )
}

function changeText({ change }: ConfigParameter): string {
  if (change.kind === 'here') return 'Changes this node until it restarts'
  return change.kind === 'cluster' ? 'Changes the whole cluster permanently' : `Rejected: ${change.why}`
}

function commandRows(specs: readonly CommandSpec[]): string {
  return table(
    ['Command', 'Differences from Redis'],
    specs.map(({ name, syntax, note }) => [
      code(`${shownName(name)} ${displaySyntax(syntax)}`.trimEnd()),
      note,
    ]),
  )
}

function shownName(name: string): string {
  return name.replace('|', ' ').toUpperCase()
}

/** Every supported command and subcommand. Container commands are not listed themselves. */
export function publicSpecs(): CommandSpec[] {
  const local = localCommands
    .filter(({ refusal }) => refusal === null)
    .flatMap((command) => [command, ...command.subcommands])
    .filter(({ refusal, spec }) => refusal === null && (spec.name === 'command' || !isContainer(spec.name)))
  const names = new Set(local.map(({ spec }) => spec.name))
  return [...local.map(({ spec }) => spec), ...[...remote.values()].filter(({ name }) => !names.has(name))]
}

function isContainer(name: string): boolean {
  return localCommands.some(({ spec, subcommands }) => spec.name === name && subcommands.length > 0)
}
