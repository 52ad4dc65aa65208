/**
 * A watchdog for synchronous reads on the event loop. A hung disk blocks the loop, including every timer that would end
 * the process (R4), so a dedicated thread ends it instead (read-watch-worker.ts).
 */
import { Worker } from 'node:worker_threads'
import { killSelf } from './kill-self.ts'
import { siblingModule } from './sibling-module.ts'

const DEAD_MS = 30_000

/** The watchdog thread's workerData. */
export interface ReadWatchdogData {
  /** One shared word: the number of the read in progress, or 0. The thread clears it before it kills. */
  readonly current: Int32Array
  /** A read that takes longer ends the process. */
  readonly deadMs: number
}

export class ReadWatchdog {
  readonly #current = new Int32Array(new SharedArrayBuffer(4))
  #number = 0
  #worker: Worker | null = null

  constructor(deadMs = DEAD_MS) {
    const workerData: ReadWatchdogData = { current: this.#current, deadMs }
    try {
      this.#worker = new Worker(siblingModule('read-watch-worker', import.meta.url), {
        workerData,
        name: 'read-watch',
      })
    } catch {
      // The system cannot create another thread.
      return
    }
    this.#worker.unref()
    this.#worker.on('error', () => {})
    this.#worker.on('exit', () => {
      this.#worker = null
    })
  }

  /** Reads on the event loop are allowed only while the thread is running. */
  get isOn(): boolean {
    return this.#worker !== null
  }

  begin(): void {
    this.#number = (this.#number + 1) | 0
    Atomics.store(this.#current, 0, this.#number)
  }

  /** Does not return if the thread has started to kill the process: the sockets may already be closed. */
  end(): void {
    if (Atomics.exchange(this.#current, 0, 0) !== this.#number) killSelf()
  }

  close(): void {
    void this.#worker?.terminate()
    this.#worker = null
  }
}
