/**
 * The operations of a session on replication slots (D5, D6). A session uses a slot under its session lock, which also
 * brings this node up to date. The caller checks that the role may use slots.
 */

import type { Actor } from '../../api/actor.ts'
import { errorOfAnyResult, StatementFailure } from '../../api/command-error.ts'
import { slotLock } from '../../engine/locks/lock-request.ts'
import type { HolderRecord, LocksView } from '../../engine/locks/lock-view.ts'
import { replicate, replicationArguments } from '../../engine/replication/commands.ts'
import type { ReplicationSlot } from '../../engine/replication/replication-log.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import type { Holder } from '../locks/holder.ts'
import { countKey } from '../locks/session-locks.ts'
import { wait } from '../runtime/driver.ts'
import { type HolderCaller, holderOf } from '../session/session-holder.ts'
import { lock, unlessBusy, writeKeepingLocks } from '../waits.ts'
import { sharesSlot } from './access.ts'

const NAME_BYTES = 63

/** The holder of the session that uses the slot, on any node. */
export function userOfSlot(locks: LocksView, name: string): HolderRecord | undefined {
  return locks.holders().find((holder) => locks.holds(holder, slotLock(name), 'session'))
}

export class SessionSlots {
  readonly #host: QueryHost
  readonly #caller: HolderCaller

  /** `host` is that of the meta group. */
  constructor(host: QueryHost, caller: HolderCaller) {
    this.#host = host
    this.#caller = caller
  }

  /**
   * Starts the logging, and keeps the slot acquired. The slot ends at release() unless confirm() has told it where to
   * start: at the `logEnd` of a snapshot that is taken after this.
   */
  *create(name: string, database: number, isTemporary: boolean): Pauses {
    checkName(name)
    const wasHeld = this.#holder.holds(slotLock(name), 'session')
    if (!(yield* this.#lock(name, 'nowait'))) throw new SqlFailure('SLOT_EXISTS', [name])
    try {
      yield* this.#send(replicationArguments('create', name, database, isTemporary ? 1 : 0))
    } catch (thrown) {
      if (!wasHeld) yield* this.#unlock(name)
      throw thrown
    }
  }

  /** Returns the slot, which may be lost, or belong to another database. release() must follow. */
  *acquire(name: string, policy: 'wait' | 'nowait' = 'nowait'): Pauses<ReplicationSlot> {
    const { state } = this.#host.group
    if (!isSlotName(name)) throw new SqlFailure('UNKNOWN_SLOT', [name])
    if (!(yield* this.#lock(name, policy)))
      throw new SqlFailure('SLOT_ACTIVE', [name, `${userOfSlot(state.locks, name)?.client.processId ?? 0}`])
    const slot = state.replication.slot(name)
    if (slot !== null) return slot
    yield* this.#unlock(name)
    throw new SqlFailure('UNKNOWN_SLOT', [name])
  }

  /** The slot must be acquired. Its client will not get the transactions that end by `position` again. */
  confirm(name: string, position: number): Pauses {
    return this.#send(replicationArguments('confirm', name, position))
  }

  /** A temporary slot stays with its session. */
  *release(name: string): Pauses {
    const slot = this.#host.group.state.replication.slot(name)
    if (!slot?.isTemporary || slot.state === 'unfinished') yield* this.#unlock(name)
  }

  *drop(actor: Actor, name: string, policy: 'wait' | 'nowait' = 'nowait'): Pauses {
    const slot = yield* this.acquire(name, policy)
    try {
      if (!sharesSlot(actor, this.#host.group.state.tables.definitions, slot))
        throw new SqlFailure('SLOT_OF_OTHER_DATABASE', [name])
      yield* this.#send(replicationArguments('drop', name))
    } finally {
      yield* this.release(name)
    }
  }

  get #holder(): Holder {
    return holderOf(this.#host, this.#caller.session)
  }

  *#lock(name: string, policy: 'wait' | 'nowait'): Pauses<boolean> {
    const holder = this.#holder
    const request = slotLock(name)
    if (!(yield* unlessBusy(lock(holder, this.#caller, [request], policy, 'session')))) return false
    holder.sessionLocks.set(countKey(request, false), 1)
    return true
  }

  #unlock(name: string): Pauses {
    const holder = this.#holder
    holder.sessionLocks.delete(countKey(slotLock(name), false))
    return wait((done) => holder.unlock([slotLock(name)], done))
  }

  *#send(args: Buffer[]): Pauses {
    const command = { spec: replicate, database: 0, args }
    const error = errorOfAnyResult(yield* writeKeepingLocks(this.#holder, this.#caller, command))
    if (error !== null) throw new StatementFailure(error)
  }
}

function isSlotName(name: string): boolean {
  return name.length <= NAME_BYTES && /^[a-z0-9_]+$/.test(name)
}

function checkName(name: string): void {
  if (isSlotName(name)) return
  const problem =
    name === '' ? 'is too short' : name.length > NAME_BYTES ? 'is too long' : 'contains invalid character'
  throw new SqlFailure('INVALID_SLOT_NAME', [name, problem])
}
