/** Grammar of table, namespace and storage options: name-value pairs, in parentheses or as clauses. */

import { END, MEASURE, SYMBOL, TEXT } from './lexer.ts'
import type { OptionSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** (name = value, …) */
export function parseOptions(reader: TokenReader): OptionSyntax[] {
  const found: OptionSyntax[] = []
  reader.expect('(')
  if (reader.take(')')) return found
  do {
    const { at } = reader
    const name = reader.kind === TEXT ? reader.quoted() : parseDotted(reader)
    const value =
      reader.take('=') || (reader.word !== ',' && reader.word !== ')') ? parseValue(reader) : 'true'
    found.push({ name: name.toLowerCase(), value, at })
  } while (reader.take(','))
  reader.expect(')')
  return found
}

/** UNLOGGED is passed as an option, under a name that no statement can write. */
export const UNLOGGED = 'UNLOGGED'

/** The options of a table. */
export function parseTableSettings(reader: TokenReader): OptionSyntax[] {
  const options = parseOptions(reader)
  return reader.dialect === 'classic'
    ? options
    : options.filter(({ name, value }) => `${name}=${value}` !== 'oids=false')
}

/** Takes `words` and the name of the only tablespace, if they follow. */
export function takeTablespace(reader: TokenReader, words = 'tablespace'): boolean {
  if (reader.dialect === 'classic' || !reader.takeAll(words)) return false
  const { text, at } = reader.name('a tablespace name')
  return text === 'pg_default' || reader.unsupported('a tablespace other than pg_default', '', at)
}

/** Names of settings and options may contain dots. */
export function parseDotted(reader: TokenReader): string {
  let name = reader.anyName('an option name').text
  while (reader.take('.')) name += `.${reader.anyName().text}`
  return name
}

/** Parses a quoted string, a word or a number, and returns it as text. */
export function parseValue(reader: TokenReader): string {
  if (reader.kind === TEXT) return reader.quoted('a value')
  const sign = reader.take('-') ? '-' : ''
  if (reader.kind === END || reader.kind === SYMBOL) reader.fail('a value is expected')
  const { at } = reader
  reader.advance()
  return sign + reader.text(at)
}

/** Parses one of KalamDB's legacy clauses after the column list into the equivalent option. */
export function parseLegacyClause(reader: TokenReader): OptionSyntax | null {
  const { at } = reader
  if (reader.take('storage')) return { name: 'storage_id', value: parseValue(reader), at }
  if (reader.take('ttl')) return { name: 'ttl_seconds', value: parseSeconds(reader), at }
  if (reader.takeAll('access level')) return { name: 'access_level', value: parseValue(reader), at }
  if (!reader.take('flush')) return null
  const parts: string[] = []
  for (;;) {
    if (reader.take('interval')) parts.push(`interval:${parseSeconds(reader)}`)
    else if (reader.take('row_threshold') || reader.take('rows')) parts.push(`rows:${reader.integer()}`)
    else break
  }
  if (parts.length === 0) reader.fail('INTERVAL or ROW_THRESHOLD is expected')
  return { name: 'flush_policy', value: parts.join(','), at }
}

/** 300 or 300s. */
function parseSeconds(reader: TokenReader): string {
  if (reader.kind !== MEASURE) return `${reader.integer('a number of seconds')}`
  const seconds = /^(\d+)s$/i.exec(reader.tokens.slice(reader.at))?.[1]
  if (seconds === undefined) return reader.fail('a number of seconds is expected, such as 300s')
  reader.advance()
  return seconds
}
