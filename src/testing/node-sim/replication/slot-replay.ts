/**
 * SlotReplay: what a subscriber has stored of one slot. It replays each transaction at its commit, and checks the
 * positions in the stream (D2). Transactions that it has applied may come again, but only unchanged.
 */

import { must } from '../../../lib/assert.ts'
import { snapshotParts } from '../../../sql/types/kinds/transaction-ids.ts'
import { check } from '../violation.ts'
import type { SentChange, SentMessage, SentRelation, SentTuple } from './stream-messages.ts'
import { type CopiedRow, copiedRow, type SubscribedTable } from './subscribed-table.ts'

interface ReplayedChange {
  /** Null for a message. */
  readonly table: string | null
  readonly isWhole: boolean
  /** Both are null for TRUNCATE. */
  readonly old: CopiedRow | null
  readonly row: CopiedRow | null
}

/** The contents of some tables, by name, after the transactions that end by `position`. */
export interface CopiedContents {
  readonly position: number
  readonly tables: ReadonlyMap<string, string>
}

export interface ReplayStart {
  readonly slot: string
  readonly database: string
  readonly position: number
  readonly tables: ReadonlyMap<string, SubscribedTable>
  /** The result of pg_current_snapshot() in the copy. */
  readonly ids: string
  /** By the oracle's clock. */
  readonly createdAt: number
}

export class SlotReplay {
  readonly start: ReplayStart
  /** The copy, and then the tables that each transaction has changed. */
  readonly history: CopiedContents[]
  /** For each transaction, the numbers in the notes of its new rows. */
  readonly tokens: ReadonlySet<number>[] = []
  /** It has all transactions that end by this position. */
  position: number
  /** It has reached the end of the log after the last write. */
  isComplete = false
  /** By the oracle's clock: the slot is known to have lasted until then. */
  existedAt = 0
  /** By position. */
  readonly #applied = new Map<number, string>()
  readonly #relations = new Map<number, SentRelation>()
  #open: { readonly xid: number; readonly changes: ReplayedChange[] } | null = null
  /** The current stream must send nothing that ends by this position. */
  #streamed = 0

  constructor(start: ReplayStart) {
    this.start = start
    this.position = start.position
    const tables = new Map([...start.tables].map(([name, { text }]) => [name, text]))
    this.history = [{ position: start.position, tables }]
  }

  /** `from` is the requested position, or the one that the slot has stored if that is later. */
  beginStream(from: number): void {
    this.#relations.clear()
    this.#open = null
    this.#streamed = from
  }

  /** Returns what has happened, for the report. */
  receive(frame: SentMessage): string | null {
    const open = this.#open
    switch (frame.kind) {
      case 'keepalive':
        this.#streamed = Math.max(this.#streamed, frame.position)
        this.position = Math.max(this.position, this.#streamed)
        return null
      case 'relation':
        this.#check(this.start.tables.has(frame.name), `Unpublished table ${frame.name}`)
        this.#relations.set(frame.oid, frame)
        return null
      case 'begin':
        this.#check(open === null, 'Out of order: a transaction begins within another')
        this.#open = { xid: frame.xid, changes: [] }
        return null
      case 'commit':
        this.#open = null
        return this.#commit(frame.position, must(open, 'open transaction'))
      case 'message':
        must(open, 'open transaction').changes.push({
          table: null,
          isWhole: false,
          old: null,
          row: { note: frame.content },
        })
        return 'streamed messages'
      default:
        must(open, 'open transaction').changes.push(...this.#changesOf(frame))
        return `streamed ${frame.kind}s`
    }
  }

  #changesOf({ oids, old, row }: SentChange): ReplayedChange[] {
    return oids.map((oid) => {
      const { name, isWhole, columns } = must(this.#relations.get(oid), 'description of a table')
      const rowOf = (tuple: SentTuple | null): CopiedRow | null =>
        tuple && copiedRow(columns.map((column, at) => [column, tuple[at]]))
      return { table: name, isWhole, old: rowOf(old), row: rowOf(row) }
    })
  }

  #commit(end: number, { xid, changes }: { xid: number; changes: readonly ReplayedChange[] }): string {
    const { database, tables, ids } = this.start
    this.#check(end > this.#streamed, `Repeated or out of order: ${end} comes after ${this.#streamed}`)
    this.#streamed = end
    const text = JSON.stringify([xid, changes])
    if (end <= this.position) {
      this.#check(this.#applied.get(end) === text, `Lost or altered: ${end} differs from the earlier stream`)
      return 'resent transactions'
    }
    const { xmax, running } = snapshotParts(ids)
    this.#check(xid >= xmax || running.includes(xid), `Repeated: the copy of ${ids} has transaction ${xid}`)
    const tokens = new Set<number>()
    for (const { table: name, isWhole, old, row } of changes) {
      const [origin, token] = row?.note?.split(' ') ?? []
      this.#check(row === null || origin === database, `Another database: ${name} has a row of ${origin}`)
      if (row !== null) tokens.add(Number(token))
      if (name === null) continue
      const table = must(tables.get(name), 'table')
      if (old !== null) table.delete(old, isWhole)
      if (row !== null) table.insert(row)
      else if (old === null) table.truncate()
    }
    const changed = new Set(changes.flatMap(({ table }) => table ?? []))
    const contents = new Map([...changed].map((name) => [name, must(tables.get(name), 'table').text]))
    this.history.push({ position: end, tables: contents })
    this.tokens.push(tokens)
    this.#applied.set(end, text)
    this.position = end
    return 'streamed transactions'
  }

  #check(condition: boolean, problem: string): void {
    check(condition, () => `${problem} (slot ${this.start.slot})`)
  }
}
