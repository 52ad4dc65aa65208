/**
 * Tombstone GC: a leader job that removes the markers of deleted SQL rows once their retention has passed. It scans
 * each table's change index in the order of `_seq`, which encodes the time of a change, and proposes the deletions in
 * it in batches. It never scans a range twice; a new leader starts at the table's floor.
 *
 * The tombstones of USER and STREAM tables are in an expiry index instead (ttl-expiry.ts). The tombstones of the LSM
 * tree are a different thing, and compaction removes them.
 */
import type { AppliedState, JobPass, JobSteps, LeaderJob } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Row } from '../../engine/state/store.ts'
import { encodeTombstoneGc, floorOf } from '../../engine/write-plans/tombstone-gc.ts'
import { isErrorReply } from '../../protocol/reply.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { kinds, seqOfChange, TableKeyspace } from '../../sql/rows/storage-keys.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'

const BATCH_ROWS = 1_000
const HOUR_MS = 60 * 60 * 1000

export class TombstoneGc implements LeaderJob {
  readonly name = 'tombstone_gc'
  readonly intervalMs = 60_000
  readonly #tables: AppliedState['tables']
  /** The tables that this round has not reached. If one table fails, the next pass continues with these. */
  #queue: TableDefinition[] | null = null
  /** For each table id, the `_seq` up to which it has been scanned. */
  readonly #cursors = new Map<number, number>()

  constructor({ tables }: Pick<AppliedState, 'tables'>) {
    this.#tables = tables
  }

  *run(pass: JobPass): JobSteps {
    const { definitions } = this.#tables
    this.#queue ??= definitions.tables.filter((table) => !isOwned(table))
    for (const id of this.#cursors.keys()) if (definitions.tableById(id) === null) this.#cursors.delete(id)
    for (let table = this.#queue.shift(); table !== undefined; table = this.#queue.shift()) {
      yield* this.#collect(pass, table)
      yield* pass.sleep(0)
    }
    this.#queue = null
  }

  stop(): void {
    this.#queue = null
    this.#cursors.clear()
  }

  *#collect(pass: JobPass, table: TableDefinition): JobSteps {
    const keys = TableKeyspace.of(table, '')
    if ((yield* pass.read(keys.range(kinds.deleted), 1)).length === 0) return
    const [facts] = yield* pass.read({ from: keys.metadataKey, to: `${keys.metadataKey}\0` }, 1)
    const lastSeq = this.#lastRemovableSeq(table, pass.nowMs())
    let cursor = this.#cursors.get(table.id) ?? floorOf(facts?.value ?? null)
    while (cursor < lastSeq) {
      const rows: Row[] = yield* pass.read(keys.changes(cursor, lastSeq), BATCH_ROWS)
      const seqs = rows.filter(({ value }) => readChange(value).isDeletion).map(({ key }) => seqOfChange(key))
      const command = { code: internalCommands.tombstoneGc.code, args: encodeTombstoneGc(table.id, seqs) }
      // A layer may have been committed since the read (L7), or the table may have a pending change (Q22).
      if (seqs.length > 0 && isErrorReply(yield* pass.submit(command))) return
      cursor = rows.length < BATCH_ROWS ? lastSeq : seqOfChange((rows.at(-1) as Row).key)
      this.#cursors.set(table.id, cursor)
      yield* pass.sleep(0)
    }
  }

  /** A tombstone stays for the table's retention, and until the table's Parquet files, if any, contain it. */
  #lastRemovableSeq({ id, options }: TableDefinition, nowMs: number): number {
    const { maintenance } = this.#tables
    const last = this.#tables.seqAt(nowMs - options.deletedRetentionHours * HOUR_MS)
    return maintenance.directoryOf(id) === null ? last : Math.min(last, maintenance.exportedSeq(id))
  }
}
