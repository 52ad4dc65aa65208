/** The leader jobs that maintain the catalog log (M7) in the meta group of a sharded cluster. */

import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { deleteRecordsCommand, emptyRecordCommand } from '../../engine/shards/commands.ts'
import {
  CATALOG_LOG,
  decodeItem,
  ITEM_HEADER_SIZE,
  type NumberedItem,
} from '../../engine/shards/numbered-log.ts'
import { limits } from '../../protocol/limits.ts'

const BATCH_RECORDS = 1_000

type CatalogState = Pick<AppliedState, 'sharding' | 'engineLevel' | 'wallTime'>

export function catalogJobs(state: CatalogState): LeaderJob[] {
  return [versionRecord(state), recordRetention(state)]
}

/** M6: only a command stores a record, so an idle cluster needs one to pass a new cluster version to its shards. */
function versionRecord(state: CatalogState): LeaderJob {
  return {
    name: 'catalog_version',
    intervalMs: 0,
    *run(pass) {
      const { engineLevel, sharding } = state
      if (engineLevel > sharding.head.level) yield* pass.submit(emptyRecordCommand())
    },
  }
}

function recordRetention({ sharding, wallTime }: CatalogState): LeaderJob {
  return {
    name: 'catalog_retention',
    intervalMs: 10_000,
    *run(pass) {
      const isDue = ({ wallMs, endBytes, size }: NumberedItem): boolean =>
        wallTime.toWall(pass.nowMs()) - wallMs >= limits.catalogLogMs ||
        sharding.reportedByAll.bytes - (endBytes - size) > limits.catalogLogBytes
      // Usually not even the oldest record is due.
      for (let limit = 1; sharding.deleted.version < sharding.reportedByAll.version; limit = BATCH_RECORDS) {
        const range = CATALOG_LOG.range(sharding.deleted.version, sharding.reportedByAll.version)
        const rows = yield* pass.read(range, limit, ITEM_HEADER_SIZE)
        const last = rows.map(({ value }) => decodeItem(value)).findLast(isDue)
        if (last === undefined) return
        pass.propose(deleteRecordsCommand(last.number))
        yield* pass.sleep(0)
      }
    },
  }
}
