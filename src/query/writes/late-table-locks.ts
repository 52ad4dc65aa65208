/**
 * LateTableLocks (P15): the table locks of a statement that has taken its snapshot without them. They can share a
 * command with its first row locks, and a poll of an idle queue never needs them. The outcome is as if they had
 * come first, provided that nobody has locked a table exclusively or changed the schema in between.
 */

import type { Group } from '../../api/group.ts'
import { type LockRequest, tableLock } from '../../engine/locks/lock-request.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { Holder, LockCaller } from '../locks/holder.ts'
import { Restart } from '../runtime/outcome.ts'
import { lock, unlessBusy } from '../waits.ts'

export class LateTableLocks {
  /** The snapshot is of no use, and the statement must start again with its table locks. */
  isTooLate: boolean
  readonly #holder: Holder
  readonly #group: Group
  readonly #requests: readonly LockRequest[]
  readonly #exclusiveGrants: number
  /** Installing a Raft snapshot replaces these too, which covers the grants that this replica never saw. */
  readonly #definitions: Definitions

  /** The applied state must be that of the snapshot. */
  constructor(holder: Holder, tables: readonly TableDefinition[]) {
    this.#holder = holder
    this.#group = holder.group
    this.#requests = tables.map((table) => tableLock(table, 'shared'))
    this.#exclusiveGrants = holder.group.state.locks.exclusiveObjectGrants
    this.#definitions = holder.group.state.tables.definitions
    this.isTooLate = this.#requests.some((request) => holder.isBlocked(request))
  }

  /** Takes the table locks, and then `rows` up to the first one that is locked. It never waits. */
  *take(call: LockCaller, rows: readonly LockRequest[]): Pauses {
    const isHeld = (): boolean => this.#requests.every((request) => this.#holder.holds(request))
    if (isHeld()) return
    yield* unlessBusy(lock(this.#holder, call, [...this.#requests, ...rows], 'nowait'))
    const { locks, tables } = this.#group.state
    this.isTooLate =
      !isHeld() ||
      locks.exclusiveObjectGrants !== this.#exclusiveGrants ||
      tables.definitions !== this.#definitions
    this.check()
  }

  check(): void {
    if (this.isTooLate) throw new Restart('locks')
  }
}
