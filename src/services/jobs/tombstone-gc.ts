/**
 * The leader's loop that forgets deleted rows when their time is over: it goes through the changes of each table in the
 * order of their `_seq`, which tells their time, and proposes the deletions among them in slices. Where it has been it
 * does not look again; another leader begins at the table's floor.
 */

import type { ExecuteDone } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Engine } from '../../engine/types.ts'
import { encodeForget, floorOf } from '../../engine/write-plans/forget.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import { readChange } from '../../sql/rows/changes.ts'
import { kinds, seqOfChange, TablePlaces } from '../../sql/rows/places.ts'
import { isOwned, type TableDefinition } from '../../sql/schema/definition.ts'
import type { Row, Store } from '../../storage/store/types.ts'

/** Changes that are looked at together, and deletions that are proposed together. */
const SLICE_ROWS = 1_000
/** Between two looks at all tables. */
const INTERVAL_MS = 60_000
const HOUR_MS = 60 * 60 * 1000

export interface ForgetterOptions {
  readonly engine: Engine
  readonly store: Pick<Store, 'fetchRange'>
  /** The leader's log clock, or null when this node does not lead. */
  readonly stampMs: () => number | null
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

/** Deletions up to this `_seq` were done before `overMs`, and the table's files know of them, where it has some. */
function forgettableSeq({ tables }: Pick<Engine, 'tables'>, { id }: TableDefinition, overMs: number): number {
  const last = tables.seqAt(overMs)
  return tables.cold.archiveOf(id) === null ? last : Math.min(last, tables.cold.archivedSeq(id))
}

/** A table that is gone through, up to `last`. */
interface Walk {
  readonly table: TableDefinition
  readonly last: number
  /** All up to this `_seq` was looked at. */
  place: number
}

export class Forgetter {
  readonly #options: ForgetterOptions
  #isBusy = false
  #nextMs = 0
  /** Tables that this round has not looked at yet. */
  #tables: readonly TableDefinition[] = []
  #walk: Walk | null = null
  /** By the tables' ids: where a walk has ended. */
  readonly #places = new Map<number, number>()

  constructor(options: ForgetterOptions) {
    this.#options = options
  }

  /** Called every 10 ms while something is under way; each takes one slice. */
  tick(nowMs: number): void {
    if (this.#isBusy) return
    const stampMs = this.#options.stampMs()
    if (stampMs === null) return this.#leaveOff()
    if (this.#walk !== null) return this.#go(this.#walk)
    if (this.#tables.length === 0) {
      if (nowMs < this.#nextMs) return
      this.#nextMs = nowMs + INTERVAL_MS
      this.#begin()
    }
    const [table, ...others] = this.#tables
    this.#tables = others
    if (table !== undefined) this.#look(table, stampMs)
  }

  /** A round through all tables. */
  #begin(): void {
    const { catalogue } = this.#options.engine.tables
    // What owners have deleted is in the due list (engine/owners/).
    this.#tables = catalogue.tables.filter((table) => !isOwned(table))
    const known = new Set(this.#tables.map(({ id }) => id))
    for (const id of this.#places.keys()) if (!known.has(id)) this.#places.delete(id)
  }

  /** Another node leads. */
  #leaveOff(): void {
    this.#tables = []
    this.#walk = null
    this.#places.clear()
  }

  /** Most tables remember nothing. */
  #look(table: TableDefinition, stampMs: number): void {
    const { store, engine } = this.#options
    const places = TablePlaces.of(table, '')
    const { from, to } = places.range(kinds.deleted)
    const { facts } = places
    this.#isBusy = true
    store.fetchRange(from, to, 1, (error, deleted) => {
      if (error !== null || deleted.length === 0) return this.#rest()
      store.fetchRange(facts, `${facts}\0`, 1, (failed, rows) => {
        if (failed !== null) return this.#rest()
        const overMs = stampMs - table.options.deletedRetentionHours * HOUR_MS
        const place = this.#places.get(table.id) ?? floorOf(rows[0]?.value ?? null)
        this.#walk = { table, place, last: forgettableSeq(engine, table, overMs) }
        this.#rest()
      })
    })
  }

  #go(walk: Walk): void {
    const { store, submit } = this.#options
    const { table, place, last } = walk
    if (place >= last) {
      this.#walk = null
      return
    }
    const { from, to } = TablePlaces.of(table, '').changes(place, last)
    this.#isBusy = true
    store.fetchRange(from, to, SLICE_ROWS, (error, rows) => {
      if (error !== null) return this.#rest()
      const pass = (): void => {
        walk.place = rows.length < SLICE_ROWS ? last : seqOfChange((rows.at(-1) as Row).key)
        this.#places.set(table.id, walk.place)
        this.#rest()
      }
      const seqs = rows.filter(({ value }) => readChange(value).isDeletion).map(({ key }) => seqOfChange(key))
      if (seqs.length === 0) return pass()
      const command = { code: internalCommands.forgetRows.code, args: encodeForget(table.id, seqs) }
      submit(command, (result) => (result.error === null ? pass() : this.#rest()))
    })
  }

  #rest(): void {
    this.#isBusy = false
  }
}
