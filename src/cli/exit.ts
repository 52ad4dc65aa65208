/**
 * CLI output and error reporting, which all commands share (docs/reference/cli.md). Data goes to stdout
 * and everything else to stderr. Control characters are escaped on a terminal.
 */
import { KvorumError } from '../client/link/error.ts'
import { ReplyError } from '../client/reply.ts'
import { errors } from '../protocol/errors.ts'
import { CliError, exitCodeOf, exitCodes } from '../remote/cli-error.ts'
import { isJsonOutput } from './output/json.ts'
import { terminalBytes, terminalJson, terminalText } from './output/terminal.ts'

/** Descriptions for the reference, in Markdown. */
export const exitMeanings: Readonly<Record<keyof typeof exitCodes, string>> = {
  ok: 'Success.',
  failed: 'General failure. The error message gives the reason.',
  usage: 'Invalid arguments or configuration. Nothing was done.',
  notFound: 'The key does not exist.',
  precondition: 'A condition failed (`--nx`, `--xx` or a `txn` comparison), or the key has the wrong type.',
  forbidden: 'The password is missing or wrong, or permission was denied.',
  unreachable: 'Could not connect to any node.',
  noQuorum:
    'The cluster has no leader or quorum, or is temporarily rejecting requests. Nothing was applied. For `doctor`, a check failed.',
  unknownOutcome: 'No reply arrived in time. The request may or may not have been applied.',
  interrupted: 'Interrupted by Ctrl-C.',
}

/** Descriptions of a failed request's outcome, for the cases in which it may have had an effect. */
export const OUTCOME_TEXTS = {
  unknown: 'it may or may not have been applied',
  applied: 'it was applied',
  partial: 'the changes made before the error are committed',
} as const

/** The error table's code if a node replied with one, otherwise the name of the exit status. */
function codeOf(error: unknown, status: number): string {
  if (error instanceof KvorumError) return error.outcome === 'unknown' ? 'UNKNOWN_OUTCOME' : error.code
  if (error instanceof ReplyError) {
    const known = Object.entries(errors).find(([, row]) => error.message.startsWith(row.resp))
    return known?.[0] ?? (error.code === 'ERR' ? 'COMMAND_FAILED' : error.code)
  }
  const name = Object.entries(exitCodes).find(([, code]) => code === status)?.[0] ?? 'failed'
  return name.replace(/[A-Z]/g, '_$&').toUpperCase()
}

function messageOf(error: unknown): string {
  // Redis's text for this case explains HELLO, which the CLI sent and the user did not.
  if (error instanceof ReplyError && error.message.startsWith('NOAUTH HELLO '))
    return 'The server requires a password. Set KVORUM_PASSWORD_FILE or KVORUM_PASSWORD'
  if (error instanceof ReplyError) return error.message.replace(/^ERR /, '')
  if (error instanceof KvorumError && error.outcome !== 'none')
    return `${error.message}; ${OUTCOME_TEXTS[error.outcome]}`
  return error instanceof Error ? error.message : String(error)
}

/** Writes the error to stderr in the common format, or as one line with --json. */
export function printError(error: unknown): void {
  const message = messageOf(error)
  const remedy = error instanceof CliError ? error.remedy : ''
  if (isJsonOutput()) {
    const status = exitCodeOf(error)
    const facts = { code: codeOf(error, status), message, remedy: remedy || undefined, exit_status: status }
    return note(terminalJson(JSON.stringify({ error: facts })))
  }
  note(`error: ${message.replaceAll('\n', '\n       ')}`)
  if (remedy !== '') note(`  try: ${remedy.replaceAll('\n', '\n       ')}`)
}

/** Prints one or more lines of data to stdout. */
export function print(text: string): void {
  const shown = process.stdout.isTTY ? terminalText(isJsonOutput() ? terminalJson(text) : text) : text
  process.stdout.write(`${shown}\n`)
}

/** Prints bytes unchanged to a pipe, and with unsafe characters escaped to a terminal. */
export function printBytes(bytes: Buffer, end = '\n'): void {
  process.stdout.write(
    process.stdout.isTTY ? terminalBytes(bytes) + end : Buffer.concat([bytes, Buffer.from(end)]),
  )
}

/** Prints a subcommand's result: one line of JSON with --json, otherwise the human-readable lines. */
export function printResult(json: object, ...lines: readonly string[]): void {
  for (const line of isJsonOutput() ? [JSON.stringify(json)] : lines) print(line)
}

/** Prints a human-readable line that is omitted with --json. */
export function narrate(text: string): void {
  if (!isJsonOutput()) print(text)
}

/** Prints a diagnostic message to stderr. */
export function note(text: string): void {
  process.stderr.write(`${process.stderr.isTTY ? terminalText(text) : text}\n`)
}
