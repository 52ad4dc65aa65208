/**
 * Routing (P11): the choice of how a bound statement runs. It is a pure function, which is asked before the first
 * attempt and again after each one that fails. docs/internals/transactions.md has a table of the routes.
 */

import { clusterError, type StatementError } from '../../api/sql.ts'
import { LAYERS_LEVEL, TRANSACTIONS_LEVEL } from '../../protocol/cluster-versions.ts'
import { locksRows, type StatementUses } from '../../sql/binder/uses.ts'
import type { Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QueryPlan } from '../../sql/planner/plan.ts'
import { type RowLimitName, rowLimitOf } from '../../sql/write-format/row-limit.ts'
import type { PreparedWrite } from '../../sql/write-plan/prepared-write.ts'
import type { StatementCall } from '../call.ts'
import { mayWrite } from '../privileges/object-access.ts'
import { allowsLayers, hasLittleToCopy, mayBeLarge } from '../write-sets/private-tables.ts'
import { drawsAtGateway, usesSession, writesUntilCommit } from './command-fit.ts'
import { needsFewerKeys, obstacleOf } from './obstacles.ts'

export type SqlWriteRoute =
  | 'write plan'
  | 'command'
  | 'local run'
  | 'query write'
  | 'large statement'
  | 'private table'
  | 'batched write'
  | 'batched insert'
  | 'copy append'

/**
 * 'transaction' means that the session must open one, and run the statement again. 'query' means that the write plan is
 * of no use, so the statement must be bound and routed as a query.
 */
export type ChosenRoute = SqlWriteRoute | 'read' | 'transaction' | 'query'

/** What a write needs from a group other than its home, and what replicas therefore cannot do (M15, M16). */
export type ForeignUse = 'rows' | 'sequences' | null

export type RoutedStatement =
  | {
      readonly kind: 'write plan'
      readonly plan: PreparedWrite
      readonly foreignUse?: ForeignUse
      readonly needsCommand?: boolean
    }
  /** A SELECT, or a write that has no write plan. */
  | { readonly kind: 'query'; readonly plan: QueryPlan }
  /** A whole transaction. `misfit` says why one of its statements cannot be part of a command. */
  | { readonly kind: 'command'; readonly misfit: SqlFailure | null }
  | { readonly kind: 'copy' }

export interface RoutingState {
  readonly dialect: Dialect
  readonly clusterVersion: number
  /** 'unopened' is a transaction of a connection whose statements have needed no write set so far. */
  readonly transaction: 'none' | 'unopened' | 'open'
  readonly isRequest: boolean
  /** It follows the BEGIN of a connection. */
  readonly isInBlock: boolean
  /** SET wide_statements = 'batches'. */
  readonly allowsBatches: boolean
  /** The idempotency key. Once it has reached the log, a failure may be its stored answer. */
  readonly key: 'none' | 'unsent' | 'sent'
  /** The account may run large transactions (P23). */
  readonly mayBeLarge: boolean
  /** It runs in or below a stable or immutable routine. */
  readonly isReadOnlyRoutine?: boolean
}

export interface FailedAttempt {
  readonly route: SqlWriteRoute
  readonly error: StatementError
  /** The transaction may make the written table private, and no referential action leads back to it. */
  readonly mayBePrivate?: boolean
}

export function routingStateOf(call: StatementCall): RoutingState {
  const { environment, session, transaction, record } = call
  return {
    dialect: environment.dialect,
    clusterVersion: environment.clusterVersion,
    transaction: transaction !== null ? 'open' : session.transactionMs === null ? 'none' : 'unopened',
    isRequest: call.isRequest,
    isInBlock: call.executor.isInBlock,
    allowsBatches: session.allowsBatches,
    key: record === null ? 'none' : record.isChecked ? 'sent' : 'unsent',
    mayBeLarge: mayBeLarge(call),
    isReadOnlyRoutine: call.executor.routine?.snapshot != null,
  }
}

/** Returns the route to take, or else the error that ends the statement. */
export function chooseRoute(
  statement: RoutedStatement,
  state: RoutingState,
  attempt?: FailedAttempt,
): ChosenRoute | StatementError {
  return attempt === undefined
    ? firstRoute(statement, state)
    : (nextRoute(statement, state, attempt) ?? attempt.error)
}

/**
 * L4: whether the write goes on in a transaction if it is too large or too expensive for a short command. A layer
 * cannot take the rows of a stream, and a write set has no final `_seq` to show.
 */
export function isBounded(call: StatementCall, plan: PreparedWrite): boolean {
  const { table, uses } = plan
  const commitsBatches = call.transaction === null && call.session.allowsBatches
  return (
    allowsLayers(call) &&
    table.kind !== 'stream' &&
    !uses.rowVersions &&
    !commitsBatches &&
    !call.record?.isChecked &&
    (call.transaction !== null || call.hints.expensiveWrite !== 'apply') &&
    !needsCommand(call, plan)
  )
}

