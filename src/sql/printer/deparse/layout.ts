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
/** In characters and parts. */
const LONGEST = 1_000_000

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

/** Null if the text is too long. Parts can be shared, so a small layout may stand for a huge and deep text. */
export function render(layout: TextLayout, isOneLine = false): string | null {
  const lines: string[] = []
  const pieces: string[] = []
  let [line, level, length] = ['', 0, 0]
  // A number is the level to go back to.
  const pending: (TextLayout | number)[] = [layout]
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    length += typeof part === 'string' ? part.length : 1
    if (length > LONGEST) return null
    if (typeof part === 'string' && isOneLine) appendToLine(pieces, part)
    else if (typeof part === 'string') line += part
    else if (typeof part === 'number') level = part
    else if ('length' in part) for (const each of part.toReversed()) pending.push(each)
    else if ('indent' in part) level += part.indent
    else if ('scope' in part) pending.push(level, part.scope)
    else if (isOneLine) appendToLine(pieces, ' ')
    else {
      level += part.before
      const text = line.trimEnd()
      // A CASE that begins a line does not break it again.
      if (text !== '' || lines.length === 0) lines.push(text)
      line = ' '.repeat(widthOf(level) + part.extra)
      level = Math.max(level + part.after, 0)
    }
  }
  return isOneLine ? pieces.join('') : [...lines, line].join('\n')
}

/** Leaves out the spaces that only align lines: repeated ones, and those just inside parentheses. */
function appendToLine(pieces: string[], text: string): void {
  const last = pieces.at(-1) ?? '('
  if (last === ' ' && text.startsWith(')')) pieces.pop()
  const piece = last.endsWith('(') || last.endsWith(' ') ? text.trimStart() : text
  if (piece !== '') pieces.push(piece)
}

function widthOf(level: number): number {
  return level < DEEPEST ? Math.max(level, 0) : Math.floor((level - DEEPEST) / HALF_STEP) % DEEPEST
}
