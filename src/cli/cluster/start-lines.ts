/**
 * Startup progress display: one line per node, printed at once. On a terminal, a tick is appended when the node is
 * ready. Other output is never modified.
 */

/** The subset of a terminal stream that this class uses. */
export interface TerminalOutput {
  readonly isTTY?: boolean
  readonly columns?: number
  write(text: string): unknown
}

const READY = ' ✓'

export class StartLines {
  readonly #screen: TerminalOutput
  readonly #lines: { readonly name: string; readonly text: string }[] = []
  readonly #ready = new Set<string>()

  constructor(screen: TerminalOutput) {
    this.#screen = screen
  }

  add(name: string, text: string): void {
    this.#lines.push({ name, text })
    this.#screen.write(`${text}\n`)
  }

  /** The cursor must be just below the last line added. */
  tick(name: string): void {
    if (this.#ready.has(name) || !this.#canTick()) return
    const index = this.#lines.findIndex((line) => line.name === name)
    const line = this.#lines[index]
    if (line === undefined) return
    this.#ready.add(name)
    const up = this.#lines.length - index
    this.#screen.write(`\x1b[${up}A\r${line.text}${READY}\x1b[${up}B\r`)
  }

  /** A wrapped line takes two rows, which would break the row count. */
  #canTick(): boolean {
    const width = Math.max(...this.#lines.map(({ text }) => text.length + READY.length))
    return this.#screen.isTTY === true && width < (this.#screen.columns ?? 0)
  }
}
