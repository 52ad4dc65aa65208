/** SqliteTable: a CREATE TABLE of SQLite, what its rows have shown about its columns, and its translation. */

import { POSTGRES_SYSTEM_COLUMNS } from '../../sql/ddl/names.ts'
import { quoteLiteral, quoteName } from '../../sql/functions/quotes.ts'
import { NAME_BYTES, truncateName } from '../../sql/names/name-match.ts'
import { type DumpToken, firstList, type LexedStatement, listAt, listText } from './dump-lexer.ts'
import { declaredName, declaredText, keyOf, type SqliteScope, translated } from './sqlite-expressions.ts'
import { inputText, SqliteColumnValues, type SqliteValue, sqliteValueOf, unquoted } from './sqlite-values.ts'

type Tokens = readonly DumpToken[]

export interface SqliteColumn {
  readonly key: string
  readonly name: string
  readonly line: number
  readonly values: SqliteColumnValues
  readonly clauses: readonly Tokens[]
}

export interface TranslatedTable {
  readonly text: string
  /** They are added after all rows, because a table may refer to a later one. */
  readonly foreignKeys: readonly { readonly line: number; readonly name: string; readonly text: string }[]
  readonly unsupported: readonly { readonly line: number; readonly what: string }[]
}

/** A constraint of the table or of one of its columns. */
interface SqliteConstraint {
  readonly tokens: Tokens
  readonly name: DumpToken | undefined
  readonly column: SqliteColumn | null
}

const CONSTRAINTS = new Set(['constraint', 'primary', 'unique', 'check', 'foreign'])
const CLAUSES = new Set([
  ...CONSTRAINTS,
  'not',
  'null',
  'default',
  'collate',
  'references',
  'generated',
  'as',
])
/** The names that a table gives to its unnamed keys and checks end like this. */
const DEFAULT_NAME = /_(?:pkey|key|check)\d*$/
const UTC_NOW = "timezone('utc', now())"
/** SQLite's expressions for the current time, and the format of their text. */
const CLOCKS: readonly (readonly [RegExp, string])[] = [
  [/^\(?(?:current_timestamp|datetime\((?:'now')?\))\)?$/, 'YYYY-MM-DD HH24:MI:SS'],
  [/^\(?(?:current_date|date\((?:'now')?\))\)?$/, 'YYYY-MM-DD'],
  [/^\(?(?:current_time|time\((?:'now')?\))\)?$/, 'HH24:MI:SS'],
]
const EPOCH = /^\((?:unixepoch\((?:'now')?\)|strftime\('%s','now'\))\)$/

export class SqliteTable {
  readonly key: string
  readonly name: string
  readonly columns: readonly SqliteColumn[]
  /** The columns of an INSERT, which has no values for generated ones. */
  readonly stored: readonly SqliteColumn[]
  /** The highest id that SQLite has given to a row. */
  lastId = 0n
  readonly #line: number
  readonly #constraints: SqliteConstraint[] = []
  readonly #primaryKey: readonly SqliteColumn[]
  /** The INTEGER PRIMARY KEY, whose values SQLite generates. */
  readonly #rowId: SqliteColumn | undefined

