/** Error messages for file system failures at a backup destination. */
import { errorCode } from '../../lib/coded-error.ts'
import { DIRECTORY_REASONS } from '../../server/start-failure.ts'
import { CliError, exitCodes, usageError } from '../exit.ts'

const REASONS: Readonly<Record<string, string>> = {
  ...DIRECTORY_REASONS,
  ENAMETOOLONG: 'the name is too long',
  ENOSPC: 'the disk is full; what was copied stays, and the next backup uses it',
  EDQUOT: 'this user may not store more there; what was copied stays, and the next backup uses it',
}
/** Errors caused by the argument. All others are caused by the state of the machine. */
const USAGE_ERRORS = new Set(['EEXIST', 'ENOTDIR', 'ENOENT', 'ENAMETOOLONG'])

/** Describes a known system error, naming the destination as typed. Other errors are returned unchanged. */
export function destinationError(error: Error, destination: string): Error {
  const code = errorCode(error)
  const reason = REASONS[code]
  if (reason === undefined) return error
  if (USAGE_ERRORS.has(code)) return usageError(`Cannot use ${destination}: ${reason}`)
  return new CliError(exitCodes.failed, `Cannot write to ${destination}: ${reason}`)
}
