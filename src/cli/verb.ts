/** What the definitions of all verbs share. */
import { type Command, InvalidArgumentError } from 'commander'
import type { TargetOptions } from './target.ts'

/** Examples before everything else, in the help of one command. */
export function withExamples(command: Command, examples: readonly string[]): Command {
  return command.addHelpText('before', `Examples:\n${examples.map((line) => `  ${line}`).join('\n')}\n`)
}

/** Every verb says what it prints with --json, which may stand before it as well. */
export function withJson(command: Command, what: string): Command {
  return command.option('--json', `Print JSON: ${what}.`)
}

/** Whether --timeout was typed: what waits by its nature has no limit, or one of its own, without. */
export function isTimeGiven(command: Command): boolean {
  return command.getOptionValueSourceWithGlobals('timeout') === 'cli'
}

/** The options that say which server is meant, from wherever on the line they were given. */
export function targetOf(command: Command): TargetOptions {
  return command.optsWithGlobals()
}

const NUMBER_MAX = 999_999_999
export const PORT_MAX = 65_535

/** A reader of an option's value, for commander: a whole number from `least` to `most`, both of at most nine digits. */
export function wholeNumber(least: number, most = NUMBER_MAX): (text: string) => number {
  return (text) => {
    const number = /^\d{1,9}$/.test(text) ? Number(text) : -1
    if (number >= least && number <= most) return number
    throw new InvalidArgumentError(`Wanted a whole number from ${least} to ${most}.`)
  }
}
