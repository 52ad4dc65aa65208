/** Interrupt handling: runs cleanup hooks, which release remote resources, before the process exits. */
import { exitCodes } from './exit.ts'

/** An unresponsive server must not delay the exit for longer than this. */
const PATIENCE_MS = 2_000

type Duty = (done: () => void) => void

const duties = new Set<Duty>()

/** Registers a cleanup hook. Returns a function that unregisters it. */
export function beforeEnd(duty: Duty): () => void {
  duties.add(duty)
  return () => void duties.delete(duty)
}

/** Call from a signal handler. Runs the hooks, then `beforeExit`, and exits. */
export function endInterrupted(farewell: () => void = () => {}): void {
  const end = (): void => {
    farewell()
    process.exit(exitCodes.interrupted)
  }
  let left = duties.size
  if (left === 0) return end()
  setTimeout(end, PATIENCE_MS)
  for (const duty of duties)
    duty(() => {
      left--
      if (left === 0) end()
    })
}
