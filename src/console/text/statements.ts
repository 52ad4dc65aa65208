/**
 * What the console must know of SQL before it sends it: where statements end, which only read, and which destroy
 * something. It guards against slips; what an account may do is judged by the node.
 */

const COMMENT_OR_TEXT =
  /--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|e'(?:\\.|''|[^'\\])*'|'(?:''|[^'])*'|\$(\w*)\$[\s\S]*?\$\1\$/u
const NAME_OR_SIGN = /(?:"(?:""|[^"])*"|`[^`]*`|[\p{L}\p{N}_.$])+|\S/u
const TOKEN = new RegExp(`${COMMENT_OR_TEXT.source}|${NAME_OR_SIGN.source}`, 'giu')
/** Stand between DROP, TRUNCATE, DELETE or UPDATE and the name. */
const BEFORE_NAME =
  /^(table|namespace|schema|index|storage|column|constraint|user|shared|stream|if|exists|from|only)$/i
/** Behind DROP they take a property from a column, and no data. */
const HARMLESS_DROP = /^(default|not)$/i

/** Each as its words, without comments. */
export function statementsOf(sql: string): string[][] {
  const statements: string[][] = [[]]
  for (const token of sql.match(TOKEN) ?? []) {
    if (token === ';') statements.push([])
    else if (!/^(--|\/\*)/.test(token)) statements.at(-1)?.push(token)
  }
  return statements.filter((words) => words.length > 0)
}

export function onlyReads(sql: string): boolean {
  return statementsOf(sql).every((words) => /^(select|show|describe)$/i.test(words[0] ?? '') || isPlan(words))
}

/** The names of what it drops, empties, deletes from, or updates without a condition. */
export function destroyedBy(sql: string): string[] {
  const names = statementsOf(sql).flatMap((words) => (isPlan(words) ? [] : destroyedByOne(words)))
  return [...new Set(names)]
}

function destroyedByOne(words: readonly string[]): string[] {
  const lower = words.map((word) => word.toLowerCase())
  const isUnconditional = !lower.includes('where') && !lower.includes('conflict')
  return lower.flatMap((word, at) => {
    const destroys =
      (word === 'drop' && !HARMLESS_DROP.test(lower[at + 1] ?? '')) ||
      word === 'truncate' ||
      (word === 'delete' && lower[at + 1] === 'from') ||
      (word === 'update' && isUnconditional && lower.includes('set'))
    if (!destroys) return []
    const name = words.slice(at + 1).find((next) => !BEFORE_NAME.test(next)) ?? words.at(-1) ?? ''
    return [name.replace(/["'`]/g, '')]
  })
}

/** With ANALYZE the statement runs. */
function isPlan(words: readonly string[]): boolean {
  return words[0]?.toLowerCase() === 'explain' && !words.some((word) => /^analy[sz]e$/i.test(word))
}

/** For statements that take no parameters. */
export function literal(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** The name of a table or column, in quotes where it needs them. */
export function quoted(name: string): string {
  return /^[a-z_][a-z\d_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`
}
