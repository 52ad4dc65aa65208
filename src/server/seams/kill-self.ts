/**
 * The last resort against a hung disk (R4): SIGKILL to this process. A normal exit joins all threads, and a thread that
 * hangs in the kernel never returns.
 */

/** If the signal is delivered at all, the process is dead within this time. */
const KILLED_MS = 100

export function killSelf(): never {
  process.kill(process.pid, 'SIGKILL')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, KILLED_MS)
  // PID 1 of a container ignores signals from inside it. The trap at the end of abort() still kills it.
  process.abort()
}
