/**
 * A limit on concurrent HTTP requests to one node, shared by all clients in the process. A browser opens only six
 * connections to a host, and one must stay free for probes: a probe that waits in line makes a healthy node look
 * frozen.
 */
import type { Scope } from './scope.ts'

interface Queue {
  running: number
  readonly waiting: Set<() => void>
}

const queues = new Map<string, Queue>()

/** Runs `request` once fewer than `limit` run for `address`. Resolves with 'unsent' if `scope` aborts before that. */
export async function limited<T>(
  address: string,
  limit: number,
  scope: Scope,
  request: () => Promise<T>,
): Promise<T | 'unsent'> {
  const queue = queues.get(address) ?? { running: 0, waiting: new Set() }
  queues.set(address, queue)
  if (queue.running < limit) queue.running++
  else {
    const isAdmitted = await new Promise<boolean>((resolve) => {
      const admit = (): void => resolve(true)
      queue.waiting.add(admit)
      scope.whenAborted(() => queue.waiting.delete(admit) && resolve(false))
    })
    if (!isAdmitted) return 'unsent'
  }
  try {
    return scope.aborted ? 'unsent' : await request()
  } finally {
    // The next request takes over this one's count.
    const [next] = queue.waiting
    if (next !== undefined && queue.waiting.delete(next)) next()
    else if (--queue.running === 0) queues.delete(address)
  }
}
