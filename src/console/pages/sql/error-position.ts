/** Error positions: maps a position in the SQL that was sent to a position in the editor. */

/** The text to run, and the editor's text before it. */
export interface SelectedSql {
  readonly before: string
  readonly text: string
}

export interface EditorPosition {
  /** In UTF-16 units, from 0. */
  readonly offset: number
  readonly line: number
  readonly column: number
}

/** `sent` starts at `start` in the selected text, or before it if that is negative. `position` counts from 1. */
export function locate(chosen: SelectedSql, sent: string, start: number, position: number): EditorPosition {
  const units = [...sent.slice(0, 2 * position)].slice(0, position - 1).join('').length
  const ahead = chosen.before + chosen.text.slice(0, Math.max(0, start + units))
  const lines = ahead.split('\n')
  return { offset: ahead.length, line: lines.length, column: [...(lines.at(-1) ?? '')].length + 1 }
}
