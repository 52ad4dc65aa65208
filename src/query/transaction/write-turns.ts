/**
 * WriteTurns (Q21): the queue of a gateway node's expensive SQL writes to one group. Replicas apply the log in order,
 * so whatever is in it delays every later write. Expensive ones therefore wait here, where accounts take turns and
 * cheap writes pass them.
 *
 * Invariant: no write keeps its turn while it waits for a lock, because the lock's holder may be queued here.
 */

import { AccountQueue } from '../../api/account-queue.ts'
import type { Clock } from '../../lib/clock.ts'
import { limits } from '../../protocol/limits.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { QueryHost } from '../host.ts'
import { wait } from '../runtime/driver.ts'
import type { HolderCaller } from '../session/session-holder.ts'

/** After a write that had the log to itself, the next waits for this share of its time, so that others get in first. */
const PAUSE_SHARE = 0.2
const COST_PER_MS = 1_000_000

/** Must be called once the write is answered or waits for a lock. Further calls do nothing. */
type EndTurn = () => void

interface WaitingWrite {
  readonly cost: number
  readonly start: (end: EndTurn) => void
}

const NO_TURN: EndTurn = () => {}
const byHost = new WeakMap<QueryHost, WriteTurns>()

/**
 * Calls `send` when a write of this estimated cost may go to the log. If the statement is canceled or times out before
 * that, `send` is called at once, and finds the reason in `control.failure`. The turn ends with `send`, or when
 * the caller that it gets has to wait for a lock.
 */
export function inTurn<Result>(
  host: QueryHost,
  caller: HolderCaller,
  cost: number,
  send: (caller: HolderCaller) => Pauses<Result>,
): Pauses<Result> {
  const needsTurn = cost > limits.sqlCheapWriteCost && caller.control.failure === null
  return needsTurn ? afterQueue(host, caller, cost, send) : send(caller)
}

function* afterQueue<Result>(
  host: QueryHost,
  caller: HolderCaller,
  cost: number,
  send: (caller: HolderCaller) => Pauses<Result>,
): Pauses<Result> {
  const { actor, options, control, environment, session } = caller
  const end = yield* wait<EndTurn>((done) => enqueue(host, caller, cost, done))
  try {
    return yield* send({ actor, options, control, environment, session, onQueued: end })
  } finally {
    end()
  }
}

function enqueue(
  host: QueryHost,
  { options, control }: HolderCaller,
  cost: number,
  done: (end: EndTurn) => void,
): void {
  const { clock } = host
  const turns = byHost.get(host) ?? new WriteTurns(clock)
  byHost.set(host, turns)
  const leftMs = Math.max(0, options.deadlineMs - clock.monotonicMs())
  const timer = Number.isFinite(leftMs)
    ? clock.setTimer(leftMs, () => control.cancel(new SqlFailure('QUERY_TIMEOUT')))
    : null
  const start = (end: EndTurn): void => {
    timer?.cancel()
    control.onCancel = null
    done(end)
  }
  const write = { cost, start }
  control.onCancel = () => {
    if (!turns.queue.delete(write)) return
    clock.defer(() => {
      turns.admit()
      start(NO_TURN)
    })
  }
  turns.queue.add(write, options.principal)
  turns.admit()
}

class WriteTurns {
  readonly queue = new AccountQueue<WaitingWrite>(() => 0)
  readonly #clock: Clock
  /** That of the writes whose turns have not ended. */
  #cost = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  admit(): void {
    for (let next = this.queue.first(); next !== null; next = this.queue.first()) {
      const { item } = next
      if (this.#cost > 0 && this.#cost + item.cost > limits.sqlWritesInFlightCost) return
      this.queue.delete(item)
      const end = this.#begin(Math.ceil(item.cost))
      try {
        item.start(end)
      } catch (error) {
        end()
        throw error
      }
    }
  }

  #begin(cost: number): EndTurn {
    const clock = this.#clock
    const beganMs = clock.monotonicMs()
    let isOver = false
    this.#cost += cost
    const leave = (): void => {
      this.#cost -= cost
      this.admit()
    }
    return () => {
      if (isOver) return
      isOver = true
      if (this.queue.size === 0) return leave()
      const tookMs = Math.min(clock.monotonicMs() - beganMs, limits.commandCost / COST_PER_MS)
      if (cost < limits.sqlWritesInFlightCost || tookMs === 0) clock.defer(leave)
      else clock.setTimer(PAUSE_SHARE * tookMs, leave)
    }
  }
}
