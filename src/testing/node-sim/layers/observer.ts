/** Layer observer: counts what the layers of a run have reached, and checks that none is left at its end. */

import type { Layers } from '../../../engine/layers/layers.ts'
import { LOCK_KINDS } from '../../../engine/locks/lock-request.ts'
import type { Row } from '../../../engine/state/store.ts'
import { must } from '../../../lib/assert.ts'
import type { Node } from '../../../node/node.ts'
import { tableAt } from '../../../sql/rows/storage-keys.ts'
import { storeOf } from '../shard-helpers.ts'
import { check } from '../violation.ts'
import { ALL_BLOCKS } from './committed-puts.ts'

export class LayerObserver {
  /** All but `layers` count on every replica. A layer is also loaded when a node restarts. */
  readonly counts = {
    layers: 0,
    layersDropped: 0,
    layersLoaded: 0,
    layerReads: 0,
    mergeWaits: 0,
    writesInMerge: 0,
  }
  readonly #committed = new Set<string>()

  /** Call it before the process applies anything. */
  follow(node: Node, group: number): void {
    const { counts } = this
    const engine = must(node.engines[group], 'engine')
    const layers = engine.layers as Layers
    const store = storeOf(node, group)
    const [load, setMerging] = [layers.load.bind(layers), layers.setMerging.bind(layers)]
    const count = engine.tables.count.bind(engine.tables)
    const [pin, dropRange] = [store.pin.bind(store), store.dropRange.bind(store)]
    counts.layersLoaded += layers.merging.length
    layers.load = (reader) => {
      load(reader)
      counts.layersLoaded += layers.merging.length
    }
    layers.setMerging = (merging) => {
      setMerging(merging)
      for (const { id } of merging) counts.layers = this.#committed.add(`${group} ${id}`).size
      if (engine.locks.holders().some(({ waiting }) => waiting?.name[0] === LOCK_KINDS.layer))
        counts.mergeWaits++
    }
    engine.tables.count = (table, ...changes) => {
      if (layers.merging.some(({ prefixes }) => prefixes.some((prefix) => tableAt(prefix) === table)))
        counts.writesInMerge++
      count(table, ...changes)
    }
    store.dropRange = (from, to) => {
      if (from.startsWith(ALL_BLOCKS.from) && to.endsWith('\xff')) counts.layersDropped++
      dropRange(from, to)
    }
    store.pin = (isProtected) => {
      const state = pin(isProtected)
      if (layers.merging.length === 0) return state
      const walk = state.walk.bind(state)
      state.walk = (range, ...rest) => {
        if (range.from.startsWith(ALL_BLOCKS.from)) counts.layerReads++
        return walk(range, ...rest)
      }
      return state
    }
  }
}

/** Whether the node has a layer that is being staged or merged, or the lock of one. */
export function hasLayer({ engines }: Node): boolean {
  return engines.some(
    ({ layers, locks }) =>
      layers.merging.length > 0 ||
      locks.holders().some(({ grants }) => grants.some(({ name }) => name[0] === LOCK_KINDS.layer)),
  )
}

/** `records` are those of a replica without layers. */
export function checkNoBlocks(records: readonly Row[]): void {
  const { length } = records.filter(({ key }) => key.startsWith(ALL_BLOCKS.from))
  check(length === 0, () => `${length} blocks have outlived their layer`)
}
