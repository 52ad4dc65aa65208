/** The part of an unsafe recovery that makes all groups of a sharded cluster agree with each other (M23). */

import { SHARDS_LEVEL } from '../../engine/history/versions.ts'
import { emptyRecordCommand, shardCommands } from '../../engine/shards/commands.ts'
import type { CommandCursor } from '../../protocol/command-cursor.ts'
import type { Member } from '../../protocol/members.ts'
import type { Callback } from '../../storage/disk.ts'
import { eachInSeries, steps } from '../../storage/steps.ts'
import { executeOffline } from './offline-batches.ts'
import { ShardRecovery } from './shard-recovery.ts'
import type { SurveyedShard } from './survey.ts'
import type { SurvivingGroup } from './surviving-group.ts'

/** Takes each group to the first state of a new cluster with the single member `self`. */
export function recoverGroups(
  meta: SurvivingGroup,
  shards: readonly SurvivingGroup[],
  self: Member,
  done: Callback<readonly SurveyedShard[]>,
): void {
  const surveys: SurveyedShard[] = []
  const { engine } = meta.state
  const sharding = engine.offlineSharding
  // A shard may need these records. The new cluster deletes them later.
  const omits = ({ code }: CommandCursor): boolean => code === shardCommands.deleteRecords.code
  const recoverShard = (shard: SurvivingGroup, next: Callback): void =>
    new ShardRecovery(shard, meta.state).run((error, survey) => {
      if (error !== null) return next(error)
      surveys.push(survey)
      const own = shard.state.engine.offlineSharding
      sharding.resetReport(own)
      own.restartBackfills(sharding)
      shard.startCluster(self, next)
    })
  const restartTasks = (next: Callback): void => {
    sharding.restartBackfills(sharding)
    // No other task may get the number of the next record, which the restarted ones have taken.
    if (engine.engineLevel < SHARDS_LEVEL) next(null)
    else executeOffline(meta.state, emptyRecordCommand(), 'store a catalog record', next)
  }
  steps(
    [
      (next) => meta.replay(meta.log.lastIndex(), omits, next),
      (next) => eachInSeries(shards, recoverShard, next),
      restartTasks,
      (next) => meta.startCluster(self, next),
    ],
    (error) => done(error, surveys),
  )
}
