/**
 * Portals: the open portals and cursors of a connection, which share their names. Each lasts until its transaction
 * ends, or is rolled back to an earlier savepoint. A holdable cursor survives a commit.
 */

import type { OpenPortal, PortalTable } from '../../api/sql-connection.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { RowCursor } from './row-cursor.ts'

export interface NamedPortal {
  readonly portal: OpenPortal
  /** Portals are numbered as they are opened. One that has outlived its transaction has 0. */
  number: number
  readonly openedMs: number
}

export class Portals implements PortalTable {
  readonly named = new Map<string, NamedPortal>()
  /** The number of the next portal. */
  mark = 1
  /** F41: for each statement that could start again, the lowest number of a cursor that its routines have changed. */
  readonly watchers = new Set<{ oldestChanged: number }>()
  /** Most clients use only this portal. */
  #unnamed: OpenPortal | null = null
  #unnamedNumber = 0
  #generatedNames = 0
  readonly #wallMs: () => number

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs
  }

  get(name: string): OpenPortal | null {
    return name === '' ? this.#unnamed : (this.named.get(name)?.portal ?? null)
  }

  /** A routine is about to move or close the cursor. */
  noteChange(name: string): void {
    const { number = this.mark } = this.named.get(name) ?? {}
    for (const watcher of this.watchers) watcher.oldestChanged = Math.min(watcher.oldestChanged, number)
  }

  /** The name for a cursor whose variable has none. */
  newName(): string {
    for (;;) {
      const name = `<unnamed portal ${++this.#generatedNames}>`
      if (!this.named.has(name)) return name
    }
  }

  makeRoom(name: string): void {
    if (name === '') this.close(name)
    else if (this.named.has(name)) throw new SqlFailure('DUPLICATE_PORTAL', [name])
    else if (this.named.size >= limits.postgresPortals)
      throw new SqlFailure('PORTALS_TOO_LARGE', [`${limits.postgresPortals} portals`])
  }

  add(name: string, portal: OpenPortal): void {
    const number = this.mark++
    if (name !== '') this.named.set(name, { portal, number, openedMs: this.#wallMs() })
    else {
      this.#unnamed = portal
      this.#unnamedNumber = number
    }
  }

  close(name: string): boolean {
    const portal = this.get(name)
    if (name === '') this.#unnamed = null
    else this.named.delete(name)
    portal?.close()
    return portal !== null
  }

  /** Closes those that were opened since `mark`. A mark of 0 closes all. */
  closeSince(mark: number): void {
    if (this.#unnamed !== null && this.#unnamedNumber >= mark) this.close('')
    if (this.named.size === 0) return
    for (const [name, { number }] of this.named) if (number >= mark) this.close(name)
  }

  /** Like closeSince(), but the portal that runs the routines stays open, and so does the cursor of a running loop. */
  closeOpenedByRoutines(mark: number): void {
    for (const [name, { portal, number }] of this.named)
      if (number >= mark && portal instanceof RowCursor && !portal.isHoldable) this.close(name)
  }

  endTransaction(isCommitted: boolean): void {
    if (isCommitted && this.named.size > 0)
      for (const named of this.named.values()) if (named.portal.isHoldable === true) named.number = 0
    this.closeSince(1)
  }
}
