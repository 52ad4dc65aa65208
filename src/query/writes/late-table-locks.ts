/**
 * LateTableLocks (P15): the table locks of a statement that has taken its snapshot without them. They can share a
 * command with its first row locks, and a poll of an idle queue never needs them. The outcome is as if they had
 * come first, provided that nobody has locked a table exclusively or changed the schema in between. Otherwise
 * the snapshot is of no use, and Restart('locks') has the statement start again with its table locks.
 */

import type { Group } from '../../api/group.ts'
import { type LockRequest, tableLock } from '../../engine/locks/lock-request.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { Definitions, TableDefinition } from '../../sql/schema/definition.ts'
import type { Holder, LockCaller } from '../locks/holder.ts'
import { Restart } from '../runtime/outcome.ts'
import { lock, unlessBusy } from '../waits.ts'

export class LateTableLocks {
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
    if (this.#requests.some((request) => holder.isBlocked(request))) throw new Restart('locks')
  }

  /** Takes the table locks, and then `rows` up to the first one that is locked. It never waits. */
  *take(call: LockCaller, rows: readonly LockRequest[]): Pauses {
    const isHeld = (): boolean => this.#requests.every((request) => this.#holder.holds(request))
    if (isHeld()) return
    yield* unlessBusy(lock(this.#holder, call, [...this.#requests, ...rows], 'nowait'))
    const { locks, tables } = this.#group.state
    const hasChanged =
      locks.exclusiveObjectGrants !== this.#exclusiveGrants || tables.definitions !== this.#definitions
    if (hasChanged || !isHeld()) throw new Restart('locks')
  }
}
