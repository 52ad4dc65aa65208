/**
 * SchemaIdPool (P21): the OIDs and table ids that this node has reserved through the log. A transaction borrows a block
 * and returns what it has not committed, so rollbacks use up nothing.
 */

import { errorOfReservation, StatementFailure } from '../../api/command-error.ts'
import type { ExecuteOptions, ExecuteResult } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import type { Command } from '../../protocol/commands.ts'
import { hasRoom, type IdBlock, type IdCounts } from '../../sql/ddl/schema-draft.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { wait } from './driver.ts'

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

  *borrow(needed: IdCounts, options: ExecuteOptions): Pauses<IdBlock> {
    const at = this.#free.findLastIndex((block) => hasRoom(block, needed))
    if (at >= 0) return this.#free.splice(at, 1)[0] as IdBlock
    // The true need may be larger, if the last block was too small to show it.
    const [oids, tableIds] = [2 * needed.oids + SPARE.oids, needed.tableIds + SPARE.tableIds]
    const args = [oids, tableIds].map((count) => Buffer.from(`${count}`))
    const command = { spec: internalCommands.reserveSchemaIds, database: 0, args }
    const [firstOid = 0, firstTableId = 0] = yield* reserve(this.#group, command, options)
    return { firstOid, oids, firstTableId, tableIds }
  }

  /** P23: an id that is never lent again, because its records are dropped some time after its transaction ends. */
  *takeTableId(options: ExecuteOptions): Pauses<number> {
    const block = yield* this.borrow({ oids: 0, tableIds: 1 }, options)
    this.giveBack([{ ...block, firstTableId: block.firstTableId + 1, tableIds: block.tableIds - 1 }])
    return block.firstTableId
  }

  giveBack(blocks: readonly IdBlock[]): void {
    this.#free.push(...blocks.filter((block) => hasRoom(block, SMALLEST)))
  }
}

/** Sends a command that reserves ids, and returns the numbers in its reply. */
export function* reserve(group: Group, command: Command, options: ExecuteOptions): Pauses<number[]> {
  // The audit note belongs to the statement's change.
  const { note: _note, ...plain } = options
  const result = yield* wait<ExecuteResult>((done) => group.execute(command, plain, done))
  const error = errorOfReservation(result)
  if (error !== null) throw new StatementFailure(error)
  return result.reply.toString('latin1').split('\r\n:').slice(1).map(Number)
}
