/**
 * The statements that read and change the rows of a grid. Names are always quoted, and values are always parameters in
 * PostgreSQL's text form, so none is rounded. A change names the version (`_seq`) of the row that the user saw, and so
 * matches nothing if the row has changed since. The version also identifies a row that has no primary key. If the
 * account cannot read `_seq`, a digest of the values that it can read serves as the version of a row with a key.
 */
import {
  type BoundSql,
  type CellValue,
  isTextType,
  type Relation,
  type RelationColumn,
  type RunText,
  VERSION_COLUMN,
} from './catalog.ts'
import { canIdentifyRows, hasVersions, mayReadKey } from './row-access.ts'
import { OPERATORS, type RowFilter, type RowQuery } from './row-query.ts'

/** How much of a value the grid shows. */
export const PREVIEW_CHARACTERS = 200
/** How much is shown of a value that is not loaded in full. */
export const EXCERPT_CHARACTERS = 10_000
/** The longest value that can be edited. */
const EDITED_CHARACTERS = 256 * 1024
/** md5() refuses much more, so the rest of a value counts only by its length. */
const DIGESTED_CHARACTERS = 1_000_000

export interface SeenRow {
  /** In the order of the table's columns. */
  readonly cells: readonly CellValue[]
  /** The indexes of the cells that hold only the start of their value. */
  readonly cut: readonly number[]
  /** null if nothing identifies the row. */
  readonly version: string | null
}

export type CellChange = readonly [column: string, value: CellValue]

export async function readPage(
  run: RunText,
  relation: Relation,
  query: RowQuery,
): Promise<{ readonly rows: readonly SeenRow[]; readonly hasMore: boolean }> {
  const { size, page } = query
  const characters = canIdentifyRows(relation) ? PREVIEW_CHARACTERS : EXCERPT_CHARACTERS
  const rows = await readRows(run, relation, characters, (bind) => {
    const window = `LIMIT ${bind(`${size + 1}`)} OFFSET ${bind(`${(page - 1) * size}`)}`
    return `${where(relation, query.filters, bind)} ${orderBy(relation, query)} ${window}`
  })
  return { rows: rows.slice(0, size), hasMore: rows.length > size }
}

export async function countRows(
  run: RunText,
  relation: Relation,
  filters: RowQuery['filters'],
): Promise<number> {
  const [row] = await run(
    bound((bind) => `SELECT count(*)::text FROM ${target(relation)} ${where(relation, filters, bind)}`),
  )
  return Number(row?.[0])
}

/** All rows that match, with their own types. */
export function selectAll(relation: Relation, query: RowQuery): BoundSql {
  const columns = relation.columns.map(({ name }) => field(name)).join(', ')
  const from = `SELECT ${columns} FROM ${target(relation)}`
  return bound((bind) => `${from} ${where(relation, query.filters, bind)} ${orderBy(relation, query)}`)
}

/** Reads a row as it is now. Returns null if it is gone, or if it has no primary key and has changed. */
export async function readAgain(
  run: RunText,
  relation: Relation,
  row: SeenRow,
  characters = EDITED_CHARACTERS,
): Promise<SeenRow | null> {
  const terms = relation.key.length > 0 ? keyTerms(relation) : [versionTerm(relation)]
  const rest = (bind: Bind): string => `WHERE ${among(terms, [row], bind)}`
  return (await readRows(run, relation, characters, rest))[0] ?? null
}

/** Counts the rows that are still as they were seen. */
export async function countUnchanged(
  run: RunText,
  relation: Relation,
  rows: readonly SeenRow[],
): Promise<number> {
  const [row] = await run(
    bound(
      (bind) => `SELECT count(*)::text FROM ${target(relation)} WHERE ${unchanged(relation, rows, bind)}`,
    ),
  )
  return Number(row?.[0])
}

/**
 * Columns that are left out get their defaults. Returns filters for the primary key of the new row, or null if a
 * trigger skipped it.
 */
