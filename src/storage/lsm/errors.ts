/** Errors of the store. Callers distinguish them by `code`, like system errors. */
import { type CodedError, errorCode } from '../../lib/coded-error.ts'
import { isDiskFault } from '../damage.ts'

/** Stored bytes differ from what was written, and are never served. Names the file and offset. */
export class CorruptError extends Error implements CodedError {
  override readonly name = 'CorruptError'
  readonly code = 'CORRUPT'
  readonly file: string
  readonly offset: number
  readonly what: string
  /** True if nothing is damaged, but a later version of Kvorum wrote the file. */
  readonly isNewer: boolean

  constructor(file: string, offset: number, what: string, isNewer = false) {
    super(`Cannot read ${file} at offset ${offset}: ${what}`)
    this.file = file
    this.offset = offset
    this.what = what
    this.isNewer = isNewer
  }
}

/** Maps a failed read of a stored file to CORRUPT, unless this process caused the failure. */
export function readFailure(file: string, offset: number, error: Error): Error {
  return error instanceof CorruptError || !isDiskFault(error)
    ? error
    : new CorruptError(file, offset, error.message)
}

/** Like readFailure(), for opening a file. A missing file is CORRUPT. */
export function openFailure(file: string, error: Error): Error {
  const isMissing = errorCode(error) === 'ENOENT'
  return isMissing ? new CorruptError(file, 0, 'file is missing') : readFailure(file, 0, error)
}

/** The store was closed before the operation could finish. */
export class StoreClosedError extends Error implements CodedError {
  override readonly name = 'ClosedError'
  readonly code = 'CLOSED'

  constructor() {
    super('Cannot finish: the store is closed')
  }
}

/** The pinned state was released, replaced by a snapshot or evicted for memory before the operation ended. */
export class SnapshotGoneError extends Error implements CodedError {
  override readonly name = 'GoneError'
  readonly code = 'GONE'

  constructor() {
    super('Cannot finish: the snapshot is no longer available')
  }
}

/** The result of `decode`, or the CorruptError that it throws. Any other error is a bug, and is thrown. */
export function orCorrupt<T>(decode: () => T): T | CorruptError {
  try {
    return decode()
  } catch (error) {
    if (error instanceof CorruptError) return error
    throw error
  }
}
