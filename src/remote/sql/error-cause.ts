/** The cause of a SQL error in an HTTP response, for commands that treat some errors specially. */
import { errorNameOf, type SqlErrorName } from '../../sql/errors/failure.ts'
import type { SqlApiError } from './response.ts'

export interface ErrorCause {
  readonly name: SqlErrorName | undefined
  /** For NOT_SUPPORTED: what is not supported. */
  readonly feature?: string | undefined
  /** For a violated constraint: the schema of its table. */
  readonly schema?: string | undefined
}

/** Releases up to cluster version 16 send only the message. */
const OLDER_MESSAGES: readonly (readonly [SqlErrorName, RegExp])[] = [
  ['KEY_TOO_LONG', /\(limit sqlKeyBytes\)(?: \(row \d+\))?$/],
  ['ORPHAN_ROW', /violates foreign key/],
  ['FOREIGN_FILE', /has no such file/],
  ['NOT_SUPPORTED', /^(?:Statement \d+ failed: )?(.*) is not supported$/],
]

export function causeOf({ cause, message }: Pick<SqlApiError, 'cause' | 'message'>): ErrorCause {
  if (cause !== undefined)
    return { name: errorNameOf(cause.number), feature: cause.feature, schema: cause.schema }
  const [name, pattern] = OLDER_MESSAGES.find(([, each]) => each.test(message)) ?? []
  return { name, feature: pattern?.exec(message)?.[1] }
}

export const DUPLICATE_STATES = /^(?:42P04|42P06|42P07|42710|42701|42723)$/
export const MISSING_STATES = /^(?:42P01|3F000|3D000|42704)$/
