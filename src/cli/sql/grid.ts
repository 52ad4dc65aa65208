/**
 * The table renderer: fits rows to the terminal by truncating wide columns. If that is not enough, it uses the expanded
 * display, with one line per column.
 */
import { textWidth, truncateText, visibleText } from '../../remote/text-width.ts'

export interface GridColumn {
  readonly name: string
  /** Numbers are right-aligned. */
  readonly isNumeric: boolean
}

type Row = readonly (string | null)[]

const MIN_COLUMN_WIDTH = 8
const NULL = 'NULL'

/** `width` is the terminal width, or Infinity without a terminal. `isExpanded` forces the expanded display. */
export function formatGrid(
  columns: readonly GridColumn[],
  rows: readonly Row[],
  width: number,
  isExpanded = false,
): string {
  const headers = columns.map(({ name }) => visibleText(name))
  const cells = rows.map((row) => row.map((cell) => (cell === null ? NULL : visibleText(cell))))
  const natural = headers.map((head, at) => widest([head, ...cells.map((row) => row[at] as string)]))
  const widths = isExpanded ? null : fitWidths(natural, width - 3 * columns.length - 1)
  if (widths === null) return formatLists(headers, cells, width)
  const rule = (left: string, middle: string, right: string): string =>
    `${left}${widths.map((one) => '─'.repeat(one + 2)).join(middle)}${right}`
  const line = (texts: readonly string[], isHead: boolean): string => {
    const padded = texts.map((text, at) =>
      pad(
        truncateText(text, widths[at] as number),
        widths[at] as number,
        !isHead && columns[at]?.isNumeric === true,
      ),
    )
    return `│ ${padded.join(' │ ')} │`
  }
  return [
    rule('┌', '┬', '┐'),
    line(headers, true),
    rule('├', '┼', '┤'),
    ...cells.map((row) => line(row, false)),
    rule('└', '┴', '┘'),
  ].join('\n')
}

function formatLists(headers: readonly string[], rows: readonly string[][], width: number): string {
  const widthOfHeads = widest(headers)
  const left = Math.max(MIN_COLUMN_WIDTH, width - widthOfHeads - 3)
  return rows
    .map((row, at) => {
      const lines = row.map((cell, column) => {
        return `${pad(headers[column] as string, widthOfHeads, false)} │ ${truncateText(cell, left)}`
      })
      return [`─[ row ${at + 1} ]─`, ...lines].join('\n')
    })
    .join('\n')
}

/** Shrinks the widest columns until the sum is at most `available`. Returns null if that is impossible. */
function fitWidths(natural: readonly number[], available: number): readonly number[] | null {
  const sum = (widths: readonly number[]): number => widths.reduce((all, width) => all + width, 0)
  if (sum(natural) <= available) return natural
  let low = MIN_COLUMN_WIDTH
  let high = Math.max(MIN_COLUMN_WIDTH, ...natural)
  const cutAt = (most: number): number[] => natural.map((width) => Math.min(width, most))
  if (sum(cutAt(low)) > available) return null
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2)
    if (sum(cutAt(middle)) <= available) low = middle
    else high = middle
  }
  return cutAt(low)
}

function widest(texts: readonly string[]): number {
  return texts.reduce((most, text) => Math.max(most, textWidth(text)), 0)
}

function pad(text: string, width: number, isRight: boolean): string {
  const blanks = ' '.repeat(Math.max(0, width - textWidth(text)))
  return isRight ? blanks + text : text + blanks
}
