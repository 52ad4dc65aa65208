/**
 * Simulated process: the owner of events, from start to kill. A killed process runs nothing more. A paused one
 * (SIGSTOP, a long garbage collection, a stalled machine) runs its overdue events in order when it resumes. A restart
 * is a new SimProcess.
 */
import { assert } from '../../lib/assert.ts'
import type { SimEvent } from './heap.ts'
import type { SimWorld } from './world.ts'

export class SimProcess {
  readonly world: SimWorld
  readonly id: number
  readonly name: string
  #alive = true
  #paused = false
  #silentSinceMs = Infinity
  #held: SimEvent[] = []
  #deferred: (() => void)[] = []
  #exitHandlers: (() => void)[] = []

  /** Made by SimWorld.spawn(). */
  constructor(world: SimWorld, id: number, name: string) {
    this.world = world
    this.id = id
    this.name = name
  }

  get alive(): boolean {
    return this.#alive
  }

  get paused(): boolean {
    return this.#paused
  }

  /** The time since which the process has been paused or dead; Infinity while it runs. */
  get silentSinceMs(): number {
    return this.#silentSinceMs
  }

  /** Runs `fn` in `delayMs` of world time, or on resuming if paused then, or never if killed first. */
  schedule(delayMs: number, label: string, fn: () => void): SimEvent {
    return this.world.schedule(delayMs, label, fn, this)
  }

  /** Like setImmediate: runs `fn` at this instant in a later event, in order with other deferred calls. */
  defer(fn: () => void): void {
    this.#deferred.push(fn)
    if (this.#deferred.length === 1) this.schedule(0, 'defer', this.#runDeferred)
  }

  /** Called when the process is killed, in order of registration. Must not run the process's own code. */
  onExit(handler: () => void): void {
    this.#exitHandlers.push(handler)
  }

  kill(): void {
    if (!this.#alive) return
    this.#alive = false
    this.#fallSilent()
    this.world.note('killed', this)
    this.#held = []
    this.#deferred = []
    for (const handler of this.#exitHandlers) handler()
    this.#exitHandlers = []
  }

  pause(): void {
    assert(this.#alive, () => `Cannot pause ${this.name}: it was killed`)
    this.#paused = true
    this.#fallSilent()
    this.world.note('paused', this)
  }

  resume(): void {
    if (!this.#alive || !this.#paused) return
    this.#paused = false
    this.#silentSinceMs = Infinity
    this.world.note('resumed', this)
    const held = this.#held
    this.#held = []
    // Increasing negative ties make the held events run in their order, before any newer event.
    held.forEach((event, i) => {
      this.world.reschedule(event, i / held.length - 1)
    })
  }

  #fallSilent(): void {
    this.#silentSinceMs = Math.min(this.#silentSinceMs, this.world.nowMs)
  }

  /** For SimWorld: keeps an event that became due during a pause. */
  hold(event: SimEvent): void {
    this.#held.push(event)
  }

  readonly #runDeferred = (): void => {
    const deferred = this.#deferred
    this.#deferred = []
    for (const fn of deferred) {
      if (!this.#alive) return
      fn()
    }
  }
}