export async function insertRow(
  run: RunText,
  relation: Relation,
  values: readonly CellChange[],
): Promise<RowFilter[] | null> {
  const names = values.map(([name]) => quote(name)).join(', ')
  const rest = (bind: Bind): string =>
    values.length === 0
      ? 'DEFAULT VALUES'
      : `(${names}) VALUES (${values.map(([, value]) => bind(value)).join(', ')})`
  // Returning a column would fail the statement if the account may add the row but not read it.
  const key = mayReadKey(relation) && !relation.isUnderPolicies ? relation.key : []
  const returned = [...key.map((name) => textOf(columnNamed(relation, name), Number.POSITIVE_INFINITY)), "''"]
  const [row] = await run(
    bound((bind) => `INSERT INTO ${target(relation)} ${rest(bind)} RETURNING ${returned}`),
  )
  return row === undefined ? null : key.map((name, at) => [name, '=', `${row[at]}`])
}

/** Returns false if the row has changed or is gone, or if a policy or a trigger skipped it. */
export async function updateRow(
  run: RunText,
  relation: Relation,
  row: SeenRow,
  changes: readonly CellChange[],
): Promise<boolean> {
  const statement = bound((bind) => {
    const assignments = changes.map(([name, value]) => `${quote(name)} = ${bind(value)}`).join(', ')
    return `UPDATE ${target(relation)} SET ${assignments} WHERE ${unchanged(relation, [row], bind)} RETURNING ''`
  })
  return (await run(statement)).length > 0
}

/**
 * Returns the number of rows deleted, which is 0 if any of them has changed or is gone. A row is left out on its own
 * only by a policy or a trigger, or if it changes while the statement runs.
 */
export async function deleteRows(
  run: RunText,
  relation: Relation,
  rows: readonly SeenRow[],
): Promise<number> {
  const statement = bound((bind) => {
    const from = `FROM ${target(relation)} WHERE ${unchanged(relation, rows, bind)}`
    return `DELETE ${from} AND (SELECT count(*) ${from}) = ${bind(`${rows.length}`)} RETURNING ''`
  })
  return (await run(statement)).length
}

export function cellOf({ columns }: Relation, row: SeenRow, name: string): CellValue {
  return row.cells[columns.findIndex((column) => column.name === name)] ?? null
}

/** Adds a parameter and returns its placeholder. */
type Bind = (value: CellValue) => string

function bound(write: (bind: Bind) => string): BoundSql {
  const params: CellValue[] = []
  return { sql: write((value) => `$${params.push(value)}`), params }
}

function quote(name: string): string {
  return `"${name.replaceAll('"', '""')}"`
}

/** Qualified, so that ORDER BY cannot mistake it for a column of the result. */
function field(name: string): string {
  return `t.${quote(name)}`
}

function target({ schema, table }: Relation): string {
  return `${quote(schema)}.${quote(table)} AS t`
}

async function readRows(
  run: RunText,
  relation: Relation,
  characters: number,
  rest: (bind: Bind) => string,
): Promise<SeenRow[]> {
  const { columns, key, references, referrers } = relation
  // Values that identify a row are never cut.
  const whole = new Set([...key, ...[...references, ...referrers].flatMap((link) => link.columns)])
  const limits = columns.map(({ name }) => (whole.has(name) ? Number.POSITIVE_INFINITY : characters))
  const list = columns.map((column, at) => textOf(column, (limits[at] as number) + 1))
  list.push(canIdentifyRows(relation) ? `${versionTerm(relation).sql}::text` : 'NULL')
  const rows = await run(bound((bind) => `SELECT ${list.join(', ')} FROM ${target(relation)} ${rest(bind)}`))
  return rows.map((row) => ({
    cells: row.slice(0, -1),
    cut: limits.flatMap((limit, at) => ((row[at]?.length ?? 0) > limit ? [at] : [])),
    version: row.at(-1) ?? null,
  }))
}

