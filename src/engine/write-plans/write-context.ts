/** WriteContext: the state that a write plan runs on, at apply or privately in a transaction (P11). */

import type { ByteString } from '../../lib/bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { DeferrableConstraint } from '../../sql/schema/definition-parts.ts'
import type { Tuple } from '../../sql/types/value.ts'
import type { CommandContext } from '../context.ts'
import type { LockCheck } from '../locks/lock-request.ts'
import type { ReplicationView } from '../replication/replication-log.ts'
import type { Rows } from '../state/rows.ts'
import type { Tables } from '../tables/tables.ts'
import type { CommitForecast } from './commit-forecast.ts'
import type { ReturnedRow } from './returned-rows.ts'
import type { IndexShape } from './table-shape.ts'
import type { WrittenEntries } from './write-set.ts'

export interface WriteContext
  extends Pick<
    CommandContext,
    | 'rows'
    | 'meter'
    | 'work'
    | 'stampMs'
    | 'engineLevel'
    | 'isMetered'
    | 'hasTransactionIds'
    | 'transactionId'
  > {
  readonly tables: Pick<
    Tables,
    'definitions' | 'rowsOf' | 'changesOf' | 'count' | 'noteKeyChange' | 'expiredSeq' | 'takeSeq' | 'takeIds'
  >
  readonly locks: LockCheck
  readonly replication: Pick<ReplicationView, 'logged'>
  /** In a local run: the committed rows, without the write set. */
  readonly committed?: Pick<Rows, 'get'>
  /** P12: the choice of SET CONSTRAINTS. If absent, each key has the timing that it was declared with. */
  readonly isDeferred?: ((key: DeferrableConstraint) => boolean) | undefined
  /** F7: every foreign key acts like NO ACTION. */
  readonly skipsActions?: boolean | undefined
  /** D22: is told each row that was encoded with the transaction id 0, which stands for one that is not known yet. */
  noteWithoutXmin?(row: Buffer): void
  /** P12: is told each parent row whose loss of a key awaits a deferred check. */
  noteLost?(keyspace: TableKeyspace, row: ReturnedRow): void
  /** F19: is told the GIN tokens of the old and the new version of a row, which the commit will extract again. */
  noteTokens?(storageKey: ByteString, removed: number, added: number, kept: number): void
  /** P22: whether the transaction has added this index to a committed table. */
  isUncommitted?(table: TableDefinition, index: IndexShape): boolean
  /** F19: if present, GIN entries go here and not to `rows`. No write reads them. */
  readonly entries?: WrittenEntries[]
  /** F7: whether an enclosing statement may have written the row, and has yet to check its foreign keys. */
  mayAwaitCheck?(table: TableDefinition, row: ReturnedRow): boolean
  /** L2: the key at which a range read must end so as to pass at most `most` records of the write set, or `to`. */
  boundRange?(from: ByteString, to: ByteString, most: number): ByteString
  /** P23: the key of a new row in a table without a primary key, if it is not to come from takeIds(). */
  hiddenKeyIn?(table: number): number
  /** P23: throws SqlFailure if the table is private and the new row refers to an uploaded file. */
  checkFiles?(table: TableDefinition, row: Tuple): void
  /** O16: set in a local run, from the cluster version of large commits on. */
  readonly forecast?: CommitForecast | null
  /** Null in a local run, which keeps no change log, tombstones or export counters, and emits no events. */
  readonly replicated: CommandContext | null
  /** Set under repeatable read and serializable. */
  readonly snapshot?: SnapshotCheck | null
}

/** P17: compares the newest state, on which a statement runs, with the snapshot of its transaction. */
export interface SnapshotCheck {
  readonly lastSeq: number
  readonly isSerializable: boolean
  /** Whether the transaction may write with this definition, although it plans and reads with that of its snapshot. */
  suits(newest: TableDefinition, plannedVersion?: number): boolean
  /** Is told each row that the statement relies on, and throws SqlFailure if the snapshot has another version. */
  observe(storageKey: ByteString, row: Buffer | null): void
}

/** D22: the transaction id that new rows of the table store; null if they store none. */
export function xminIn(context: WriteContext, table: TableDefinition): number | null {
  return context.hasTransactionIds && !isOwned(table) ? context.transactionId() : null
}

/** For the functions that return it. Throws SqlFailure in a shard. */
export function currentTransactionId(context: WriteContext): number {
  if (context.hasTransactionIds) return context.transactionId()
  throw new SqlFailure('NOT_SUPPORTED', ['a transaction id in a write to a sharded table', ''])
}
