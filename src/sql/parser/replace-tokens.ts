/** Editing stored text of the `postgres` dialect by token number. */

import { SqlTokens } from './lexer.ts'

/** The first token of a qualified name stands for the whole name. `keepsLayout` adds only necessary spaces. */
export function replaceTokens(
  text: string,
  replacement: (at: number, tokens: SqlTokens) => string | undefined,
  keepsLayout = false,
): string {
  const tokens = new SqlTokens()
  tokens.read(text, 'postgres')
  const gap = (offset: number): string => (keepsLayout && /[\s(),.:;[]/.test(text.charAt(offset)) ? '' : ' ')
  let [result, from] = ['', 0]
  for (let at = 0; at < tokens.count; at++) {
    // The position of a call is that of the function's own name.
    const isSchemaOfCall =
      at + 3 < tokens.count && tokens.slice(at + 1) === '.' && tokens.slice(at + 3) === '('
    const other = replacement(at, tokens) ?? (isSchemaOfCall ? replacement(at + 2, tokens) : undefined)
    if (other === undefined) continue
    result += text.slice(from, tokens.starts[at]) + gap((tokens.starts[at] as number) - 1) + other
    const isField = at > 0 && tokens.slice(at - 1) === '.' && !isSchemaOfCall
    while (!isField && at + 2 < tokens.count && tokens.slice(at + 1) === '.') at += 2
    from = tokens.ends[at] as number
    result += gap(from)
  }
  return (result + text.slice(from)).trim()
}
