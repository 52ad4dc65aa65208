/**
 * File GC: a leader job that releases the files of dropped tables and columns, and removes the files that no row refers
 * to. Each command handles one batch (engine/files/commands.ts).
 */
import type { LeaderJob } from '../../api/group.ts'
import { fileCommands } from '../../engine/files/commands.ts'
import {
  dueFilesRange,
  fileOfQueueEntry,
  SWEEPS_RANGE,
  tableOfSweep,
} from '../../engine/files/file-records.ts'

const BATCH_FILES = 250

export const fileGc: LeaderJob = {
  name: 'file_gc',
  intervalMs: 1_000,
  *run(pass) {
    for (;;) {
      const [sweep] = yield* pass.read(SWEEPS_RANGE, 1)
      const due = yield* pass.read(dueFilesRange(pass.nowMs()), BATCH_FILES)
      if (sweep === undefined && due.length === 0) return
      if (sweep !== undefined)
        pass.propose({
          code: fileCommands.sweepFileLinks.code,
          args: [Buffer.from(`${tableOfSweep(sweep.key)}`)],
        })
      const ids = due.map(({ key }) => Buffer.from(fileOfQueueEntry(key)))
      if (ids.length > 0) pass.propose({ code: fileCommands.removeFiles.code, args: ids })
      yield* pass.sleep(0)
    }
  },
}
