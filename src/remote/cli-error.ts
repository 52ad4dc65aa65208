/** The errors of commands, and the exit status of each failure (docs/reference/cli.md). */
import { ConnectionError } from '../client/connection.ts'
import { KvorumError } from '../client/link/error.ts'
import { ReplyError } from '../client/reply.ts'
import { type ErrorRow, errors } from '../protocol/errors.ts'

export const exitCodes = {
  ok: 0,
  failed: 1,
  usage: 2,
  notFound: 3,
  precondition: 4,
  forbidden: 5,
  unreachable: 6,
  noQuorum: 7,
  unknownOutcome: 8,
  interrupted: 130,
} as const

/** An error with an exit status and an optional suggested fix. */
export class CliError extends Error {
  override readonly name = 'CliError'
  readonly exitCode: number
  readonly remedy: string

  constructor(exitCode: number, message: string, remedy = '') {
    super(message)
    this.exitCode = exitCode
    this.remedy = remedy
  }
}

/** An error in the command's arguments. */
export function usageError(message: string, remedy = ''): CliError {
  return new CliError(exitCodes.usage, message, remedy)
}

export function exitCodeOf(error: unknown): number {
  if (error instanceof CliError) return error.exitCode
  if (error instanceof ReplyError) return replyExitCode(error.message)
  if (error instanceof KvorumError) return requestExitCode(error)
  if (!(error instanceof ConnectionError)) return exitCodes.failed
  if (error.kind === 'timeout' || error.sent) return exitCodes.unknownOutcome
  return exitCodes.unreachable
}

/** Exit status for an HTTP request. An attempt that may have been applied takes precedence over the last error. */
function requestExitCode({ code, outcome }: KvorumError): number {
  if (outcome === 'unknown' || code === 'TIMEOUT') return exitCodes.unknownOutcome
  if (outcome !== 'none') return exitCodes.failed
  if (code === 'UNREACHABLE') return exitCodes.unreachable
  return (errors as Readonly<Record<string, ErrorRow>>)[code]?.exit ?? exitCodes.failed
}

/** Matches the full text against the error table, or else the first word unless it is the generic ERR. */
function replyExitCode(text: string): number {
  const rows = Object.values(errors)
  const exact = rows.find((row) => text.startsWith(row.resp))
  if (exact !== undefined) return exact.exit
  const word = text.split(' ', 1)[0] ?? ''
  if (word === 'ERR') return exitCodes.failed
  return rows.find((row) => row.resp.startsWith(`${word} `))?.exit ?? exitCodes.failed
}
