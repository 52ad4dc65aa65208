/** Interrupt handling: runs cleanup hooks, which release remote resources, before the process exits. */
import { exitCodes } from './exit.ts'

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
