/** The reader of the output of sqlite3's .dump. It translates the schema into the `postgres` dialect. */
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { BadInput } from '../bad-input.ts'
import type { InputLine } from '../files/text.ts'
import type { FileContext } from '../tables/statement-file.ts'
import type { TransferStats } from '../task.ts'
import { DumpLexer, type DumpToken, type LexedStatement, listAt, lowerAscii } from './dump-lexer.ts'
import type { DumpFormat, DumpReader, DumpRecords, DumpStatement, RowTarget } from './dump-records.ts'
import { declaredName, keyOf, type SqliteScope, translated } from './sqlite-expressions.ts'
import { type SqliteColumn, SqliteTable } from './sqlite-table.ts'
import { inputText, type SqliteValue, sqliteValueOf } from './sqlite-values.ts'

const CONTEXT: FileContext = { namespace: 'default', dialect: 'postgres', database: DEFAULT_DATABASE }
const WITHOUT_EFFECT =
  /^(?:PRAGMA|BEGIN|ANALYZE|DELETE FROM "?sqlite_sequence|CREATE TABLE (?:IF NOT EXISTS )?"?sqlite_)/i
const AGAIN = 'create the dump again'

export function sqliteDump(tally: TransferStats): DumpFormat {
  const tables = new Map<string, SqliteTable>()
  return { survey: new SqliteDumpReader(tables, tally), reader: () => new SqliteDumpReader(tables, null) }
}

class SqliteDumpReader implements DumpReader {
  readonly #lexer = new DumpLexer('SQLite')
  readonly #tables: Map<string, SqliteTable>
  /** Only the survey has this. It fills `#tables` and reports the warnings, and its records are not used. */
  readonly #tally: TransferStats | null
  readonly #foreignKeys: Omit<DumpStatement, 'position'>[] = []
  readonly #views = new Map<string, string>()
  #target: (RowTarget & { readonly source: readonly SqliteColumn[] }) | null = null
  #isCommitted = false

  constructor(tables: Map<string, SqliteTable>, tally: TransferStats | null) {
    this.#tables = tables
    this.#tally = tally
  }

