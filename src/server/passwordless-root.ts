/** A startup warning for a cluster that has users but no root password, so that any client may do anything. */
import { ROOT } from '../api/execute.ts'
import type { Executor } from '../api/executor.ts'
import type { Clock } from '../lib/clock.ts'

const TIMEOUT_MS = 30_000
const RETRY_MS = 5_000

export function warnOfPasswordlessRoot(
  node: Pick<Executor, 'accounts' | 'openSession' | 'closeSession'>,
  clock: Clock,
  warn: (message: string) => void,
): void {
  const session = node.openSession()
  const check = (): void => {
    let hasUsers = false
    const visit = (): boolean => {
      hasUsers = true
      return false
    }
    const deadlineMs = clock.monotonicMs() + TIMEOUT_MS
    const options = { session, consistency: 'linearizable', deadlineMs, principal: ROOT } as const
    node.accounts.list(visit, options, (error) => {
      // There may be no leader yet.
      if (error !== null) return void clock.setTimer(RETRY_MS, check)
      node.closeSession(session)
      if (hasUsers)
        warn(
          'User accounts exist, but root has no password: anyone who can reach this node is root. Set --password',
        )
    })
  }
  check()
}
