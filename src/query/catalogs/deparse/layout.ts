/** Layout: text with line breaks that are indented by PostgreSQL's rules, for the definitions in the catalogs. */

/** Starts a line at the current level plus `extra`. `before` and `after` change the level around that. */
interface LineBreak {
  readonly before: number
  readonly extra: number
  readonly after: number
}

export type TextLayout =
  | string
  | LineBreak
  | { readonly indent: number }
  /** Its changes of the level end with it. */
  | { readonly scope: TextLayout }
  | readonly TextLayout[]

export const STEP = 8
export const HALF_STEP = 4
/** Deeper levels are indented less, and wrap around. */
const DEEPEST = 40

export function lineBreak(before = 0, after = 0, extra = 0): LineBreak {
  return { before, after, extra }
}

/** A line that belongs to the query around it, such as that of FROM or of a JOIN. */
export function clause(text: TextLayout, extra: number): TextLayout {
  return [lineBreak(-STEP, STEP, extra), text]
}

export function separated(items: readonly TextLayout[], separator: TextLayout = ', '): TextLayout {
  return items.map((item, at) => (at === 0 ? item : [separator, item]))
}

export function render(layout: TextLayout): string {
  const lines: string[] = []
  let [line, level] = ['', 0]
  const write = (part: TextLayout): void => {
    if (typeof part === 'string') line += part
    else if ('length' in part) part.forEach(write)
    else if ('indent' in part) level += part.indent
    else if ('scope' in part) {
      const outer = level
      write(part.scope)
      level = outer
    } else {
      level += part.before
      const text = line.trimEnd()
      // A CASE that begins a line does not break it again.
      if (text !== '' || lines.length === 0) lines.push(text)
      const width = level < DEEPEST ? Math.max(level, 0) : Math.floor((level - DEEPEST) / HALF_STEP) % DEEPEST
      line = ' '.repeat(width + part.extra)
      level = Math.max(level + part.after, 0)
    }
  }
  write(layout)
  return [...lines, line].join('\n')
}
