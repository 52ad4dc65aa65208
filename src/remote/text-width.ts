/** Terminal text utilities: display width, truncation, and escaping of invisible characters. */

/** Control characters, zero-width characters and line separators. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Co}\p{Cs}\p{Zl}\p{Zp}]/gu
/** Zero-width joiners are kept: they compose emoji and occur in many names. */
const JOINERS = new Set(['\u200c', '\u200d'])
const SHORT: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' }
/** East Asian characters and emoji. U+FE0F turns the preceding character into an emoji. */
const WIDE = new RegExp(
  [
    '[\\u1100-\\u115f\\u2e80-\\u303e\\u3041-\\ua4cf\\ua960-\\ua97f\\uac00-\\ud7a3\\uf900-\\ufaff]',
    '[\\ufe10-\\ufe19\\ufe30-\\ufe6f\\uff01-\\uff60\\uffe0-\\uffe6]',
    '[\\u{17000}-\\u{18cff}\\u{1f200}-\\u{1f2ff}\\u{20000}-\\u{3fffd}]',
    '\\ufe0f',
    '\\p{Emoji_Presentation}',
  ].join('|'),
  'u',
)
const ASCII = /^[\x20-\x7e]*$/
/** Latin, Greek and Cyrillic letters, which take one column each and do not combine. */
const NARROW = /^[\x20-\x7e\xa1-\xac\xae-\u02ff\u0391-\u0482\u048a-\u052f\u2010-\u2027\u20ac]*$/
/** Segmenting a long text in one call takes quadratic time. */
const SEGMENT_CHUNK = 250
const NARROW_ASCII = /^[\x20-\x7e]$/

/** Created on first use, because loading its data would slow the start of every command. */
let graphemes: Intl.Segmenter | undefined

/** Escapes `text` so that it cannot move the cursor, or hide or reorder neighbouring text. */
export function visibleText(text: string): string {
  if (ASCII.test(text)) return text
  return text.replace(INVISIBLE, (character) => {
    if (JOINERS.has(character)) return character
    const code = character.codePointAt(0) ?? 0
    return (
      SHORT[character] ??
      (code < 256 ? `\\x${code.toString(16).padStart(2, '0')}` : `\\u{${code.toString(16)}}`)
    )
  })
}

/** Like visibleText(), but keeps line breaks. */
export function visibleLines(text: string): string {
  return text.split('\n').map(visibleText).join('\n')
}

/** The display width of escaped text, in columns. */
export function textWidth(text: string): number {
  if (NARROW.test(text)) return text.length
  let width = 0
  for (const grapheme of graphemesOf(text)) width += graphemeWidth(grapheme)
  return width
}

/** Splits text into grapheme clusters. */
function* graphemesOf(text: string): Generator<string> {
  graphemes ??= new Intl.Segmenter('und', { granularity: 'grapheme' })
  for (let at = 0; at < text.length;) {
    const segments = Array.from(
      graphemes.segment(text.slice(at, at + SEGMENT_CHUNK)),
      ({ segment }) => segment,
    )
    // The last one may continue in the next chunk.
    if (at + SEGMENT_CHUNK < text.length && segments.length > 1) segments.pop()
    for (const grapheme of segments) {
      yield grapheme
      at += grapheme.length
    }
  }
}

/** Truncates to at most `width` columns, ending with '…' if anything was removed. */
export function truncateText(text: string, width: number): string {
  if (textWidth(text) <= width) return text
  let cut = ''
  let left = width - 1
  for (const grapheme of graphemesOf(text)) {
    left -= graphemeWidth(grapheme)
    if (left < 0) break
    cut += grapheme
  }
  return `${cut}…`
}

function graphemeWidth(segment: string): number {
  if (NARROW_ASCII.test(segment)) return 1
  return WIDE.test(segment) ? 2 : 1
}
