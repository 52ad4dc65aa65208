/** Error reports (P25): errors and notices with the fields and the wording that PostgreSQL's clients expect. */

import { fill, fillFields, type SqlFailure } from '../errors/failure.ts'
import { characterCount } from '../functions/characters.ts'
import { sourcePositionOf } from '../parser/source-position.ts'
import { postgresWording } from './postgres-wording.ts'

export interface ErrorReport {
  readonly severity: 'FATAL' | 'ERROR' | 'WARNING' | 'NOTICE' | 'INFO' | 'LOG' | 'DEBUG'
  /** The SQLSTATE. */
  readonly code: string
  readonly message: string
  readonly detail?: string | undefined
  readonly hint?: string | undefined
  /** In characters of the statement's text, counted from 1. */
  readonly position?: number | undefined
  /** Where in a PL/pgSQL block, or in the input of COPY, the error occurred. */
  readonly context?: string | undefined
  readonly schema?: string | undefined
  readonly table?: string | undefined
  readonly column?: string | undefined
  readonly datatype?: string | undefined
  readonly constraint?: string | undefined
  /** The function of PostgreSQL that raises the error, where drivers test for it. */
  readonly routine?: string | undefined
}

/** `text` is the SQL that the failure's position refers to. */
export function reportOfFailure(failure: SqlFailure, text = ''): ErrorReport {
  const { code, at, values } = failure
  const form = { ...failure.form, ...postgresWording(failure) }
  const fields = Object.entries(fillFields(form, values))
  const offset = at < 0 || text === '' ? -1 : sourcePositionOf(text, at, 'postgres').offset
  return {
    severity: 'ERROR',
    code: form.state,
    message: fill(form.text, values),
    hint: fill(form.hint ?? '', values) || undefined,
    position: offset < 0 ? undefined : characterCount(text.slice(0, offset)) + 1,
    routine: code === 'RESULT_TYPE_CHANGED' ? 'RevalidateCachedQuery' : undefined,
    ...Object.fromEntries(fields.filter(([, value]) => value !== '')),
  }
}
