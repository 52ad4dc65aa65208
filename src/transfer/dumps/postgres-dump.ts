/** The reader of the plain-text output of pg_dump. It does what psql would: COPY blocks and backslash commands. */
import { type CopyFormat, END_MARKER, fieldText, TEXT_FORMAT } from '../../sql/copy/copy-format.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import { alwaysQuoted, quoteName } from '../../sql/functions/quotes.ts'
import { unquote, unquoteName } from '../../sql/parser/literals.ts'
import { parse } from '../../sql/parser/parse.ts'
import { builtinTypes } from '../../sql/types/postgres/builtin-types.ts'
import { mayBeHidden } from '../../sql/types/postgres/type-names.ts'
import { BadInput } from '../bad-input.ts'
import type { InputLine } from '../files/text.ts'
import type { SqlText } from '../tables/sql-requests.ts'
import { BYPASSED_POLICIES, type FileContext, ROW_SECURITY } from '../tables/statement-file.ts'
import type { TransferStats } from '../task.ts'
import { DumpCaveats } from './dump-caveats.ts'
import { DumpLexer, type DumpToken, type LexedStatement, listAt, spanText, tokensOf } from './dump-lexer.ts'
import type {
  DumpFormat,
  DumpReader,
  DumpRecords,
  DumpRow,
  DumpStatement,
  RowTarget,
} from './dump-records.ts'
import { DUMPED_NAME, PostgresSurvey, SUPERUSER } from './postgres-survey.ts'