  constructor({ tokens, line }: LexedStatement) {
    const open = tokens.findIndex(({ word }) => word === '(')
    const { items, end } = listAt(tokens, open)
    this.#line = line
    this.key = keyOf(tokens[open - 1])
    this.name = declaredName(tokens[open - 1] as DumpToken)
    const columns: SqliteColumn[] = []
    const types = new Map<SqliteColumn, string>()
    const keys = new Set(items.map(([first]) => keyOf(first)))
    for (const [first, ...rest] of items as (readonly [DumpToken, ...DumpToken[]])[]) {
      const isConstraint = CONSTRAINTS.has(first.word)
      const [type = [], ...clauses] = clausesOf(isConstraint ? [first, ...rest] : rest)
      const declared = type.map(keyOf).join(' ')
      const values = new SqliteColumnValues(
        declared,
        clauses.some(([clause]) => clause?.word === 'references'),
      )
      const column = isConstraint
        ? null
        : { key: keyOf(first), name: columnName(first, keys), line: first.line, values, clauses }
      if (column !== null) types.set(column, declared)
      if (column !== null) columns.push(column)
      for (const [at, clause] of clauses.entries()) {
        const before = clauses[at - 1]
        this.#constraints.push({
          tokens: clause,
          column,
          name: before?.[0]?.word === 'constraint' ? before[1] : undefined,
        })
        const value = clause[0]?.word === 'default' ? defaultValue(clause) : null
        if (value != null) values.add(value, first.line)
      }
    }
    this.columns = columns
    this.stored = columns.filter((column) => expressionOf(column) === undefined)
    const key = this.#constraints.find((constraint) => constraint.tokens[0]?.word === 'primary')
    this.#primaryKey = key === undefined ? [] : this.#columnsOf(key)
    const [only, second] = this.#primaryKey
    const hasRowId = !tokens.slice(end).some(({ word }) => word === 'without')
    this.#rowId = hasRowId && second === undefined && only && types.get(only) === 'integer' ? only : undefined
  }

  observe(columns: readonly SqliteColumn[], values: readonly SqliteValue[], line: number): void {
    for (const [at, column] of columns.entries()) {
      const value = values[at] ?? null
      column.values.add(value, line)
      if (column === this.#rowId && value?.kind === 'integer') this.useId(BigInt(value.text))
    }
  }

  useId(id: bigint): void {
    if (id > this.lastId) this.lastId = id
  }

  /** How the table differs from its declaration: a text that all tables share, and what it applies to. */
  get changes(): (readonly [text: string, subject: string])[] {
    const changes = this.columns.flatMap((column): [string, string][] => {
      const { declared, type, misfitLine } = column.values
      const name = `${this.name}.${column.name}`
      const reason = declared === null ? 'values of several kinds' : `a value that is no ${declared}`
      if (misfitLine > 0)
        return [[`Columns with ${reason} get the type ${type}`, `${name} (line ${misfitLine})`]]
      return declared !== null || this.stored.includes(column)
        ? []
        : [['Generated columns without a type get the type text', name]]
    })
    for (const { key, name } of this.columns) {
      if (POSTGRES_SYSTEM_COLUMNS.has(key) && name.endsWith('_'))
        changes.push(['Columns that have the name of a system column are renamed', `${this.name}.${name}`])
    }
    const hasNull = this.#primaryKey.some(({ values }) => values.hasNull)
    return hasNull
      ? [...changes, ['Primary keys that contain NULL become unique constraints', this.name]]
      : changes
  }

  get scope(): SqliteScope {
    const booleans = this.columns.filter(({ values }) => values.type === 'boolean').map(({ key }) => key)
    return {
      names: new Map([this, ...this.columns].map(({ key, name }) => [key, name])),
      booleans: new Set(booleans),
    }
  }

  translate(tables: ReadonlyMap<string, SqliteTable>): TranslatedTable {
    const { scope } = this
    const elements = this.columns.map((column) => ({
      line: column.line,
      text: this.#columnText(column, scope),
    }))
    const foreignKeys: TranslatedTable['foreignKeys'][number][] = []
    const unsupported: TranslatedTable['unsupported'][number][] = []
    const names = new Set<string>()
    for (const constraint of this.#constraints) {
      const { tokens, name } = constraint
      const { word, line } = tokens[0] as DumpToken
      const columns = this.#columnsOf(constraint)
      const list = `(${columns.map((column) => column.name).join(', ')})`
      const rule = tokens[tokens.findIndex((token) => token.word === 'conflict') + 1]?.word
      if (rule === 'replace' || rule === 'ignore')
        unsupported.push({ line, what: `ON CONFLICT ${rule.toUpperCase()} in a constraint` })
      if (word === 'check') {
        const named = name === undefined ? '' : `CONSTRAINT ${unusedName(declaredText(name), names)} `
        elements.push({ line, text: named + translated(tokens, scope) })
      } else if (word === 'primary' || word === 'unique') {
        const isKey = word === 'primary' && !columns.some(({ values }) => values.hasNull)
        if (constraint.column === null && tokens.some((token) => token.word === 'collate'))
          unsupported.push({ line, what: 'COLLATE in a constraint' })
        // SQLite allows the same name in several tables, so PostgreSQL's default name is used.
        elements.push({ line, text: `${isKey ? 'PRIMARY KEY' : 'UNIQUE'} ${list}` })
      } else if (word === 'references') {
        const parent = tables.get(keyOf(tokens[1]))
        const end = tokens[2]?.word === '(' ? listAt(tokens, 2).end : 2
        const target = tokens
          .slice(1, end)
          .map((token) =>
            token.kind === 'symbol'
              ? token.text
              : (parent?.scope.names.get(keyOf(token)) ?? declaredName(token)),
          )
        const actions = tokens.slice(end).map(({ text }) => text)
        const own =
          name === undefined || DEFAULT_NAME.test(declaredText(name))
            ? `${this.key.slice(0, 24)}_${columns[0]?.key.slice(0, 24)}_fkey`
            : declaredText(name)
        foreignKeys.push({
          line,
          name: unusedName(own, names),
          text: `FOREIGN KEY ${list} REFERENCES ${[...target, ...actions].join(' ')}`,
        })
      }
    }
    elements.sort((a, b) => a.line - b.line)
    return { text: `CREATE TABLE ${this.name} ${listText(elements, this.#line)}`, foreignKeys, unsupported }
  }

  #columnsOf(constraint: SqliteConstraint): SqliteColumn[] {
    if (constraint.column !== null) return [constraint.column]
    const isReference = constraint.tokens[0]?.word === 'references'
    const { tokens = [] } =
      (isReference ? this.#constraints[this.#constraints.indexOf(constraint) - 1] : constraint) ?? {}
    return firstList(tokens).items.flatMap(([name]) => this.columns.filter(({ key }) => key === keyOf(name)))
  }

  #columnText(column: SqliteColumn, scope: SqliteScope): string {
    const { name, values, clauses } = column
    if (column === this.#rowId) {
      const start = this.lastId < 2n ** 63n - 1n ? this.lastId + 1n : this.lastId
      return `${name} bigint GENERATED BY DEFAULT AS IDENTITY (START WITH ${start})`
    }
    const expression = expressionOf(column)
    const parts = clauses.map((clause) => {
      const [first, second] = clause
      if (first?.word === 'not') return ' NOT NULL'
      if (first?.word === 'default') return ` DEFAULT ${defaultText(clause, column, scope)}`
      return first?.word === 'collate' && keyOf(second) !== 'binary'
        ? ` COLLATE ${quoteName(keyOf(second))}`
        : ''
    })
    if (expression !== undefined) parts.push(` GENERATED ALWAYS AS ${translated(expression, scope)} STORED`)
    return `${name} ${values.type}${parts.join('')}`
  }
}

