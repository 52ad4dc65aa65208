/** The quoting of a CSV field. */

/** PostgreSQL and MySQL read a bare `\N` as NULL, and `\.` as the end of the data. */
const UNUSUAL = /["\r\n]|^\s|\s$|^$|^\\[N.]$/

/** NULL is an empty field, and the empty string is quoted. So is a field with one of the `delimiters`. */
export function csvField(cell: string | null, delimiters: readonly string[]): string {
  if (cell === null) return ''
  const isQuoted = UNUSUAL.test(cell) || delimiters.some((one) => cell.includes(one))
  return isQuoted ? `"${cell.replaceAll('"', '""')}"` : cell
}
