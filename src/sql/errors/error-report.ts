/** Error reports (P25): errors and notices with the fields and the wording that PostgreSQL's clients expect. */

import type { SqlFailure } from './failure.ts'

export interface ErrorReport {
  readonly severity: 'FATAL' | 'ERROR' | 'WARNING' | 'NOTICE'
  /** The SQLSTATE. */
  readonly code: string
  readonly message: string
  readonly detail?: string | undefined
  readonly hint?: string | undefined
  /** In characters of the statement's text, counted from 1. */
  readonly position?: number | undefined
  readonly schema?: string | undefined
  readonly table?: string | undefined
  readonly column?: string | undefined
  readonly constraint?: string | undefined
  /** The function of PostgreSQL that raises the error, where drivers test for it. */
  readonly routine?: string | undefined
}

/** `text` is the SQL that the failure's position refers to. */
export function reportOfFailure(failure: SqlFailure, text = ''): ErrorReport {
  const { at, form, message, hint } = failure
  const position = at < 0 || text === '' ? undefined : [...text.slice(0, at)].length + 1
  return { severity: 'ERROR', code: form.state, message, hint: hint || undefined, position }
}
