/**
 * Typed expressions: the binder produces them, write plans in the log contain them (codec.ts), and compile.ts turns
 * them into closures. The same evaluator runs WHERE in a SELECT, in a write plan and over a file.
 */

import type { Slice } from '../../lib/slice.ts'
import type { Meter } from '../../protocol/cost-meter.ts'
import type { SortDirection } from '../executor/pipeline/row-order.ts'
import { FUNCTION } from '../functions/function-numbers.ts'
import type { SessionClock } from '../types/postgres/text-settings.ts'
import type { Collation, SqlType } from '../types/sql-type.ts'
import type { Integer, Tuple, Value } from '../types/value.ts'
import type { CatalogLookup } from './catalog-lookup.ts'
import type { AdvisoryAccess, BackendAccess, TransactionAccess } from './lock-access.ts'
import type { Pauses } from './pauses.ts'
import type { ReplicationAccess } from './replication-access.ts'
import type { SequenceAccess, WaitingSequences } from './sequence-access.ts'

/** D18: a collation and how an expression got it. */
export interface DerivedCollation {
  /** Undefined for the default of the database. */
  readonly collation: Collation | undefined
  readonly isExplicit: boolean
}

/** `derived` is set where the collation does not follow from the operands, as after COLLATE. It is not encoded. */
export type Expression = {
  readonly derived?: DerivedCollation
} /** A value supplied for each execution: a literal, a parameter or a hoisted subexpression. */ & (
  | {
      readonly kind: 'value'
      readonly type: SqlType
      readonly index: number
      readonly at?: number
      /** It is a column of an enclosing query, so it changes during one execution. */
      readonly isOuter?: boolean
      /** It is an argument or variable of a routine, whose code may test it before computing with it. */
      readonly isVariable?: boolean
    }
  /** A constant that the binder inserts, such as INTERVAL '1 day' or the field of EXTRACT. */
  | { readonly kind: 'constant'; readonly type: SqlType; readonly value: Value }
  /** A column, read with Tuple.at(). */
  | {
      readonly kind: 'column'
      readonly type: SqlType
      readonly column: number
      /** It is the `a` of SET a[1] = …, which does not count as a read for privileges and policies. */
      readonly isAssigned?: boolean
    }
  /** `function` is a number in the function table. Operators, casts, CASE, AND and OR are functions too. */
  | CallExpression
)

/** `at` is the source position, for errors. It is not encoded in write plans or table definitions. */
export interface CallExpression {
  readonly kind: 'call'
  readonly type: SqlType
  readonly function: number
  readonly args: readonly Expression[]
  readonly at?: number
  /** For FUNCTION.subquery: the index among the statement's subqueries. */
  readonly subquery?: number
  /** For FUNCTION.subquery: its syntax tree, by which GROUP BY and DISTINCT recognize it when it is repeated. */
  readonly syntax?: object
  /** For FUNCTION.routine and FUNCTION.volatileRoutine. */
  readonly routine?: CalledRoutine
  /** F26: for an advisory lock function within the view of a service, that author. */
  readonly author?: number
  /** For x = ANY (array): about how many elements the array has. It is at least 2. */
  readonly elements?: number
  /** With grouping sets: it is implied, like x IS NULL by x IS NOT NULL, and differs from a written one. */
  readonly isImplied?: boolean
  /** It needs the accounts, which a query reads only after its constants are computed, so it is never hoisted. */
  readonly readsAccounts?: boolean
  /** An earlier call of its statement may change the search path that it reads, so it is never hoisted. */
  readonly readsChangedPath?: boolean
}

/** The routine of a call. It is cached with its plan, so it must reach the statement through the waiter's frame. */
export interface CalledRoutine {
  readonly oid: number
  readonly name: string
  /** Its ResolvedRoutine, a type of a higher layer. */
  readonly resolved: object
  /** It is also called with NULL arguments. */
  readonly run: WaitingCall
  /** The same call, with its result converted to another type. An aggregate lacks it. */
  readonly withResult?: ((type: SqlType) => CalledRoutine) | undefined
}

