/**
 * Statement grouping (P24): which statements of a message run together, and whether a transaction is opened for them.
 * The general way is one by one, in the session's transaction. If that has not been opened and the rest of the
 * transaction is at hand, one command may do, which needs no locks and one round trip. Once a step is bound, execute.ts
 * may still ask for a transaction.
 */

import type { ExecuteDeferral } from '../../api/sql-connection.ts'
import { foldViews } from '../../sql/binder/view-inputs.ts'
import type { ParsedStatement, StatementSyntax } from '../../sql/parser/syntax.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import type { SchemaObject } from '../../sql/schema/objects.ts'
import type { ExecutableStatement, StatementKind } from '../call.ts'
import { effectiveSyntax } from '../effect.ts'
import { isChange } from './changes.ts'
import type { Lookahead } from './lookahead.ts'
import { endsTransaction, specOf } from './table.ts'

/**
 * alone: the statement runs outside `session.transaction`. command: so do all up to the end of the transaction, as one
 * command. transaction: it runs in `session.transaction`.
 */
export type StatementGrouping = 'alone' | 'command' | 'transaction'

/** What is known of a transaction of several statements that has not opened `session.transaction`. */
export interface TransactionOutline {
  /** Its statements from the next one on, as far as they are at hand, without COMMIT or ROLLBACK. */
  readonly rest: readonly ExecutableStatement[]
  /** Null if later messages continue it. */
  readonly end: 'commit' | 'rollback' | null
}

/** What a prepared statement keeps of its syntax, even if it is too long to keep the tree. */
export interface DeferrableStatement {
  readonly kind: StatementKind
  readonly isChange: boolean
}

const WORD = /\w+/g
const WRITING_WORD =
  /\b(insert|update|delete|merge|truncate|create|alter|drop|comment|execute|(pg_)?notify|setval)\b/i

/** Only such a statement may pause for its client: any other must be over before the next one begins. */
export function isPlainQuery(parsed: ParsedStatement): boolean {
  return parsed.statement.kind === 'select' && !isChange(parsed)
}

/** Whether its kind needs `session.transaction` even if it is alone. */
export function needsTransaction({ statement }: ParsedStatement): boolean {
  return specOf(statement).transaction === 'required'
}

/** Errs toward true. The statements of a DO block are not parsed before it runs, so its words decide. */
export function mayWrite(statements: readonly ParsedStatement[], definitions: Definitions): boolean {
  const bodies: string[] = []
  for (const parsed of statements) {
    const { statement } = parsed
    if (statement.kind === 'do') bodies.push(statement.body)
    else if (isChange(parsed) || needsTransaction(parsed) || statement.kind === 'execute') return true
  }
  const text = bodies.join(' ')
  return WRITING_WORD.test(text) || mayCallVolatileRoutine(text, definitions)
}

/** Whether the text has the name of a volatile routine, of a view that calls any routine, or of `pg_temp`. */
export function mayCallVolatileRoutine(text: string, definitions: Definitions): boolean {
  if (text === '') return false
  const words = new Set(text.toLowerCase().match(WORD))
  const isNamed = (name: string): boolean =>
    (name.toLowerCase().match(WORD) ?? []).every((word) => words.has(word))
  return (
    isNamed('pg_temp') ||
    definitions.objects.some((object) => mayBeVolatile(definitions, object) && isNamed(object.name))
  )
}

const callsRoutine = foldViews(
  () => false,
  (inputs, { author }) => author !== undefined || inputs.includes(true),
)

function mayBeVolatile(definitions: Definitions, object: SchemaObject): boolean {
  if (object.kind === 'routine') return object.volatility === 'volatile'
  return object.kind === 'view' && callsRoutine(definitions, object)
}

function isRead(parsed: ParsedStatement): boolean {
  return specOf(effectiveSyntax(parsed)).isRead && !isChange(parsed)
}

function isWrite(statement: Pick<StatementSyntax, 'kind'>): boolean {
  return specOf(statement).changes === 'rows'
}

/** Whether `session.transaction` would refuse the statement. */
export function avoidsWriteSet({ statement }: ParsedStatement): boolean {
  const { transaction } = specOf(statement)
  const isImmediate =
    transaction === 'forbidden' || transaction === 'unsupported' || 'isConcurrent' in statement
  return statement.kind === 'execute as' || isImmediate
}

export function groupingOf(
  outline: TransactionOutline,
  needsOneSnapshot: boolean,
  hasQueried: boolean,
  lookahead: () => Lookahead,
): StatementGrouping {
  const { rest, end } = outline
  const usual = usualGrouping(outline)
  // Read committed does not need its reads in the transaction.
  if (end === null && (rest[0]?.statement.kind !== 'execute as' || needsOneSnapshot)) return usual
  const direct = groupingWithoutWriteSet(outline, needsOneSnapshot, hasQueried)
  if (direct === usual || direct === 'transaction') return usual
  // A write set has no final `_seq` to show, and refuses some statements.
  return rest.findLast(avoidsWriteSet) || lookahead().mayUse(rest, 'rowVersions') ? direct : usual
}

function usualGrouping({ rest, end }: TransactionOutline): StatementGrouping {
  if (end !== 'commit') return 'transaction'
  if (rest.length === 1) return rest.every(isChange) ? 'alone' : 'transaction'
  return rest.every(({ statement }) => isWrite(statement)) ? 'command' : 'transaction'
}

/** Returns 'transaction' if only that can give the statements their isolation. */
function groupingWithoutWriteSet(
  { rest, end }: TransactionOutline,
  needsOneSnapshot: boolean,
  hasQueried: boolean,
): StatementGrouping {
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

/** Whether the syntax alone shows that a step cannot be a write plan. */
export function needsWriteSet(step: readonly ParsedStatement[]): boolean {
  if (step.length === 1) return step.every((one) => needsTransaction(one))
  return step.slice(1, -1).some((one) => !specOf(one.statement).fitsCommand || needsTransaction(one))
}
