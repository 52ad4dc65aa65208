/** StatementCall: an authorized statement with all that its runner needs, and the types of runners. */

import type { Actor } from '../api/actor.ts'
import type { ExecuteOptions } from '../api/execute.ts'
import type { ParameterValue, SqlRequest, StatementResult } from '../api/sql.ts'
import type { KvIdempotency } from '../protocol/kv.ts'
import { findTable } from '../sql/binder/find-table.ts'
import { refuseMaterializedView } from '../sql/ddl/materialized-views.ts'
import type { SqlEnvironment } from '../sql/environment.ts'
import { SqlFailure } from '../sql/errors/failure.ts'
import type { Execution } from '../sql/executor/operators/operator-run.ts'
import type { EvalFrame, KnownCalls, KnownCasts } from '../sql/expression/expression.ts'
import type { MayPause, Pauses } from '../sql/expression/pauses.ts'
import type { RoutineAccess, TransitionTables } from '../sql/expression/routine-access.ts'
import type { QualifiedName } from '../sql/names/object-name.ts'
import type { Name } from '../sql/parser/query-syntax.ts'
import type { ParsedStatement, StatementSyntax } from '../sql/parser/syntax.ts'
import type { QueryPlan } from '../sql/planner/plan.ts'
import type { ErrorReport } from '../sql/printer/error-report.ts'
import type { Definitions, TableDefinition } from '../sql/schema/definition.ts'
import type { RoutineDefinition } from '../sql/schema/objects.ts'
import type { NameResolution } from '../sql/schema/resolver.ts'
import type { ResultsSection } from '../sql/write-format/codec.ts'
import type { CatalogView, QueryHost } from './host.ts'
import type { ResultList, StepOutcome } from './runtime/outcome.ts'
import type { ResultType } from './runtime/result-type.ts'
import type { RunControl } from './runtime/run-control.ts'
import type { SqlReads } from './scans/reads.ts'
import type { SharedSnapshot } from './scans/shared-snapshot.ts'
import type { SessionState } from './session/session-state.ts'
import type { Transaction } from './transaction/state/transaction.ts'

/** A statement being executed, with the schema that it was planned against. */
export interface StatementCall {
  /** Those of the meta group, which has the schema. The statement's rows may have another home (M14). */
  readonly host: QueryHost
  readonly reads: SqlReads
  readonly parsed: ParsedStatement
  readonly parameters: readonly ParameterValue[]
  readonly definitions: Definitions
  /** The newest schema and row counts that the statement may see, with the changes of its transaction. */
  readonly tables: CatalogView
  /** Null if the statement is a transaction by itself and has no write set. */
  readonly transaction: Transaction | null
  /** Its session ends with its HTTP request. */
  readonly isRequest: boolean
  readonly environment: SqlEnvironment
  /** Resolves unqualified names. */
  readonly namespace: string
  readonly actor: Actor
  readonly session: SessionState
  readonly control: RunControl
  readonly hints: PlanHints
  /** For a prepared statement that returns rows. */
  readonly resultType: ResultType | undefined
  readonly options: ExecuteOptions
  /** Root has no password, so unauthenticated clients are root. */
  readonly isRootOpen: boolean
  /** The request came over TLS. */
  readonly isSecure: boolean
  /** The stored answer of this statement or its transaction; null without an idempotency key. */
  readonly record: WriteRecord | null
  /** Reports time that this node spent on the statement after the call returned. */
  readonly worked: (ms: number) => void
  readonly rows: SqlRequest['rows']
  /** For nested statements. */
  readonly executor: SessionExecutor
  /** EXPLAIN ANALYZE is told of each run of the plan before it starts. */
  readonly onRun?: (run: AnalyzedRun) => void
}

/** What the attempts of a step have found out for the next one, before they threw Restart. */
export interface PlanHints {
  /** The statement was planned again after a read barrier, so its schema is recent enough. */
  hasRecentSchema: boolean
  /** F2: a statement has yet to find out whether its schema was recent, so any schema change has it planned again. */
  checksSchema: boolean
  /** F2: how often the rules epoch has moved on from the statement's write plan. */
  outdatedPlans: number
  /** A write must not look for its row without a read barrier, because it could not verify the row or has failed to. */
  needsFreshSearch: boolean
  /** Set once the command of a single write has given way to operators. It may have found too many rows to lock. */
  givenWay: { readonly locksTable: boolean } | null
  /** P22: a scan has shown that a lower limit of a column changes values, so its table must be rewritten after all. */
  mustRewrite: boolean
  /** F22: those of the current statement. */
  longConstants: KnownCalls | undefined
  knownCasts: KnownCasts | undefined
}

