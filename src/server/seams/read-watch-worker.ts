/**
 * The watchdog thread (read-watch.ts): kills the process if a read on the main thread hangs (R4). Only time in which
 * the process was running counts: each tick counts once, however late it comes.
 */
import { write } from 'node:fs'
import { workerData } from 'node:worker_threads'
import { closeSockets } from './close-sockets.ts'
import type { ReadWatchdogData } from './read-watch.ts'

const TICK_MS = 1_000

const { current, deadMs } = workerData as ReadWatchdogData
const sleepWord = new Int32Array(new SharedArrayBuffer(4))

function sleep(): void {
  Atomics.wait(sleepWord, 0, 0, TICK_MS)
}

/** Closes sockets first: a thread that hangs in the kernel keeps them open even after SIGKILL. */
function end(): void {
  // The logger belongs to the blocked thread, so this thread formats the line itself.
  const message = `A disk read has not completed for ${deadMs / 1_000} s; exiting`
  const line = { level: 'error', time: new Date().toISOString(), event: 'disk_read_hung', message }
  // Write asynchronously, because standard error may be a file on the hung disk.
  write(2, `${JSON.stringify(line)}\n`, () => {})
  sleep()
  closeSockets()
  // PID 1 of a container survives this until its event loop runs again (ReadWatchdog.end()).
  process.kill(process.pid, 'SIGKILL')
}

let seen = 0
let heldMs = 0
for (;;) {
  sleep()
  const read = Atomics.load(current, 0)
  heldMs = read !== 0 && read === seen ? heldMs + TICK_MS : 0
  seen = read
  if (heldMs >= deadMs && Atomics.compareExchange(current, 0, read, 0) === read) end()
}
