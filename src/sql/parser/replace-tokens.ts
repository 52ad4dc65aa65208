/** Editing stored text of the `postgres` dialect by token number. */

import { SqlTokens } from './lexer.ts'

/** The first token of a qualified name stands for the whole name. */
export function replaceTokens(
  text: string,
  replacement: (at: number, tokens: SqlTokens) => string | undefined,
): string {
  const tokens = new SqlTokens()
  tokens.read(text, 'postgres')
  let [result, from] = ['', 0]
  for (let at = 0; at < tokens.count; at++) {
    const other = replacement(at, tokens)
    if (other === undefined) continue
    result += `${text.slice(from, tokens.starts[at])} ${other} `
    while (at + 2 < tokens.count && tokens.slice(at + 1) === '.') at += 2
    from = tokens.ends[at] as number
  }
  return (result + text.slice(from)).trim()
}
