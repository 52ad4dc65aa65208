/** Definitions of `kvorum shell` and `kvorum call`, whose short form is `kvorum -- CMD …`. */
import type { Command } from 'commander'
import { indexOfSubcommand } from '../start-flags.ts'
import { isTimeoutGiven, targetOf, withExamples, withJson } from '../subcommand.ts'

/** After `--`, these names always mean the Redis command and not the subcommand. */
const REDIS_FIRST = new Set(['scan', 'watch'])

export function addRedisCommands(program: Command): void {
  const call = program
    .command('call <words...>')
    .description('Send one Redis command and print the reply as redis-cli does. Short form: kvorum -- CMD …')
    .action(async (words: string[], _options: object, command: Command) => {
      const { runCall } = await import('./call.ts')
      await runCall(targetOf(command), words, isTimeoutGiven(command))
    })
  withExamples(withJson(call, 'Print the reply as JSON, in the format of /v1/command.'), [
    'kvorum -- HSET user:1 name Ada',
    'kvorum -n node2 -- LRANGE queue 0 -1',
    'kvorum -- SUBSCRIBE news',
  ])
  const shell = program
    .command('shell')
    .description(
      'Open an interactive shell for Redis commands. The prompt shows the node, the database, and * on the leader.',
    )
    .action(async (_options: object, command: Command) => {
      const { runShell } = await import('./shell.ts')
      await runShell(targetOf(command))
    })
  withExamples(withJson(shell, 'Print each reply as one line of JSON, with the fields type and result.'), [
    'kvorum shell',
    'kvorum -n node2 shell',
    'echo "GET greeting" | kvorum shell',
  ])
}

/**
 * Inserts `call` before a `--` in the subcommand's position. Words that form a valid subcommand stay one, since `--`
 * conventionally just ends options: `-- get x` is the subcommand, while `-- GET x` and `-- set x 1 EX 9` are Redis
 * commands.
 */
export function withCallSubcommand(argv: readonly string[], program: Command): readonly string[] {
  const at = indexOfSubcommand(argv)
  const words = argv.slice(at + 1)
  if (argv[at] !== '--' || words.length === 0) return argv
  const isSubcommand = !REDIS_FIRST.has(words[0] ?? '') && takes(program, words)
  return isSubcommand ? argv : argv.toSpliced(at, 0, 'call')
}

function takes(command: Command, words: readonly string[]): boolean {
  const child = command.commands.find((one) => one.name() === words[0])
  if (child !== undefined) return takes(child, words.slice(1))
  const declared = command.registeredArguments
  const most = declared.some(({ variadic }) => variadic) ? Number.POSITIVE_INFINITY : declared.length
  return words.length >= declared.filter(({ required }) => required).length && words.length <= most
}
