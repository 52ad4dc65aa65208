/**
 * Groups: the Raft groups of a node. The meta group exists from the start of the process. A joining node learns the
 * number of shards only at bootstrap, so the shards are added then, before any group starts. A node that has applied
 * anything therefore has all its groups.
 *
 * A session can be used with every group. Its commands are ordered within each group, but not between groups.
 */
import { assert, must } from '../lib/assert.ts'
import { groupOfOwner } from '../protocol/shards.ts'
import type { Group } from './group.ts'

export class Groups<Kind extends Group = Group> {
  readonly meta: Kind
  #shards: readonly Kind[] = []
  #all: readonly Kind[]

  constructor(meta: Kind) {
    this.meta = meta
    this.#all = [meta]
  }

  /** Shard K is at index K - 1. An unsharded cluster has none. */
  get shards(): readonly Kind[] {
    return this.#shards
  }

  /** The meta group and the shards, indexed by their ids. */
  get all(): readonly Kind[] {
    return this.#all
  }

  /** The group that has an account's rows of USER and STREAM tables (M2). Without shards, that is the meta group. */
  ofOwner(name: string): Kind {
    return must(this.#all[groupOfOwner(name, this.#shards.length)], 'group of an owner')
  }

  addShards(shards: readonly Kind[]): void {
    assert(this.#shards.length === 0, 'The shards were already added')
    this.#shards = shards
    this.#all = [this.meta, ...shards]
  }
}
