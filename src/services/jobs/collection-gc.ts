/**
 * C11: the leader's loop that removes the rows of collections whose keys are gone: it looks for what is left in its own
 * store and proposes it in slices, so that deleting a large one holds up nobody. Of small ones many go together: they
 * may be deleted as fast as they are made. A slice names the place where it begins, so one that another leader has
 * removed already does nothing.
 */

import type { ExecuteDone } from '../../api/execute.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { encodeRemoval, removalStep } from '../../engine/keyspace/collections/removal.ts'
import { REMOVALS } from '../../engine/keyspace/collections/row-keys.ts'
import type { Row } from '../../engine/state/store.ts'
import type { OwnCommand } from '../../replica/clients/pending.ts'
import type { Store } from '../../storage/store/types.ts'

/** Rows that are proposed together, each some microseconds of every replica's time. */
const SLICE_ROWS = 1_000
/** Collections of which they are, each with a command of its own. */
const SLICE_COLLECTIONS = 100
/** Between two looks while nothing is to be removed. */
const INTERVAL_MS = 200

export interface RemoverOptions {
  readonly store: Pick<Store, 'fetchRange'>
  readonly leads: () => boolean
  readonly submit: (command: OwnCommand, done: ExecuteDone) => void
}

export class Remover {
  readonly #options: RemoverOptions
  /** Answers that are awaited, and one more while the store is looked at. */
  #pending = 0
  #nextMs = 0

  constructor(options: RemoverOptions) {
    this.#options = options
  }

  /** Called every 10 ms while something is under way. */
  tick(nowMs: number): void {
    if (this.#pending > 0 || nowMs < this.#nextMs || !this.#options.leads()) return
    this.#pending++
    this.#options.store.fetchRange(REMOVALS.from, REMOVALS.to, SLICE_COLLECTIONS, (error, removals) => {
      if (error !== null || removals.length === 0) this.#rest(nowMs)
      else this.#propose(removals, 0, SLICE_ROWS, nowMs)
    })
  }

  /** From `removals[at]` on, until `left` rows are proposed. */
  #propose(removals: readonly Row[], at: number, left: number, nowMs: number): void {
    const { store, submit } = this.#options
    const removal = removals[at]
    if (removal === undefined || left === 0) {
      this.#pending--
      return
    }
    const step = removalStep(removal)
    const propose = (error: Error | null, found: readonly Row[]): void => {
      if (error !== null) return this.#rest(nowMs)
      const args = encodeRemoval(removal, step, found, found.length < left)
      this.#pending++
      submit({ code: internalCommands.removeRows.code, args }, (result) => {
        if (result.error === null) this.#pending--
        else this.#rest(nowMs)
      })
      this.#propose(removals, at + 1, left - found.length, nowMs)
    }
    store.fetchRange(step.from, step.to, left, propose, step.valueBytes)
  }

  #rest(nowMs: number): void {
    this.#nextMs = nowMs + INTERVAL_MS
    this.#pending--
  }
}