/**
 * L4: whether a transaction could run out of locks where a command, which takes none, succeeds. Its role can escalate
 * only on the tables that it may write (O16), but foreign keys lock rows in others too.
 */
export function needsCommand(call: StatementCall, { lockedByKeys }: PreparedWrite): boolean {
  const { actor, definitions, transaction } = call
  if (transaction !== null) return false
  return lockedByKeys.some((oid) => {
    const table = definitions.tableByOid(oid)
    return table !== null && !mayWrite(actor, definitions, table)
  })
}

/**
 * O16: the gateway's limit on the rows of a write plan. Batches stay small. A plan with an idempotency key
 * has no other route once it is sent, so a large one runs in a transaction, which can still turn to a copy.
 */
export function planRowLimit(call: StatementCall, plan: PreparedWrite): RowLimitName {
  const prefersOtherRoute =
    call.transaction === null && (call.session.allowsBatches || (call.record !== null && mayBeLarge(call)))
  return prefersOtherRoute || isBounded(call, plan) ? 'sqlChangedRows' : rowLimitOf(call.environment)
}

/**
 * O17: the same for a plan that is not part of a command. A large load goes on as a query, which can use a copy, and
 * whose batches read one snapshot. A statement that calls sequence functions does not, because it would skip values.
 */
export function soleRowLimit(call: StatementCall, plan: PreparedWrite): RowLimitName {
  const { table, template, uses } = plan
  const readsLocally = call.transaction !== null && template.kind === 'insert' && template.source !== null
  const prefersQuery = mayBeLarge(call) && !uses.sequences && (readsLocally || hasLittleToCopy(call, table))
  return prefersQuery ? 'sqlChangedRows' : planRowLimit(call, plan)
}

function firstRoute(statement: RoutedStatement, state: RoutingState): ChosenRoute | StatementError {
  const isOpen = state.transaction === 'open'
  if (statement.kind === 'copy') return isOpen ? 'local run' : 'batched insert'
  if (statement.kind === 'command') {
    if (statement.misfit === null) return 'command'
    return mayOpenTransaction(state) ? 'transaction' : { kind: 'sql', failure: statement.misfit }
  }
  const { uses } = statement.plan
  // F3: replicas fire no triggers. A local run can fire those that follow the write, and a batch all of them.
  if (statement.kind === 'write plan' && uses.triggers) {
    if (state.allowsBatches && !isOpen)
      return batchesTriggers(statement.plan, state) ? 'batched write' : 'query'
    if (statement.plan.afterEvent === undefined) return 'query'
  }
  // L2: if its rows turned out to be too many, a second attempt would skip the values that the first has drawn.
  if (
    statement.kind === 'write plan' &&
    hasLayers(state) &&
    !statement.needsCommand &&
    drawsForAnyRows(statement.plan)
  )
    return 'query'
  // P19: notifications travel in a commit.
  if (uses.notifications && mayOpenTransaction(state)) return 'transaction'
  if (writesUntilCommit(uses) && mayOpenTransaction(state)) return 'transaction'
  if (statement.kind === 'write plan' && statement.foreignUse !== 'rows') {
    if (isOpen) return 'local run'
    // R7: a write set has no final `_seq` to show.
    const prefersWriteSet = state.isInBlock && drawsAtGateway(statement.plan) && !uses.rowVersions
    if (prefersWriteSet && mayOpenTransaction(state)) return 'transaction'
    if (statement.foreignUse !== 'sequences' && !uses.triggers) return 'write plan'
    return callerCommits(state) ? 'transaction' : 'local run'
  }
  if (statement.kind === 'write plan' || statement.plan.locked.length > 0)
    return insertsInBatches(statement, state) ? 'batched insert' : queryWrite(state)
  // F35: INSTEAD OF triggers decide what is written, and so in which group.
  if (uses.relations.some(locksRows)) return mayOpenTransaction(state) ? 'transaction' : queryWrite(state)
  // F3: a volatile routine may write, unless one that is not volatile has called it.
  if (uses.volatileRoutines && !state.isReadOnlyRoutine && mayOpenTransaction(state)) return 'transaction'
  const keepsLocks = uses.transactionLocks && state.transaction === 'unopened'
  return keepsLocks && mayOpenTransaction(state) ? 'transaction' : 'read'
}

