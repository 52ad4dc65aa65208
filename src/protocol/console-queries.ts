/** The console's own queries, which would crowd an application's statements out of the statistics and the slow log. */

/** The comment follows the first word, because the text of a statement begins there. */
const MARKED = /^\w+ \/\* kvorum console \*\//
/** Anyone can write the comment, so it must not hide an expensive statement. */
const UNRECORDED_MS = 1_000

export function asConsoleQuery(sql: string): string {
  return sql.replace(/^\w+/, '$& /* kvorum console */')
}

export function isUnrecorded(text: string, tookMs: number): boolean {
  return tookMs < UNRECORDED_MS && MARKED.test(text)
}
