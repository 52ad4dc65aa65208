/**
 * ChangedKeys (P15): the rows of a table that other transactions have changed since a statement's snapshot. It follows
 * the change log, so that a large statement need not read each row again after it has locked it.
 */

import type { PrivateContext } from '../../engine/write-plans/private-context.ts'
import { floorOf } from '../../engine/write-plans/tombstone-gc.ts'
import type { ByteString } from '../../lib/bytes.ts'
import { limits } from '../../protocol/limits.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { readChange } from '../../sql/rows/changes.ts'
import type { TableKeyspace } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { keptBatchBytes } from '../transaction/batcher.ts'
import { runLocally } from '../transaction/local-run.ts'
import { WRITTEN_ROWS } from './pending-changes.ts'
import { KEY_BYTES, type StatementRuns } from './statement-runs.ts'

export class ChangedKeys {
  heldBytes = 0
  readonly #runs: StatementRuns
  readonly #table: TableDefinition
  /** Null once they have been too many, or some may be missing from the log. */
  #keys: Set<ByteString> | null = new Set()
  /** The `_seq` up to which it has read the log, and the table's number of changes at that point. */
  #seq: number
  #changes: number

  /** The applied state must be that of the snapshot. */
  constructor(runs: StatementRuns, table: TableDefinition) {
    const { tables } = runs.call.transaction.host.group.state
    this.#runs = runs
    this.#table = table
    this.#seq = tables.lastSeq
    this.#changes = tables.changesOf(table.id)
  }

  get isKnown(): boolean {
    return this.#keys !== null
  }

  /** Whether the applied state has no such change. */
  get isEmpty(): boolean {
    return this.#keys?.size === 0 && this.#isCurrent
  }

  get #isCurrent(): boolean {
    return this.#changes === this.#runs.call.transaction.host.group.state.tables.changesOf(this.#table.id)
  }

  /** Their storage keys, as of the applied state. Null if they are not known. */
  *read(): Pauses<ReadonlySet<ByteString> | null> {
    if (this.#keys === null || this.#isCurrent) return this.#keys
    const runs = this.#runs
    const keyspace = runs.keyspaceOf(this.#table)
    const next = yield* runs.request(
      runLocally(runs.call, (context) => this.#next(context, keyspace), { isFresh: true, nowMicros: 0 }),
    )
    let bytes = this.heldBytes
    for (const key of next?.keys ?? []) {
      if (!this.#keys.has(key)) bytes += KEY_BYTES + key.length
      this.#keys.add(key)
    }
    if (next === null || bytes > keptBatchBytes()) [this.#keys, bytes] = [null, 0]
    else [this.#seq, this.#changes] = [next.seq, next.changes]
    runs.memory.take(bytes - this.heldBytes, WRITTEN_ROWS)
    this.heldBytes = bytes
    return this.#keys
  }

  #next({ rows }: PrivateContext, keyspace: TableKeyspace) {
    const { tables } = this.#runs.call.transaction.host.group.state
    if (floorOf(rows.get(keyspace.metadataKey)) > this.#seq) return null
    const { from, to } = keyspace.changes(this.#seq, tables.lastSeq)
    const found = rows.range(from, to, limits.sqlChangedRows, limits.sqlKeyBytes + 1)
    if (found.length === limits.sqlChangedRows) return null
    const keys = found.map(({ value }) => keyspace.row(readChange(value).key))
    return { keys, seq: tables.lastSeq, changes: tables.changesOf(this.#table.id) }
  }
}
