/** Restore order (P12): a foreign key accepts a row only after the row that it references. */

import { foreignKeysOf, type TableDefinition } from '../../sql/schema/definition.ts'

/** Referenced tables come before those that reference them, as far as cycles allow. */
export function parentsFirst(tables: readonly TableDefinition[]): readonly TableDefinition[] {
  const waiting = new Map(tables.map((table) => [table.oid ?? -table.id, table]))
  const ordered: TableDefinition[] = []
  const path: TableDefinition[] = []
  const enter = (oid: number): void => {
    path.push(waiting.get(oid) as TableDefinition)
    waiting.delete(oid)
  }
  for (const oid of waiting.keys()) {
    enter(oid)
    for (let table = path.at(-1); table !== undefined; table = path.at(-1)) {
      const key = foreignKeysOf(table).find(({ parent }) => waiting.has(parent))
      if (key === undefined) ordered.push(path.pop() as TableDefinition)
      else enter(key.parent)
    }
  }
  return ordered
}

/** The most text that postponed rows may keep in memory, in characters. */
const POSTPONED_LENGTH = 32 * 1024 * 1024
const ROW_OVERHEAD = 200

/** Rows whose parent was missing. It may still follow, if it is in the same table or in a cycle of tables. */
export class PostponedRows {
  #writes: (() => Promise<void>)[] = []
  #length = 0
  #isLastPass = false

  /** Returns false if the row will not be tried again. */
  add(length: number, write: () => Promise<void>): boolean {
    if (this.#isLastPass || this.#length > POSTPONED_LENGTH) return false
    this.#length += ROW_OVERHEAD + length
    this.#writes.push(write)
    return true
  }

  /** Tries them again until a pass restores none. Passes alternate in direction, so that a chain takes few. */
  async finish(): Promise<void> {
    while (this.#writes.length > 0) {
      const writes = this.#writes.reverse()
      this.#writes = []
      this.#length = 0
      for (const write of writes) await write()
      this.#isLastPass = this.#writes.length === writes.length
    }
  }
}
