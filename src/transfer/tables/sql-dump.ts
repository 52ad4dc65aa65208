/**
 * The SQL dump: namespaces, table definitions, indexes, and INSERTs that each fit in one request. Other objects
 * are written as `system.definitions` has them.
 */

import { usageError } from '../../remote/cli-error.ts'
import { DEFAULT_DATABASE } from '../../sql/environment.ts'
import { printName } from '../../sql/names/print-name.ts'
import { SqlTokens, SYMBOL } from '../../sql/parser/lexer.ts'
import {
  createdAfterTables,
  isAddedAfterRows,
  latePrerequisites,
  type ObjectDdl,
  withDependencies,
} from '../../sql/printer/ddl-objects.ts'
import { columnTypeText } from '../../sql/printer/describe.ts'
import { printText } from '../../sql/printer/expression.ts'
import { ALIAS_OFF, aliasStatement } from '../../sql/schema/namespace-names.ts'
import type { ClusterLink } from '../cluster-link.ts'
import { targetFor } from '../infinity.ts'
import type { ExportOptions } from '../options.ts'
import type { TransferTask } from '../task.ts'
import { INTEGER_KINDS } from './cell-reader.ts'
import { type DumpedObject, readDefinitions } from './definitions.ts'
import { resultOf, runSql, SqlState, type SqlText, textsOf } from './sql-requests.ts'
import {
  allTables,
  declaredTypeOf,
  describeTable,
  isGenerated,
  namesText,
  type TransferColumn,
  type TransferTable,
  type TransferTableName,
  tableNamed,
  tableText,
} from './table.ts'
import { type ExportRows, queryRows, tableRows } from './table-rows.ts'

const INSERT_ROWS = 500
const INSERT_VALUES = 20_000
/** In characters, each of which takes at most three bytes. */
const INSERT_LENGTH = 256 * 1024

export async function* tablesAsSql(
  task: TransferTask,
  { table, query }: ExportOptions,
  hasRows: (table: TransferTableName) => boolean = () => true,
): AsyncGenerator<string> {
  const { link } = task
  const script = new DialectScript()
  if (query !== undefined) {
    if (table === undefined)
      throw usageError(
        'Exporting a query as SQL requires a table name for the INSERT statements',
        'use --table together with --query',
      )
    return yield* insertsOf(tableNamed(table), await queryRows(task, query), false, script)
  }
  const tables: TransferTable[] = []
  for (const name of table === undefined ? await allTables(link) : [tableNamed(table)]) {
    tables.push(await describeTable(link, name))
  }
  const all = await readDefinitions(link)
  if (table !== undefined)
    for (const name of exportedWith(all, tables[0] as TransferTable))
      tables.push(await describeTable(link, name))
  const objects = wantedObjects(all, table === undefined ? null : tables)
  const newer = objects.filter(({ isClassic }) => !isClassic)
  const late = new Set(createdAfterTables(objects))
  const prerequisites = latePrerequisites(objects, late)
  const find = (kind: string, namespace: string, name: string | null | undefined): DumpedObject | undefined =>
    newer.find((one) => one.kind === kind && one.namespace === namespace && one.name === name)
  if (wouldMergeTables(tables)) yield `${aliasStatement(ALIAS_OFF)};\n`
  for (const [name, options] of await textsOf(
    link,
    'SELECT name, options FROM system.namespaces ORDER BY name',
  )) {
    const isNeeded = tables[0]?.namespace === name || newer.some(({ namespace }) => namespace === name)
    const isWanted = (table === undefined || isNeeded) && find('namespace', '', name) === undefined
    if (isWanted && name !== 'default') {
      yield `CREATE NAMESPACE IF NOT EXISTS ${printName(name ?? '')}${withText(options, printText)};\n`
    } else if (isWanted && options !== null) {
      yield `ALTER NAMESPACE "default" SET OPTIONS${withText(options, printText).replace(' WITH', '')};\n`
    }
  }
  for (const { kind, name, warning } of newer)
    if (kind === 'role' && warning !== '')
      task.tally.warn(`A role is exported without its account: ${warning}`, name)
  for (const object of newer)
    if (object.kind !== 'table' && !late.has(object) && !isAddedAfterRows(object)) yield script.text(object)
  const before = ({ namespace, name }: TransferTable) =>
    prerequisites.get(find('table', namespace, name)?.oid ?? 0) ?? []
  if (prerequisites.size > 0) tables.sort((a, b) => before(a).length - before(b).length)
  for (const one of tables) {
    for (const needed of before(one)) if (late.delete(needed)) yield `\n${script.text(needed)}`
    const object = find('table', one.namespace, one.name)
    const generated = object === undefined ? await alwaysGenerated(link, one) : []
    const options = await tableOptions(task, one)
    if (object?.warning) task.tally.warn(`A table is not exported exactly: ${object.warning}`, tableText(one))
    if (object !== undefined) yield `\n${script.text(object)}`
    else yield `\n${script.switchTo(CLASSIC)}${await definitionOf(link, one, generated, options)}`
    // F23: its partitions have the rows.
    if (partitionsIn(all, one).length > 0 || !hasRows(one)) continue
    const stored = { ...one, columns: one.columns.filter((column) => !isGenerated(column)) }
    yield* insertsOf(one, tableRows(task, stored), generated.length > 0 || object !== undefined, script)
  }
  for (const object of late) {
    const { kind, namespace, name, warning } = object
    if (warning !== '')
      task.tally.warn(`A ${kind} is not exported exactly: ${warning}`, `${namespace}.${name}`)
    yield `\n${script.text(object)}`
  }
  yield* countersOf(link, newer, script)
  // They come last, because a foreign key fails if its parent is missing, and a stored setting may forbid writes.
  for (const object of newer) if (isAddedAfterRows(object)) yield `\n${script.text(object)}`
}

