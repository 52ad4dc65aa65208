/** The translation of SQLite's names and expressions into the `postgres` dialect. */
import { quoteName } from '../../sql/functions/quotes.ts'
import { type DumpToken, listAt, lowerAscii } from './dump-lexer.ts'
import { unquoted } from './sqlite-values.ts'

/** What the dump has declared: the names as SQL text, by their lower-case form. */
export interface SqliteScope {
  readonly names: ReadonlyMap<string, string>
  readonly booleans: ReadonlySet<string>
}

/** SQLite's LIKE ignores case. */
const WORDS: ReadonlyMap<string, string> = new Map([
  ['==', '='],
  ['like', 'ILIKE'],
  ['ifnull', 'coalesce'],
])

/** The pattern of a LIKE continues across these. */
const PATTERN_OPERATORS = new Set(['||', '.', '(', '->', '->>', 'collate'])

/** These are keywords even in a table that has a column of the same name. */
const RESERVED = new Set(
  'all and as asc case desc end from group in is left limit not null on or order right select then to when where'.split(
    ' ',
  ),
)

/** SQLite compares names without regard to case. */
export function keyOf(token: DumpToken | undefined): string {
  return token === undefined ? '' : lowerAscii(unquoted(token))
}

/** As in PostgreSQL, only a name in double quotes keeps its case. */
export function declaredText(token: DumpToken): string {
  return token.text[0] === '"' ? unquoted(token) : keyOf(token)
}

export function declaredName(token: DumpToken): string {
  return quoteName(declaredText(token))
}

/** Line breaks are kept, so that an error has the line of the dump. */
export function translated(tokens: readonly DumpToken[], scope: SqliteScope): string {
  const parts = tokens.map((token, at) => tokenText(token, tokens[at + 1]?.word === '(', scope))
  for (const [at, token] of tokens.entries()) {
    const next = tokens[at + 1]?.word ?? ''
    // SQLite's REAL has 64 bits.
    if (token.word === 'as' && /^(?:real|float)$/.test(next) && tokens[at + 2]?.word === ')')
      parts[at + 1] = 'float8'
    if (token.word === 'cast' && next === '(') truncateCast(tokens, at, parts)
    if (token.kind === 'string' || !scope.booleans.has(keyOf(token))) continue
    const compared = next === 'in' ? listAt(tokens, at + 2).end : /^(?:==?|!=|<>)$/.test(next) ? at + 3 : 0
    for (let other = at + 2; other < compared; other++) {
      if (parts[other] === '0' || parts[other] === '1') parts[other] = `${parts[other] === '1'}`
    }
  }
  for (const [at, { word }] of tokens.entries()) if (word === 'like') disableEscape(tokens, at, parts)
  return parts
    .map((part, at) => {
      const [before, token] = [tokens[at - 1], tokens[at] as DumpToken]
      if (before === undefined) return part
      if (token.line > before.line && before.kind !== 'string')
        return '\n'.repeat(token.line - before.line) + part
      return token.word === '.' || before.word === '.' ? part : ` ${part}`
    })
    .join('')
}

/** SQLite's cast to an integer truncates, where PostgreSQL's rounds. */
function truncateCast(tokens: readonly DumpToken[], at: number, parts: string[]): void {
  const { end } = listAt(tokens, at + 1)
  if (tokens[end - 3]?.word !== 'as' || !tokens[end - 2]?.word.includes('int')) return
  parts[at + 1] = '(trunc(CAST('
  parts[end - 2] = 'numeric)) AS bigint'
}

/** SQLite's LIKE has no escape character unless it names one, where PostgreSQL's has the backslash. */
function disableEscape(tokens: readonly DumpToken[], like: number, parts: string[]): void {
  let end = like + 1
  for (let depth = 0; end < tokens.length;) {
    const { word } = tokens[end++] as DumpToken
    depth += Number(word === '(' || word === 'case') - Number(word === ')' || word === 'end')
    if (depth <= 0 && !PATTERN_OPERATORS.has(word) && !PATTERN_OPERATORS.has(tokens[end]?.word ?? '')) break
  }
  const pattern = tokens[like + 1]
  const isPlain = end === like + 2 && pattern?.kind === 'string' && !pattern.text.includes('\\')
  if (!isPlain && tokens[end]?.word !== 'escape') parts[end - 1] += " ESCAPE ''"
}

function tokenText(token: DumpToken, isCall: boolean, { names }: SqliteScope): string {
  const { kind, text, word } = token
  if (kind === 'string') return text[0] === "'" ? text : `'\\x${text.slice(2)}::bytea`
  if (kind === 'name') return names.get(keyOf(token)) ?? declaredName(token)
  const name = kind === 'word' && !isCall && !RESERVED.has(word) ? names.get(word) : undefined
  return name ?? WORDS.get(word) ?? text
}
