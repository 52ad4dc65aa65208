/** Error specifications: the number, SQLSTATE, message and hint of a SQL error. */

export type ErrorFields = {
  readonly [Field in 'detail' | 'schema' | 'table' | 'column' | 'constraint']?: string
}

export interface SqlErrorSpec {
  /** Any that was never used. It must never change, because the replies of replicated commands carry it. */
  readonly number: number
  /** The five-character SQLSTATE, as in PostgreSQL. */
  readonly state: string
  /** The message template. {0}, {1} and so on stand for the error's values, which are strings. */
  readonly text: string
  /** A suggested fix. It may use the same placeholders. */
  readonly hint?: string
  /** Templates for the fields of PostgreSQL's error message. */
  readonly fields?: ErrorFields
  /** The error concerns the whole statement, whichever row exceeded the limit. */
  readonly isStatementLevel?: true
}

export type SqlErrorSpecs = Readonly<Record<string, SqlErrorSpec>>
