/**
 * Grammar of SET lists and of the column list of INSERT. An assignment to a subscript or a field, a[i].f = v, becomes
 * an assignment of the changed value to the whole column.
 */

import { SqlFailure } from '../errors/failure.ts'
import { parseSubscripts } from './operands.ts'
import { NO_TABLES, plainSelect, queryOf } from './queries.ts'
import type {
  Assignment,
  ExpressionSyntax,
  FieldStep,
  InsertSyntax,
  Name,
  QuerySyntax,
  SubscriptSyntax,
} from './query-syntax.ts'
import type { TokenReader } from './token-reader.ts'
import { isExpanded, needsSelectList, valuesOf } from './walk.ts'

interface AssignmentTarget {
  readonly column: Name
  readonly subscripts: readonly SubscriptSyntax[]
  readonly path: readonly FieldStep[]
}

type InsertedRows = Pick<InsertSyntax, 'columns' | 'source' | 'targetCount'>

/** Each assignment to an element of the same column adds one level of nesting. */
const MOST_ELEMENTS = 50
const MOST_GROWTH = 5

/** (a, b[1]) */
export function parseTargets(reader: TokenReader): readonly AssignmentTarget[] {
  reader.expect('(')
  const found: AssignmentTarget[] = []
  do reader.targets(found, 'lists of names').push(parseTarget(reader))
  while (reader.take(','))
  reader.expect(')')
  return found
}

function parseTarget(reader: TokenReader): AssignmentTarget {
  const column = reader.name('a column name')
  const isPostgres = reader.dialect === 'postgres'
  const subscripts = isPostgres ? parseSubscripts(reader) : []
  const path: FieldStep[] = []
  while (isPostgres && reader.take('.')) {
    if (reader.is('*')) reader.unsupported('assignment to all fields of a column with *')
    path.push({ field: reader.anyName('a field name'), subscripts: parseSubscripts(reader) })
  }
  if (reader.is('.') || reader.is('['))
    reader.fail('write the target column without a table name or subscript')
  return { column, subscripts, path }
}

function hasSubscripts({ subscripts, path }: Omit<AssignmentTarget, 'column'>): boolean {
  return subscripts.length + path.length > 0
}

/** SET a = 1, (b, c) = (2, 3) */
export function parseAssignments(reader: TokenReader): readonly Assignment[] {
  reader.expect('set')
  const found: (Assignment & AssignmentTarget)[] = []
  do {
    if (reader.word === '(') found.push(...parseSeveral(reader))
    else {
      const target = parseTarget(reader)
      reader.expect('=')
      found.push({ ...target, value: reader.expression() })
    }
    reader.targets(found)
  } while (reader.take(','))
  return merged(reader, found)
}

function parseSeveral(reader: TokenReader): (Assignment & AssignmentTarget)[] {
  const targets = parseTargets(reader)
  reader.expect('=')
  const { at } = reader
  const value = reader.expression()
  if (value.kind === 'subquery') {
    if (targets.some(hasSubscripts))
      reader.unsupported('a subscript or field in SET (…) = (SELECT …)', '', at)
    return targets.map((target, field) => ({ ...target, value, field }))
  }
  const values = value.kind === 'row' ? value.items : [value]
  if (reader.dialect === 'postgres' && values.some(isExpanded)) {
    if (value.kind !== 'row' || targets.some(hasSubscripts))
      reader.unsupported('this use of * in SET', 'write SET (a, b) = ROW(t.*)', at)
    return targets.map((target, field) => ({ ...target, value, field }))
  }
  if (values.length !== targets.length) {
    reader.moveTo(at)
    reader.fail(`${targets.length} values are expected, one for each column`)
  }
  return targets.map((target, index) => ({ ...target, value: values[index] ?? value }))
}

/** Combines the assignments to the subscripts of each column into one. */
function merged(
  reader: TokenReader,
  given: readonly (Assignment & AssignmentTarget)[],
): readonly Assignment[] {
  const found: Assignment[] = []
  const changed = new Map<string, { readonly index: number; readonly count: number }>()
  for (const { subscripts, path, ...assignment } of given) {
    if (!hasSubscripts({ subscripts, path })) {
      found.push(assignment)
      continue
    }
    const { column, value: assigned } = assignment
    const { text, at } = column
    const { index, count } = changed.get(text) ?? { index: found.length, count: 0 }
    if (count === MOST_ELEMENTS)
      reader.unsupported(`assignment to more than ${MOST_ELEMENTS} elements of a column`, '', at)
    changed.set(text, { index, count: count + 1 })
    const operand = found[index]?.value ?? { kind: 'assigned column', at }
    found[index] = {
      column,
      value: { kind: 'subscript', operand, subscripts, ...(path.length > 0 && { path }), assigned, at },
    }
  }
  return found
}

/** Moves the subscripts in the column list of an INSERT into its rows. */
export function withWholeColumns(
  reader: TokenReader,
  targets: readonly AssignmentTarget[],
  source: InsertSyntax['source'],
): InsertedRows {
  const at = targets.find(hasSubscripts)?.column.at
  if (at === undefined) return { columns: targets.map(({ column }) => column), source }
  const given = valuesOf({ source })
  if (source === 'default') return reader.fail('DEFAULT VALUES takes no column list')
  if (given?.length === 1 && given.some((row) => needsSelectList(row)))
    return overSubquery(reader, targets, { ...source, body: plainSelect(given.flat(), null, source.at) })
  if (given === null || given.some((row) => needsSelectList(row)))
    return overSubquery(reader, targets, source)
  // Every row repeats the subscripts, so the tree must stay in proportion to the text.
  if ((source.at - at) * given.length > MOST_GROWTH * (reader.at - at))
    reader.unsupported('such long subscripts for so many rows', '', at)
  const assignments = given.map((row) => {
    if (row.length !== targets.length)
      throw new SqlFailure('VALUE_COUNT', [`${targets.length}`, `${row.length}`], row[0]?.at)
    return merged(
      reader,
      targets.map((target, i) => ({ ...target, value: row[i] as ExpressionSyntax })),
    )
  })
  const rows = assignments.map((row) => row.map(({ value }) => value))
  return {
    columns: (assignments[0] ?? []).map(({ column }) => column),
    source: { ...source, body: { kind: 'values', rows, at: source.body.at } },
  }
}

/** Makes `query` the subquery of a SELECT that does the assignments. */
function overSubquery(
  reader: TokenReader,
  targets: readonly AssignmentTarget[],
  query: QuerySyntax,
): InsertedRows {
  const { body, at } = query
  const written = body.kind === 'select' ? body.items.map(({ expression }) => expression) : []
  const items = written.some(isExpanded) ? [] : written
  const valueAt = (i: number): ExpressionSyntax => {
    const item = items[i]
    // These take the type of their target, and would leave a subquery as text.
    if (item?.kind === 'literal' || item?.kind === 'parameter') return item
    return { kind: 'column', table: '', name: `${i}`, isQuoted: true, at }
  }
  const assignments = merged(
    reader,
    targets.map((target, i) => ({ ...target, value: valueAt(i) })),
  )
  const columns = targets.map((_target, i) => ({ text: `${i}`, at }))
  const from = { kind: 'query', query, isLateral: false, alias: 'selected', columns, at } as const
  return {
    columns: assignments.map(({ column }) => column),
    source: queryOf(
      NO_TABLES,
      plainSelect(
        assignments.map(({ value }) => value),
        from,
        at,
      ),
      at,
    ),
    targetCount: targets.length,
  }
}
