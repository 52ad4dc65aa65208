/** The leader jobs of a group. A shard has no leases, topics or SHARED rows to look after. */

import type { StartScan } from '../../api/backfill-scan.ts'
import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { collectionGc } from './collection-gc.ts'
import { fileGc } from './file-gc.ts'
import { holderExpiry } from './holder-expiry.ts'
import { IndexBackfill } from './index-backfill.ts'
import { indexGc } from './index-gc.ts'
import { layerMerge } from './layer-merge.ts'
import { replicationTrim } from './replication-trim.ts'
import { temporaryGc } from './temporary-gc.ts'
import { TombstoneGc } from './tombstone-gc.ts'
import { topicRetention } from './topic-retention.ts'
import { leaseExpiry, ttlExpiryJobs } from './ttl-expiry.ts'
import { userPurge } from './user-purge.ts'

export function leaderJobs(state: AppliedState, startScan?: StartScan, slotKeepBytes?: number): LeaderJob[] {
  const inMetaGroup = (job: LeaderJob): LeaderJob[] => (state.sharding.isShard ? [] : [job])
  return [
    ...ttlExpiryJobs(state),
    ...inMetaGroup(leaseExpiry()),
    collectionGc,
    new IndexBackfill(state, startScan),
    ...inMetaGroup(new TombstoneGc(state)),
    userPurge,
    fileGc,
    ...inMetaGroup(topicRetention(state)),
    holderExpiry(state),
    layerMerge(state),
    ...inMetaGroup(temporaryGc(state)),
    ...inMetaGroup(indexGc(state)),
    ...inMetaGroup(replicationTrim(state, slotKeepBytes)),
  ]
}
