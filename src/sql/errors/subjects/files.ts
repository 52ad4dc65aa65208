/** SQL errors about the contents of FILE columns. */

import type { SqlErrorSpecs } from '../error-spec.ts'

export const fileErrors = {
  FILE_TOO_LARGE: {
    number: 1870,
    state: '54000',
    text: "File '{0}' is larger than {1} bytes (limit uploadedFileBytes)",
  },
  TOO_MANY_FILES: {
    number: 1871,
    state: '54000',
    text: 'the request has more than {0} files (limit requestFiles)',
  },
  MISSING_FILE: {
    number: 1872,
    state: '22023',
    text: "Missing file for placeholder '{0}'",
    hint: "send the statement as multipart/form-data, with the file in a part named 'file:{0}'",
  },
  EXTRA_FILE: {
    number: 1873,
    state: '22023',
    text: "File '{0}' was sent, but the statement has no placeholder for it",
    hint: 'refer to it as FILE("{0}")',
  },
  FILE_MISUSE: { number: 1874, state: '22023', text: 'Invalid use of a file: {0}' },
  FILE_NOT_FOUND: { number: 1875, state: '58P01', text: 'File not found' },
  FILE_REMOVED: { number: 1876, state: '58P01', text: "File '{0}' was removed while it was being read" },
  UPLOAD_EXPIRED: {
    number: 1877,
    state: '57000',
    text: 'the upload expired before the file was stored',
    hint: 'send the request again',
  },
  FOREIGN_FILE: {
    number: 1878,
    state: '23503',
    text: "Column '{0}' cannot refer to file {1}: table '{2}' has no such file",
    hint: 'a reference can be copied only among the rows of one table and owner, and a dump has no files; upload the file again, or store NULL',
  },
  FILE_IN_LARGE_TRANSACTION: {
    number: 1879,
    state: '54000',
    text: "Column '{0}' refers to uploaded files, so table '{1}' cannot be part of a large transaction",
    hint: "change at most {2} rows at a time, as SET wide_statements = 'batches' does; TRUNCATE empties a table of any size",
  },
} as const satisfies SqlErrorSpecs
