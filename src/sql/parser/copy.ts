/** Grammar of COPY, and the checks of its options, with PostgreSQL's SQLSTATEs. */

import type { CopyFormat } from '../copy/copy-format.ts'
import { SqlFailure } from '../errors/failure.ts'
import { INTEGER, TEXT } from './lexer.ts'
import type { CopyAction } from './session-syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** The value is '*' for all columns, and null if none is written. */
type CopyOptions = Map<string, string | readonly string[] | null>

const CSV_OPTIONS = ['quote', 'escape', 'force_quote', 'force_not_null', 'force_null']
const OPTIONS = ['format', 'freeze', 'delimiter', 'null', 'header', 'encoding', ...CSV_OPTIONS]

export function parseCopy(reader: TokenReader): CopyAction {
  const options: CopyOptions = new Map()
  reader.expect('copy')
  if (reader.take('binary')) options.set('format', 'binary')
  const query = reader.is('(') ? parseQueryText(reader) : null
  const { at } = reader
  const table = query === null ? reader.qualified() : null
  const tableText = query === null ? reader.between(at, reader.at - 1) : ''
  const columns = query === null && reader.is('(') ? reader.names().map(({ text }) => text) : []
  const isInput = reader.expectOne(query === null ? ['from', 'to'] : ['to']) === 'from'
  if (reader.kind === TEXT || reader.is('program'))
    reader.unsupported('COPY with a file or program on the server', "use STDIN, STDOUT or psql's \\copy")
  reader.expectOne(['stdin', 'stdout'])
  if (reader.takeAll('using delimiters') || reader.take('delimiters'))
    options.set('delimiter', reader.quoted())
  reader.take('with')
  if (reader.take('(')) {
    do add(options, reader.anyName('an option').text, parseValue(reader))
    while (reader.take(','))
    reader.expect(')')
  } else while (!reader.isEnd() && !reader.is('where')) parseOldOption(reader, options)
  if (isInput && reader.is('where')) reader.unsupported('COPY FROM with WHERE')
  return {
    kind: isInput ? 'copy from' : 'copy to',
    table,
    tableText,
    columns,
    query,
    format: formatOf(options, isInput),
  }
}

function parseQueryText(reader: TokenReader): string {
  reader.expect('(')
  const { at } = reader
  if (!reader.isQueryNext()) reader.expectOne(['select', 'insert', 'update', 'delete', 'merge'])
  for (let depth = 0; depth > 0 || !reader.is(')'); reader.advance()) {
    if (reader.isEnd()) reader.fail()
    depth += Number(reader.is('(')) - Number(reader.is(')'))
  }
  reader.advance()
  return reader.between(at, reader.at - 2)
}

function parseValue(reader: TokenReader): string | readonly string[] | null {
  if (reader.is(',') || reader.is(')')) return null
  if (reader.is('(')) return reader.names().map(({ text }) => text)
  if (reader.take('*')) return '*'
  if (reader.kind === INTEGER) return `${reader.integer()}`
  return reader.kind === TEXT ? reader.quoted() : reader.anyName('a value').text
}

/** The syntax before PostgreSQL 9.0, as in CSV HEADER DELIMITER AS ';'. */
function parseOldOption(reader: TokenReader, options: CopyOptions): void {
  const word = reader.expectOne([
    'binary',
    'csv',
    'header',
    'freeze',
    'force',
    'delimiter',
    'null',
    'quote',
    'escape',
    'encoding',
  ])
  if (word === 'binary' || word === 'csv') return add(options, 'format', word)
  if (word === 'header' || word === 'freeze') return add(options, word, null)
  if (word !== 'force') {
    reader.take('as')
    return add(options, word, reader.quoted())
  }
  const name = `force_${reader.takeAll('not null') ? 'not_null' : reader.expectOne(['quote', 'null'])}`
  if (reader.take('*')) return add(options, name, '*')
  const columns = [reader.name().text]
  while (reader.take(',')) columns.push(reader.name().text)
  add(options, name, columns)
}

function add(options: CopyOptions, name: string, value: string | readonly string[] | null): void {
  if (!OPTIONS.includes(name)) throw new SqlFailure('ROUTINE_SYNTAX', [`option "${name}" not recognized`])
  if (options.has(name)) throw new SqlFailure('ROUTINE_SYNTAX', ['conflicting or redundant options'])
  options.set(name, value)
}

