/**
 * The transactions of a connection (P24). A transaction ends with COMMIT or ROLLBACK, or with its message. Reads and
 * session statements before its first change run one by one, as read committed allows. The rest runs as one command.
 */

import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { isChange } from '../effect.ts'
import { ENDS, type RequestStatement } from '../parse-request.ts'
import { commandOf } from './command-tags.ts'

const IN_COMMAND: ReadonlySet<string> = new Set(['select', 'insert', 'update', 'delete'])
const SPANS = 'A transaction that spans several messages'
const SPANS_HINT =
  'use autocommit, or send the whole transaction at once: as one query from BEGIN to COMMIT, or as one pipeline'

/** The index of the COMMIT or ROLLBACK that ends the transaction of statement `at`, or else the length. */
export function endOfTransaction(statements: readonly ParsedStatement[], at: number): number {
  let end = at
  while (end < statements.length && !ENDS.has((statements[end] as ParsedStatement).statement.kind)) end++
  return end
}

/** Whether the statements have a BEGIN that they do not end. */
export function leavesBlockOpen(statements: readonly ParsedStatement[]): boolean {
  const last = statements.findLast(({ statement: { kind } }) => kind === 'begin' || ENDS.has(kind))
  return last?.statement.kind === 'begin'
}

/** Throws SqlFailure unless all transactions can run. `isLast` is false if a later message continues the last one. */
export function checkTransactions(statements: readonly ParsedStatement[], isLast: boolean): void {
  if (statements.length > limits.sqlStatements)
    throw new SqlFailure('TOO_MANY_STATEMENTS', [`${limits.sqlStatements}`])
  for (const { statement } of statements) {
    if (statement.kind === 'unsupported')
      throw new SqlFailure('NOT_SUPPORTED', [statement.what, statement.hint], statement.at)
  }
  if (leavesBlockOpen(statements)) throw new SqlFailure('NOT_SUPPORTED', [SPANS, SPANS_HINT])
  for (let at = 0; at < statements.length; at++) {
    if (!isChange(statements[at] as ParsedStatement)) continue
    const end = endOfTransaction(statements, at)
    if (end === statements.length && !isLast) throw new SqlFailure('NOT_SUPPORTED', [SPANS, SPANS_HINT])
    if (!runsAlone(statements, at, end)) checkOneCommand(statements.slice(at, end))
    at = end
  }
}

/** A statement of any kind is atomic by itself, so it needs no transaction if nothing but COMMIT follows it. */
export function runsAlone(statements: readonly ParsedStatement[], at: number, end: number): boolean {
  return end === at + 1 && statements[end]?.statement.kind !== 'rollback'
}

export function checkOneCommand(statements: readonly ParsedStatement[]): void {
  const other = statements.find(({ statement }) => !IN_COMMAND.has(statement.kind))
  if (other === undefined) return
  const [where, hint] = isChange(other)
    ? ['inside a transaction', 'send it by itself; all statements of one query are one transaction']
    : ['at this point of a transaction', 'move it to the start of the transaction']
  throw new SqlFailure('NOT_SUPPORTED', [`${commandOf(other)} ${where}`, hint], other.statement.at)
}

/** Parameters are read when their Bind arrives, which is before the deferred statements ahead of it have run. */
export function checkNoZonedValues(statements: readonly RequestStatement[]): void {
  for (const value of statements.flatMap(({ values }) => values)) {
    if (typeof value !== 'object' || value === null || !('type' in value)) continue
    if ((value.type.kind === 'array' ? value.type.element : value.type).kind !== 'datetime') continue
    const what = 'a timestamptz parameter after a change of TimeZone in the same pipeline'
    throw new SqlFailure('NOT_SUPPORTED', [what, 'set the time zone before BEGIN'])
  }
}

export function secondSnapshotFailure(): SqlFailure {
  return new SqlFailure('NOT_SUPPORTED', [`${SPANS}, above READ COMMITTED,`, SPANS_HINT])
}
