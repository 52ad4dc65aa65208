/**
 * Write outcomes: the replica's replies to write plans. They hold counts and error numbers; the message is formatted
 * where it is shown (Q1). Refusals are error replies, so that they are not remembered as the effect of a request.
 *
 *   $N …             for each statement: changed rows u32, first and last `_seq` that it assigned, u64 each
 *   -SQLAGAIN plan   the schema has changed; or search: too much has changed since the rows were searched
 *   -SQLERROR N S [values]   error N of errors/, in statement S; N S R if it concerns row R of several
 */

import { must } from '../../lib/assert.ts'
import { readU32, readU64, writeU32, writeU64 } from '../../lib/bytes.ts'
import { blankBulkReply, errorReply, isErrorReply } from '../../protocol/reply.ts'
import { SqlFailure } from '../errors/failure.ts'
import { shortened } from '../types/value.ts'

/** What one statement changed. If it changed nothing, `first` and `last` are 0. */
export interface StatementChanges {
  readonly count: number
  readonly first: number
  readonly last: number
}

export type WriteOutcome =
  | { readonly kind: 'done'; readonly statements: readonly StatementChanges[] }
  | { readonly kind: 'plan' | 'search' }
  | { readonly kind: 'failed'; readonly failure: SqlFailure; readonly statement: number }

const CHANGED_BYTES = 20
const AGAIN = '-SQLAGAIN '
const FAILED = '-SQLERROR '

export const PLAN_AGAIN = errorReply('SQLAGAIN plan')
export const SEARCH_AGAIN = errorReply('SQLAGAIN search')

export function doneReply(statements: readonly StatementChanges[]): Buffer {
  const size = statements.length * CHANGED_BYTES
  const reply = blankBulkReply(size)
  let at = reply.length - 2 - size
  for (const { count, first, last } of statements) {
    writeU32(reply, at, count)
    writeU64(reply, at + 4, first)
    writeU64(reply, at + 12, last)
    at += CHANGED_BYTES
  }
  return reply
}

/** The reply is short enough to be stored for a retry, which must not be told that the statement applied (R13). */
export function failedReply({ form, values, row }: SqlFailure, statement: number): Buffer {
  const numbers = row === -1 ? `${form.number} ${statement}` : `${form.number} ${statement} ${row}`
  return errorReply(`SQLERROR ${numbers} ${JSON.stringify(values.map(shortened))}`)
}

/** Returns null if the reply is a cluster error rather than the outcome of a write plan. */
export function readOutcome(reply: Buffer): WriteOutcome | null {
  if (!isErrorReply(reply)) return { kind: 'done', statements: readChanged(reply) }
  const text = reply.toString('utf8', 0, reply.length - 2)
  if (text.startsWith(AGAIN)) return { kind: text.endsWith('plan') ? 'plan' : 'search' }
  if (!text.startsWith(FAILED)) return null
  const numbers = /^-SQLERROR (\d+) (\d+) (?:(\d+) )?\[/.exec(text)
  const [, number, statement, row = -1] = must(numbers, 'number of an SQL error')
  const values = JSON.parse(text.slice(text.indexOf('['))) as string[]
  return {
    kind: 'failed',
    failure: SqlFailure.ofNumber(Number(number), values, Number(row)),
    statement: Number(statement),
  }
}

function readChanged(reply: Buffer): readonly StatementChanges[] {
  const end = reply.length - 2
  const statements: StatementChanges[] = []
  // The length prefix is shorter than one statement's record.
  for (let at = end % CHANGED_BYTES; at < end; at += CHANGED_BYTES) {
    statements.push({
      count: readU32(reply, at),
      first: readU64(reply, at + 4),
      last: readU64(reply, at + 12),
    })
  }
  return statements
}
