/**
 * SchemaIdPool (P21): the OIDs and table ids that this node has reserved through the log. A transaction borrows a block
 * and returns what it has not committed, so rollbacks use up nothing.
 */

import { errorOfReservation } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import type { StatementError } from '../../api/sql.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { hasRoom, type IdBlock, type IdCounts } from '../../sql/ddl/schema-draft.ts'

/** A new block has this many more than were asked for. */
const SPARE: IdCounts = { oids: 256, tableIds: 32 }
/** A smaller block is not worth keeping. */
const SMALLEST: IdCounts = { oids: 16, tableIds: 1 }

export class SchemaIdPool {
  readonly #group: Group
  readonly #free: IdBlock[] = []

  constructor(group: Group) {
    this.#group = group
  }

  borrow(needed: IdCounts, options: ExecuteOptions, done: (block: IdBlock | StatementError) => void): void {
    const at = this.#free.findLastIndex((block) => hasRoom(block, needed))
    if (at >= 0) return done(this.#free.splice(at, 1)[0] as IdBlock)
    // The true need may be larger, if the last block was too small to show it.
    const [oids, tableIds] = [2 * needed.oids + SPARE.oids, needed.tableIds + SPARE.tableIds]
    const args = [oids, tableIds].map((count) => Buffer.from(`${count}`))
    this.#group.execute({ spec: internalCommands.reserveSchemaIds, database: 0, args }, options, (result) => {
      const error = errorOfReservation(result)
      if (error !== null) return done(error)
      const [firstOid = 0, firstTableId = 0] = result.reply
        .toString('latin1')
        .split('\r\n:')
        .slice(1)
        .map(Number)
      done({ firstOid, oids, firstTableId, tableIds })
    })
  }

  /** P23: an id that is never lent again, because its records are dropped some time after its transaction ends. */
  takeTableId(options: ExecuteOptions, done: (id: number | StatementError) => void): void {
    this.borrow({ oids: 0, tableIds: 1 }, options, (block) => {
      if ('kind' in block) return done(block)
      this.giveBack([{ ...block, firstTableId: block.firstTableId + 1, tableIds: block.tableIds - 1 }])
      done(block.firstTableId)
    })
  }

  giveBack(blocks: readonly IdBlock[]): void {
    this.#free.push(...blocks.filter((block) => hasRoom(block, SMALLEST)))
  }
}
