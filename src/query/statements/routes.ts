/**
 * Statement routes (P24): how the next statements of a connection run. The general way is one by one, in the session's
 * transaction. If that has not been opened and the rest of the transaction is at hand, one command may do, which needs
 * no locks and one round trip. Below TRANSACTIONS_LEVEL that is the only way to write.
 */

import { effectOfError, type StatementError } from '../../api/sql.ts'
import type { ExecuteDeferral } from '../../api/sql-connection.ts'
import { TRANSACTIONS_LEVEL } from '../../sql/environment.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import type { StatementKind } from '../call.ts'
import { effectiveSyntax } from '../effect.ts'
import type { QueryHost } from '../host.ts'
import { isChange, isDdl } from './changes.ts'
import { endsTransaction, specOf } from './table.ts'

/**
 * alone: the statement runs outside `session.transaction`. command: so do all up to the end of the transaction, as one
 * command. transaction: it runs in `session.transaction`.
 */
export type StatementRoute = 'alone' | 'command' | 'transaction'

/** What is known of a transaction of several statements that has not opened `session.transaction`. */
export interface TransactionOutline {
  /** Its statements from the next one on, as far as they are at hand, without COMMIT or ROLLBACK. */
  readonly rest: readonly ParsedStatement[]
  /** Null if later messages continue it. */
  readonly end: 'commit' | 'rollback' | null
}

/** What a prepared statement keeps of its syntax, even if it is too long to keep the tree. */
export interface DeferrableStatement {
  readonly kind: StatementKind
  readonly isChange: boolean
}

/** This spares every statement a walk of its syntax. A false match only costs a transaction. */
const PG_NOTIFY = /pg_notify"?\s*[(/-]/i
const TRANSACTION_LOCK = /advisory_xact_lock/i
const ROW_VERSION = /\b_seq\b/i
const WRITING_WORD =
  /\b(insert|update|delete|truncate|create|alter|drop|comment|execute|(pg_)?notify|setval)\b/i

/** Only such a statement may pause for its client: any other must be over before the next one begins. */
export function isPlainQuery(parsed: ParsedStatement): boolean {
  return parsed.statement.kind === 'select' && !isChange(parsed)
}

/** Whether it needs `session.transaction` even if it is alone: for a notification, or for its inner statements. */
export function needsTransaction({ statement, text }: ParsedStatement, hasTransactions: boolean): boolean {
  return specOf(statement).transaction === 'required' || (hasTransactions && PG_NOTIFY.test(text))
}

/** Errs toward true. The statements of a DO block are not parsed before it runs, so its words decide. */
export function mayWrite(parsed: ParsedStatement): boolean {
  const { statement } = parsed
  if (statement.kind === 'do') return WRITING_WORD.test(statement.body)
  return isChange(parsed) || needsTransaction(parsed, true) || statement.kind === 'execute'
}

function isRead(parsed: ParsedStatement): boolean {
  return specOf(effectiveSyntax(parsed)).isRead && !isChange(parsed)
}

function isWrite(statement: Pick<StatementSyntax, 'kind'>): boolean {
  return specOf(statement).changes === 'rows'
}

/** Whether `session.transaction` would refuse the statement, or show it a provisional `_seq`. */
function avoidsWriteSet({ statement, text }: ParsedStatement): boolean {
  const { transaction } = specOf(statement)
  const isImmediate =
    transaction === 'forbidden' || transaction === 'unsupported' || 'isConcurrent' in statement
  return statement.kind === 'execute as' || isImmediate || ROW_VERSION.test(text)
}

export function routeOf(
  outline: TransactionOutline,
  needsOneSnapshot: boolean,
  hasQueried: boolean,
): StatementRoute {
  const { rest, end } = outline
  const first = rest[0] as ParsedStatement
  // R7: what worked before the upgrade keeps its route. Read committed does not need its reads in the transaction.
  const keepsRoute =
    end === null
      ? first.statement.kind === 'execute as' && !needsOneSnapshot
      : rest.findLastIndex(avoidsWriteSet) >= 0
  if (keepsRoute && !TRANSACTION_LOCK.test(first.text)) {
    const route = routeBeforeUpgrade(outline, needsOneSnapshot, hasQueried)
    if (route !== 'transaction') return route
  }
  if (end !== 'commit') return 'transaction'
  if (rest.length === 1) return isChange(first) ? 'alone' : 'transaction'
  return rest.every(({ statement }) => isWrite(statement)) ? 'command' : 'transaction'
}

/** The route below TRANSACTIONS_LEVEL, where 'transaction' means that the statement must wait for the upgrade. */
export function routeBeforeUpgrade(
  { rest, end }: TransactionOutline,
  needsOneSnapshot: boolean,
  hasQueried: boolean,
): StatementRoute {
  const first = rest[0] as ParsedStatement
  if (needsOneSnapshot && hasQueried) return 'transaction'
  if (isRead(first) && (!needsOneSnapshot || rest.length === 1)) return 'alone'
  if (rest.length === 1 && end === 'commit' && isChange(first)) return 'alone'
  const isPlain = rest.every(({ statement }) => statement.kind === 'select' || isWrite(statement))
  return isPlain && end !== null ? 'command' : 'transaction'
}

/** For an Execute in a transaction that has not opened `session.transaction`. */
export function deferralOf(statement: DeferrableStatement, isAfterDeferred: boolean): ExecuteDeferral {
  if (isWrite(statement)) return 'collect'
  return (isAfterDeferred ? endsTransaction(statement) : statement.isChange) ? 'last' : 'run'
}

export function deferralBeforeUpgrade(
  statement: DeferrableStatement,
  isAfterDeferred: boolean,
  needsOneSnapshot: boolean,
): ExecuteDeferral {
  const joinsCommand = statement.kind === 'select' && (isAfterDeferred || needsOneSnapshot)
  return statement.isChange || joinsCommand ? 'collect' : deferralOf(statement, isAfterDeferred)
}

/** How a transaction reports that it cannot be one write plan. If it is not supported at all, it fails so again. */
const NO_PLAN: ReadonlySet<string> = new Set(['NO_WRITE_PLAN', 'NOT_IN_TRANSACTION', 'NOT_SUPPORTED'])

/** Whether the syntax alone shows that a step cannot be a write plan. */
export function needsWriteSet({ group }: QueryHost, step: readonly ParsedStatement[]): boolean {
  if (group.state.engineLevel < TRANSACTIONS_LEVEL) return false
  if (step.length === 1) return step.every((one) => needsTransaction(one, true) && !isDdl(one))
  return step.slice(1, -1).some((one) => !specOf(one.statement).fitsCommand || needsTransaction(one, true))
}

/** Whether a step has failed only because it cannot be a write plan. */
export function lacksWriteSet(
  { group }: QueryHost,
  step: readonly ParsedStatement[],
  error: StatementError,
): boolean {
  if (error.kind !== 'sql' || effectOfError(error) !== 'none') return false
  const { code } = error.failure
  return (
    (step.length === 1 ? code === 'NO_WRITE_PLAN' : NO_PLAN.has(code)) &&
    group.state.engineLevel >= TRANSACTIONS_LEVEL
  )
}
