/** The layout of EXPLAIN output. Lines are wrapped and never truncated, because the row counts are at their ends. */

import { textWidth, visibleText } from '../../remote/text-width.ts'
import { formatGrid } from './grid.ts'

const INDENT = /^ *(?:-> )?/
const CONTINUATION = 2
const BORDERS = '│  │'.length

/** `width` is the terminal width, or Infinity without a terminal. */
export function formatPlan(lines: readonly string[], width: number): string {
  const rows = lines.flatMap((line) => wrapLine(visibleText(line), width - BORDERS)).map((line) => [line])
  return formatGrid([{ name: 'plan', isNumeric: false }], rows, Number.POSITIVE_INFINITY)
}

/** Breaks a line at spaces. The continuation lines are indented past its start, so that the tree stays visible. */
function wrapLine(line: string, width: number): string[] {
  if (textWidth(line) <= width) return [line]
  const head = INDENT.exec(line)?.[0] ?? ''
  const hanging = ' '.repeat(head.length + CONTINUATION)
  const [first = '', ...words] = line.slice(head.length).split(' ')
  const lines = [head + first]
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`
    if (textWidth(longer) <= width) lines[lines.length - 1] = longer
    else lines.push(hanging + word)
  }
  return lines
}
