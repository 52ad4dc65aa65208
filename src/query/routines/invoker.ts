/**
 * RoutineInvoker (F5): calls stored routines for the expressions and triggers of one statement. Each call has a
 * driver of its own, so it always runs to its end, and the JavaScript stack does not grow with recursion.
 */

import type { StatementError } from '../../api/sql.ts'
import { limits } from '../../protocol/limits.ts'
import type { SqlEnvironment } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { ResolvedRoutine, RoutineAccess, TriggerData } from '../../sql/expression/routine-access.ts'
import { canonicalDatabase, databaseOf } from '../../sql/schema/namespace-names.ts'
import type { RoutineDefinition } from '../../sql/schema/objects.ts'
import type { Value } from '../../sql/types/value.ts'
import type { RoutineFrame, StatementCall } from '../call.ts'
import { currentDriver } from '../runtime/driver.ts'
import { SharedSnapshot } from '../scans/shared-snapshot.ts'
import type { SessionState } from '../session/session-state.ts'
import type { Transaction } from '../transaction/state/transaction.ts'
import { runAggregate } from './aggregate-function.ts'
import { runPlpgsql } from './plpgsql/language.ts'
import { actorInRoutine, exceedsCaller, isTemporary, redactedError } from './routine-actor.ts'
import { type Routine, type RoutineError, type RoutineRun, runRoutine } from './routine-run.ts'
import { RoutineSettings } from './routine-settings.ts'
import { runSqlFunction } from './sql-function.ts'

/** Runs the body for one call. RoutineAccess describes the arguments and the result. */
export type RoutineLanguage = (
  run: RoutineRun,
  routine: ResolvedRoutine,
  args: readonly Value[],
  trigger?: TriggerData,
) => Routine<Value>

const LANGUAGES: { readonly [Name in RoutineDefinition['language']]: RoutineLanguage } = {
  plpgsql: runPlpgsql,
  sql: runSqlFunction,
}

/** A call starts on an empty stack if this many others are on the current one. */
const MAX_ON_STACK = 3

export class RoutineInvoker implements RoutineAccess {
  readonly #call: StatementCall
  readonly #nowMs: number
  readonly #language: RoutineLanguage | undefined

  /** `language` runs in place of a routine's own. */
  constructor(call: StatementCall, nowMs: number, language?: RoutineLanguage) {
    this.#call = call
    this.#nowMs = nowMs
    this.#language = language
  }

  get transitions(): RoutineAccess['transitions'] {
    return this.#call.executor.routine?.transitions
  }

  invoke(given: ResolvedRoutine, args: readonly Value[], trigger?: TriggerData): Routine<Value> {
    const { reads, executor, control, options } = this.#call
    const routine = this.#newest(given)
    const { volatility, isProcedure } = routine.definition
    const isVolatile = volatility === 'volatile' || isProcedure
    const shared = executor.routine?.snapshot ?? (isVolatile ? null : executor.snapshot)
    const own = isVolatile || shared !== null ? null : new SharedSnapshot(this.#transaction?.state.writeSet)
    const frame = this.#frameOf(routine, trigger, own ?? shared)
    // The arguments of CALL have been evaluated, and the procedure may run for hours.
    if (isProcedure) executor.snapshot?.release()
    const inner = executor.enter(frame)
    const end = (): void => own?.release()
    // Nothing has been committed, whatever became of the last command.
    const shown = (failure: RoutineError): StatementError => ({
      ...(exceedsCaller(frame, this.#call.actor) ? redactedError(failure) : failure.error),
      effect: 'none',
    })
    const work = runRoutine(this.#call, inner, (run) => this.#body(run, routine, args, trigger, end), shown)
    // A cascade or TRUNCATE reaches tables that no query names.
    const { statement } = control
    const scoped = trigger === undefined ? work : statement.writing([trigger.table], work)
    return reads.paused.waitFor(scoped, own?.release ?? statement.releaseSnapshot, options.principal)
  }

  /** A write opens its own transaction only after it has been planned. */
  get #transaction(): Transaction | null {
    return this.#call.transaction ?? this.#call.executor.ownTransaction
  }

  /** F2: a transaction plans with the schema of its snapshot, but runs the newest code. Throws SqlFailure. */
  #newest(routine: ResolvedRoutine): ResolvedRoutine {
    const { transaction } = this.#call
    if (transaction?.snapshot?.definitions.objectByOid(routine.definition.oid) !== routine.definition)
      return routine
    const definition = transaction.schema.newest.objectByOid(routine.definition.oid)
    if (definition?.kind !== 'routine') throw new SqlFailure('CONCURRENT_UPDATE', ['schema change'])
    return definition === routine.definition ? routine : { ...routine, definition }
  }

  /** Throws SqlFailure. */
  #frameOf(
    routine: ResolvedRoutine,
    trigger: TriggerData | undefined,
    snapshot: SharedSnapshot | null,
  ): RoutineFrame {
    const { executor, environment } = this.#call
    const { definition } = routine
    const depth = (executor.routine?.depth ?? 0) + 1
    if (depth > limits.sqlStatementDepth)
      throw new SqlFailure('STATEMENTS_TOO_DEEP', [`${limits.sqlStatementDepth}`])
    const { isProcedure, isSecurityDefiner, settings, namespace } = definition
    const mayCommit =
      executor.endTransaction !== null &&
      isProcedure &&
      definition.language === 'plpgsql' &&
      !isSecurityDefiner &&
      settings.length === 0
    const isLocal =
      isTemporary(definition) || databaseOf(namespace) === canonicalDatabase(environment.database)
    return {
      definition,
      actor: actorInRoutine(this.#call, routine, trigger),
      database: isLocal ? environment.database : databaseOf(namespace),
      transaction: mayCommit ? undefined : this.#transaction,
      snapshot,
      nowMs: this.#nowMs,
      depth,
      clusterVersion: routine.clusterVersion ?? executor.routine?.clusterVersion,
      transitions: trigger?.transitions,
    }
  }

  *#body(
    run: RoutineRun,
    routine: ResolvedRoutine,
    args: readonly Value[],
    trigger: TriggerData | undefined,
    end: () => void,
  ): Routine<Value> {
    const { control } = this.#call
    if (control.statement.hasLargePlan || currentDriver().nesting > MAX_ON_STACK) yield 'again'
    const { definition } = routine
    const settings = new RoutineSettings(
      this.#call,
      run.session,
      run.executor.routine as RoutineFrame,
      routine,
    )
    let hasReturned = false
    try {
      settings.begin()
      const language = definition.aggregate ? runAggregate : LANGUAGES[definition.language]
      const result = yield* (this.#language ?? language)(run, routine, args, trigger)
      hasReturned = true
      return result
    } finally {
      end()
      settings.end(hasReturned)
    }
  }
}

/** The environment of the statements in a routine, whatever the dialect and database of its caller. */
export function routineEnvironment(
  { database, actor, definition, transitions, clusterVersion }: RoutineFrame,
  session: SessionState,
  namespace: string,
  engineLevel: number,
): SqlEnvironment {
  const environment = session.environment(
    'postgres',
    database,
    namespace,
    clusterVersion ?? engineLevel,
    actor,
  )
  if (transitions !== undefined) return { ...environment, transitionTables: transitions.scope }
  const { bodyForm, dependsOn } = definition
  return bodyForm === 'string' ? environment : { ...environment, dependsOn }
}
