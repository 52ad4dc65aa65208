/** Interrupt handling: an abort signal for a graceful stop, and cleanup hooks that release remote resources. */
import { exitCodes } from '../remote/cli-error.ts'

export const INTERRUPT_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
/** An unresponsive server must not delay the exit for longer than this. */
const CLEANUP_TIMEOUT_MS = 2_000

type CleanupHook = (done: () => void) => void

const hooks = new Set<CleanupHook>()

/** Registers a cleanup hook. Returns a function that unregisters it. */
export function onInterrupt(hook: CleanupHook): () => void {
  hooks.add(hook)
  return () => void hooks.delete(hook)
}

/** Call from a signal handler. Runs the hooks, then `beforeExit`, and exits. */
export function exitInterrupted(beforeExit: () => void = () => {}): void {
  const end = (): void => {
    beforeExit()
    process.exit(exitCodes.interrupted)
  }
  let left = hooks.size
  if (left === 0) return end()
  setTimeout(end, CLEANUP_TIMEOUT_MS)
  for (const hook of hooks)
    hook(() => {
      left--
      if (left === 0) end()
    })
}

/** Returns a signal that aborts on SIGINT, SIGTERM or SIGHUP, to allow cleanup. A second one exits at once. */
export function interruptSignal(): AbortSignal {
  const interrupted = new AbortController()
  for (const signal of INTERRUPT_SIGNALS) {
    process.on(signal, () => {
      if (interrupted.signal.aborted) process.exit(exitCodes.interrupted)
      interrupted.abort()
    })
  }
  return interrupted.signal
}

export function aborted(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(undefined), { once: true }))
}