export const DUMP_HEADER = /^-- PostgreSQL database (?:cluster )?dump\r?$/m
const DUMP_TRAILER = /^-- PostgreSQL database (?:cluster )?dump complete$/
export const EMPTY_SEARCH_PATH = /^SELECT pg_catalog\.set_config\('search_path', '',/
const CLEANUP = new RegExp(
  `^DROP |^ALTER TABLE (?:IF EXISTS )?(?:ONLY )?${DUMPED_NAME} (?:DROP CONSTRAINT |ALTER COLUMN ${DUMPED_NAME} DROP DEFAULT$)`,
)
/** These resolve their calls when they are created. A routine with a quoted body does so when it runs. */
const STORES_CALLS = /^CREATE (?:OR REPLACE )?(?:VIEW |TRIGGER |(?:FUNCTION|PROCEDURE) (?!.*\n {4}AS [$']))/s
/** F47: the built-in types that an object of the dump can hide. */
const HIDEABLE = `(?:${builtinTypes.flatMap(({ name, type }) => (mayBeHidden(type) ? name : [])).join('|')})`
const HIDES_TYPE = new RegExp(`^CREATE (?:[A-Z]+ )+"?public"?\\."?${HIDEABLE}"?\\s`)
const NAMES_HIDEABLE = new RegExp(`(?<!\\.)\\b${HIDEABLE}\\b`)
/** Captures what precedes the name of the database that a statement is about. */
const ABOUT_DATABASE = new RegExp(
  `^((?:CREATE|ALTER|(?:COMMENT|GRANT [A-Z,]+|REVOKE [A-Z,]+) ON|ALTER ROLE ${DUMPED_NAME} IN) DATABASE )${DUMPED_NAME}`,
)
const TRUNCATED = 'the file is truncated: create the dump again'
/** Statements about the session, owners, transactions and the planner. An import has none of these. */
const WITHOUT_EFFECT = [
  /^SET (?:\w+_timeout|client_encoding|check_function_bodies|xmloption|client_min_messages|row_security) = /,
  /^SET (?:default_table\w+ = |standard_conforming_strings = on$)|^(?:RE)?SET SESSION AUTHORIZATION\b/,
  /^(?:BEGIN|START TRANSACTION|COMMIT|END)$/i,
  /^SELECT (?:\* FROM )?pg_catalog\.(?:pg_restore_\w+_stats|lo_open|lowrite|lo_close|lo_unlink)\(/,
]
/** Foreign keys are checked at each commit in any case, so only a table's own triggers are turned off. */
const ALL_TRIGGERS = new RegExp(`^(ALTER TABLE ${DUMPED_NAME} (?:DIS|EN)ABLE TRIGGER) ALL$`)

/** Statements that succeed or are skipped, but do less than in PostgreSQL. A pattern may capture the example. */
const CAVEATS: readonly (readonly [statement: RegExp, warning: string])[] = [
  [SUPERUSER, 'Superusers are not restored, and root takes their place'],
  [ROW_SECURITY, BYPASSED_POLICIES],
  [
    /^(?:ALTER DEFAULT PRIVILEGES .*)?GRANT [A-Z,]*\bMAINTAIN\b/,
    'Skipped the privilege MAINTAIN, because only owners and administrators maintain tables',
  ],
  [
    /^SET SESSION AUTHORIZATION (?!DEFAULT$|['"]?postgres['"]?$)/,
    'Ignored SET SESSION AUTHORIZATION, so root runs the statements after it',
  ],
]

/** Where a dump of one database, made with --create, goes instead. */
export interface DumpDestination {
  readonly database: string
  /** They run in the database as soon as it exists. */
  readonly firstStatements: readonly string[]
}

export function postgresDump(
  tally: TransferStats,
  destination?: DumpDestination,
): DumpFormat & Pick<Findings, 'caveats'> {
  const caveats = new DumpCaveats(destination?.database)
  const survey = new PostgresSurvey()
  return {
    survey: new PostgresDumpReader(survey, { tally, caveats }, destination),
    caveats,
    reader: () => new PostgresDumpReader(survey, null, destination),
  }
}

export function isCopyFromStdin({ tokens }: LexedStatement): boolean {
  return (
    tokens[0]?.word === 'copy' &&
    tokens.some(({ word }, at) => word === 'from' && tokens[at + 1]?.word === 'stdin')
  )
}

interface Findings {
  readonly tally: TransferStats
  readonly caveats: DumpCaveats
}

class PostgresDumpReader implements DumpReader {
  readonly #lexer = new DumpLexer('PostgreSQL')
  readonly #survey: PostgresSurvey
  /** Only the first pass has it. */
  readonly #findings: Findings | null
  readonly #destination: DumpDestination | undefined
  #context: FileContext = { namespace: 'default', dialect: 'postgres', database: DEFAULT_DATABASE }
  /** The open COPY block. Without a target, its lines are skipped. */
  #copy: {
    readonly line: number
    readonly target: RowTarget | null
    readonly format: CopyFormat | null
  } | null = null
  #insert: { readonly key: string; readonly target: RowTarget } | null = null
  /** The number of headers that still lack their trailer. */
  #openDumps = 0
  #hasEmptyPath = false
  #hidesType = false
  /** The role of SET SESSION AUTHORIZATION; '' for the default. */
  #authorization = ''
  /** pg_dumpall visits template1, which cannot be changed here. The default database stands in for it. */
  #isInTemplate = false

  constructor(survey: PostgresSurvey, findings: Findings | null, destination: DumpDestination | undefined) {
    this.#destination = destination
    this.#survey = survey
    this.#findings = findings
  }

  add({ text, position }: InputLine, records: DumpRecords): void {
    const copy = this.#copy
    if (copy !== null) {
      if (text === END_MARKER) this.#copy = null
      else if (copy.target !== null)
        records.push(copiedRow(text, position, copy.target, copy.format as CopyFormat))
      return
    }
    if (this.#lexer.pendingLine === null && text.startsWith('--')) {
      this.#openDumps += Number(DUMP_HEADER.test(text)) - Number(DUMP_TRAILER.test(text))
      this.#findings?.caveats.noteComment(text)
    }
    for (const statement of this.#lexer.add(text, position)) this.#statement(statement, records)
  }

  end(position: number, records: DumpRecords): void {
    if (this.#copy !== null)
      throw new BadInput('the data of COPY has no end marker', TRUNCATED, this.#copy.line)
    const { pendingLine } = this.#lexer
    if (pendingLine !== null) throw new BadInput('the statement has no semicolon', TRUNCATED, pendingLine)
    if (this.#openDumps > 0)
      records.push(
        new BadInput('the line "-- PostgreSQL database dump complete" is missing', TRUNCATED, position),
      )
  }

  #command(text: string, position: number): void {
    const [, name, argument = ''] = /^\\(\S*)\s*(.*)$/s.exec(text) ?? []
    if (argument.replace(/"[^"]*"|'(?:[^'\\]|\\.)*'/g, '').includes('\\'))
      throw new BadInput(
        `psql's command \\${name} is followed by more on its line`,
        'give the command a line of its own',
        position,
      )
    if (name === 'connect' || name === 'c') {
      this.#hasEmptyPath = false
      this.#authorization = ''
      const named = this.#destination?.database ?? connectedDatabase(argument)
      this.#isInTemplate = named === 'template1'
      const database = this.#isInTemplate ? DEFAULT_DATABASE : named
      this.#context = { ...this.#context, namespace: 'default', database }
    } else if (
      !/^(?:(?:un)?restrict|encoding|echo)$/.test(name ?? '') &&
      !/^\\set ON_ERROR_STOP\b/.test(text)
    )
      throw new BadInput(`psql's command \\${name} is not supported`, 'run the file with psql', position)
  }

  #statement(statement: LexedStatement, records: DumpRecords): void {
    const { line, text, tokens } = statement
    const context = this.#context
    const record = { position: line, line, text, context }
    if (this.#findings === null) this.#checkCreator(statement)
    if (text.startsWith('\\')) this.#command(text, line)
    else if (isCopyFromStdin(statement)) this.#beginCopy(statement, records)
    else if (this.#findings !== null) this.#note(statement, this.#findings)
    else if (this.#destination !== undefined && ABOUT_DATABASE.test(text))
      records.push(...redirected(record, this.#destination))
    else if (tokens[0]?.word === 'insert')
      for (const row of this.#insertedRows(statement) ?? [record]) records.push(row)
    else if (EMPTY_SEARCH_PATH.test(text)) this.#hasEmptyPath = true
    else if (/^SET search_path\b/i.test(text)) {
      this.#hasEmptyPath = false
      const schema = nameOf(tokens[3])
      this.#context = { ...context, namespace: schema === 'public' || schema === '' ? 'default' : schema }
    } else if (/^(?:ROLLBACK|ABORT)\b/i.test(text))
      throw new BadInput('ROLLBACK cannot undo a part of an import', 'run the file with psql', line)
    else if (/^SET (?:TIME ZONE|(?:timezone|datestyle|intervalstyle)\b)/i.test(text))
      records.push({ ...record, lacks: 'a SET that changes how an import reads times' })
    else if (/^SELECT pg_catalog\.lo_create\(/.test(text))
      records.push({ ...record, lacks: 'a large object' })
    else if (!WITHOUT_EFFECT.some((pattern) => pattern.test(text)))
      for (const adapted of this.#survey.adapted(statement, context))
        records.push({
          ...adapted,
          text: adapted.text.replace(ALL_TRIGGERS, '$1 USER'),
          isCleanup: CLEANUP.test(text),
          needsEmptyPath: this.#needsEmptyPath(text),
        })
  }

  /** The import runs as one account, so a view that another role should own would get that account's privileges. */
  #checkCreator({ text, line, tokens }: LexedStatement): void {
    if (/^(?:RE)?SET SESSION AUTHORIZATION\b/.test(text))
      this.#authorization = /^SET SESSION AUTHORIZATION (?!DEFAULT$)['"]?(.*?)['"]?$/.exec(text)?.[1] ?? ''
    const role = this.#authorization
    if (
      tokens[0]?.word !== 'create' ||
      ['', 'postgres', 'root'].includes(role) ||
      this.#survey.isSuperuser(quoteName(role))
    )
      return
    throw new BadInput(
      `the object would not belong to ${role}, because SET SESSION AUTHORIZATION is not supported`,
      'create the dump without --use-set-session-authorization',
      line,
    )
  }

  #needsEmptyPath(text: string): boolean {
    this.#hidesType ||= HIDES_TYPE.test(text)
    const namesHidden = this.#hidesType && NAMES_HIDEABLE.test(text) && !CLEANUP.test(text)
    return this.#hasEmptyPath && (namesHidden || STORES_CALLS.test(text))
  }

  #note(statement: LexedStatement, { tally, caveats }: Findings): void {
    const { line, text } = statement
    caveats.note({ position: line, line, text, context: this.#context })
    this.#survey.note(statement, this.#context)
    for (const [pattern, warning] of CAVEATS) {
      const found = pattern.exec(text)
      if (found !== null) tally.warn(warning, found[1] ?? `line ${line}`)
    }
    if (this.#isInTemplate && /^CREATE (?!DATABASE |ROLE )/.test(text))
      tally.warn(`The objects of template1 go into the database ${DEFAULT_DATABASE}`, `line ${line}`)
  }

  #beginCopy({ line, text }: LexedStatement, records: DumpRecords): void {
    this.#copy = { line, target: null, format: null }
    if (this.#findings !== null) return
    try {
      const statement = parse(text, 'postgres')[0]?.statement
      if (statement?.kind !== 'copy from') throw new SqlFailure('SYNTAX', [text, ''])
      const { tableText: table, columns, format } = statement
      if (format.kind !== 'text' || format.header !== false)
        throw new SqlFailure('NOT_SUPPORTED', [
          'COPY with a format or header in an import',
          'run the file with psql',
        ])
      const quoted = columns.map((name) => `"${name.replaceAll('"', '""')}"`)
      const target = { table, columns: quoted, skipsConflicts: false, context: this.#context }
      this.#copy = { line, target: this.#survey.redirected(target), format }
    } catch (error) {
      records.push(asBadInput(error, line))
    }
  }

  /** Returns null unless the INSERT consists of constants, and each row has a line at which an import can resume. */
  #insertedRows({ line, text, tokens }: LexedStatement): DumpRow[] | null {
    const valuesAt = tokens.findIndex(({ word }) => word === 'values')
    const head = tokens.slice(2, tokens[valuesAt - 3]?.word === 'overriding' ? valuesAt - 3 : valuesAt)
    if (valuesAt < 3 || tokens[valuesAt + 1]?.word !== '(') return null
    const rows: Omit<DumpRow, 'target'>[] = []
    let at = valuesAt
    do {
      const { items, end } = listAt(tokens, at + 1)
      const position = rows.length === 0 ? line : (tokens[at + 1]?.line ?? 0)
      const values = items.map(constantOf)
      if (values.includes(false) || position === rows.at(-1)?.position) return null
      rows.push({ position, values: values as DumpRow['values'] })
      at = end
    } while (tokens[at]?.word === ',')
    const tail = tokens
      .slice(at)
      .map(({ word }) => word)
      .join(' ')
    if (at > tokens.length || (tail !== '' && tail !== 'on conflict do nothing')) return null
    const key = `${spanText(text, head)} ${tail}`
    if (this.#insert?.key !== key || this.#insert.target.context !== this.#context) {
      const open = head.findIndex(({ word }) => word === '(')
      const columns = open < 0 ? [] : listAt(head, open).items.map((item) => spanText(text, item))
      const table = spanText(text, open < 0 ? head : head.slice(0, open))
      const target = { table, columns, skipsConflicts: tail !== '', context: this.#context }
      this.#insert = { key, target: this.#survey.redirected(target) }
    }
    const { target } = this.#insert
    return rows.map((row) => ({ ...row, target }))
  }
}

function redirected(
  statement: DumpStatement,
  { database, firstStatements }: DumpDestination,
): DumpStatement[] {
  const text = statement.text.replace(ABOUT_DATABASE, (_, head) => head + alwaysQuoted(database))
  const context = { ...statement.context, database }
  const added = text.startsWith('CREATE') ? firstStatements : []
  return [{ ...statement, text }, ...added.map((first) => ({ ...statement, text: first, context }))]
}

function copiedRow(
  text: string,
  position: number,
  target: RowTarget,
  format: CopyFormat,
): DumpRow | BadInput {
  const { length } = target.columns
  try {
    const fields = length === 0 && text === '' ? [] : fieldsOf(text, format)
    if (length > 0 && fields.length !== length)
      return new BadInput(
        `the row has ${fields.length > length ? 'more' : 'fewer'} than ${length} values`,
        '',
        position,
      )
    const hasEscapes = text.includes('\\')
    const values: SqlText[] = fields
    for (let at = 0; at < fields.length; at++) {
      const field = fields[at] as string
      if (field === format.nullText) values[at] = null
      else if (hasEscapes) values[at] = fieldText(field, format)
    }
    // COPY would take a carriage return, or a backslash at the end, for a part of the line's end.
    const isStandard = format.delimiter === TEXT_FORMAT.delimiter && format.nullText === TEXT_FORMAT.nullText
    const isVerbatim = isStandard && !text.includes('\r') && !text.endsWith('\\')
    return { position, target, values, line: isVerbatim ? text : undefined }
  } catch (error) {
    return asBadInput(error, position)
  }
}

/** A delimiter after an odd number of backslashes is part of its field. */
function fieldsOf(line: string, { delimiter }: CopyFormat): string[] {
  if (!line.includes(`\\${delimiter}`)) return line.split(delimiter)
  const fields: string[] = []
  for (let start = 0, at = 0; at <= line.length; at++) {
    if (line[at] === '\\' && at + 1 < line.length) at++
    else if (at === line.length || line[at] === delimiter) {
      fields.push(line.slice(start, at))
      start = at + 1
    }
  }
  return fields
}

/** Returns false for an expression other than the constants that pg_dump writes. */
function constantOf(item: readonly DumpToken[]): SqlText | undefined | false {
  const [first, second] = item as [DumpToken, DumpToken?]
  if (item.length === 2 && first.word === '-' && second?.kind === 'number') return `-${second.text}`
  if (item.length === 2 && first.word === 'b' && second?.kind === 'string') return second.text.slice(1, -1)
  if (item.length > 1) return false
  if (first.kind === 'number' || first.word === 'true' || first.word === 'false') return first.text
  if (first.kind === 'string') return first.text[0] === "'" && unquote(first.text, -1)
  return first.word === 'null' ? null : first.word === 'default' && undefined
}

function nameOf(token: DumpToken | undefined): string {
  if (token?.kind === 'name') return unquoteName(token.text, -1)
  return token?.kind === 'string' ? token.text.slice(1, -1) : (token?.word ?? '')
}

/** A name with unusual characters is written as -reuse-previous=on "dbname='…'". */
export function connectedDatabase(argument: string): string {
  const [token] = tokensOf(argument.replace(/^-reuse-previous=\S+\s+/, ''), 'PostgreSQL')
  const name = token?.kind === 'name' ? nameOf(token) : (/^[^\s;]*/.exec(argument)?.[0] ?? '')
  return /^dbname='(.*)'$/s.exec(name)?.[1]?.replace(/\\(.)/gs, '$1') ?? name
}

function asBadInput(error: unknown, position: number): BadInput {
  if (!(error instanceof SqlFailure)) throw error
  return new BadInput(error.message, error.hint, position)
}
