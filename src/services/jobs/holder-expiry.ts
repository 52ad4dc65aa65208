/** Holder expiry: a leader job that ends the lock holders of nodes whose lease has expired (P18). */
import type { AppliedState, LeaderJob } from '../../api/group.ts'
import { endHoldersCommand, RENEW_LEASE } from '../../engine/locks/command-builders.ts'

export function holderExpiry(state: Pick<AppliedState, 'locks' | 'stampMs'>): LeaderJob {
  const { locks } = state
  return {
    name: 'holder_expiry',
    intervalMs: 250,
    *run(pass) {
      for (const lease of locks.leases()) {
        if (!locks.hasExpired(lease, pass.nowMs())) continue
        // A faster node may count on expensive commands that this one has yet to apply. This waits for them.
        yield* pass.submit(RENEW_LEASE)
        if (locks.hasExpired(lease, state.stampMs)) yield* pass.submit(endHoldersCommand(lease.session))
      }
    },
  }
}
