/** Generator of the tables in docs/reference/redis.md, from the frontends' command and parameter tables. */
import { commandTable as remote } from '../engine/commands/command-table.ts'
import { localCommands } from '../frontends/registry/local-commands.ts'
import { refusedCommands } from '../frontends/registry/redis-commands.ts'
import { type ConfigParameter, configParameters } from '../frontends/settings/config-parameters.ts'
import { displaySyntax } from '../protocol/command-syntax.ts'
import type { CommandSpec } from '../protocol/commands.ts'
import { code, table } from './markdown.ts'

/** One section per command group, sorted by group name. */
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

/** The parameters of CONFIG, grouped by whether they can change. */
export function parameterTable(): string {
  const groups = new Map<string, string[]>()
  for (const parameter of configParameters) {
    const text = changeText(parameter)
    groups.set(text, [...(groups.get(text) ?? []), code(parameter.name)])
  }
  const rows = [...groups.keys()].sort().map((text) => [(groups.get(text) ?? []).join(' '), text])
  return table(['Parameters', 'CONFIG SET'], rows)
}

function changeText({ change }: ConfigParameter): string {
  if (change.kind === 'here')
    return change.hasNoEffect
      ? 'Is accepted and shown, but has no effect'
      : 'Changes this node until it restarts'
  if (change.kind === 'cluster') return 'Changes the whole cluster permanently'
  // An error with Redis' own text does not give the reason, so the page does.
  return change.literal === null ? 'Rejected, with the reason in the error' : `Rejected: ${change.why}`
}

/** Lists the commands that have no note, and then the others with theirs. Only Kvorum's own show their syntax. */
function commandRows(specs: readonly CommandSpec[]): string {
  const notes = new Map<string, string[]>()
  for (const { name, syntax, note } of specs) {
    const isOwn = /^kvorum\b|^client\|consistency$/.test(name)
    const shown = isOwn ? `${shownName(name)} ${displaySyntax(syntax)}`.trimEnd() : shownName(name)
    notes.set(note ?? '', [...(notes.get(note ?? '') ?? []), code(shown)])
  }
  const rows = [...notes].filter(([note]) => note !== '').map(([note, names]) => [names.join(' '), note])
  const same = notes.get('')?.join(' ')
  return [same, rows.length > 0 && table(['Command', 'Differences from Redis'], rows)]
    .filter(Boolean)
    .join('\n\n')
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
