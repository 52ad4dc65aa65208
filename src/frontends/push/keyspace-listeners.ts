/** Listens to the effects of the meta group and of every shard, each of which has Redis keys of its own (M17). */

import type { EffectsListener } from '../../api/execute.ts'
import type { Executor } from '../../api/executor.ts'

export class KeyspaceListeners {
  readonly #executor: Executor
  readonly #listenerOf: (shard: number | undefined) => EffectsListener
  /** Indexed by group. */
  readonly #stops: (() => void)[] = []

  /** `listenerOf` gets what Session.shard is for the clients of a group. */
  constructor(executor: Executor, listenerOf: (shard: number | undefined) => EffectsListener) {
    this.#executor = executor
    this.#listenerOf = listenerOf
  }

  /** Call this for every new client, because the shards may have been added since the last call. */
  start(): void {
    for (let group = this.#stops.length; group <= this.#executor.shardCount; group++)
      this.#stops.push(this.#executor.listen(this.#listenerOf(group || undefined), group))
  }

  stop(): void {
    for (const stop of this.#stops.splice(0)) stop()
  }
}
