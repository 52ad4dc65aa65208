/** The SQL file reader. Each statement is parsed before it is sent, so a syntax error is reported with its line. */
import { limits } from '../../protocol/limits.ts'
import { databaseNameIn } from '../../remote/sql/database-name.ts'
import { type SqlChunk, StatementReader } from '../../remote/sql/statements.ts'
import { DEFAULT_DATABASE, DIALECTS, type Dialect } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { SqlTokens, TEXT } from '../../sql/parser/lexer.ts'
import { unquote } from '../../sql/parser/literals.ts'
import { parse } from '../../sql/parser/parse.ts'
import { sourcePositionOf } from '../../sql/parser/source-position.ts'
import type { ParsedStatement } from '../../sql/parser/syntax.ts'
import { dialectOf } from '../../sql/printer/object-ddl.ts'
import { BadInput, type RecordBatches } from '../bad-input.ts'
import type { InputLine } from '../files/text.ts'
import type { TransferSqlRequest } from './sql-requests.ts'

/** In an oversized statement, string literals of at least this length become parameters. */
const LIFTED_LENGTH = 100
const SMALLER = 'use fewer rows per statement or transaction, and check for an unclosed quote'
/** Comments, and pg_dump's commands for psql. */
const SKIPPED_LINES = /^(?:\s*(?:--|\\(?:un)?restrict )[^\r\n]*(?:[\r\n]|$))+/
/** pg_dump's PostgreSQL-only statements. It qualifies all table names. */
const SKIPPED_STATEMENTS = [
  /^SELECT pg_catalog\.set_config\('search_path', '',/,
  /^SET (?:\w+_timeout = 0|client_encoding = 'UTF8'|standard_conforming_strings = on);$/,
  /^SET (?:check_function_bodies|xmloption|client_min_messages|row_security|default_table\w+) = /,
]
/** The generated IDs of `classic` use no sequence. */
const SETVAL = /^SELECT pg_catalog\.setval\(/
const DIRECTIVE = /^\\(dialect|database)\b\s*(.*?)\s*$/
/** Its dialect differs, and its string escapes would be misread. */
const MYSQL_DUMP = /^(?:-- (?:MySQL|MariaDB) dump |\/\*M?!\d+)/

/** What the earlier lines of a file have set, with USE, `\dialect` and `\database`. */
export const ROW_SECURITY = /^CREATE POLICY |^ALTER TABLE .* ENABLE ROW LEVEL SECURITY/m
export const BYPASSED_POLICIES =
  'The dump has row-level security policies, which the account roles service, dba and system bypass (connect applications as ordinary roles, with their grants)'

export interface FileContext {
  readonly namespace: string
  readonly dialect: Dialect
  readonly database: string
}

/** A statement, or a transaction with all of its statements. */
export interface FileStatement {
  readonly position: number
  readonly text: string
  readonly params: readonly string[]
  readonly parsed: readonly ParsedStatement[]
  readonly context: FileContext
}

/** `onText` sees each statement before it is parsed, and each directive. */
export async function* statementsIn(
  lines: RecordBatches<InputLine>,
  dialect: Dialect = 'classic',
  onText?: (text: string, position: number) => void,
): RecordBatches<FileStatement> {
  const reader = new StatementReader()
  let context: FileContext = { namespace: 'default', dialect, database: DEFAULT_DATABASE }
  let open = { position: 1, length: 0 }
  const statements: (FileStatement | BadInput)[] = []
  const take = (chunk: SqlChunk): void => {
    const skipped = SKIPPED_LINES.exec(chunk.text)?.[0] ?? ''
    const text = chunk.text.slice(skipped.length).trimStart()
    const position = chunk.line + chunk.text.slice(0, chunk.text.length - text.length).split('\n').length - 1
    // The lines that follow are data, not SQL.
    if (/^COPY\b[^;]*\bFROM stdin\b/i.test(text)) {
      throw new BadInput(
        'COPY is supported only in a dump of PostgreSQL',
        'omit --dialect classic, and start the file with the line "-- PostgreSQL database dump"',
        position,
      )
    }
    if (text === '' || SKIPPED_STATEMENTS.some((pattern) => pattern.test(text))) return
    onText?.(text, position)
    if (context.dialect === 'classic' && SETVAL.test(text)) return
    const statement = read(text, position, context)
    const first = statement instanceof BadInput ? undefined : statement.parsed[0]?.statement
    if (first?.kind === 'use namespace') context = { ...context, namespace: first.name.text }
    statements.push(statement)
  }
  try {
    for await (const batch of lines) {
      for (const { position, text } of batch as readonly InputLine[]) {
        if (position === 1) checkDialect(text)
        if (reader.isEmpty) open = { position, length: 0 }
        if (open.length > limits.sqlDefinitionBytes) throw tooLong(open.position)
        const next = reader.isEmpty ? afterDirective(context, text, position) : null
        if (next !== null) onText?.(text, position)
        context = next ?? context
        const pieces = reader.add(next === null ? `${text}\n` : '\n')
        open = pieces.length > 0 ? { position, length: 0 } : { ...open, length: open.length + text.length }
        pieces.forEach(take)
      }
      yield statements.splice(0)
    }
    const rest = reader.rest()
    if (rest !== null) take(rest)
  } catch (error) {
    yield statements
    throw error
  }
  yield statements
}

/** Returns null if the line is no directive. */
function afterDirective(context: FileContext, line: string, position: number): FileContext | null {
  const [, name, argument = ''] = DIRECTIVE.exec(line) ?? []
  if (name === undefined) return null
  const dialect = name === 'dialect' ? DIALECTS.find((one) => one === argument) : undefined
  if (dialect !== undefined) return { ...context, dialect }
  const database = name === 'database' ? databaseNameIn(argument) : null
  if (database !== null) return { ...context, database, namespace: 'default' }
  throw new BadInput(
    `invalid argument of \\${name}`,
    '\\dialect classic, \\dialect postgres or \\database NAME',
    position,
  )
}

/** The fields of a request that runs a statement of the file. */
export function requestContext(context: FileContext): Omit<TransferSqlRequest, 'sql'> {
  return { namespace_id: context.namespace, ...dialectOf(context) }
}

function checkDialect(firstLine: string): void {
  if (!MYSQL_DUMP.test(firstLine)) return
  const remedy = 'export each table as CSV and run kvorum import FILE --table NAME --create'
  throw new BadInput('MySQL dumps are not supported, because their SQL dialect differs', remedy, 1)
}

function tooLong(position: number): BadInput {
  return new BadInput(
    `the statement is longer than the limit of ${limits.sqlDefinitionBytes} bytes`,
    SMALLER,
    position,
  )
}

function read(given: string, position: number, context: FileContext): FileStatement | BadInput {
  let text = given
  const params: string[] = []
  try {
    if (Buffer.byteLength(text) > limits.sqlDefinitionBytes && /^insert\b/i.test(text))
      text = extractLiterals(text, params)
    if (Buffer.byteLength(text) > limits.sqlDefinitionBytes) return tooLong(position)
    const parsed = parse(text, context.dialect)
    for (const { statement } of parsed) {
      if (statement.kind === 'unsupported')
        return new BadInput(`${statement.what} is not supported`, statement.hint, position)
    }
    const [first, last] = [parsed[0]?.statement.kind, parsed.at(-1)?.statement.kind]
    if (first === 'begin' && last !== 'commit' && last !== 'rollback') {
      return new BadInput('the transaction has no COMMIT', 'check whether the file is truncated', position)
    }
    return { position, text, params, parsed, context }
  } catch (error) {
    if (!(error instanceof SqlFailure)) throw error
    const line = error.at < 0 ? 1 : sourcePositionOf(text, error.at, context.dialect).line
    return new BadInput(withLine(error.message, position, line), error.hint, position)
  }
}

/** Errors are reported at a statement's first line, where an import can resume. `line` is relative to it. */
export function withLine(message: string, position: number, line: number): string {
  return line > 1 ? `line ${position + line - 1}: ${message}` : message
}

/** Moves long strings into parameters, which, like a row, may exceed the limit for SQL text. */
function extractLiterals(sql: string, params: string[]): string {
  const tokens = new SqlTokens()
  tokens.read(sql)
  let text = ''
  let from = 0
  for (let at = 0; at < tokens.count; at++) {
    const literal = tokens.slice(at)
    if (tokens.kinds[at] !== TEXT || literal.length < LIFTED_LENGTH) continue
    text += `${sql.slice(from, tokens.starts[at])}$${params.push(unquote(literal, at))}`
    from = tokens.ends[at] as number
  }
  return text + sql.slice(from)
}
