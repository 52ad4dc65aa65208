/**
 * The file API for frontends: uploads and downloads of the contents of FILE columns (docs/internals/files.md).
 * Callbacks are called once, asynchronously.
 */

import type { DialectChoice } from '../sql/environment.ts'
import type { FileRef } from '../sql/types/file-ref.ts'
import type { ExecuteOptions } from './execute.ts'
import type { ParameterValue, StatementError } from './sql.ts'

export interface FileService {
  /** Begins the upload of one request. The caller must close it. */
  upload(): Upload
  /** Checks the statement of an upload by what has arrived of its request. */
  usableParts(preview: UploadPreview, options: ExecuteOptions, done: (usable: UsableParts) => void): void
  /** A linearizable read with the privileges of reading the file's row. */
  open(request: FileRequest, options: ExecuteOptions, done: (file: FileReader | StatementError) => void): void
  /** Opens an archive of EXPORT USER DATA, which only its owner can do. */
  openExport(
    request: ExportRequest,
    options: ExecuteOptions,
    done: (file: FileReader | StatementError) => void,
  ): void
}

export interface UsableParts {
  /** The parts that the statement may store: none if it is certain to fail, and null if they are not known yet. */
  readonly parts: readonly string[] | null
  /** M16: the group that its rows are most likely in, where the files must be staged. Undefined without shards. */
  readonly group: number | undefined
}

/** What has arrived of a request before one of its files. Whatever is undefined may still follow. */
export interface UploadPreview extends DialectChoice {
  readonly text: string | undefined
  readonly parameters: readonly ParameterValue[] | undefined
  readonly namespace: string | undefined
}

/** The files of one request. They are staged until a statement stores them in a row (SqlRequest.files). */
export interface Upload {
  /** The files that have ended, by the name of their part. */
  readonly files: ReadonlyMap<string, FileRef>
  /** Begins a file. A repeated part, a name that is too long or too many files fail its first call. */
  add(file: UploadedFile): FileWriter
  /**
   * Removes the files that no row has taken. It is safe at any time, even if the outcome of the statement is unknown:
   * a statement whose file is gone fails. Callbacks that are pending are not called.
   */
  close(): void
}

export interface UploadedFile {
  /** The name that FILE("…") refers to. */
  readonly part: string
  readonly name: string
  readonly mime: string
  /** The request is going to fail, so the file gets its reference but its bytes are not stored. */
  readonly isUnused?: boolean
  /** That of the first file counts for the whole upload. The default is the meta group. */
  readonly group?: number | undefined
}

/** Each call must wait for the `done` of the one before, which is the backpressure. An error is final. */
export interface FileWriter {
  /** `bytes` may have any length, and must not change before `done`. */
  write(bytes: Buffer, done: (error: StatementError | null) => void): void
  end(done: (error: StatementError | null) => void): void
}

/** Its table is found as in a SQL request with the same namespace, dialect and database. */
export interface FileRequest extends DialectChoice {
  readonly namespace: string
  readonly table: string
  /** FileRef.id. Any text is accepted. */
  readonly id: string
  /** Reads another user's file, by the rules of EXECUTE AS USER. */
  readonly user?: string | undefined
  /** The client's address without the port, for the audit log. */
  readonly address?: string | undefined
}

/** Any text is accepted. */
export interface ExportRequest {
  readonly user: string
  /** The id of the export's job. */
  readonly id: string
}

/** It holds no resources, so it need not be closed. */
export interface FileReader {
  readonly ref: FileRef
  /**
   * Returns the bytes from `offset` to the end of their chunk, or null at the end of the file. It fails if the file has
   * been removed meanwhile.
   */
  read(offset: number, done: (bytes: Buffer | null | StatementError) => void): void
}
