/** The leader jobs of a group. A shard has no keys, leases, topics or SHARED rows to look after. */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { collectionGc } from './collection-gc.ts'
import { fileGc } from './file-gc.ts'
import { holderExpiry } from './holder-expiry.ts'
import { IndexBackfill } from './index-backfill.ts'
import { TombstoneGc } from './tombstone-gc.ts'
import { topicRetention } from './topic-retention.ts'
import { ownerRowExpiry, ttlExpiryJobs } from './ttl-expiry.ts'
import { userPurge } from './user-purge.ts'

export function leaderJobs(state: AppliedState): LeaderJob[] {
  if (state.sharding.isShard)
    return [ownerRowExpiry(state), new IndexBackfill(state), userPurge, fileGc, holderExpiry(state)]
  return [
    ...ttlExpiryJobs(state),
    collectionGc,
    new IndexBackfill(state),
    new TombstoneGc(state),
    userPurge,
    fileGc,
    topicRetention(state),
    holderExpiry(state),
  ]
}
