/**
 * The dry run of a SQL file. The cluster executes INSERTs and rolls them back, as long as no earlier statement would
 * have changed their outcome. Values for tables that the file itself creates are validated locally.
 */
import { SqlFailure } from '../../../sql/errors/failure.ts'
import { namedType } from '../../../sql/expression-binder/named-type.ts'
import type { QualifiedName } from '../../../sql/names/object-name.ts'
import type { ExpressionSyntax, InsertSyntax } from '../../../sql/parser/query-syntax.ts'
import { sourcePositionOf } from '../../../sql/parser/source-position.ts'
import type { CreateTableSyntax, ParsedStatement } from '../../../sql/parser/syntax.ts'
import { BadInput } from '../bad-input.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { readCell } from './cell-reader.ts'
import { runSql, type SqlRefusal } from './sql-requests.ts'
import { type FileStatement, requestContext } from './statement-file.ts'
import { findTable, plainColumn, type TransferColumn } from './table.ts'

/** Statements that cannot remove an obstacle to an INSERT. */
const HARMLESS = new Set(
  'insert,select,set,begin,commit,use namespace,create namespace,alter namespace,create table,create index'.split(
    ',',
  ),
)
/** The types against which an unquoted number can be validated locally. */
const BARE_NUMBERS = new Set(['smallint', 'int', 'bigint', 'float', 'double', 'decimal', 'uuid'])

/** The rows of INSERT … VALUES, or null for any other statement. */
export function valueRows(
  parsed: ParsedStatement | undefined,
): readonly (readonly ExpressionSyntax[])[] | null {
  const statement = parsed?.statement
  if (statement?.kind !== 'insert' || statement.source === 'default') return null
  return statement.source.body.kind === 'values' ? statement.source.body.rows : null
}

export class StatementDryRun {
  readonly #link: ClusterLink
  readonly #created = new Map<string, readonly TransferColumn[]>()
  #isUnchanged = true

  constructor(link: ClusterLink) {
    this.#link = link
  }

  async refusalOf(whole: FileStatement): Promise<SqlRefusal | null> {
    for (const parsed of whole.parsed) {
      const { statement } = parsed
      this.#isUnchanged &&= HARMLESS.has(statement.kind)
      // The tables that `postgres` would create are not modeled, so their rows get only a syntax check.
      if (whole.context.dialect === 'postgres' && statement.kind === 'create table') {
        this.#isUnchanged = false
        continue
      }
      if (statement.kind === 'alter table') this.#created.clear()
      try {
        if (statement.kind === 'create table') await this.#create(statement, whole.context.namespace)
        const refusal = statement.kind === 'insert' ? await this.#insert(statement, parsed, whole) : null
        if (refusal !== null) return refusal
      } catch (error) {
        if (!(error instanceof SqlFailure || error instanceof BadInput)) throw error
        const [hint, at] = error instanceof BadInput ? [error.remedy, error.position] : [error.hint, error.at]
        return {
          message: error.message,
          hint,
          state: '',
          line: sourcePositionOf(whole.text, Math.max(0, at)).line,
        }
      }
    }
    return null
  }

  async #create({ table, columns, ifNotExists }: CreateTableSyntax, currentNamespace: string): Promise<void> {
    const exists =
      this.#isUnchanged && (await findTable(this.#link, nameOf(table, currentNamespace))) !== null
    if (exists && ifNotExists) return
    const made = columns.map(({ name, type }) => plainColumn(name.text.toLowerCase(), namedType(type)))
    this.#created.set(keyOf(table, currentNamespace), made)
    if (exists) throw new BadInput(`table ${keyOf(table, currentNamespace)} already exists`)
  }

  async #insert(
    insert: InsertSyntax,
    parsed: ParsedStatement,
    whole: FileStatement,
  ): Promise<SqlRefusal | null> {
    const columns = this.#created.get(keyOf(insert.table, whole.context.namespace))
    if (columns !== undefined) checkValues(insert, parsed, columns)
    else if (this.#isUnchanged && whole.params.length === 0) {
      const sql = `BEGIN; ${parsed.text}\n;ROLLBACK`
      const { refusal } = await runSql(this.#link, { sql, ...requestContext(whole.context) }, 'read')
      const linesBefore = sourcePositionOf(whole.text, insert.at).line - 1
      return refusal && { ...refusal, line: refusal.line + linesBefore }
    }
    return null
  }
}

function nameOf(
  { namespace, name }: QualifiedName,
  currentNamespace: string,
): { namespace: string; name: string } {
  return { namespace: namespace || currentNamespace, name }
}

function keyOf(table: QualifiedName, currentNamespace: string): string {
  return Object.values(nameOf(table, currentNamespace)).join('.').toLowerCase()
}

/** Throws BadInput, whose position is that of a token. */
function checkValues(insert: InsertSyntax, parsed: ParsedStatement, all: readonly TransferColumn[]): void {
  const named = insert.columns.map(({ text, at }) => {
    const column = all.find(({ name }) => name === text.toLowerCase())
    if (column === undefined) throw new BadInput(`the table has no column ${text}`, '', at)
    return column
  })
  const columns = named.length === 0 ? all : named
  for (const row of valueRows(parsed) ?? []) {
    if (row.length > columns.length || row.length < named.length) {
      throw new SqlFailure('VALUE_COUNT', [`${columns.length}`, `${row.length}`], row[0]?.at)
    }
    for (const [at, cell] of row.entries()) {
      const literal = cell.kind === 'literal' ? parsed.literals[cell.index] : undefined
      const column = columns[at] as TransferColumn
      if (literal === undefined || !('text' in literal)) continue
      if (literal.kind !== 'text' && !BARE_NUMBERS.has(column.type.kind)) continue
      try {
        readCell(literal.text, column, {})
      } catch (error) {
        throw error instanceof BadInput ? new BadInput(error.message, '', cell.at) : error
      }
    }
  }
}