function check(
  isValid: boolean,
  code: 'ROUTINE_SYNTAX' | 'COPY_OPTION_VALUE' | 'COPY_OPTION_USE',
  message: string,
): void {
  if (!isValid) throw new SqlFailure(code, [message])
}

function formatOf(options: CopyOptions, isInput: boolean): CopyFormat {
  const text = (name: string, otherwise: string): string => {
    const value = options.has(name) ? options.get(name) : otherwise
    check(typeof value === 'string', 'ROUTINE_SYNTAX', `${name} requires a parameter`)
    return value as string
  }
  const character = (name: string, otherwise: string): string => {
    const value = text(name, otherwise)
    check(
      Buffer.byteLength(value) === 1,
      'COPY_OPTION_USE',
      `COPY ${name} must be a single one-byte character`,
    )
    return value
  }
  const names = (name: string): readonly string[] => {
    const value = options.has(name) ? options.get(name) : []
    check(
      Array.isArray(value),
      'COPY_OPTION_VALUE',
      `argument to option "${name}" must be a list of column names`,
    )
    return value as readonly string[]
  }
  const kind = text('format', 'text') as CopyFormat['kind']
  check(['text', 'csv', 'binary'].includes(kind), 'COPY_OPTION_VALUE', `COPY format "${kind}" not recognized`)
  const isCsv = kind === 'csv'
  for (const name of options.keys()) {
    const shown = name.replaceAll('_', ' ')
    const isTextual = name === 'delimiter' || name === 'null'
    check(
      kind !== 'binary' || !isTextual,
      'ROUTINE_SYNTAX',
      `cannot specify ${name.toUpperCase()} in BINARY mode`,
    )
    check(isCsv || !CSV_OPTIONS.includes(name), 'COPY_OPTION_USE', `COPY ${shown} available only in CSV mode`)
    const fits = !name.startsWith('force') || isInput !== (name === 'force_quote')
    check(fits, 'COPY_OPTION_USE', `COPY ${shown} only available using COPY ${isInput ? 'TO' : 'FROM'}`)
  }
  if (!/^(utf-?8|unicode)$/i.test(text('encoding', 'utf8')))
    throw new SqlFailure('NOT_SUPPORTED', ['COPY in an encoding other than UTF8', 'convert the file first'])
  const header = options.get('header') === null ? 'true' : text('header', 'false').toLowerCase()
  check(
    /^(true|on|1|false|off|0|match)$/.test(header),
    'ROUTINE_SYNTAX',
    'header requires a Boolean value or "match"',
  )
  const quote = character('quote', '"')
  const format: CopyFormat = {
    kind,
    delimiter: character('delimiter', isCsv ? ',' : '\t'),
    nullText: text('null', isCsv ? '' : '\\N'),
    header: header === 'match' ? header : /^(true|on|1)$/.test(header),
    quote,
    escape: character('escape', quote),
    forceQuote: options.get('force_quote') === '*' ? 'all' : names('force_quote'),
    forceNotNull: names('force_not_null'),
    forceNull: names('force_null'),
  }
  checkFormat(format, isInput)
  return format
}

function checkFormat({ kind, delimiter, nullText, header, quote }: CopyFormat, isInput: boolean): void {
  const isCsv = kind === 'csv'
  const hasNewline = /[\r\n]/.test(delimiter + nullText)
  check(
    !hasNewline,
    'COPY_OPTION_VALUE',
    'COPY delimiter and null representation cannot use newline or carriage return',
  )
  check(
    isCsv || !/[\\.a-z0-9]/.test(delimiter),
    'COPY_OPTION_VALUE',
    `COPY delimiter cannot be "${delimiter}"`,
  )
  check(kind !== 'binary' || !header, 'COPY_OPTION_USE', 'cannot specify HEADER in BINARY mode')
  check(isInput || header !== 'match', 'COPY_OPTION_USE', 'cannot use "match" with HEADER in COPY TO')
  check(!isCsv || delimiter !== quote, 'COPY_OPTION_VALUE', 'COPY delimiter and quote must be different')
  check(
    !nullText.includes(delimiter),
    'COPY_OPTION_USE',
    'COPY delimiter must not appear in the NULL specification',
  )
  const hasQuote = isCsv && nullText.includes(quote)
  check(!hasQuote, 'COPY_OPTION_USE', 'CSV quote character must not appear in the NULL specification')
}
