/** The `kvorum` command: parses, runs one verb, turns every failure into a message on stderr and an exit status. */
import { basename } from 'node:path'
import { CommanderError } from 'commander'
import { packageVersion } from '../server/package-file.ts'
import { CliError, exitCodeOf, exitCodes, printError, usageError } from './exit.ts'
import { speakJson, speaksJson } from './output/json.ts'
import { buildProgram } from './program.ts'
import { withCallVerb } from './redis/call-command.ts'
import { startFlagNames } from './start-command.ts'
import { withTwoDashes } from './start-flags.ts'

/** Sets process.exitCode; returns when the verb is done (a running node goes on after that). */
export async function runCli(argv: readonly string[]): Promise<void> {
  ignoreClosedPipe(process.stdout)
  ignoreClosedPipe(process.stderr)
  // A password in a URL is not for everyone who lists the processes.
  if (argv.some((word) => /:\/\/[^/]*:[^/]*@/.test(word))) process.title = 'kvorum'
  try {
    if (isKalam(argv)) await runKalam(argv)
    else await runKvorum(argv)
  } catch (error) {
    if (error instanceof CommanderError) {
      // Help and version are thrown as well, with 0; everything else it has printed already, but not as JSON.
      if (error.exitCode !== 0 && speaksJson()) printError(usageError(mistakeIn(error)))
      process.exitCode = error.exitCode === 0 ? exitCodes.ok : exitCodes.usage
      return
    }
    printError(error)
    if (!(error instanceof CliError) && process.env.DEBUG) console.error(error)
    process.exitCode = exitCodeOf(error)
  }
}

async function runKvorum(argv: readonly string[]): Promise<void> {
  speakJson(argv.find((word) => word === '--json' || word === '--') === '--json')
  const program = buildProgram()
  await program.parseAsync(withTwoDashes(withCallVerb(argv, program), startFlagNames()))
}

function mistakeIn({ code, message }: CommanderError): string {
  return code === 'commander.help' ? 'A verb is missing' : message.replace(/^error: /, '')
}

async function runKalam(argv: readonly string[]): Promise<void> {
  const { buildKalamProgram } = await import('./sql/kalam-program.ts')
  await buildKalamProgram(packageVersion()).parseAsync(argv)
}

/** Was it called by its other name? */
function isKalam(argv: readonly string[]): boolean {
  return basename(argv[1] ?? '').startsWith('kalam-cli')
}

/** `kvorum logs | head` ends when head has seen enough: no error. */
function ignoreClosedPipe(stream: NodeJS.WriteStream): void {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCodes.ok)
    // A terminal that was closed shows no progress any more; who cleans up at SIGHUP must get to the end.
    if (error.code === 'EIO' && stream === process.stderr && stream.isTTY) return
    throw error
  })
}
