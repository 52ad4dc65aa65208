/** Help and tab completion for Redis commands. They use the built-in command tables and need no server. */
import { refusedCommands } from '../../frontends/registry/redis-commands.ts'
import { displaySyntax } from '../../protocol/command-syntax.ts'
import type { CommandSpec } from '../../protocol/commands.ts'
import { usageError } from '../../remote/cli-error.ts'
import { publicSpecs } from '../compatibility.ts'
import { printResult } from '../exit.ts'

const specs = publicSpecs().toSorted((a, b) => (a.name < b.name ? -1 : 1))
const names = specs.map(({ name }) => name.replace('|', ' '))
const groups = [...new Set(specs.map(({ group }) => `@${group}`))].sort()

/** Prints help for a command, all its subcommands, or a group (`@hash`). Throws CliError if nothing matches. */
export function printCommandHelp(words: readonly string[]): void {
  const [first = '', second = ''] = words.map((word) => word.toLowerCase())
  const exact = specs.filter(({ name }) => name === `${first}|${second}`)
  const found =
    exact.length > 0
      ? exact
      : specs.filter(({ name, group }) => name.split('|')[0] === first || `@${group}` === first)
  if (found.length > 0) return printResult({ commands: found.map(factsOf) }, found.map(textOf).join('\n\n'))
  const refusal = refusedCommands.find((row) => row.names.split(' ').includes(first))
  if (refusal !== undefined) throw usageError(`${first.toUpperCase()} ${refusal.reason}`)
  throw usageError(
    `Unknown command '${words.join(' ')}'`,
    `help followed by a command group: ${groups.join(' ')}`,
  )
}

function factsOf({ name, syntax, summary, group, since, note }: CommandSpec) {
  return {
    name: name.replace('|', ' ').toUpperCase(),
    syntax: displaySyntax(syntax),
    summary,
    group,
    since,
    note,
  }
}

function textOf(spec: CommandSpec): string {
  const { name, syntax, summary, group, since, note } = factsOf(spec)
  const lines = [`${name} ${syntax}`.trimEnd(), summary, `Group @${group}, since ${since}.`]
  return [...lines, ...(note ? [`Differences from Redis: ${note}`] : [])].join('\n  ')
}

/** Readline completer: returns the completions of the last word, in the case typed so far, and that word. */
export function completeCommand(line: string): [string[], string] {
  const isHelp = /^\s*help\s/i.test(line)
  const words = line
    .trimStart()
    .split(/\s+/)
    .slice(isHelp ? 1 : 0)
  const last = words.at(-1) ?? ''
  const typed = words.join(' ').toLowerCase()
  const known = [...names, ...(isHelp ? groups : ['help', 'quit'])].filter((name) => name.startsWith(typed))
  const next = new Set(known.map((name) => name.split(' ')[words.length - 1] ?? ''))
  const isUpper = words.join('') === words.join('').toUpperCase() && !last.startsWith('@')
  return [
    [...next].map((word) => `${last}${(isUpper ? word.toUpperCase() : word).slice(last.length)} `),
    last,
  ]
}