/** A name such as xmin is reserved in the `postgres` dialect. `keys` are those of all columns of the table. */
function columnName(token: DumpToken, keys: ReadonlySet<string>): string {
  let name = declaredText(token)
  if (POSTGRES_SYSTEM_COLUMNS.has(name)) while (keys.has(name)) name += '_'
  return quoteName(name)
}

/** SQLite lets the constraints of a table share a name. The later ones get a number. */
function unusedName(wanted: string, used: Set<string>): string {
  let name = truncateName(wanted)
  for (let n = 1; used.has(name); n++) name = truncateName(wanted, NAME_BYTES - `${n}`.length) + n
  used.add(name)
  return quoteName(name)
}

/** Cuts tokens into the type, which may be empty, and the clauses that follow it. */
function clausesOf(tokens: Tokens): DumpToken[][] {
  const clauses: DumpToken[][] = [[]]
  let depth = 0
  for (const [at, token] of tokens.entries()) {
    const { word } = token
    const before = tokens[at - 1]?.word ?? ''
    const isContinued =
      ['set', 'not', 'default', 'constraint'].includes(before) && tokens[at - 2]?.word !== 'set'
    if (depth === 0 && CLAUSES.has(word) && !isContinued && tokens[at + 1]?.word !== 'deferrable')
      clauses.push([])
    depth += Number(word === '(') - Number(word === ')')
    clauses.at(-1)?.push(token)
  }
  return clauses
}

/** The parenthesized expression of a generated column. */
function expressionOf({ clauses }: SqliteColumn): Tokens | undefined {
  const clause = clauses.find(([first]) => first?.word === 'as')
  return clause?.slice(1, listAt(clause, 1).end)
}

/** Returns undefined unless the default is a constant. SQLite takes a name there for a string. */
function defaultValue([, ...tokens]: Tokens): SqliteValue | undefined {
  const [first] = tokens
  const value = sqliteValueOf(tokens)
  const isName = tokens.length === 1 && first !== undefined && !first.word.startsWith('current_')
  return value === undefined && isName ? { kind: 'text', text: unquoted(first) } : value
}

function defaultText(clause: Tokens, { values: { type } }: SqliteColumn, scope: SqliteScope): string {
  const value = defaultValue(clause)
  if (value !== undefined) return value === null ? 'NULL' : quoteLiteral(inputText(value, type) ?? '')
  const tokens = clause.slice(1)
  const written = tokens.map(({ text }) => text.toLowerCase()).join('')
  const format = CLOCKS.find(([pattern]) => pattern.test(written))?.[1]
  if (EPOCH.test(written)) return 'floor(extract(epoch FROM now()))::bigint'
  if (format === undefined) return translated(tokens, scope)
  return type === 'text' ? `to_char(${UTC_NOW}, '${format}')` : type === 'timestamptz' ? 'now()' : UTC_NOW
}