/** The other tables that belong to the export of one table. Throws if it is a view. */
function exportedWith(all: readonly DumpedObject[], table: TransferTable): readonly TransferTableName[] {
  if (objectNamed(all, 'view', table) === undefined) return partitionsIn(all, table)
  const name = tableText(table)
  throw usageError(
    `${name} is a view or a materialized view, which a SQL export of one table cannot recreate`,
    `omit --table to export it with its sources, or add --query 'SELECT * FROM ${name}' to export its rows`,
  )
}

function objectNamed(
  all: readonly DumpedObject[],
  kind: DumpedObject['kind'],
  { namespace, name }: TransferTableName,
): DumpedObject | undefined {
  return all.find((one) => one.kind === kind && one.namespace === namespace && one.name === name)
}

function partitionsIn(all: readonly DumpedObject[], table: TransferTableName): readonly TransferTableName[] {
  const parent = objectNamed(all, 'table', table)
  return all.filter(({ kind, dependsOn }) => kind === 'partition' && dependsOn[0] === parent?.oid)
}

/** P3: whether making `public` an alias of `default` in the import would merge tables of the same name. */
function wouldMergeTables(tables: readonly TransferTable[]): boolean {
  const names = new Set(tables.map(({ namespace, name }) => `${namespace}.${name}`.toLowerCase()))
  return tables.some(
    ({ namespace, name }) => namespace === 'default' && names.has(`public.${name.toLowerCase()}`),
  )
}

/** All objects, or the constraints and triggers of `tables` and the objects that they need. */
function wantedObjects(
  all: readonly DumpedObject[],
  tables: readonly TransferTable[] | null,
): readonly DumpedObject[] {
  if (tables === null) return all
  const isWanted = ({ kind, namespace, name }: DumpedObject): boolean =>
    kind === 'table' && tables.some((table) => table.namespace === namespace && table.name === name)
  const wanted = all.filter(isWanted)
  const owners = new Set(withDependencies(all, wanted).map(({ oid }) => oid))
  const parts = all.filter(
    (part) =>
      isAddedAfterRows(part) && part.kind !== 'default privileges' && owners.has(part.dependsOn[0] ?? 0),
  )
  const withCode = parts.filter(({ kind }) => kind !== 'foreign key')
  return [...new Set([...withDependencies(all, [...wanted, ...withCode]), ...parts])]
}

