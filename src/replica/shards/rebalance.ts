/** Rebalancing (M5): asks all shards at once to give their leadership to their preferred replicas. */
import type { Group } from '../../api/group.ts'
import { explainAnswer } from '../../protocol/membership-answers.ts'
import { shardList } from './shard-list.ts'

/** `done` gets null, or each reason for a failure with the shards that gave it. */
export function rebalance(shards: readonly Group[], done: (error: string | null) => void): void {
  if (shards.length === 0) return done(null)
  const failures = new Map<string, number[]>()
  let left = shards.length
  for (const shard of shards) {
    shard.admin({ kind: 'rebalance' }, (error) => {
      if (error !== null) failures.set(error, [...(failures.get(error) ?? []), shard.id])
      if (--left > 0) return
      const texts = [...failures].map(
        ([why, ids]) => `${shardList(ids.sort((a, b) => a - b))}: ${explainAnswer(why)}`,
      )
      done(texts.length === 0 ? null : texts.join('; '))
    })
  }
}
