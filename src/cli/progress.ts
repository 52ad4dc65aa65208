/** Progress bar for long operations: one line on a terminal, and no output otherwise. */
import { bytesText } from '../lib/bytes-text.ts'

const STEP_MS = 100
const CLEAR = '\r\x1b[K'
const BAR_WIDTH = 24
/** The remaining time is estimated only after this long. */
const ESTIMATE_MS = 2_000

export type Terminal = Pick<NodeJS.WriteStream, 'write' | 'isTTY' | 'columns'>

export class ProgressBar {
  readonly #label: string
  readonly #terminal: Terminal
  readonly #textOf: (amount: number) => string
  readonly #sinceMs = performance.now()
  #shownMs = Number.NEGATIVE_INFINITY

  /** `label` names the activity, such as 'Copying'. `textOf` formats amounts, which are bytes by default. */
  constructor(label: string, terminal: Terminal = process.stderr, textOf = bytesText) {
    this.#label = label
    this.#terminal = terminal
    this.#textOf = textOf
  }

  /** May be called on every update; redraws are throttled. A `total` of 0 means unknown. */
  show(done: number, total: number): void {
    const nowMs = performance.now()
    if (this.#terminal.isTTY !== true || nowMs - this.#shownMs < STEP_MS) return
    this.#shownMs = nowMs
    const line = progressLine(this.#label, { done, total, ms: nowMs - this.#sinceMs }, this.#textOf)
    // Truncate, because a wrapped line could not be erased.
    this.#terminal.write(CLEAR + line.slice(0, (this.#terminal.columns || 80) - 1))
  }

  /** Erases the line. Call it before any other output, and at the end. */
  clear(): void {
    if (this.#shownMs > 0) this.#terminal.write(CLEAR)
    this.#shownMs = Number.NEGATIVE_INFINITY
  }
}

/** `done` of `total` bytes after `ms`. */
export function progressLine(
  label: string,
  { done, total, ms }: { done: number; total: number; ms: number },
  textOf = bytesText,
): string {
  if (total === 0) return `${label} ${textOf(done)}`
  const share = Math.min(1, done / total)
  const filled = Math.floor(share * BAR_WIDTH)
  const bar = '#'.repeat(filled).padEnd(BAR_WIDTH, '.')
  const line = `${label} [${bar}] ${Math.floor(share * 100)}% of ${textOf(total)}`
  if (ms < ESTIMATE_MS || done === 0) return line
  const leftSeconds = Math.ceil(((total - done) / done) * (ms / 1000))
  return `${line}, ${textOf((done / ms) * 1000)}/s, ${timeText(leftSeconds)} left`
}

export function entriesText(count: number): string {
  return `${Math.round(count)} entries`
}

function timeText(seconds: number): string {
  if (seconds < 60) return `${seconds} s`
  const minutes = Math.floor(seconds / 60)
  if (minutes < 60) return `${minutes} min ${seconds % 60} s`
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`
}
