/**
 * User purge: a leader job that deletes the rows of dropped users once they can no longer be restored. Each command
 * deletes one batch (engine/accounts/user-purge.ts).
 */
import type { LeaderJob } from '../../api/group.ts'
import { duePurgesRange } from '../../engine/accounts/user-purge.ts'
import { internalCommands } from '../../engine/commands/command-table.ts'
import { fromByteString } from '../../lib/bytes.ts'

export const userPurge: LeaderJob = {
  name: 'user_purge',
  intervalMs: 1_000,
  *run(pass) {
    for (;;) {
      const [due] = yield* pass.read(duePurgesRange(pass.nowMs()), 1)
      if (due === undefined) return
      pass.propose({ code: internalCommands.purgeUser.code, args: [fromByteString(due.key)] })
      yield* pass.sleep(0)
    }
  },
}
