/** Errors of the write-ahead log, at startup or run time. Each has a code, a file and an offset. */

/**
 * CORRUPT: stored bytes are damaged and are not served. UNSUPPORTED: a newer version wrote the log. COMPACTED: the
 * requested entries are no longer in the log.
 */
export type LogErrorCode = 'CORRUPT' | 'UNSUPPORTED' | 'COMPACTED'

export class LogError extends Error {
  override readonly name = 'LogError'
  readonly code: LogErrorCode
  readonly file: string
  /** Bytes from the start of the file. */
  readonly offset: number
  readonly what: string

  constructor(code: LogErrorCode, file: string, offset: number, what: string) {
    super(`${file} at offset ${offset}: ${what}`)
    this.code = code
    this.file = file
    this.offset = offset
    this.what = what
  }
}
