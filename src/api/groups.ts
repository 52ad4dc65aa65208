/**
 * Groups: the Raft groups of which a node has a replica. The meta group exists from the start of the process. Shards
 * are added at bootstrap, and come and go as the placement changes (M24).
 *
 * A session can be used with every group. Its commands are ordered within each group, but not between groups.
 */
import { assert } from '../lib/assert.ts'
import type { Group } from './group.ts'

export interface GroupsListener<Kind> {
  /** Called before the replica starts. */
  added(shard: Kind): void
  /** Called after the replica has stopped, and before its store is closed. */
  removed(shard: Kind): void
}

export class Groups<Kind extends Group = Group> {
  readonly meta: Kind
  readonly #byId: (Kind | undefined)[]
  readonly #listeners = new Set<GroupsListener<Kind>>()
  #all: readonly Kind[]

  constructor(meta: Kind) {
    this.meta = meta
    this.#byId = [meta]
    this.#all = [meta]
  }

  /** The number of shards in the cluster; 0 without shards, and before bootstrap. */
  get shardCount(): number {
    return this.meta.state.sharding.count
  }

  /** The meta group and this node's shards, in the order of their ids. Some may still be being copied. */
  get all(): readonly Kind[] {
    return this.#all
  }

  get shards(): readonly Kind[] {
    return this.#all.slice(1)
  }

  get(id: number): Kind | undefined {
    return this.#byId[id]
  }

  /** Reports the present shards as added, and then every change. The returned function removes the listener. */
  listen(listener: GroupsListener<Kind>): () => void {
    for (const shard of this.shards) listener.added(shard)
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  add(shard: Kind): void {
    assert(this.get(shard.id) === undefined, () => `This node already has shard ${shard.id}`)
    this.#byId[shard.id] = shard
    this.#all = this.#byId.filter((group) => group !== undefined)
    for (const listener of this.#listeners) listener.added(shard)
  }

  remove(shard: Kind): void {
    this.#byId[shard.id] = undefined
    this.#all = this.#all.filter((group) => group !== shard)
    for (const listener of this.#listeners) listener.removed(shard)
  }
}
