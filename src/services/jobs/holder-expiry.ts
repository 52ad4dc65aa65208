/** Holder expiry: a leader job that ends the lock holders of nodes whose lease has expired (P18). */
import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { endHoldersCommand } from '../../engine/locks/command-builders.ts'

export function holderExpiry({ locks }: Pick<AppliedState, 'locks'>): LeaderJob {
  return {
    name: 'holder_expiry',
    intervalMs: 250,
    *run(pass) {
      for (const lease of locks.leases()) {
        if (locks.hasExpired(lease, pass.nowMs())) yield* pass.submit(endHoldersCommand(lease.session))
      }
    },
  }
}
