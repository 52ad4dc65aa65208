/** Helpers shared by all subcommand definitions. */
import { type Command, InvalidArgumentError } from 'commander'
import type { TargetOptions } from '../remote/target.ts'

/** Commander's error about too many arguments lists them all, and one of them may contain a password. */
export function withoutListedArguments(error: string): string {
  return error.trimEnd().replace(/^(error: too many arguments.*? but got \d+): .*/s, '$1.')
}

/** Adds examples at the top of a command's help. */
export function withExamples(command: Command, examples: readonly string[]): Command {
  return command.addHelpText('before', `Examples:\n${examples.map((line) => `  ${line}`).join('\n')}\n`)
}

/** Adds --json with a description of its output. The flag may also precede the subcommand. */
export function withJson(command: Command, description: string): Command {
  return command.option('--json', description)
}

/** Whether --timeout was given. Without it, commands that wait by design use their own limit or none. */
export function isTimeoutGiven(command: Command): boolean {
  return command.getOptionValueSourceWithGlobals('timeout') === 'cli'
}

/** When a command that waits by design gives up, by performance.now(). */
export function deadlineOf(command: Command): number {
  return (
    performance.now() + ((isTimeoutGiven(command) && targetOf(command).timeout) || Number.POSITIVE_INFINITY)
  )
}

/** The options that select the server, from any position on the command line. */
export function targetOf(command: Command): TargetOptions {
  return command.optsWithGlobals()
}

const NUMBER_MAX = 999_999_999
export const PORT_MAX = 65_535

/** A commander option parser for an integer from `least` to `most`, which have at most nine digits. */
export function wholeNumber(least: number, most = NUMBER_MAX): (text: string) => number {
  return (text) => {
    const number = /^\d{1,9}$/.test(text) ? Number(text) : -1
    if (number >= least && number <= most) return number
    throw new InvalidArgumentError(`Expected an integer from ${least} to ${most}.`)
  }
}
