/**
 * Key changes (P15). A statement locks the rows of its snapshot by their primary keys, so it loses a row that another
 * transaction has given a new one. If one of its rows is gone or newer, and a key in that table has changed, it throws
 * Restart('keys') and searches again.
 */

import { PROVISIONAL_SEQ } from '../../engine/layers/layer-format.ts'
import type { TransactionCall } from '../call.ts'

/** False above read committed, where a changed row is a serialization failure and a new search would find the same. */
export function hasKeyChanges({ transaction }: TransactionCall, table: number, sinceSeq: number): boolean {
  return transaction.snapshot === null && transaction.host.group.state.tables.keyChangeSeqOf(table) > sinceSeq
}

/** Whether another transaction has written the row with this `_seq` since the snapshot. */
export function isCommittedAfter(seq: number, snapshotSeq: number): boolean {
  return seq > snapshotSeq && seq < PROVISIONAL_SEQ
}
