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

export function causeOf({ cause }: Pick<SqlApiError, 'cause'>): ErrorCause {
  return { name: cause && errorNameOf(cause.number), feature: cause?.feature, schema: cause?.schema }
}

export const DUPLICATE_STATES = /^(?:42P04|42P06|42P07|42710|42701|42723)$/
export const MISSING_STATES = /^(?:42P01|3F000|3D000|42704)$/
