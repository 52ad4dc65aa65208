/**
 * SqlFailure: the error that aborts a statement. Only its number and values are replicated; the gateway node formats
 * the message.
 */

import { assert, must } from '../../lib/assert.ts'
import { accountErrors } from './account-errors.ts'
import { catalogErrors } from './catalog-errors.ts'
import { connectionErrors } from './connection-errors.ts'
import { consumerErrors } from './consumer-errors.ts'
import { containerErrors } from './container-errors.ts'
import type { ErrorFields, SqlErrorSpec } from './error-spec.ts'
import { expressionErrors } from './expression-errors.ts'
import { fileErrors } from './file-errors.ts'
import { jobErrors } from './job-errors.ts'
import { keyErrors } from './key-errors.ts'
import { lockWaitErrors } from './lock-wait-errors.ts'
import { lockingErrors } from './locking-errors.ts'
import { migrationErrors } from './migration-errors.ts'
import { objectErrors } from './object-errors.ts'
import { queryErrors } from './query-errors.ts'
import { relationErrors } from './relation-errors.ts'
import { requestErrors } from './request-errors.ts'
import { routineErrors } from './routine-errors.ts'
import { scalarErrors } from './scalar-errors.ts'
import { schemaErrors } from './schema-errors.ts'
import { sessionErrors } from './session-errors.ts'
import { syntaxErrors } from './syntax-errors.ts'
import { tableErrors } from './table-errors.ts'
import { topicErrors } from './topic-errors.ts'
import { typeErrors } from './type-errors.ts'
import { valueErrors } from './value-errors.ts'
import { wireErrors } from './wire-errors.ts'
import { writeErrors } from './write-errors.ts'
import { writeSetErrors } from './write-set-errors.ts'

const forms = {
  ...syntaxErrors,
  ...valueErrors,
  ...typeErrors,
  ...containerErrors,
  ...expressionErrors,
  ...schemaErrors,
  ...writeErrors,
  ...writeSetErrors,
  ...requestErrors,
  ...queryErrors,
  ...relationErrors,
  ...lockingErrors,
  ...jobErrors,
  ...consumerErrors,
  ...fileErrors,
  ...keyErrors,
  ...accountErrors,
  ...sessionErrors,
  ...wireErrors,
  ...connectionErrors,
  ...objectErrors,
  ...migrationErrors,
  ...topicErrors,
  ...tableErrors,
  ...routineErrors,
  ...scalarErrors,
  ...catalogErrors,
  ...lockWaitErrors,
} as const

export type SqlErrorName = keyof typeof forms

const names = new Map<number, SqlErrorName>(
  Object.entries(forms).map(([name, { number }]) => [number, name as SqlErrorName]),
)
assert(names.size === Object.keys(forms).length, 'Two SQL errors have the same number')

export class SqlFailure extends Error {
  readonly code: SqlErrorName
  readonly values: readonly string[]
  /** The offset of the error in the statement's text, or -1 if there is none. */
  readonly at: number
  /** The zero-based index of the offending row, or -1 if there is none. */
  readonly row: number

  constructor(code: SqlErrorName, values: readonly string[] = [], at = -1, row = -1) {
    super(fill(forms[code].text, values) + (row === -1 ? '' : ` (row ${row + 1})`))
    this.code = code
    this.values = values
    this.at = at
    this.row = row
  }

  /** Rebuilds the error from the number in the reply of a replicated command. */
  static ofNumber(number: number, values: readonly string[], row = -1): SqlFailure {
    return new SqlFailure(must(names.get(number), 'name of an SQL error'), values, -1, row)
  }

  /** Rebuilds a data exception (class 22) from its message, which is all that a failed job keeps. Null for others. */
  static ofMessage(message: string): SqlFailure | null {
    const matches = [...names.values()]
      .filter((name) => forms[name].state.startsWith('22') && forms[name].text !== '{0}')
      .map((name) => new SqlFailure(name, valuesIn(message, forms[name].text)))
      .filter((failure) => failure.message === message)
    // The most specific text leaves the least to its values.
    return matches.sort((a, b) => a.values.join('').length - b.values.join('').length)[0] ?? null
  }

  /** Returns a copy with a row index. An error about the whole statement is returned unchanged. */
  inRow(row: number): SqlFailure {
    return this.form.isStatementLevel === true ? this : new SqlFailure(this.code, this.values, this.at, row)
  }

  /** Returns a copy with a source position, unless the error already has one. */
  withPosition(at: number): SqlFailure {
    return this.at === -1 ? new SqlFailure(this.code, this.values, at, this.row) : this
  }

  get form(): SqlErrorSpec {
    return forms[this.code]
  }

  get fields(): ErrorFields {
    const templates = Object.entries(this.form.fields ?? {})
    return Object.fromEntries(templates.map(([name, text]) => [name, fill(text, this.values)]))
  }

  /** The hint, or '' if there is none. */
  get hint(): string {
    return fill(this.form.hint ?? '', this.values)
  }
}

export function fill(text: string, values: readonly string[]): string {
  return text.replace(/\{(\d)\}/g, (_all, index) => values[Number(index)] ?? '')
}

/** The inverse of fill(), if `message` was made from `text`. */
function valuesIn(message: string, text: string): string[] {
  const [prefix = '', ...parts] = text.split(/\{(\d)\}/)
  const values: string[] = []
  let from = prefix.length
  for (let i = 0; i < parts.length; i += 2) {
    const after = parts[i + 1] ?? ''
    const to = i + 2 === parts.length ? message.length - after.length : message.indexOf(after, from)
    values[Number(parts[i])] = message.slice(from, to)
    from = to + after.length
  }
  return values
}
