/** RoutineAccess (F5): how operators and triggers invoke a stored routine from a running statement. */

import type { TransitionScope } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import type { TableDefinition } from '../schema/definition.ts'
import type { RoutineDefinition } from '../schema/objects.ts'
import type { Collation, RowType, SqlType } from '../types/sql-type.ts'
import type { Value } from '../types/value.ts'
import type { CallExpression, StatementContext } from './expression.ts'

/** The type of a result column that holds the text of untyped records. Only its identity tells it from `text`. */
export const RECORD_TEXT: SqlType = { kind: 'text' }

/** A routine with the types of one call site. Its plan keeps this object, so a language can cache by its identity. */
export interface ResolvedRoutine {
  readonly definition: RoutineDefinition
  /** Those of the IN, INOUT and VARIADIC parameters, in their order. None is polymorphic. */
  readonly argumentTypes: readonly SqlType[]
  /**
   * The type of the result, or of each row of a set. It is a record for several OUT parameters and for those of a
   * procedure, and the row type of the table for a trigger.
   */
  readonly resultType: SqlType
  /** That of the arguments, unless it is the default. The parameters and variables of the routine have it too. */
  readonly collation?: Collation | undefined
  /** Set if the body must keep the meaning that it had in this earlier cluster version. */
  readonly clusterVersion?: number | undefined
  /** F42: for an aggregate. */
  readonly stateType?: SqlType | undefined
  /** F26: the authors of the views and parameter defaults that contain the call, if there are any. */
  readonly callerAuthors?: readonly number[] | undefined
  /** F12: it is the query of a materialized view. The statement's own privileges cover the call. */
  readonly isRefresh?: true
}

/** Whether two calls of one function number mean the same routine, collation and version, if they mean any. */
export function callsSameRoutine({ routine: a }: CallExpression, { routine: b }: CallExpression): boolean {
  const [first, second] = [a?.resolved, b?.resolved] as (ResolvedRoutine | undefined)[]
  return (
    a?.oid === b?.oid &&
    first?.collation?.oid === second?.collation?.oid &&
    first?.clusterVersion === second?.clusterVersion
  )
}

/** Why a trigger function is called. The rows have the fields of `rowType`. */
export interface TriggerData {
  readonly name: string
  readonly timing: 'BEFORE' | 'AFTER' | 'INSTEAD OF'
  readonly level: 'ROW' | 'STATEMENT'
  readonly operation: 'INSERT' | 'UPDATE' | 'DELETE' | 'TRUNCATE'
  readonly table: TableDefinition
  readonly args: readonly string[]
  /** F26: the author of the trigger, who need not be that of its function. */
  readonly author: RoutineDefinition['author']
  /** F40: for a deferred event, the authors of the code that caused it. That code has returned by now. */
  readonly causingAuthors?: readonly number[] | undefined
  readonly rowType: RowType
  readonly oldRow: readonly Value[] | null
  readonly newRow: readonly Value[] | null
  readonly transitions?: TransitionTables | undefined
}

/** F40: the rows that the statement of a trigger has changed, with the fields of its row type. */
export interface TransitionTables extends Readonly<Record<'old' | 'new', TransitionRows | null>> {
  readonly scope: TransitionScope
}

/** They may be on disk, so they are read in parts of a bounded size. */
export interface TransitionRows {
  readonly parts: number
  read(part: number): Generator<'again' | 'waiting', readonly (readonly Value[])[], void>
}

export interface RoutineAccess {
  /** Those of the trigger function that runs the statement. */
  readonly transitions: TransitionTables | undefined
  /**
   * Pauses like an operator. The caller has supplied the defaults and handled STRICT. A set is returned as an array of
   * its rows, whose memory the caller must count. An error need not be a SqlFailure, and must be passed on unchanged.
   */
  invoke(
    routine: ResolvedRoutine,
    args: readonly Value[],
    trigger?: TriggerData,
  ): Generator<'again' | 'waiting', Value, void>
}

export function routinesOf({ routines }: StatementContext): RoutineAccess {
  if (routines !== undefined) return routines as RoutineAccess
  throw new SqlFailure('NOT_SUPPORTED', ['a call of a stored function outside a statement', ''])
}
