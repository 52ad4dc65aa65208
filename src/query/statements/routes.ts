/**
 * Statement routes (P24): how the next statements of a connection run. The general way is one by one, in the session's
 * transaction. If that has not been opened and the rest of the transaction is at hand, one command may do, which needs
 * no locks and one round trip. Below TRANSACTIONS_LEVEL that is the only way to write.
 */

import type { ExecuteDeferral } from '../../api/sql-connection.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import { isChange } from '../effect.ts'
import { ENDS } from '../request/parse-request.ts'
import { commandOf } from '../session/command-tags.ts'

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
  readonly kind: string
  readonly isChange: boolean
}

const WRITES: ReadonlySet<string> = new Set(['insert', 'update', 'delete'])
/** This spares every statement a walk of its syntax. A false match only costs a transaction. */
const PG_NOTIFY = /pg_notify"?\s*[(/-]/i
const TRANSACTION_LOCK = /advisory_xact_lock/i
const ROW_VERSION = /\b_seq\b/i
const READS: ReadonlySet<string> = new Set(['select', 'explain', 'show', 'describe'])
/** These session statements leave nothing that `session.transaction` would have to undo. */
const OUTSIDE_TRANSACTION: ReadonlySet<string> = new Set([
  ...['SET', 'RESET', 'SHOW', 'DEALLOCATE', 'DEALLOCATE ALL', 'VACUUM', 'ANALYZE', 'LISTEN', 'UNLISTEN'],
  ...['ALL', 'PLANS', 'SEQUENCES', 'TEMP'].map((what) => `DISCARD ${what}`),
  ...[
    'SAVEPOINT',
    'RELEASE',
    'ROLLBACK',
    'PREPARE',
    'EXECUTE',
    'FETCH',
    'MOVE',
    'CLOSE CURSOR',
    'CLOSE CURSOR ALL',
  ],
])
const IN_TRANSACTION: ReadonlySet<string> = new Set(['notify', 'do', 'call function', 'copy from'])
const WRITING_WORD =
  /\b(insert|update|delete|truncate|create|alter|drop|comment|execute|(pg_)?notify|setval)\b/i
/** These take effect at once, so no transaction can undo them. */
const IMMEDIATE: ReadonlySet<string> = new Set<StatementSyntax['kind']>([
  ...(['create user', 'alter user', 'drop user', 'create database', 'drop database'] as const),
  ...(['create storage', 'alter storage', 'drop storage', 'flush', 'compact', 'export user data'] as const),
  ...(['backup database', 'cluster', 'kill job', 'kill live'] as const),
  ...(['consume', 'ack', 'reset consumer group', 'drop consumer group'] as const),
])

export function isOutsideTransaction(statement: StatementSyntax): boolean {
  return statement.kind === 'session'
    ? OUTSIDE_TRANSACTION.has(statement.tag)
    : statement.kind === 'use namespace'
}

/** Only such a statement may pause for its client: any other must be over before the next one begins. */
export function isPlainQuery(parsed: ParsedStatement): boolean {
  return parsed.statement.kind === 'select' && !isChange(parsed)
}

/** Whether it needs `session.transaction` even if it is alone: for a notification, or for its inner statements. */
export function needsTransaction({ statement, text }: ParsedStatement, hasTransactions: boolean): boolean {
  return (
    (statement.kind === 'session' && IN_TRANSACTION.has(statement.action.kind)) ||
    (hasTransactions && PG_NOTIFY.test(text))
  )
}

/** Errs toward true. The statements of a DO block are not parsed before it runs, so its words decide. */
export function mayWrite(parsed: ParsedStatement): boolean {
  const { statement } = parsed
  if (statement.kind === 'session' && statement.action.kind === 'do')
    return WRITING_WORD.test(statement.action.body)
  return isChange(parsed) || needsTransaction(parsed, true) || commandOf(parsed) === 'EXECUTE'
}

/** Throws SqlFailure for a statement whose effect cannot wait for a commit. */
export function checkUndoable(parsed: ParsedStatement): void {
  const { kind } = parsed.statement
  if ('isConcurrent' in parsed.statement)
    throw new SqlFailure('BLOCK_FORBIDDEN', [`${commandOf(parsed)} CONCURRENTLY`])
  if (!IMMEDIATE.has(kind)) return
  if (kind === 'create database' || kind === 'drop database')
    throw new SqlFailure('BLOCK_FORBIDDEN', [commandOf(parsed)])
  throw new SqlFailure('NOT_SUPPORTED', [`${commandOf(parsed)} inside a transaction`, 'send it by itself'])
}

/** EXECUTE AS USER counts as the statement that it contains. */
function isRead(parsed: ParsedStatement): boolean {
  const { statement } = parsed
  return (
    READS.has((statement.kind === 'execute as' ? statement.statement : statement).kind) && !isChange(parsed)
  )
}

/** Whether `session.transaction` would refuse the statement, or show it a provisional `_seq`. */
function avoidsWriteSet({ statement, text }: ParsedStatement): boolean {
  const { kind } = statement
  return kind === 'execute as' || 'isConcurrent' in statement || IMMEDIATE.has(kind) || ROW_VERSION.test(text)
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
  return rest.every(({ statement }) => WRITES.has(statement.kind)) ? 'command' : 'transaction'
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
  const isPlain = rest.every(({ statement: { kind } }) => kind === 'select' || WRITES.has(kind))
  return isPlain && end !== null ? 'command' : 'transaction'
}

/** For an Execute in a transaction that has not opened `session.transaction`. */
export function deferralOf(
  { kind, isChange }: DeferrableStatement,
  isAfterDeferred: boolean,
): ExecuteDeferral {
  if (WRITES.has(kind)) return 'collect'
  return (isAfterDeferred ? ENDS.has(kind) : isChange) ? 'last' : 'run'
}

export function deferralBeforeUpgrade(
  statement: DeferrableStatement,
  isAfterDeferred: boolean,
  needsOneSnapshot: boolean,
): ExecuteDeferral {
  const joinsCommand = statement.kind === 'select' && (isAfterDeferred || needsOneSnapshot)
  return statement.isChange || joinsCommand ? 'collect' : deferralOf(statement, isAfterDeferred)
}
