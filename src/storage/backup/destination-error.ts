/** Errors of a backup destination. The message is for the operator, and callers use `code`. */
import type { CodedError } from '../../lib/coded-error.ts'

export type DestinationErrorCode =
  /** There is no such object. */
  | 'ENOENT'
  /** The destination uses another encryption key, or none. */
  | 'WRONG_KEY'
  /** A symbolic link was found instead of a file or directory. */
  | 'LINK'
  /** Something is deleting SSTables while they are being written. */
  | 'LOST'
  /** A listing omits objects that exist. */
  | 'INCOMPLETE'
  /** The object store did not answer in time. */
  | 'UNREACHABLE'
  | 'NO_BUCKET'
  /** Someone else ended a multipart upload. */
  | 'NO_UPLOAD'
  /** The requested range is past the end of the object. */
  | 'BEHIND_END'
  /** The condition of a write did not hold. */
  | 'CONFLICT'
  /** The object store refused the request for another reason. */
  | 'REFUSED'

export class DestinationError extends Error implements CodedError {
  override readonly name = 'PlaceError'
  readonly code: DestinationErrorCode

  constructor(code: DestinationErrorCode, message: string) {
    super(message)
    this.code = code
  }
}