/** Returns null if the attempt's error stands. */
function nextRoute(
  statement: RoutedStatement,
  state: RoutingState,
  { route, error, mayBePrivate }: FailedAttempt,
): ChosenRoute | StatementError | null {
  const obstacle = obstacleOf(error)
  const isSize = obstacle === 'too many rows' || obstacle === 'too large'
  switch (statement.kind) {
    case 'command':
      return (obstacle === 'unconvertible value' || (isSize && hasLayers(state))) && mayOpenTransaction(state)
        ? 'transaction'
        : null
    case 'copy':
      if (hasLayers(state) && !mayBePrivate) return isSize ? 'large statement' : null
      return route === 'local run' && isSize && mayBePrivate ? 'copy append' : null
    case 'query':
      if (hasLayers(state)) return route === 'query write' && isSize ? 'large statement' : null
      return route === 'query write' && isSize && mayBePrivate && writesOnce(statement.plan.uses)
        ? 'private table'
        : null
  }
  if (route === 'write plan' && state.allowsBatches) {
    const { plan } = statement
    if (plan.verb !== 'insert') return needsFewerKeys(obstacle) ? batchedWrite(plan, state) : null
    return isSize && insertsInBatches(statement, state) ? 'batched insert' : null
  }
  if (!hasFallbacks(state) || state.key === 'sent') return null
  // F28: hidden rows may have caused it.
  if (obstacle !== null && statement.plan.uses.securedTables) return queryWrite(state)
  if (isSize) return state.mayBeLarge ? queryWrite(state) : null
  const needsQuery = obstacle === 'overtaken' || obstacle === 'unconvertible value'
  return needsQuery && state.key === 'none' ? queryWrite(state) : null
}

function mayOpenTransaction({ transaction, clusterVersion, key }: RoutingState): boolean {
  return transaction !== 'open' && clusterVersion >= TRANSACTIONS_LEVEL && key !== 'sent'
}

function drawsForAnyRows(plan: PreparedWrite): boolean {
  if (!drawsAtGateway(plan) || plan.uses.rowVersions) return false
  const body = plan.computed?.select.query.body
  return body?.kind === 'select' && body.from !== null
}

function hasLayers({ mayBeLarge, clusterVersion }: RoutingState): boolean {
  return mayBeLarge && clusterVersion >= LAYERS_LEVEL
}

/** In `classic`, the limits of a write plan are those of the statement. */
function hasFallbacks({ dialect, clusterVersion }: RoutingState): boolean {
  return dialect === 'postgres' && clusterVersion >= TRANSACTIONS_LEVEL
}

/** A request retries conflicts, and a transaction block reports the errors of a commit as those of its COMMIT. */
function callerCommits({ isRequest, isInBlock }: RoutingState): boolean {
  return isRequest || isInBlock
}

function queryWrite(state: RoutingState): ChosenRoute | StatementError {
  if (state.clusterVersion < TRANSACTIONS_LEVEL) return clusterError('UPGRADING')
  return callerCommits(state) && state.transaction !== 'open' ? 'transaction' : 'query write'
}

/** Batches cannot be taken back, but sequence and advisory lock functions make a query run several times. */
export function writesOnce(uses: StatementUses): boolean {
  return !uses.sequences && !uses.advisoryLocks && writtenRelations(uses) === 1
}

/** A table counts once for each write in the statement. */
export function writtenRelations({ relations }: StatementUses): number {
  return relations.filter(({ relation, use }) => use === 'write to' && relation.kind !== 'view').length
}

function insertsInBatches(
  statement: Extract<RoutedStatement, { readonly plan: unknown }>,
  state: RoutingState,
): boolean {
  const isAllowed = state.allowsBatches && state.transaction !== 'open' && state.key === 'none'
  if (!isAllowed || !hasFallbacks(state) || !writesOnce(statement.plan.uses)) return false
  if (statement.plan.uses.volatileRoutines) return false
  if (statement.kind === 'query') {
    const { write, columns } = statement.plan
    if (write?.verb !== 'insert' || write.conflict?.update || columns.length > 0) return false
    // F28, F35: the write plans of batches know neither policies nor views.
    return !write.checks && !write.viewChecks
  }
  const { template, returning } = statement.plan
  return template.kind === 'insert' && !template.conflict?.assignments && returning.length === 0
}

/** F3: whether an UPDATE or DELETE that only its triggers keep from being a write plan runs in batches. */
function batchesTriggers(plan: PreparedWrite, state: RoutingState): boolean {
  const isPlain = plan.verb !== 'insert' && !plan.uses.sequences && !usesSession(plan.uses)
  return isPlain && batchedWrite(plan, state) === 'batched write'
}

function batchedWrite(
  { template, table, returning }: PreparedWrite,
  { key }: RoutingState,
): ChosenRoute | StatementError {
  const refuse = (what: string): StatementError => {
    const hint = 'change fewer rows per statement, for example by adding AND key < value'
    return {
      kind: 'sql',
      failure: new SqlFailure('NOT_SUPPORTED', [`${what} in a statement that runs in batches`, hint]),
    }
  }
  if (returning.length > 0) return refuse('RETURNING')
  if (key !== 'none') return refuse('an idempotency key')
  const movesKeys =
    template.kind === 'update' && template.assignments.some(({ column }) => table.primaryKey.includes(column))
  return movesKeys ? refuse('changing the primary key') : 'batched write'
}