/** The context that NOW(), SNOWFLAKE_ID() and similar functions read. A statement or transaction has one. */
export interface StatementContext {
  /** Microseconds since 1970. */
  readonly nowMicros: number
  /** The time of the call or the write, rather than of the transaction. Each result is later than the one before. */
  takeClockMicros?(): number
  /** The time of the client's message, if it can differ from `nowMicros`. */
  readonly statementMicros?: number | undefined
  /** When the node started. Present only on the gateway node. */
  readonly startedMicros?: number
  /** For 'now' and 'today' as input. Present only on the gateway node. */
  readonly clock?: SessionClock | undefined
  /** The acting user, for CURRENT_USER. */
  readonly user: string
  /** The version of the binary, for VERSION(). It is read only on the node that plans the statement. */
  readonly version: string
  /** Every replica evaluates the expression, so nothing may depend on the runtime (Q2). */
  readonly isReplicated?: boolean
  /** Absent where the result must never change, as in an index. */
  readonly clusterVersion?: number | undefined
  /** Absent at apply and in live queries. Read it with gatewayOf(): its type includes the schema, a higher layer. */
  readonly gateway?: object | undefined
  /** Present only on the gateway node. */
  readonly catalogs?: CatalogLookup | undefined
  /** Likewise. Read it with routinesOf(). */
  readonly routines?: object | undefined
  /** Likewise. */
  readonly crypto?: CryptoAccess | undefined
  /** Likewise. */
  readonly transactions?: TransactionAccess | undefined
  /** Likewise. Compiles a StoredExpression, once for each statement. */
  compileStored?(stored: object): Evaluate
  /** Likewise. D2: the end of the replication log, after a read barrier. */
  logEnd?(waiter: Waiter): Pauses<number>
  /** Present only while a query that calls their functions runs. */
  advisoryLocks?: AdvisoryAccess | undefined
  replication?: ReplicationAccess | undefined
  waitingSequences?: WaitingSequences | undefined
  backends?: BackendAccess | undefined
  /** For has_table_privilege() and its kin. Its type belongs to a higher layer. */
  accounts?: object | undefined
  /** D21: the id of the statement's transaction. Throws SqlFailure where that can have none. */
  transactionId?(): number
  /** Returns the next id for SNOWFLAKE_ID(). */
  snowflakeId(): Integer
  /**
   * Returns 10 bytes for UUID_V7(), ULID() and RANDOM(). Within a millisecond, the last 74 bits are unique and increase
   * with each call.
   */
  uniqueBytes(): Buffer
  /** Returns 16 bytes for RANDOM() and random UUIDs. It is absent where replicas must agree on them. */
  randomBytes?(): Buffer | undefined
  /** Present at apply and in local runs. */
  sequences?: SequenceAccess | undefined
  /** Charges the steps (functions/costs.ts) that calls are about to take. It may throw to refuse them. */
  spend?(steps: number): void
  /** Is charged for work that is not counted in steps, and for the memory of long values. */
  readonly meter?: Meter
  /** A query is about to process another row, which may cost as much as a command. */
  beginRow?(): void
  /** Sets the time slice in which rows are now processed, so that it is charged for function calls. */
  beginSlice?(slice: Slice): void
  readonly longConstants?: KnownCalls | undefined
  readonly knownCasts?: KnownCasts | undefined
}

/** What pgcrypto needs of its node. */
export interface CryptoAccess {
  /** They are unguessable, unlike those of uniqueBytes(). */
  randomBytes(count: number): Buffer
  /** `salt` must be valid. */
  bcrypt(waiter: Pick<Waiter, 'ready'>, password: string, salt: string): Pauses<string>
}

export interface EvalFrame {
  /** Indexed by the `index` of `value` expressions. */
  readonly values: readonly Value[]
  readonly context: StatementContext
}

export type Evaluate = (row: Tuple, frame: EvalFrame) => Value

/** What a call that pauses needs of the task that runs it. */
export interface Waiter {
  readonly frame: EvalFrame
  /** It is another one after each pause. */
  readonly slice: Slice
  /** Resumes the task after 'waiting'. A task may also be resumed for other reasons. */
  readonly ready: () => void
  /** Counts what an unfinished row holds while its call runs. */
  readonly batchMemory: { take(bytes: number, operator: string): void }
  /** The results that hold for a whole execution of a plan. */
  readonly state?: Map<unknown, unknown>
}

/** F22: the long calls that were computed before their statement began. */
export interface KnownCalls {
  /** Returns undefined for any other call, and throws the SqlFailure of one that has failed. */
  resultOf(call: CallExpression, args: readonly Value[]): Value | undefined
}

/** F22: the casts of long literals that were computed before their statement began. */
export interface KnownCasts {
  /** Set if a literal such as 'now' has read the clock. The statement must then keep that time. */
  readonly nowMs: number | undefined
  /** Returns undefined for any other cast, and throws the SqlFailure of one that has failed. */
  resultOf(call: CallExpression, operand: Value): Value | undefined
}

/** The work of one call site. Its identity is the key of the site's results, so each site needs its own function. */
export type WaitingCall = (waiter: Waiter, args: readonly Value[]) => Pauses<Value>

/** The ids of the columns that an expression refers to. */
export function columnsOf(expression: Expression, found = new Set<number>()): ReadonlySet<number> {
  if (expression.kind === 'column') found.add(expression.column)
  if (expression.kind === 'call') for (const arg of expression.args) columnsOf(arg, found)
  return found
}

/** Whether it reads a column that passes the test, other than to assign a part of it. */
export function readsColumn(expression: Expression, test: (column: number) => boolean): boolean {
  if (expression.kind === 'column') return !expression.isAssigned && test(expression.column)
  return expression.kind === 'call' && expression.args.some((arg) => readsColumn(arg, test))
}

/** D18: the value that an expression converts to `collated`, and any other expression itself. */
export function uncollated(expression: Expression): Expression {
  const isCollated = expression.kind === 'call' && expression.function === FUNCTION.collated
  return isCollated ? (expression.args[0] as Expression) : expression
}

export function nodesOf(expression: Expression): number {
  if (expression.kind !== 'call') return 1
  let count = 1
  for (const arg of expression.args) count += nodesOf(arg)
  return count
}

export interface SortKey extends SortDirection {
  readonly expression: Expression
}
