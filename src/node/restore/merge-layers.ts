/** Offline merge (L11): finishes the committed layers, so that resharding finds all rows in their tables. */

import { mergeCommand } from '../../engine/layers/commands.ts'
import type { Callback } from '../../storage/disk.ts'
import { eachInSeries } from '../../storage/steps.ts'
import { executeOffline, type OfflineWriter } from './offline-batches.ts'
import type { OfflineState } from './offline-state.ts'

export function mergeLayers(state: OfflineState, writer: OfflineWriter, done: Callback): void {
  const { layers } = state.engine
  const step = (_block: unknown, next: Callback): void => {
    const [layer] = layers.merging
    if (layer === undefined) return next(null)
    executeOffline(state, mergeCommand(layer), 'merge a layer', (error) => {
      if (error === null) writer.endEntry(() => next(null))
      else next(error)
    })
  }
  // Each step merges at least one block.
  eachInSeries(
    Array.from({ length: layers.merging.reduce((sum, { blocks }) => sum + blocks, 0) }),
    step,
    done,
  )
}
