/**
 * NodeIds (Q7): ids that the gateway generates, as for SELECT SNOWFLAKE_ID(). They come from blocks that the node
 * reserves through the log, so they collide neither with other nodes' ids nor with those of inserted rows.
 */

import { errorOfReservation } from '../../api/command-error.ts'
import type { ExecuteOptions } from '../../api/execute.ts'
import type { Group } from '../../api/group.ts'
import type { StatementError } from '../../api/sql.ts'
import { writePlanCommands } from '../../engine/write-plans/commands.ts'
import { RESERVED_IDS } from '../../engine/write-plans/reserve-ids.ts'
import { SeededRandom } from '../../lib/random.ts'
import { uniqueBytes } from '../../lib/unique-bytes.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'

export class NodeIds {
  readonly #group: Group
  #next = 0
  #left = 0
  #random = new SeededRandom(0)

  constructor(group: Group) {
    this.#group = group
  }

  get isPrepared(): boolean {
    return this.#left >= RESERVED_IDS / 2
  }

  /** Reserves a new block unless enough ids remain for a query. */
  prepare(options: ExecuteOptions, done: (error: StatementError | null) => void): void {
    if (this.isPrepared) return done(null)
    const command = { spec: writePlanCommands.reserveIds, database: 0, args: [] }
    this.#group.execute(command, options, (result) => {
      const error = errorOfReservation(result)
      if (error !== null) return done(error)
      const { reply } = result
      const [first, entropy] = reply.toString('latin1').split('\r\n:').slice(1).map(Number.parseFloat) as [
        number,
        number,
      ]
      this.#next = first
      this.#left = RESERVED_IDS
      this.#random = new SeededRandom(first + entropy)
      done(null)
    })
  }

  take(): number {
    if (this.#left === 0) throw new SqlFailure('TOO_MANY_IDS', [`${RESERVED_IDS / 2}`])
    const id = this.#next
    // M16: the ids in between belong to the other groups.
    this.#next += this.#group.state.sharding.count + 1
    this.#left--
    return id
  }

  uniqueBytes(): Buffer {
    return uniqueBytes(this.take(), () => this.#random.u32())
  }
}
