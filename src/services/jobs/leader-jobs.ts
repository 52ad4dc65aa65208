/** The list of leader jobs that every group runs. */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { collectionGc } from './collection-gc.ts'
import { fileGc } from './file-gc.ts'
import { holderExpiry } from './holder-expiry.ts'
import { IndexBackfill } from './index-backfill.ts'
import { TombstoneGc } from './tombstone-gc.ts'
import { topicRetention } from './topic-retention.ts'
import { ttlExpiryJobs } from './ttl-expiry.ts'
import { userPurge } from './user-purge.ts'

export function leaderJobs(state: AppliedState): LeaderJob[] {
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
