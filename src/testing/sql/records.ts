/**
 * Parser for sqllogictest files in both dialects: SQLite's (.test, with one expected value per line or a hash of the
 * values) and that of newer projects (.slt, with one expected row per line).
 */

export type RecordSortMode = 'nosort' | 'rowsort' | 'valuesort'

export interface SqlRecord {
  /** The number of its first line, starting at 1. */
  readonly line: number
  readonly kind: 'statement' | 'query'
  readonly sql: string
  /** Whether it is expected to fail. */
  readonly isError: boolean
  /** For queries: one type letter per column (I, R, T …), as in the file. */
  readonly types: string
  readonly sort: RecordSortMode
  /** For queries: the lines after ----. */
  readonly expected: readonly string[]
}

export interface RecordFile {
  readonly records: readonly SqlRecord[]
  /** Records that the file itself skips for this database. */
  readonly skipped: number
  /** Whether each expected line is a row rather than a value. */
  readonly hasRows: boolean
}

const SORTS: readonly RecordSortMode[] = ['nosort', 'rowsort', 'valuesort']

/** `include` returns the text of an included file. `database` is this database's name in skipif and onlyif. */
export function readRecords(
  text: string,
  hasRows: boolean,
  database: string,
  include: (name: string) => string,
): RecordFile {
  const records: SqlRecord[] = []
  let skipped = 0
  let isLeftOut = false
  const lines = text.split(/\r?\n/)
  for (let at = 0; at < lines.length; at++) {
    const [word, argument = ''] = (lines[at] ?? '').trim().split(/\s+/)
    if (word === 'skipif') isLeftOut ||= argument === database
    else if (word === 'onlyif') isLeftOut ||= argument !== database
    else if (word === 'halt') {
      if (!isLeftOut) {
        const rest = lines.slice(at).filter((line) => /^(statement|query)\b/.test(line))
        return { records, skipped: skipped + rest.length, hasRows }
      }
      isLeftOut = false
    } else if (word === 'include') {
      const included = readRecords(include(argument), hasRows, database, include)
      records.push(...included.records)
      skipped += included.skipped
    } else if (word === 'statement' || word === 'query') {
      const first = at
      while (at < lines.length && lines[at]?.trim() !== '') at++
      if (isLeftOut) skipped++
      else records.push(recordOf(lines.slice(first, at), first + 1))
      isLeftOut = false
    }
  }
  return { records, skipped, hasRows }
}

function recordOf([head = '', ...rest]: readonly string[], line: number): SqlRecord {
  const [kind, types = '', ...words] = head.trim().split(/\s+/)
  const end = rest.indexOf('----')
  const isError = types === 'error'
  return {
    line,
    kind: kind === 'query' ? 'query' : 'statement',
    sql: (end < 0 ? rest : rest.slice(0, end)).join('\n'),
    isError,
    types: isError ? '' : types,
    sort: SORTS.find((sort) => words.includes(sort)) ?? 'nosort',
    expected: end < 0 ? [] : rest.slice(end + 1),
  }
}
