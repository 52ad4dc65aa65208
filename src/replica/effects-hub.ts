/**
 * Effects hub: delivers the engine's effects to all listeners on this node in log order, with the session that
 * submitted the command if it is local. It calls reset() when a Raft snapshot has replaced the state, because the
 * effects in between were never seen here. Listeners run while entries are applied: they only take notes and never
 * throw.
 */

import type { EffectsListener, Session } from '../api/execute.ts'
import type { Effects } from '../engine/effects/effects.ts'
import type { Engine } from '../engine/types.ts'

export class EffectsHub {
  readonly #engine: Engine
  #listeners: readonly EffectsListener[] = []
  #author: Session | null = null

  constructor(engine: Engine) {
    this.#engine = engine
  }

  get isOn(): boolean {
    return this.listenerCount > 0
  }

  get listenerCount(): number {
    return this.#listeners.length
  }

  /** The returned function removes the listener. */
  listen(listener: EffectsListener): () => void {
    this.#setListeners([...this.#listeners, listener])
    return () => this.#setListeners(this.#listeners.filter((other) => other !== listener))
  }

  /** The session whose command is applied next; null when it is none of this node's clients. */
  setAuthor(author: Session | null): void {
    this.#author = author
  }

  /** The state was replaced. */
  reset(): void {
    for (const listener of this.#listeners) listener.reset()
  }

  #setListeners(listeners: readonly EffectsListener[]): void {
    this.#listeners = listeners
    this.#engine.onEffects(listeners.length === 0 ? null : this.#publish)
    const isMonitored = listeners.some(({ scriptCalled }) => scriptCalled !== undefined)
    this.#engine.onScriptCalls(isMonitored ? this.#publishScriptCall : null)
  }

  readonly #publish = (effects: Effects): void => {
    for (const listener of this.#listeners) listener.effects(effects, this.#author)
  }

  readonly #publishScriptCall = (database: number, words: readonly Buffer[]): void => {
    for (const listener of this.#listeners) listener.scriptCalled?.(database, words)
  }
}
