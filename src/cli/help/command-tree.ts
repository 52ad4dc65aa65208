/** The command tree as plain data, used for shell completion and printed by `help --json`. */
import type { Command } from 'commander'

export interface FlagInfo {
  /** '-u', '--url' */
  readonly names: readonly string[]
  readonly description: string
  /** Whether the next word is the flag's value. */
  readonly takes_value: boolean
  readonly choices: readonly string[]
}

export interface SubcommandInfo {
  readonly name: string
  readonly description: string
  readonly usage: string
  /** The allowed values of its arguments, if they are enumerated. */
  readonly choices: readonly string[]
  /** Includes the flags inherited from parent commands. */
  readonly flags: readonly FlagInfo[]
  readonly verbs: readonly SubcommandInfo[]
}

export function commandTree(command: Command): SubcommandInfo {
  return {
    name: command.name(),
    description: command.description(),
    usage: command.usage(),
    choices: command.registeredArguments.flatMap(({ argChoices = [] }) => argChoices),
    flags: flagsOf(command),
    verbs: command.createHelp().visibleCommands(command).map(commandTree),
  }
}

function flagsOf(command: Command): readonly FlagInfo[] {
  const own = command
    .createHelp()
    .visibleOptions(command)
    .map(({ short, long, description, required, argChoices = [] }) => ({
      names: [short, long].filter((name) => name !== undefined),
      description,
      takes_value: required,
      choices: argChoices,
    }))
  const isOwn = ({ names }: FlagInfo): boolean => own.some((flag) => flag.names.at(-1) === names.at(-1))
  return [...own, ...(command.parent === null ? [] : flagsOf(command.parent).filter((flag) => !isOwn(flag)))]
}
