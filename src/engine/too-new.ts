/** The error for a log, snapshot or manifest that contains something that only a newer version knows (R7). */
import { codedError, errorCode } from '../lib/coded-error.ts'

const CODE = 'UNSUPPORTED'

/** The error to throw. The node must not guess, so it cannot continue with this data. */
export function tooNew(what: string): Error {
  const remedy = 'start the node with the version that wrote its data directory, or a later one'
  return codedError(CODE, `this version of kvorum does not support ${what}; ${remedy}`)
}

export function isTooNew(error: unknown): error is Error {
  return errorCode(error) === CODE
}