export function noHints(): PlanHints {
  return {
    hasRecentSchema: false,
    checksSchema: false,
    outdatedPlans: 0,
    needsFreshSearch: false,
    givenWay: null,
    mustRewrite: false,
    longConstants: undefined,
    knownCasts: undefined,
  }
}

/** What EXPLAIN ANALYZE needs of a SelectRun. */
export interface AnalyzedRun {
  readonly plan: QueryPlan
  readonly frame: EvalFrame
  readonly peakBytes: number
  counts: Execution['counts']
}

/** What a write or a schema change needs of its StepRecord. */
export interface WriteRecord {
  readonly idempotency: KvIdempotency
  /** Opens sinks that also record the rows. */
  readonly rows: SqlRequest['rows']
  /** To be set once the write has looked its key up at apply. */
  isChecked: boolean
  /** The group that stores the answer; null until the step has been routed (M16). */
  home: QueryHost | null
  /** The answer is that of an earlier request. */
  isReplay: boolean
  /** Adds the step's session changes so far to the results section of its write plans. */
  withSessionChanges(section: ResultsSection | undefined, statements: number): ResultsSection | undefined
  /** The outcome of the earlier request that stored `reply`. */
  replay(reply: Buffer): StepOutcome
  readonly isStoredBySchemaChange: boolean
  /** Like replay(), but waits for a pending schema change. */
  follow(reply: Buffer): Pauses<StepOutcome>
}

export type StatementKind = StatementSyntax['kind']
export type SyntaxOf<K extends StatementKind> = StatementSyntax & { readonly kind: K }

/**
 * Executes one kind of statement, and throws its failure or Restart. A runner that never waits is a plain function.
 * `services` has the parts of the node's StatementServices that the runner asks for.
 */
export type RunnerOf<K extends StatementKind, Services = never> = (
  call: StatementCall,
  statement: SyntaxOf<K>,
  ...services: [Services] extends [never] ? [] : [Services]
) => MayPause<StatementResult>

/** How the statements of one call of a stored routine run. */
export interface RoutineFrame {
  readonly definition: RoutineDefinition
  /** F26: its name and role may differ from those of the session's account, but its rows never do. */
  readonly actor: Actor
  readonly database: string
  /** That of the calling statement. It is undefined if the routine may end the transaction of its session. */
  readonly transaction: Transaction | null | undefined
  /** F5: set in and below a routine that is not volatile, where nothing may write. */
  readonly snapshot: SharedSnapshot | null
  /** now() of the calling statement. */
  readonly nowMs: number
  /** The number of calls up to this one. */
  readonly depth: number
  /** The earlier cluster version whose meaning its statements keep, and those of the routines that it calls. */
  readonly clusterVersion: number | undefined
  /** F40: the routines that it calls do not see them. */
  readonly transitions: TransitionTables | undefined
}

/** F6: ends the session's transaction, and opens the next. Returns null on success. */
export type EndTransaction = (
  control: RunControl,
  isCommit: boolean,
  isChained: boolean,
) => Pauses<ErrorReport | null>

