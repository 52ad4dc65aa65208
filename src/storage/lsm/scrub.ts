/**
 * Scrub: checks SSTables in the background, so that damage to rarely read files is found while other nodes still have
 * the data. It checks in rotation that each file exists with the right size, and slowly verifies the block checksums.
 */
import type { Clock, Timer } from '../../lib/clock.ts'
import type { SSTable } from './sstable.ts'
import type { LsmState } from './state.ts'

const STEP_MS = 10_000
/** The files checked and the bytes read in one step, which comes to 8 GiB a day. */
const FILES = 16
const READ_BYTES = 1024 * 1024

export class StoreScrubber {
  readonly #state: LsmState
  readonly #clock: Clock
  readonly #storeCount: () => number
  #timer: Timer | null = null
  /** The last file whose existence was checked. */
  #lastChecked = ''
  /** The file that is being verified, and the offset reached. */
  #reading = ''
  #offset = 0

  /** The stores of a node divide the rate among themselves (M4). */
  constructor(state: LsmState, clock: Clock, storeCount: () => number) {
    this.#storeCount = storeCount
    this.#state = state
    this.#clock = clock
    this.#scheduleStep()
  }

  close(): void {
    this.#timer?.cancel()
  }

  #scheduleStep(): void {
    this.#timer = this.#clock.setTimer(STEP_MS * this.#storeCount(), () => this.#step())
  }

  #step(): void {
    this.#scheduleStep()
    const tables = this.#state.version.tables.toSorted((a, b) => (a.info.name < b.info.name ? -1 : 1))
    for (let i = Math.min(FILES, tables.length); i > 0; i--) {
      const table = after(tables, this.#lastChecked)
      this.#lastChecked = table?.info.name ?? ''
      table?.checkFile()
    }
    const current = tables.find(({ info }) => info.name === this.#reading && this.#offset < info.size)
    const table = current ?? after(tables, this.#reading)
    if (table === undefined) return
    if (table !== current) this.#offset = 0
    this.#reading = table.info.name
    // read() reports any damage. Bytes that cannot be read now are skipped until the next round.
    table.read(this.#offset, READ_BYTES, () => {})
    this.#offset += READ_BYTES
  }
}

/** The SSTable after `name`, wrapping around to the first. */
function after(tables: readonly SSTable[], name: string): SSTable | undefined {
  return tables.find(({ info }) => info.name > name) ?? tables[0]
}
