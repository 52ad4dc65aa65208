/** Full-screen terminal mode for the rest of the process. q or Ctrl-C exits, and the terminal is restored on exit. */

import { exitCodes } from '../exit.ts'
import { exitInterrupted, INTERRUPT_SIGNALS } from '../interrupted.ts'
import { truncateText } from '../sql/text-width.ts'

/** Switches to the alternate screen and hides the cursor. */
const ENTER = '\x1b[?1049h\x1b[?25l'
const LEAVE = '\x1b[?25h\x1b[?1049l'
const HOME = '\x1b[H'
const REST_OF_LINE = '\x1b[K'
const REST_OF_SCREEN = '\x1b[J'
const CTRL_C = '\x03'

/** Returns a function that draws lines. The lines must already be escaped. */
export function openScreen(): (lines: readonly string[]) => void {
  const { stdin, stdout } = process
  let shown: readonly string[] = []
  const draw = (lines: readonly string[]): void => {
    shown = lines
    const fitting = lines
      .slice(0, stdout.rows || undefined)
      .map((line) => truncateText(line, (stdout.columns || 80) - 1))
    stdout.write(`${HOME}${fitting.join(`${REST_OF_LINE}\r\n`)}${REST_OF_SCREEN}`)
  }
  const leave = (): void => void stdout.write(LEAVE)
  stdout.write(ENTER)
  stdout.on('resize', () => draw(shown))
  // Node.js resets raw mode by itself.
  process.once('exit', leave)
  for (const signal of INTERRUPT_SIGNALS) process.on(signal, () => exitInterrupted())
  if (stdin.isTTY) {
    stdin.setRawMode(true).on('data', (keys) => {
      if (keys.includes(CTRL_C)) exitInterrupted()
      if (keys.includes('q')) process.exit(exitCodes.ok)
    })
  }
  return draw
}