/** The counters are read after the rows, so that none is behind a value that was exported. */
async function* countersOf(
  link: ClusterLink,
  objects: readonly DumpedObject[],
  script: DialectScript,
): AsyncGenerator<string> {
  const sequences = new Set(objects.flatMap(({ kind, oid }) => (kind === 'sequence' ? oid : [])))
  if (sequences.size === 0) return
  yield '\n'
  for (const object of await readDefinitions(link)) {
    if (sequences.has(object.oid) && object.setCounter !== null)
      yield script.text({ ...object, statements: [object.setCounter] })
  }
}

type ScriptContext = Pick<ObjectDdl, 'dialect' | 'database'>

const CLASSIC: ScriptContext = { dialect: 'classic', database: DEFAULT_DATABASE }

/** Writes `\dialect` and `\database` where the statements need another one. `kvorum sql` reads them too. */
class DialectScript {
  #dialect = CLASSIC.dialect
  #database = CLASSIC.database

  switchTo({ dialect, database }: ScriptContext): string {
    let text = dialect === this.#dialect ? '' : `\\dialect ${dialect}\n`
    this.#dialect = dialect
    if (dialect === 'classic' || database === this.#database) return text
    text += `\\database ${JSON.stringify(database)}\n`
    this.#database = database
    return text
  }

  text(object: ObjectDdl): string {
    const { statements } = object
    return statements.length === 0 ? '' : `${this.switchTo(object)}${statements.join(';\n')};\n`
  }
}

/** `options` is a JSON object, or absent. */
function withText(options: SqlText | undefined, nameOf: (name: string) => string): string {
  const all = Object.entries<string | number>(JSON.parse(options ?? '{}'))
  if (all.length === 0) return ''
  return ` WITH (${all.map(([name, value]) => `${nameOf(name)} = ${printText(`${value}`)}`).join(', ')})`
}

/** Returns the options of the table as JSON, and warns of what a dump cannot hold. */
async function tableOptions({ link, tally }: TransferTask, table: TransferTable): Promise<SqlText> {
  const name = tableText(table)
  const query =
    'SELECT table_type, storage_id, options FROM system.tables WHERE namespace_id = $1 AND table_name = $2'
  const [kind, storage, options] = (await textsOf(link, query, table.namespace, table.name))[0] ?? []
  if (kind !== 'shared')
    tally.warn("Only the current user's rows are exported from tables with per-user rows", name)
  if (storage !== 'local')
    tally.warn('Storages are not exported, so create them before importing these tables', name)
  return options ?? null
}

/** Indexes are created before the rows, because a backfill could exceed the request timeout. */
async function definitionOf(
  link: ClusterLink,
  table: TransferTable,
  generated: readonly TransferColumn[],
  options: SqlText,
): Promise<string> {
  const name = tableText(table)
  const { rows = [] } = await resultOf(link, { sql: `SHOW INDEXES FROM ${name}` })
  const indexes = rows
    .filter(([, , , state]) => state === 'ready' || state === 'filling')
    .map(([index, columns, isUnique]) => {
      return { name: printName(`${index}`), columns: namesText(`${columns}`.split(', ')), isUnique }
    })
  const parts = [
    ...table.columns.map((column) => columnText(column, generated.includes(column))),
    ...(table.primaryKey.length === 0 ? [] : [`PRIMARY KEY (${namesText(table.primaryKey)})`]),
    ...indexes
      .filter(({ isUnique }) => isUnique)
      .map((index) => `CONSTRAINT ${index.name} UNIQUE (${index.columns})`),
    ...(await checksOf(link, table)),
  ]
  return [
    `CREATE TABLE ${name} (\n  ${parts.join(',\n  ')}\n)${withText(options, (option) => option)};\n`,
    ...indexes
      .filter(({ isUnique }) => !isUnique)
      .map((index) => `CREATE INDEX ${index.name} ON ${name} (${index.columns});\n`),
  ].join('')
}

function columnText(column: TransferColumn, isGenerated: boolean): string {
  const own = `${printName(column.name)} ${columnTypeText(column)}${column.isNullable ? '' : ' NOT NULL'}`
  if (isGenerated) return `${own} GENERATED ALWAYS AS IDENTITY`
  return column.default === null ? own : `${own} DEFAULT (${column.default})`
}

/** No system table lists GENERATED ALWAYS columns, but EXPLAIN INSERT fails for them. */
async function alwaysGenerated(link: ClusterLink, table: TransferTable): Promise<TransferColumn[]> {
  const found: TransferColumn[] = []
  for (const column of table.columns.filter((one) => one.type.kind === 'bigint' && one.default !== null)) {
    const sql = `EXPLAIN INSERT INTO ${tableText(table)} (${printName(column.name)}) VALUES (1)`
    if ((await runSql(link, { sql }, 'read')).refusal?.state === SqlState.alwaysGenerated) found.push(column)
  }
  return found
}

/** CHECK conditions only appear in the plan of an INSERT, as a list: `…, name CHECK condition, …`. */
async function checksOf(link: ClusterLink, table: TransferTable): Promise<string[]> {
  const plan = await textsOf(link, `EXPLAIN INSERT INTO ${tableText(table)} DEFAULT VALUES`)
  const list = plan
    .map(([line]) => /^Constraints: (.*)/s.exec(line ?? '')?.[1])
    .find((text) => text !== undefined)
  const tokens = new SqlTokens()
  tokens.read(`${list ?? ''},`)
  const checks: string[] = []
  for (let at = 0, first = 0, depth = 0; at < tokens.count; at++) {
    const sign = tokens.kinds[at] === SYMBOL ? tokens.slice(at) : ''
    if (sign === '(' || sign === '[') depth++
    else if (sign === ')' || sign === ']') depth--
    if (sign !== ',' || depth > 0) continue
    if (at > first + 2 && tokens.slice(first + 1) === 'CHECK') {
      const condition = tokens.text.slice(tokens.starts[first + 2], tokens.starts[at])
      checks.push(`CONSTRAINT ${tokens.slice(first)} CHECK (${condition})`)
    }
    first = at + 1
  }
  return checks
}

async function* insertsOf(
  table: TransferTableName,
  { columns, pages }: ExportRows,
  isOverriding: boolean,
  script: DialectScript,
): AsyncGenerator<string> {
  if (columns.length === 0) {
    for await (const rows of pages)
      yield script.switchTo(CLASSIC) + `INSERT INTO ${tableText(table)} DEFAULT VALUES;\n`.repeat(rows.length)
    return
  }
  const names = namesText(columns.map(({ name }) => name))
  const head = `(${names})${isOverriding ? ' OVERRIDING SYSTEM VALUE' : ''} VALUES`
  const maxRows = Math.min(INSERT_ROWS, Math.floor(INSERT_VALUES / columns.length))
  const areBare = columns.map(({ type: { kind } }) => INTEGER_KINDS.has(kind) || kind === 'boolean')
  let tuples: string[] = []
  let length = 0
  let batch: (readonly SqlText[])[] = []
  const statement = (): string => {
    const target = targetFor(table, columns.map(declaredTypeOf), batch)
    return `${script.switchTo(target)}INSERT INTO ${target.table} ${head}\n${tuples.join(',\n')};\n`
  }
  for await (const rows of pages) {
    for (const row of rows) {
      const literals = row.map((text, at) => (text === null ? 'NULL' : areBare[at] ? text : printText(text)))
      const tuple = `(${literals.join(', ')})`
      if (tuples.length === maxRows || (tuples.length > 0 && length + tuple.length > INSERT_LENGTH)) {
        yield statement()
        tuples = []
        batch = []
        length = 0
      }
      tuples.push(tuple)
      batch.push(row)
      length += tuple.length
    }
  }
  if (tuples.length > 0) yield statement()
}
