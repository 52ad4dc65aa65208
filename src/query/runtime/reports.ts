/** The report that a connection sends for a statement that failed in SQL or in the cluster. */

import { StatementFailure } from '../../api/command-error.ts'
import type { RequestEffect, StatementError } from '../../api/sql.ts'
import { type ErrorCode, errorMeaning } from '../../protocol/errors.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { type ErrorReport, reportOfFailure } from '../../sql/printer/error-report.ts'
import { notNullName } from '../../sql/schema/pending-change.ts'

/** An error that a retry at once can overcome has 40001, which is what applications retry. */
const STATES: { readonly [Code in ErrorCode]?: string } = {
  TOO_LARGE: '54000',
  UNAUTHENTICATED: '28000',
  FORBIDDEN: '42501',
  NO_LEADER: '57P03',
  NO_QUORUM: '57P03',
  NOT_READY: '57P03',
  UPGRADING: '57P03',
  // Of a command that does not commit, such as a draw from a sequence. For any other, see reportOfWrite().
  UNKNOWN_OUTCOME: '57P03',
  SHUTTING_DOWN: '57P01',
  OVERLOADED: '53000',
  DISK_FULL: '53100',
  NODE_DISK_FULL: '53100',
  ACCOUNT_CHANGED: '40001',
  BEHIND: '40001',
  CONTENDED: '40001',
  CROSS_GROUP: '0A000',
  CORRUPT: 'XX001',
}
const ENDS_CONNECTION: ReadonlySet<ErrorCode> = new Set(['UNAUTHENTICATED', 'SHUTTING_DOWN'])

/** `text` is the SQL that a position refers to. */
export function reportOf(error: StatementError, text = ''): ErrorReport {
  if (error.report !== undefined) return error.report
  if (error.kind === 'sql') return reportOfFailure(asNullViolation(error.failure), text)
  const { code, detail } = error
  return {
    severity: ENDS_CONNECTION.has(code) ? 'FATAL' : 'ERROR',
    code: STATES[code] ?? 'XX000',
    message:
      code === 'UNAUTHENTICATED'
        ? 'the account was dropped, disabled or given a new password'
        : // P20 keeps only the message, which must name the shard.
          errorMeaning(code) +
          (code === 'SHARD_BEHIND' || (code === 'NOT_READY' && detail) ? `: ${detail}` : ''),
    detail: detail || undefined,
  }
}

/** Q18: while NOT NULL is being validated, replicas enforce it as a check. */
function asNullViolation(failure: SqlFailure): SqlFailure {
  const { code, values } = failure
  const suffix = notNullName('')
  if (code !== 'ROW_FAILS_CHECK' || !values[2]?.endsWith(suffix)) return failure
  return new SqlFailure('NOT_NULL_VIOLATION', values.with(2, values[2].slice(0, -suffix.length)))
}

/** P20: after an ERROR, a client assumes that its transaction was rolled back. A FATAL error claims less. */
export function reportOfWrite(report: ErrorReport, effect: RequestEffect): ErrorReport {
  if (effect !== 'unknown' && effect !== 'applied') return report
  const { message } = report
  const outcome =
    effect === 'applied' ? 'was committed, but its result was lost' : 'may or may not have been committed'
  return { severity: 'FATAL', code: '08007', message: `the transaction ${outcome}`, detail: message }
}

/** Ends a statement with an error that has already been put into words. */
export function failureOfReport(report: ErrorReport): StatementFailure {
  return new StatementFailure({
    kind: 'sql',
    failure: new SqlFailure('RAISED', [report.message, '']),
    report,
  })
}

export function warning(code: string, message: string): ErrorReport {
  return { severity: 'WARNING', code, message }
}

export function notice(message: string, code = '00000'): ErrorReport {
  return { severity: 'NOTICE', code, message }
}
