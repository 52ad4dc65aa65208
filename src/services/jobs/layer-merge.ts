/** Layer merge (L9): a leader job that moves the records of committed layers into their tables. They take turns. */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { mergeCommand } from '../../engine/layers/commands.ts'
import { limits } from '../../protocol/limits.ts'

/** The steps that share a round trip. They may also share an entry, and then stall other clients together. */
const STEPS = 4

export function layerMerge({ layers, sharding }: Pick<AppliedState, 'layers' | 'sharding'>): LeaderJob {
  return {
    name: 'layer_merge',
    // Writers are waiting for this job, and an idle pass reads nothing.
    intervalMs: 0,
    *run(pass) {
      // L12: the steps are never refused, so it is the job that waits for a long outbox.
      const isPaused = (): boolean => sharding.outbox.bytes > limits.outboxBytes
      for (let turn = 0; !isPaused(); turn++) {
        const layer = layers.merging[turn % layers.merging.length]
        if (layer === undefined) return
        for (let step = 1; step < STEPS; step++) pass.propose(mergeCommand(layer))
        yield* pass.submit(mergeCommand(layer))
      }
    },
  }
}
