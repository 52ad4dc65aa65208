/** SQL as text: quoting, and the removal of passwords and comments, which must also work on half-written SQL. */

const TEXT = /e'(?:\\.|''|[^'\\])*'?|n?'[^']*(?:''[^']*)*'?|(\$(?!\d)[\w\x80-\uffff]*\$).*?(?:\1|$)/s
const NAME = /"[^"]*(?:""[^"]*)*"?|[a-z_\x80-\uffff][\w$\x80-\uffff]*/
const TOKEN = new RegExp(`--[^\\n\\r]*|/\\*|${TEXT.source}|${NAME.source}|\\S`, 'gis')
/** Matches the SQL that may have a secret in any of its literals, such as a hash's input or a URL with a login. */
const MENTIONS_SECRET = /passw|pwd|secret|credential|crypt|token|identified|:\/\/[^\s/@]*@/i
/** Reserved words, which are identifiers only if quoted. */
const RESERVED = new RegExp(
  '^(all|analy[sz]e|and|any|array|as|asc|a?symmetric|authorization|binary|both|case|cast|check|collat(e|ion)|' +
    'column|concurrently|constraint|create|cross|current_\\w+|default|deferrable|desc|distinct|do|else|end|except|' +
    'false|fetch|for|foreign|freeze|from|full|grant|group|having|i?like|in|initially|inner|intersect|into|is|isnull|' +
    'join|lateral|leading|left|limit|localtime(stamp)?|natural|not|notnull|null|offset|on|only|or|order|outer|' +
    'overlaps|placing|primary|references|returning|right|select|(session_|system_)?user|similar|some|table(sample)?|' +
    'then|to|trailing|true|union|unique|using|variadic|verbose|when|where|window|with)$',
)

interface Token {
  readonly text: string
  readonly at: number
}

/** Skips comments, which may nest. */
function tokensOf(sql: string): Token[] {
  const tokens: Token[] = []
  const token = new RegExp(TOKEN)
  for (let found = token.exec(sql); found !== null; found = token.exec(sql)) {
    const [text] = found
    if (text === '/*') token.lastIndex = commentEnd(sql, found.index)
    else if (!text.startsWith('--')) tokens.push({ text, at: found.index })
  }
  return tokens
}

function commentEnd(sql: string, from: number): number {
  let depth = 0
  for (const { 0: sign, index } of sql.slice(from).matchAll(/\/\*|\*\//g)) {
    depth += sign === '/*' ? 1 : -1
    if (depth === 0) return from + index + sign.length
  }
  return sql.length
}

function isQuoted(word: string): boolean {
  return /^[en]?'|^["$]/i.test(word)
}

/** For one statement that the console has written. */
export function onlyReads(sql: string): boolean {
  const words = tokensOf(sql).map(({ text }) => text.toLowerCase())
  if (words[0] === 'with') return !words.some((word) => /^(insert|update|delete|merge)$/.test(word))
  return /^(select|show|describe)$/.test(words[0] ?? '')
}

/** The redacted text is invalid SQL, so it cannot set a different password by accident. */
export function withoutPasswords(sql: string): string {
  const isSecret = ({ text }: Token, at: number, all: readonly Token[]): boolean =>
    isQuoted(text) && all[at - 1]?.text.toLowerCase() === 'password'
  if (!/password/i.test(sql)) return sql
  return tokensOf(sql)
    .filter(isSecret)
    .reduceRight((rest, { text, at }) => `${rest.slice(0, at)}…${rest.slice(at + text.length)}`, sql)
}

/** For storage, which outlasts the page: a statement that mentions a secret loses all its literals and comments. */
export function withoutSecrets(sql: string): string {
  const mention = sql.search(MENTIONS_SECRET)
  if (mention < 0) return sql
  const ends = tokensOf(`${sql}\n;`).flatMap(({ text, at }) => (text === ';' ? [at] : []))
  // A quote that is still open turns the strings after it inside out, so that a secret would look like a name.
  if (ends.at(-1) !== sql.length + 1)
    return `${sql.slice(0, (ends.findLast((at) => at < mention) ?? -1) + 1)}\n…`
  const statements = [0, ...ends].map((start, at) => sql.slice(start, ends[at]))
  return statements.map((text) => (MENTIONS_SECRET.test(text) ? withoutLiterals(text) : text)).join('')
}

function withoutLiterals(statement: string): string {
  let end = 0
  const parts = [...tokensOf(statement), { text: '', at: statement.length }].map(({ text, at }) => {
    const gap = statement.slice(end, at).replace(/\S(?:.*\S)?/s, '/* … */')
    end = at + text.length
    return gap + (isQuoted(text) && !text.startsWith('"') ? '…' : text)
  })
  // A password in other quotes or in none is a syntax error, but still a secret.
  return parts.join('').replace(/(\b(?:user|role)\s.*?\bpassword\s+)(?!…|null\b|from\b)\S.*/is, '$1…')
}

/** Strips comments, because a live query is sent in a URL. */
export function liveQueryOf(sql: string): string {
  let end = 0
  const words = tokensOf(sql).map(({ text, at }) => {
    const word = at > end ? ` ${text}` : text
    end = at + text.length
    return word
  })
  return words.join('')
}

/** Quotes a string literal, for statements that take no parameters. */
export function literal(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** Quotes a table or column name if necessary. */
export function quoted(name: string): string {
  return /^[a-z_][a-z\d_]*$/.test(name) && !RESERVED.test(name) ? name : `"${name.replaceAll('"', '""')}"`
}
