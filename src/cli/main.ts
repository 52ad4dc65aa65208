/** Entry point of `kvorum`: runs one subcommand and turns any failure into a message and an exit status. */
import { basename } from 'node:path'
import { CommanderError } from 'commander'
import { CliError, exitCodeOf, exitCodes, usageError } from '../remote/cli-error.ts'
import { packageVersion } from '../server/package-file.ts'
import { printError } from './exit.ts'
import { readPostgresCommand } from './initdb/postgres-command.ts'
import { isJsonOutput, setJsonOutput } from './output/json.ts'
import { buildProgram } from './program.ts'
import { withCallSubcommand } from './redis/call-command.ts'
import { startFlagNames, startNode } from './start-command.ts'
import { withTwoDashes } from './start-flags.ts'
import { withoutListedArguments } from './subcommand.ts'

/** Sets process.exitCode and returns when the subcommand is done. A started node keeps running. */
export async function runCli(argv: readonly string[]): Promise<void> {
  ignoreClosedPipe(process.stdout)
  ignoreClosedPipe(process.stderr)
  // Hide a password in a URL from the process list.
  if (argv.some((word) => /:\/\/[^/]*:[^/]*@/.test(word))) process.title = 'kvorum'
  try {
    if (isKalam(argv)) await runKalam(argv)
    else if (isRedisServer(argv))
      (await import('./redis-server/redis-server.ts')).runRedisServer(argv.slice(2))
    else await runKvorum(argv)
  } catch (error) {
    if (error instanceof CommanderError) {
      // Help and version also throw, with code 0. Commander has already printed other errors, but not as JSON.
      if (error.exitCode !== 0 && isJsonOutput()) printError(usageError(usageMessage(error)))
      process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
      return
    }
    printError(error)
    if (!(error instanceof CliError) && process.env.DEBUG) console.error(error)
    process.exitCode = exitCodeOf(error)
  }
}

async function runKvorum(argv: readonly string[]): Promise<void> {
  const postgres = readPostgresCommand(argv.slice(2), process.env)
  if (postgres !== null) return startNode(postgres.flags, false, postgres)
  setJsonOutput(argv.find((word) => word === '--json' || word === '--') === '--json')
  const program = buildProgram()
  await program.parseAsync(withTwoDashes(withCallSubcommand(argv, program), startFlagNames()))
}

function usageMessage({ code, message }: CommanderError): string {
  return code === 'commander.help'
    ? 'A subcommand is required'
    : withoutListedArguments(message).replace(/^error: /, '')
}

async function runKalam(argv: readonly string[]): Promise<void> {
  const { buildKalamProgram } = await import('./sql/kalam-program.ts')
  await buildKalamProgram(packageVersion()).parseAsync(argv)
}

/** Whether the binary was invoked as kalam-cli. */
function isKalam(argv: readonly string[]): boolean {
  return basename(argv[1] ?? '').startsWith('kalam-cli')
}

function isRedisServer(argv: readonly string[]): boolean {
  return /^(?:redis|valkey)-server$/.test(basename(argv[1] ?? ''))
}

/** A closed pipe, as in `kvorum logs | head`, is not an error. */
function ignoreClosedPipe(stream: NodeJS.WriteStream): void {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCodes.ok)
    // Ignore progress output to a closed terminal, so that cleanup after SIGHUP can finish.
    if (error.code === 'EIO' && stream === process.stderr && stream.isTTY) return
    throw error
  })
}
