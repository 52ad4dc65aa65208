/**
 * What the console must know of SQL before it sends it: where statements end, which only read, and which destroy
 * something. It guards against slips; what an account may do is judged by the node.
 */

const TEXT = /e'(?:\\.|''|[^'\\])*'?|n?'[^']*(?:''[^']*)*'?|(\$(?!\d)[\w\x80-\uffff]*\$).*?(?:\1|$)/s
const NAME = /"[^"]*(?:""[^"]*)*"?|[a-z_\x80-\uffff][\w$\x80-\uffff]*/
const TOKEN = new RegExp(`--[^\\n\\r]*|/\\*|${TEXT.source}|${NAME.source}|\\S`, 'gis')
/** One name or several, in words that are joined by blanks. */
const NAMES = '(\\S+(?: \\. \\S+)?(?: , \\S+(?: \\. \\S+)?)*)'
/** What may stand before a statement that runs. */
const FRAME = '^(?:explain .*?|execute as .*?\\( )?'
const DESTROYERS = [
  `^drop (?:(?:user |shared |stream )?table|\\S+) (?:concurrently )?(?:if exists )?${NAMES}`,
  `^truncate (?:table )?(?:only )?${NAMES}`,
  `${FRAME}delete from (?:only )?${NAMES}`,
  `${FRAME}(?<!\\bdo )update (?:only )?${NAMES}(?!.* where )`,
  ` drop (?<=^alter .*)(?!default\\b|not null)(?:column |constraint )?(?:if exists )?(\\S+)`,
].map((source) => new RegExp(source, 'g'))
/** Names of nothing unless they are quoted. */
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

/** Without comments, which nest. */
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

/** Each as its words; those without quotes in small letters. */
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
  return /^(select|values|table|show|describe|desc|use)$/.test(words[0] ?? '') || isPlan(words)
}

/** With ANALYZE the statement runs. */
function isPlan(words: readonly string[]): boolean {
  return words[0] === 'explain' && !words.some((word) => /^"?analy[sz]e"?$/i.test(word))
}

export function onlyReads(sql: string): boolean {
  return statementsOf(sql).every(isRead)
}

/** The names of what it drops, empties, deletes from, or updates without a condition. */
export function destroyedBy(sql: string): string[] {
  return [...new Set(statementsOf(sql).flatMap((words) => (isPlan(words) ? [] : destroyedByOne(words))))]
}

function destroyedByOne(words: readonly string[]): string[] {
  // What is in quotes stands there as its number, so that nothing in it is taken for a keyword.
  const outline = words.map((word, at) => (isQuoted(word) ? `'${at}` : word)).join(' ')
  const unquoted = (_all: string, at: string): string => (words[Number(at)] ?? '').slice(1, -1)
  return DESTROYERS.flatMap((destroyer) => [...outline.matchAll(destroyer)])
    .flatMap(([, names = '']) => names.split(' , '))
    .map((name) => name.replace(' . ', '.').replace(/'(\d+)/g, unquoted))
}

/** What is left is no SQL, so it cannot set another password by mistake. */
export function withoutPasswords(sql: string): string {
  const isSecret = ({ text }: Token, at: number, all: readonly Token[]): boolean =>
    isQuoted(text) && all[at - 1]?.text.toLowerCase() === 'password'
  if (!/password/i.test(sql)) return sql
  return tokensOf(sql)
    .filter(isSecret)
    .reduceRight((rest, { text, at }) => `${rest.slice(0, at)}…${rest.slice(at + text.length)}`, sql)
}

/** A SELECT as live queries want it: its table has a namespace. Comments are left out. */
export function liveQueryOf(sql: string): string {
  let depth = 0
  let end = 0
  const words = tokensOf(sql).map(({ text, at }, number, all) => {
    const near = (step: number): string => all[number + step]?.text.toLowerCase() ?? ''
    const isBare = depth === 0 && near(-1) === 'from' && near(-2) !== 'distinct' && near(1) !== '.'
    const word = `${at > end ? ' ' : ''}${isBare ? ' default.' : ''}${text}`
    depth += Number(text === '(') - Number(text === ')')
    end = at + text.length
    return word
  })
  return words.join('')
}

/** For statements that take no parameters. */
export function literal(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** The name of a table or column, in quotes where it needs them. */
export function quoted(name: string): string {
  return /^[a-z_][a-z\d_]*$/.test(name) && !RESERVED.test(name) ? name : `"${name.replaceAll('"', '""')}"`
}
