/** RowWriter: how a plan locks and changes rows. Operators know nothing else of the transaction that they run in. */

import type { ByteString } from '../../../lib/bytes.ts'
import type { RowMark } from '../../binder/bound-query.ts'
import type { RowOperation, WrittenCell } from '../../binder/write-operation.ts'
import type { Pauses, Waiter } from '../../expression/suspension.ts'
import type { TableDefinition } from '../../schema/definition.ts'
import type { Tuple, Value } from '../../types/value.ts'

export interface NewRowValues {
  readonly cells: readonly WrittenCell[]
  readonly values: readonly Value[]
}

/** A row to update or delete, by its storage key. */
export interface TargetRow extends NewRowValues {
  readonly key: ByteString
}

/** A row that was not inserted, and the locked row that it conflicts with. */
export interface RowConflict {
  readonly existing: Tuple
  readonly excluded: Tuple
}

export function isConflict(outcome: Tuple | RowConflict): outcome is RowConflict {
  return 'excluded' in outcome
}

/** F28: throws SqlFailure if the policies reject a row. It must precede the constraints, whose errors reveal rows. */
export type RowCheck = (row: Tuple) => Pauses

/** The tuples that it returns stay valid, and have columns by id. */
export interface RowWriter {
  /** L2: the statement is too large for one step. It writes its rows in batches, and calls endBatch() after each. */
  readonly isLarge: boolean
  /** The most rows that the next batch should have. */
  readonly batchRows: number
  /** F7: a routine in the statement may use tables, so each row is stored before the next is computed. */
  readonly isRowByRow: boolean
  /** Whether other transactions have locks at present. */
  readonly hasRivals: boolean
  /**
   * Precedes each row of a write, which then has had `count` rows and holds `bytes`. It may make the statement large.
   * Throws SqlFailure if there are too many.
   */
  admit(write: RowOperation, count: number, bytes: number): void
  /** False while no other transaction can have changed the table's rows since the snapshot, or can lock them. */
  needsLocks(mark: RowMark): boolean
  /** F29: whether the role may select all of the table's rows. */
  mayReadAllRows(table: TableDefinition): boolean
  /** Whether any write of the statement has changed the row. That of an earlier batch counts only after lock(). */
  hasWritten(key: ByteString): boolean
  /** The tuples of the batch are no longer needed. */
  endBatch(waiter: Waiter): Pauses
  /** Precedes the input of a write. Returns true if its triggers need the rows to be written one at a time. */
  beginWrite(write: RowOperation, waiter: Waiter): Pauses<boolean>
  endWrite(write: RowOperation): Pauses
  /** Follows the last row of the statement: enforces the foreign keys, and fires the AFTER triggers. */
  finish(waiter: Waiter): Pauses
  /**
   * Locks rows by their storage keys, which must be distinct, and returns their newest versions. A row is null if it is
   * gone, skipped, or already written by this statement. With SKIP LOCKED it may stop after `most` locks, and then
   * returns fewer rows than it was given keys.
   */
  lock(mark: RowMark, keys: readonly ByteString[], most: number): Pauses<readonly (Tuple | null)[]>
  /**
   * L2: locks rows of a large statement without reading them. Returns a set that has the keys of those which may have
   * changed since the snapshot, and need lock(). Null means that all do.
   */
  lockBatch?(mark: RowMark, keys: readonly ByteString[]): Pauses<ReadonlySet<ByteString> | null>
  /** Returns the inserted rows and the conflicts for DO UPDATE, in the order given. */
  insert(
    write: RowOperation,
    rows: readonly NewRowValues[],
    check?: RowCheck,
  ): Pauses<readonly (Tuple | RowConflict)[]>
  /**
   * Deletes locked rows if that is the verb, and otherwise updates them. Returns the outcome for each: null if this
   * statement has already written it, or a trigger skips it.
   */
  change(write: RowOperation, rows: readonly TargetRow[], check?: RowCheck): Pauses<readonly (Tuple | null)[]>
}
