/**
 * Lightweight SQL analysis for the console: where statements end, which are read-only, and which are destructive. It
 * only guards against accidents; the node does the authorization.
 */

const TEXT = /e'(?:\\.|''|[^'\\])*'?|n?'[^']*(?:''[^']*)*'?|(\$(?!\d)[\w\x80-\uffff]*\$).*?(?:\1|$)/s
const NAME = /"[^"]*(?:""[^"]*)*"?|[a-z_\x80-\uffff][\w$\x80-\uffff]*/
const TOKEN = new RegExp(`--[^\\n\\r]*|/\\*|${TEXT.source}|${NAME.source}|\\S`, 'gis')
/** Matches one or more names in tokens joined by spaces. */
const NAMES = '(\\S+(?: \\. \\S+)?(?: , \\S+(?: \\. \\S+)?)*)'
/** Matches the prefixes that may precede a statement that is executed. */
const FRAME = '^(?:explain .*?|execute as .*?\\( )?'
const DESTRUCTIVE_PATTERNS = [
  `^drop (?:(?:user |shared |stream )?table|\\S+) (?:concurrently )?(?:if exists )?${NAMES}`,
  `^truncate (?:table )?(?:only )?${NAMES}`,
  `${FRAME}delete from (?:only )?${NAMES}`,
  `${FRAME}(?<!\\bdo )update (?:only )?${NAMES}(?!.* where )`,
  ` drop (?<=^alter .*)(?!default\\b|not null)(?:column |constraint )?(?:if exists )?(\\S+)`,
].map((source) => new RegExp(source, 'g'))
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

/** Splits SQL into statements, each a list of tokens. Unquoted tokens are lowercased. */
export function statementsOf(sql: string): string[][] {
  const statements: string[][] = [[]]
  for (const { text } of tokensOf(sql)) {
    if (text === ';') statements.push([])
    else statements.at(-1)?.push(isQuoted(text) ? text : text.toLowerCase())
  }
  return statements.filter((words) => words.length > 0)
}

function isQuoted(word: string): boolean {
  return /^[en]?'|^["$]/i.test(word)
}

function isRead(words: readonly string[]): boolean {
  const first = words.find((word) => word !== '(') ?? ''
  if (first === 'with') return !words.some((word) => /^(insert|update|delete|merge)$/.test(word))
  return /^(select|values|table|show|describe|desc|use)$/.test(first) || isPlan(words)
}

/** With ANALYZE the statement runs. */
function isPlan(words: readonly string[]): boolean {
  return words[0] === 'explain' && !words.some((word) => /^"?analy[sz]e"?$/i.test(word))
}

export function onlyReads(sql: string): boolean {
  return statementsOf(sql).every(isRead)
}

/** Returns the names of the objects that the SQL drops, truncates, deletes from, or updates without WHERE. */
export function destroyedBy(sql: string): string[] {
  return [...new Set(statementsOf(sql).flatMap((words) => (isPlan(words) ? [] : destroyedByOne(words))))]
}

function destroyedByOne(words: readonly string[]): string[] {
  // Quoted tokens are replaced by their index, so that nothing in them is mistaken for a keyword.
  const outline = words.map((word, at) => (isQuoted(word) ? `'${at}` : word)).join(' ')
  const unquoted = (_all: string, at: string): string => (words[Number(at)] ?? '').slice(1, -1)
  return DESTRUCTIVE_PATTERNS.flatMap((pattern) => [...outline.matchAll(pattern)])
    .flatMap(([, names = '']) => names.split(' , '))
    .map((name) => name.replace(' . ', '.').replace(/'(\d+)/g, unquoted))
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