  add({ text, position }: InputLine, records: DumpRecords): void {
    for (const statement of this.#lexer.add(text, position)) this.#statement(statement, records)
  }

  end(position: number, records: DumpRecords): void {
    if (!this.#isCommitted || this.#lexer.pendingLine !== null)
      throw new BadInput(
        'the dump does not end with COMMIT',
        `the file is truncated: ${AGAIN}`,
        this.#lexer.pendingLine ?? position,
      )
    const subjects = new Map<string, string[]>()
    for (const [text, subject] of [...this.#tables.values()].flatMap(({ changes }) => changes))
      subjects.set(text, [...(subjects.get(text) ?? []), subject])
    for (const [text, all] of subjects) this.#tally?.warn(text, all.join(', '))
    for (const key of this.#foreignKeys) records.push({ ...key, position })
  }

  #statement(statement: LexedStatement, records: DumpRecords): void {
    const { line, text, tokens } = statement
    const [first, second] = tokens.map(({ word }) => word)
    const emit = (part: Partial<DumpStatement>): void => {
      records.push({ position: line, line, text: '', context: CONTEXT, ...part })
    }
    if (first === 'insert') this.#insert(statement, records)
    else if (WITHOUT_EFFECT.test(text)) return
    else if (first === 'commit') this.#isCommitted = true
    else if (first === 'rollback')
      throw new BadInput(
        'sqlite3 could not read the whole database',
        `repair it with .recover, and ${AGAIN}`,
        line,
      )
    else if (first !== 'create')
      records.push(new BadInput('the statement is not part of a SQLite dump', '', line))
    else if (second === 'table') this.#createTable(statement, emit)
    else if (second === 'index' || second === 'unique') emit({ text: this.#indexText(tokens) })
    else if (second === 'view') emit({ text: this.#viewText(tokens) })
    else
      emit({
        text: `CREATE ${second?.toUpperCase()} ${keyOf(tokens[2])}`,
        lacks: `CREATE ${second?.toUpperCase()}`,
      })
  }

  #createTable(statement: LexedStatement, emit: (part: Partial<DumpStatement>) => void): void {
    const parsed = new SqliteTable(statement)
    if (this.#tally !== null) return void this.#tables.set(parsed.key, parsed)
    const table = this.#tables.get(parsed.key) ?? parsed
    const { text, foreignKeys, unsupported } = table.translate(this.#tables)
    emit({ text })
    for (const { line, what } of unsupported)
      emit({ line, lacks: what, instead: 'the constraint is created without it' })
    for (const { line, name, text } of foreignKeys) {
      // All keys have the same position, so an import that resumes there repeats some.
      const add = `ALTER TABLE ${table.name} DROP CONSTRAINT IF EXISTS ${name}, ADD CONSTRAINT ${name} ${text}`
      this.#foreignKeys.push({ line, text: add, unvalidated: `${add} NOT VALID`, context: CONTEXT })
    }
  }

  #indexText(tokens: readonly DumpToken[]): string {
    const on = tokens.findIndex(({ word }) => word === 'on')
    const table = this.#tables.get(keyOf(tokens[on + 1]))
    const name = declaredName(tokens[on - 1] as DumpToken)
    const head = `CREATE ${tokens[1]?.word === 'unique' ? 'UNIQUE ' : ''}INDEX ${name}`
    const scope = table?.scope ?? this.#scope()
    const { items, end } = listAt(tokens, on + 2)
    const keys = items.map((item) => {
      const order = /^(?:asc|desc)$/.test(item.at(-1)?.word ?? '') ? item.at(-1) : undefined
      const key = translated(order === undefined ? item : item.slice(0, -1), scope)
      return `${key.includes(' ') ? `(${key})` : key} ${order?.text ?? ''}`
    })
    return `${head} ON ${table?.name} (${keys.join(', ')}) ${translated(tokens.slice(end), scope)}`
  }

  #viewText(tokens: readonly DumpToken[]): string {
    const at = tokens[2]?.word === 'if' ? 5 : 2
    const name = declaredName(tokens[at] as DumpToken)
    this.#views.set(keyOf(tokens[at]), name)
    this.#tally?.warn(
      "Views now follow PostgreSQL's rules, which differ for mixed types and for the order of NULL",
    )
    return `CREATE VIEW ${name} ${translated(tokens.slice(at + 1), this.#scope(new Set(tokens.map(keyOf))))}`
  }

  /** The names of the views, and of the tables that a statement mentions. */
  #scope(mentioned: ReadonlySet<string> = new Set()): SqliteScope {
    const scopes = [...this.#tables.values()]
      .filter(({ key }) => mentioned.has(key))
      .map(({ scope }) => scope)
    return {
      names: new Map([...this.#views, ...scopes.flatMap(({ names }) => [...names])]),
      booleans: new Set(scopes.flatMap(({ booleans }) => [...booleans])),
    }
  }

  #insert({ line, tokens }: LexedStatement, records: DumpRecords): void {
    const key = keyOf(tokens[2])
    const names = tokens[3]?.word === '(' ? listAt(tokens, 3) : null
    const { items, end } = listAt(tokens, (names?.end ?? 3) + 1)
    const values = items.map((item) => sqliteValueOf(item))
    if (key.startsWith('sqlite_')) return this.#insertInternal(key, values, line, records)
    const table = this.#tables.get(key)
    const columns =
      names?.items.map(([name]) => table?.stored.find((column) => column.key === keyOf(name))) ??
      table?.stored
    if (table === undefined || columns === undefined || columns.some((one) => !one))
      return void records.push(
        new BadInput(
          'the dump does not create the table or a column of this row',
          `${AGAIN} without --data-only and --preserve-rowids`,
          line,
        ),
      )
    if (values.includes(undefined) || values.length !== columns.length || end !== tokens.length)
      return void records.push(
        new BadInput(`the statement is not one row of ${columns.length} constants`, '', line),
      )
    const source = columns as readonly SqliteColumn[]
    if (this.#tally !== null) return table.observe(source, values as SqliteValue[], line)
    if (this.#target?.source !== source)
      this.#target = {
        table: table.name,
        columns: source.map(({ name }) => name),
        skipsConflicts: false,
        context: CONTEXT,
        source,
      }
    const texts = source.map((column, at) => inputText(values[at] ?? null, column.values.type))
    records.push({ position: line, target: this.#target, values: texts })
  }

  /** A dump creates a virtual table by writing to the catalog. The statistics in sqlite_stat1 are of no use here. */
  #insertInternal(
    key: string,
    [first, second]: readonly (SqliteValue | undefined)[],
    line: number,
    records: DumpRecords,
  ): void {
    if (key === 'sqlite_sequence' && second?.kind === 'integer')
      this.#tables.get(lowerAscii(first?.text ?? ''))?.useId(BigInt(second.text))
    if (key === 'sqlite_schema' || key === 'sqlite_master')
      records.push({
        position: line,
        line,
        text: `CREATE VIRTUAL TABLE ${second?.text}`,
        context: CONTEXT,
        lacks: 'CREATE VIRTUAL TABLE',
      })
  }
}
