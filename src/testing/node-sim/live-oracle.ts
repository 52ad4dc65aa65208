/**
 * Live query oracle: the contents of the live table at each `_seq`, derived from the nodes' writes, which are the same
 * on all nodes (write-oracle.ts). The state between two changes of one entry is unknown, because a row may have changed
 * twice.
 */

import { readBigEndian32 } from '../../lib/big-endian.ts'
import type { ByteString } from '../../lib/bytes.ts'
import type { Node } from '../../node/node.ts'
import { META_GROUP } from '../../protocol/shards.ts'
import { readTombstone } from '../../sql/rows/changes.ts'
import { StoredRow } from '../../sql/rows/row-codec.ts'
import { keySuffix, kindAt, kinds } from '../../sql/rows/storage-keys.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import type { Value } from '../../sql/types/value.ts'
import { CommittedPuts } from './layers/committed-puts.ts'

const NAME = 'live'
/** The number of compared columns: those that the table always has. */
const SHOWN = 3

interface RowVersion {
  readonly seq: number
  /** Its first columns and `_seq`; null: it was deleted. */
  readonly row: readonly Value[] | null
}

interface TableHistory {
  readonly floorSeq: number
  /** The versions of each key, oldest first. */
  readonly written: Map<ByteString, RowVersion[]>
}

export class LiveOracle {
  /** All tables that have had the name, in order, by id. */
  readonly #tables = new Map<number, TableHistory>()
  /** The last `_seq` at the end of each entry. */
  readonly #ends = new Set<number>()
  readonly #puts = new CommittedPuts()
  readonly counts = { liveWritten: 0, liveCompared: 0, liveChanges: 0, liveResumes: 0, liveTooOld: 0 }

  /** Records the writes of a process. Call it before the process applies anything. */
  follow(node: Node): void {
    const { storage, engine } = node
    const { store } = storage
    const { tables } = engine
    const endEntry = store.endEntry.bind(store)
    const stored = new StoredRow()
    this.#puts.follow(node, META_GROUP, (storageKey, value) => {
      const table = tables.definitions.table('default', NAME)
      if (table === null || value === null || readBigEndian32(storageKey, 0) !== table.id) return
      const kind = kindAt(storageKey)
      if (kind !== kinds.row && kind !== kinds.deleted) return
      const key = keySuffix(storageKey)
      if (kind === kinds.deleted) this.#record(table, key, { seq: readTombstone(value).seq, row: null })
      else {
        const row = stored.set(table, storageKey, value)
        const columns = table.columns.slice(0, SHOWN).map(({ id }) => row.at(id))
        this.#record(table, key, { seq: row.seq, row: [...columns, row.seq] })
      }
    })
    const executeWrite = engine.executeWrite.bind(engine)
    // Reads run between the commands of an entry, so they can see a truncation before the entry ends.
    engine.executeWrite = (...write) => {
      const reply = executeWrite(...write)
      const table = tables.definitions.table('default', NAME)
      if (table !== null) this.#table(table)
      return reply
    }
    store.endEntry = (index, term) => {
      this.#ends.add(tables.lastSeq)
      endEntry(index, term)
    }
  }

  /** The rows after the change `seq` (by default the final rows), or null if unknown. */
  at(seq = Number.POSITIVE_INFINITY): readonly (readonly Value[])[] | null {
    const table = [...this.#tables.values()].filter(({ floorSeq }) => floorSeq <= seq).at(-1)
    // The states before and after a truncation share one `_seq`.
    if (table === undefined || table.floorSeq === seq) return null
    if (seq < Number.POSITIVE_INFINITY && !this.#ends.has(seq)) return null
    return [...table.written.values()]
      .map((versions) => versions.findLast((version) => version.seq <= seq)?.row ?? null)
      .filter((row) => row !== null)
  }

  #record(table: TableDefinition, key: ByteString, version: RowVersion): void {
    const { written } = this.#table(table)
    const versions = written.get(key) ?? []
    // Every node writes each version, and does so again when it replays its log.
    if (version.seq > (versions.at(-1)?.seq ?? 0)) versions.push(version)
    written.set(key, versions)
  }

  #table({ id, floorSeq }: TableDefinition): TableHistory {
    const known = this.#tables.get(id) ?? { floorSeq, written: new Map() }
    this.#tables.set(id, known)
    return known
  }
}
