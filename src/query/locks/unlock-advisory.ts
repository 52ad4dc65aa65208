/** The release of all advisory locks of a session. It keeps its slots, or a temporary one would be dropped (D5). */

import { LOCK_KINDS } from '../../engine/locks/lock-request.ts'
import type { Holder } from './holder.ts'
import { requestOfKey } from './session-locks.ts'

export function unlockAdvisory(holder: Holder, done: () => void): void {
  const { sessionLocks } = holder
  const keys = [...sessionLocks.keys()].filter((key) => requestOfKey(key).name[0] !== LOCK_KINDS.slot)
  if (keys.length === sessionLocks.size) return holder.unlockAll(done)
  for (const key of keys) sessionLocks.delete(key)
  if (keys.length === 0) done()
  else holder.unlock(keys.map(requestOfKey), done)
}