/** What the layers below StatementExecutor see of it. */
export interface SessionExecutor
  extends Pick<StatementCall, 'session' | 'control' | 'options' | 'isRequest'> {
  readonly step: readonly ExecutableStatement[]
  /** The current statement is neither nested nor one of several in its step. */
  readonly isWholeStep: boolean
  /** The innermost stored routine that contains the current statement, if there is one. */
  readonly routine: RoutineFrame | null
  /** The open transaction that its statements belong to. */
  readonly transaction: Transaction | null
  /** The statement follows the BEGIN of a connection, which can open a transaction for it. */
  readonly isInBlock: boolean
  /** Set while the current statement runs in a transaction of its own. */
  ownTransaction: Transaction | null
  /** Set while the current statement shares its snapshot with its routines. */
  snapshot: SharedSnapshot | null
  /** Null unless the current statement is a CALL or DO that may commit. */
  endTransaction: EndTransaction | null
  /** What names mean now. */
  readonly resolution: NameResolution
  readonly definitions: NameResolution['definitions']
  /** F2: privileges come from this schema at every isolation level. */
  readonly newestDefinitions: Definitions
  /** With the newest grants. Null if the account was dropped or disabled. */
  currentActor(): Actor | null
  /** Throws SqlFailure if the actor may not use the objects that the statement's names mean in `resolution`. */
  authorizeNames(call: Pick<StatementCall, 'actor' | 'parsed'>, resolution: NameResolution): void
  /** Like authorizeNames(), and also if the actor may not run statements of this kind. */
  authorizeCall(call: Pick<StatementCall, 'actor' | 'parsed'>, resolution: NameResolution): void
  /** An executor for one statement inside the current one. Throws SqlFailure if that is nested too deeply. */
  nested(rows: SqlRequest['rows']): SessionExecutor
  /** The routines that the expressions and triggers of `call` invoke. */
  routinesOf(call: StatementCall, nowMs: number): RoutineAccess
  /** The executor for the body of such a routine. */
  enter(routine: RoutineFrame): SessionExecutor
  /** F40: fires all deferred triggers of a transaction that is about to commit. */
  fireDeferred(call: TransactionCall): Pauses
  /** F6: undoes what the statement and its routines have done to the session. Returns why it cannot, or null. */
  restartRoutines(): SqlFailure | null
  /** D5: the statement has an effect that nothing undoes, so neither it nor an enclosing one may start again. */
  forbidRestart(): void
  /** An authorized call of a statement, which is not run. Throws SqlFailure. */
  callOf(parsed: ExecutableStatement): StatementCall
  /** Runs one statement, or all from BEGIN to the end of their transaction as one command. */
  execute(step: readonly ExecutableStatement[]): Pauses<ResultList>
  /** Gives an authorized call of the statement to `work`, and another after each Restart if `mayRestart`. */
  withCall<Result>(
    parsed: ExecutableStatement,
    work: (call: StatementCall) => MayPause<Result>,
    options?: { readonly mayRestart: boolean },
  ): Pauses<Result>
}

/** A schema change must know all that depends on what it changes, so it ignores its transaction's snapshot. */
export function withNewestSchema<Call extends StatementCall>(call: Call): Call {
  const tables = call.transaction?.newestTables
  return tables === undefined ? call : { ...call, tables, definitions: tables.definitions }
}

/** For a command that must not record the statement's audit note, because another does. */
export function withoutNote<Call extends Pick<StatementCall, 'options'>>(call: Call): Call {
  const { note: _note, ...options } = call.options
  return { ...call, options }
}

/** P17: a query that has waited for its client continues in a fork of its session. */
export function withOwnSettings(call: StatementCall): StatementCall {
  const { session } = call.executor
  return session === call.session ? call : { ...call, session }
}

/** The table that a statement changes. */
export function tableOf(call: StatementCall, name: QualifiedName): TableDefinition {
  const table = storedRelationOf(call, name)
  refuseMaterializedView(table, name.at)
  return table
}

/** Like tableOf(), but a materialized view will do too. */
export function storedRelationOf(
  { definitions, namespace, environment }: StatementCall,
  name: QualifiedName,
): TableDefinition {
  const table = findTable(definitions, namespace, name, [], environment)
  if (table.kind !== 'system') return table
  throw new SqlFailure('MANAGED_TABLE', [`${table.namespace}.${table.name}`], name.at)
}

/** Where a statement stores a file. In an INSERT without a column list, the column is an index. */
export interface FileTarget {
  readonly part: string
  readonly table: QualifiedName
  readonly column: Name | number
  readonly at: number
}

export interface ExecutableStatement extends ParsedStatement {
  /** The values of its $1, $2 and so on. */
  readonly values: readonly ParameterValue[]
  readonly resultType?: ResultType | undefined
  /** The columns that it assigns uploaded files to. */
  readonly fileTargets?: readonly FileTarget[]
  /** No client has sent it, so pg_stat_statements omits it. */
  readonly isInternal?: true
  /** P28: set if it is provisional. Tells whether its values and result type were made for another schema. */
  readonly isOutdated?: ((scope: NameResolution) => boolean) | undefined
}

export type TransactionCall = StatementCall & { readonly transaction: Transaction }