/** A cast to text refuses a value of more than about a million characters, and concat() does not. */
function textOf({ name, type }: RelationColumn, characters: number): string {
  const value = field(name)
  const isLimited = Number.isFinite(characters)
  if (type === 'boolean') return `${value}::text`
  const start = type === 'bytea' && isLimited ? `substring(${value} FROM 1 FOR ${characters})` : value
  const text = isLimited ? `left(concat(${start}), ${characters})` : `concat(${value})`
  // IS NOT NULL is false for a composite value that has a NULL field.
  return `CASE WHEN num_nonnulls(${value}) = 1 THEN ${text} END`
}

function columnNamed({ columns }: Relation, name: string): RelationColumn {
  const column = columns.find((one) => one.name === name)
  if (column === undefined) throw new Error(`There is no column ${quote(name)} to filter or sort by`)
  return column
}

/** `json` has no order and no equality. */
function comparable({ name, type }: RelationColumn): string {
  return field(name) + (type === 'json' ? '::jsonb' : type === 'json[]' ? '::jsonb[]' : '')
}

function where(relation: Relation, filters: readonly RowFilter[], bind: Bind): string {
  const conditions = filters.map(([name, operator, value]) => {
    const column = columnNamed(relation, name)
    const text = isTextType(column.type) ? field(name) : textOf(column, Number.POSITIVE_INFINITY)
    if (operator === 'contains') return `strpos(lower(${text}), lower(${bind(value)})) > 0`
    if (operator === 'like') return `(${text}) LIKE ${bind(value)}`
    return OPERATORS[operator]
      ? `${comparable(column)} ${operator} ${bind(value)}`
      : `${field(name)} ${operator}`
  })
  return conditions.length === 0 ? '' : `WHERE ${conditions.join(' AND ')}`
}

/** Ties are broken, so that no row is on two pages. Without a key or a sort, rows come in their stored order. */
function orderBy(relation: Relation, { sort, isDescending }: RowQuery): string {
  const { key } = relation
  if (sort === null) return key.length === 0 ? '' : `ORDER BY ${key.map(field).join(', ')}`
  const ties =
    key.length === 0 && hasVersions(relation) ? [VERSION_COLUMN] : key.filter((name) => name !== sort)
  const terms = [comparable(columnNamed(relation, sort)), ...ties.map(field)]
  return `ORDER BY ${terms.map((term) => (isDescending ? `${term} DESC` : term)).join(', ')}`
}

/** An expression that helps to identify a row, and its value for a row that was read. */
interface RowTerm {
  readonly sql: string
  readonly valueIn: (row: SeenRow) => CellValue
}

function keyTerms(relation: Relation): RowTerm[] {
  return relation.key.map((name) => ({ sql: field(name), valueIn: (row) => cellOf(relation, row, name) }))
}

function versionTerm(relation: Relation): RowTerm {
  const digestOf = (column: RelationColumn): string =>
    `md5(${textOf(column, DIGESTED_CHARACTERS)}) || length(concat(${field(column.name)}))`
  const sql = hasVersions(relation)
    ? field(VERSION_COLUMN)
    : `md5(concat(ARRAY[${relation.columns.map(digestOf).join(', ')}]))`
  return { sql, valueIn: ({ version }) => version }
}

function unchanged(relation: Relation, rows: readonly SeenRow[], bind: Bind): string {
  return among([...keyTerms(relation), versionTerm(relation)], rows, bind)
}

/** Matches the rows by the given terms. The lists of single columns let the planner use the primary key. */
function among(terms: readonly RowTerm[], rows: readonly SeenRow[], bind: Bind): string {
  const tuples = rows.map((row) => terms.map(({ valueIn }) => bind(valueIn(row))))
  const lists = terms.map(({ sql }, at) => `${sql} IN (${tuples.map((tuple) => tuple[at]).join(', ')})`)
  if (rows.length === 1 || terms.length === 1) return lists.join(' AND ')
  const exact = `(${terms.map(({ sql }) => sql)}) IN (${tuples.map((tuple) => `(${tuple})`)})`
  return [...lists, exact].join(' AND ')
}
