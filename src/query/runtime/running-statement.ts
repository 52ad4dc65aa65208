/** RunningStatement: what a statement uses and holds, as its lock waits and its nested statements must see it. */

import type { SqlRole } from '../../engine/accounts/account.ts'
import { limits } from '../../protocol/limits.ts'
import { type DrawUses, locksRows, type RelationUse, reachesTable } from '../../sql/binder/uses.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { RowType } from '../../sql/types/sql-type.ts'
import type { Value } from '../../sql/types/value.ts'
import type { QueryMemory } from './query-memory.ts'

/** Q11: a routine and all that are nested in it have one memory limit. */
export interface RoutineMemory {
  readonly memory: QueryMemory
  /** The part that notices and the cursors of a request take. They outlast the routine that has made them. */
  keptBytes: number
  /** The calls of PL/pgSQL that are running, the innermost one last. */
  readonly callStack: RunningCall[]
  /** Collects the untyped records that are returned to the innermost nested statement, if its rows are needed. */
  records: { add(text: Value, record: Value, type: RowType): void } | null
}

export interface RunningCall {
  /** The same for all calls of one routine. */
  readonly code: object
  /** Where it is now, as the context of an error shows it. */
  readonly context: string
  /** F26: code with a lower role must not see the context, which can include the text of a statement. */
  readonly role: SqlRole
}

const NO_RELATIONS: readonly RelationUse[] = []

export class RunningStatement {
  /** The statement that encloses it, and the number of all those that do. */
  readonly outer: RunningStatement | null
  readonly depth: number
  /** How many triggers are running. Nested statements share it. */
  readonly triggers: { depth: number }
  /** The text that the client has sent, for current_query(). */
  clientText: string | null
  /** Null until the statement, or one that encloses it, runs a routine. */
  routines: RoutineMemory | null
  hasCalledRoutine = false
  /** F5: it has passed a read barrier, or an enclosing statement has, so its nested statements need none. */
  isFresh: boolean

  /** What its running query uses. */
  relations = NO_RELATIONS
  usedAfterDefault: DrawUses['usedAfterDefault']
  /** It is a query that can store nothing, or runs inside one. */
  onlyReads: boolean
  /** The plan of that query may have used much of the JavaScript stack when it calls a routine. */
  hasLargePlan = false
  /** Set while that query has a snapshot that it can give up. */
  releaseSnapshot: (() => void) | null = null
  /** The statement has started again because its snapshot was evicted. */
  wasEvicted = false

  /** O16: whether the statement has taken locks, and would give them up and start again after a deadlock. */
  mayYieldLocks: (() => boolean) | null = null
  /** O16: it will have too many row locks for memory. */
  storesLocks = false
  /** O16: where an attempt began that has ended with a Restart. The next one inherits its locks, and may yield them. */
  restarted: {
    readonly transaction: object
    readonly writeSet: object
    readonly lastCommand: number
  } | null = null
  /** The memory that the statement would keep if it had to wait for a lock now. */
  heldBytes = 0
  /** What the statement keeps until it ends, if that is counted (SqlReads.hold()). */
  memory: QueryMemory | null = null

  /** Throws SqlFailure if it is nested too deeply. */
  constructor(outer: RunningStatement | null) {
    this.outer = outer
    this.depth = outer === null ? 0 : outer.depth + 1
    this.triggers = outer?.triggers ?? { depth: 0 }
    this.clientText = outer?.clientText ?? null
    this.routines = outer?.routines ?? null
    this.isFresh = outer?.isFresh ?? false
    this.onlyReads = outer?.onlyReads ?? false
    if (this.depth > limits.sqlStatementDepth)
      throw new SqlFailure('STATEMENTS_TOO_DEEP', [`${limits.sqlStatementDepth}`])
  }

  /** F5: while `work` runs, nested statements must not alter or drop these tables either. */
  *writing<Result>(tables: readonly TableDefinition[], work: Pauses<Result>): Pauses<Result> {
    const { relations } = this
    this.relations = relations.concat(tables.map((relation) => ({ relation, use: 'write to', at: -1 })))
    try {
      return yield* work
    } finally {
      this.relations = relations
    }
  }

  /** Q11: a lock that `work` has to wait for counts the `bytes` that the statement keeps meanwhile. */
  *holding<Result>(bytes: number, work: Pauses<Result>): Pauses<Result> {
    this.heldBytes += bytes
    try {
      return yield* work
    } finally {
      this.heldBytes -= bytes
    }
  }

  /** Whether `holds` is true for a statement that encloses this one. */
  isInside(holds: (outer: RunningStatement) => boolean): boolean {
    return this.outer !== null && (holds(this.outer) || this.outer.isInside(holds))
  }

  /** Whether an enclosing statement writes or locks the table. */
  isOuterTarget(table: TableDefinition): boolean {
    return this.isInside(({ relations }) =>
      relations.some((use) => locksRows(use) && reachesTable(use, table)),
    )
  }

  /** Forgets what belongs to one statement of a transaction that shares this object. */
  endQuery(): void {
    this.mayYieldLocks = null
    this.storesLocks = false
    this.restarted = null
    this.relations = NO_RELATIONS
    this.usedAfterDefault = undefined
    this.onlyReads = this.outer?.onlyReads ?? false
    this.isFresh = false
    this.wasEvicted = false
    this.hasCalledRoutine = false
    this.hasLargePlan = false
  }
}
