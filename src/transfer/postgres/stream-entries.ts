/** StreamEntries: gives each row change of the stream its position (D9), and its table. It has no I/O. */
import { positionText } from '../../sql/types/kinds/lsn.ts'
import type { StreamPosition } from './import-target.ts'
import type { FollowedChange, FollowedTable } from './net-changes.ts'
import type { DecodedFrame, StreamChange, StreamColumn, StreamTuple } from './pgoutput-decoder.ts'

/** The position after a change. Without a change, it is one between transactions. */
export interface PositionedChange extends StreamPosition {
  readonly change: FollowedChange | null
  /** When its transaction committed, in microseconds since the year 2000. */
  readonly time: bigint | null
  readonly bytes: number
}

export function signatureOf(columns: readonly Omit<StreamColumn, 'isKey'>[]): string {
  return JSON.stringify(columns.map(({ name, typeOid, typeModifier }) => [name, typeOid, typeModifier]))
}

export class StreamEntries {
  readonly #tables: ReadonlyMap<number, FollowedTable>
  /** For the tables whose tuples include generated columns, the indexes of the others. */
  readonly #plainColumns = new Map<number, readonly number[]>()
  #open: { readonly lsn: bigint; readonly time: bigint; count: number } | null = null
  /** While the source rereads its log, its keepalives are behind the start of the stream. */
  #lastLsn: bigint

  constructor(tables: readonly FollowedTable[], start: bigint) {
    this.#lastLsn = start - 1n
    this.#tables = new Map(tables.map((table) => [table.oid, table]))
  }

  /** Throws if the import cannot continue past the frame. */
  entryOf(frame: DecodedFrame, bytes: number): PositionedChange | null {
    switch (frame.kind) {
      case 'begin':
        this.#open = { lsn: frame.commitLsn, time: frame.time, count: 0 }
        return null
      case 'commit':
        this.#open = null
        return this.#between(frame.endLsn, bytes)
      case 'keepalive':
        return this.#open === null ? this.#between(frame.lsn, bytes) : null
      case 'relation':
        this.#checkRelation(frame)
        return null
      case 'type':
      case 'origin':
      case 'message':
        return null
      default: {
        const open = this.#open
        if (open === null)
          throw new Error(
            `The stream has a change outside a transaction, after ${positionText(this.#lastLsn)}`,
          )
        const { lsn, time } = open
        return { lsn, count: ++open.count, change: this.#changeOf(frame), time, bytes }
      }
    }
  }

  #between(lsn: bigint, bytes: number): PositionedChange | null {
    if (lsn <= this.#lastLsn) return null
    this.#lastLsn = lsn
    return { lsn, count: 0, change: null, time: null, bytes }
  }

  #checkRelation({ oid, schema, name, columns }: DecodedFrame & { kind: 'relation' }): void {
    const table = this.#tables.get(oid)
    // The source also describes the parent of a partition.
    if (table === undefined) return
    const plain = columns.filter((column) => !table.generated.includes(column.name))
    const needed = table.key?.map((at) => plain[at]) ?? plain
    if (signatureOf(plain) !== table.signature || !needed.every((column) => column?.isKey))
      throw new Error(`The columns or the replica identity of ${schema}.${name} have changed in the source`)
    const indexes = plain.map((column) => columns.indexOf(column))
    if (plain.length < columns.length) this.#plainColumns.set(oid, indexes)
    else this.#plainColumns.delete(oid)
  }

  #changeOf(frame: StreamChange): FollowedChange {
    if (frame.kind === 'truncate') return this.#truncation(frame.oids.map((oid) => this.#tableOf(oid)))
    const table = this.#tableOf(frame.oid)
    const indexes = this.#plainColumns.get(frame.oid)
    const plain = (tuple: StreamTuple): StreamTuple => indexes?.map((at) => tuple[at] ?? null) ?? tuple
    if (frame.kind === 'delete') return { table, old: plain(frame.old), row: null }
    const row = plain(frame.row)
    if (frame.kind === 'insert') return { table, old: null, row }
    // Without an old tuple, the key is unchanged.
    return { table, old: frame.old === null ? row : plain(frame.old), row }
  }

  #truncation(truncated: readonly FollowedTable[]): FollowedChange {
    const members = new Set(truncated)
    const targets = new Set(truncated.map(({ target }) => target))
    for (const other of this.#tables.values()) {
      if (other.target !== null && targets.has(other.target) && !members.has(other))
        throw new Error(
          `A partition of ${other.target} was truncated, whose rows are stored with those of the others`,
        )
    }
    return { truncated }
  }

  #tableOf(oid: number): FollowedTable {
    const table = this.#tables.get(oid)
    if (table === undefined) throw new Error(`The table with the OID ${oid} was added to the publication`)
    return table
  }
}
