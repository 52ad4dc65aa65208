/** What goes wrong with a place for backups, in words for whoever named it; programs go by `code`. */
import type { CodedError } from '../../lib/coded-error.ts'

export type PlaceErrorCode =
  /** There is no such object. */
  | 'ENOENT'
  /** The place has another key, or none. */
  | 'WRONG_KEY'
  /** A link stands where a file or folder of the place must be. */
  | 'LINK'
  /** Somebody removes tables while they are written. */
  | 'LOST'
  /** A listing omits objects that exist. */
  | 'INCOMPLETE'
  /** A store did not answer in time. */
  | 'UNREACHABLE'
  | 'NO_BUCKET'
  /** An upload in parts was ended by somebody else. */
  | 'NO_UPLOAD'
  /** The object ends before what was to be read. */
  | 'BEHIND_END'
  /** A store says no, for another reason. */
  | 'REFUSED'

export class PlaceError extends Error implements CodedError {
  override readonly name = 'PlaceError'
  readonly code: PlaceErrorCode

  constructor(code: PlaceErrorCode, message: string) {
    super(message)
    this.code = code
  }
}
