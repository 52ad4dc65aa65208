/** Generators of queries and writes, each with its effect on the model. */
import { isDeepStrictEqual } from 'node:util'
import { LOW_ROW_LIMIT } from '../node-sim/transactions/row-limit.ts'
import { checkRows, orphansOf, uniqueKeyOf } from './constraints.ts'
import type { ModelExecution, ModeledStatement } from './execution.ts'
import {
  cellOf,
  type DatabaseEntry,
  type DatabaseModel,
  type ModelValue,
  partitionOf,
  primaryKeyOf,
  refuse,
  uniqueIndexesOn,
  withCell,
} from './model.ts'
import {
  absoluteOf,
  type ChoiceScope,
  ENUM_COLUMN,
  PARITY_TOKENS,
  SERIAL,
  sqlOf,
  storedValue,
  tokensOf,
  type WeightedGenerators,
} from './scope.ts'

type Row = DatabaseEntry<'row'>

interface Condition {
  readonly sql: string
  bind(model: DatabaseModel, table: string): (row: Row) => boolean
}

const WHOLE_RANGE = [-999, 999] as const
const ALL_ROWS: Condition = { sql: '', bind: () => () => true }

export const ROW_STATEMENTS = {
  select: [16, (scope) => select(scope.table.name, condition(scope, 15))],
  count: [
    2,
    ({ table: { name } }) => ({
      kind: 'query',
      sql: `SELECT count(*) FROM ${name}`,
      apply: (execution) => [String(execution.rowsOf(execution.model.named('table', name).id).length)],
    }),
  ],
  insert: [8, (scope) => insert(scope, 1 + scope.choices.below(2))],
  load: [4, (scope) => insert(scope, LOW_ROW_LIMIT - 1 + scope.choices.below(8))],
  upsert: [6, upsert],
  update: [14, update],
  delete: [5, (scope) => deleteFrom(scope.table.name, condition(scope, 80))],
  deleteAll: [1, (scope) => deleteFrom(scope.table.name, ALL_ROWS)],
  selectView: [2, (scope) => selectView(scope.any('view').name)],
  draw: [4, draw],
} satisfies WeightedGenerators

export function select(name: string, where = ALL_ROWS): ModeledStatement {
  return {
    kind: 'query',
    sql: `SELECT * FROM ${name}${where.sql}`,
    apply(execution) {
      const { model } = execution
      const { id } = model.named('table', name)
      const columns = model.all('column', id)
      return execution
        .rowsOf(id)
        .filter(where.bind(model, id))
        .map((row) => model.print(row, columns))
    },
  }
}

/** A join, a grouping and a sort, each of which can spill. */
export function selectJoined(scope: ChoiceScope): ModeledStatement {
  const [left, right] = [scope.table.name, scope.any('table').name]
  return {
    kind: 'query',
    sql: `SELECT l.id, count(*) FROM ${left} l JOIN ${right} r ON l.id % 3 = r.id % 3 GROUP BY 1 ORDER BY 2`,
    apply(execution) {
      const keysOf = (name: string): number[] => {
        const column = execution.model.named('column', 'id', execution.model.named('table', name).id)
        return execution.rowsOf(column.owner).map((row) => Number(cellOf(row, column)))
      }
      const others = keysOf(right)
      const counts = new Map<number, number>()
      for (const key of keysOf(left))
        for (const other of others) if (key % 3 === other % 3) counts.set(key, (counts.get(key) ?? 0) + 1)
      return [...counts].map(String)
    },
  }
}

/** Most conditions suit an index, often the newest, so that its entries decide the result. */
function condition(scope: ChoiceScope, pointPercent: number): Condition {
  const { choices, model } = scope
  if (choices.chance(8)) return ALL_ROWS
  const indexes = model.all('index', scope.table.id)
  const index =
    indexes.length > 0 && choices.chance(80)
      ? choices.pick([choices.pick(indexes), indexes.at(-1)])
      : undefined
  const compared = index ? model.column(index.columns[0] ?? '') : scope.column(ENUM_COLUMN)

  const from = scope.numberIn(compared)
  const [low, high] = choices.chance(pointPercent)
    ? [from, from]
    : choices.chance(50)
      ? [from, from + 5]
      : WHOLE_RANGE
  return inRange(model, compared.name, index, low, high)
}

export function selectThrough(model: DatabaseModel, index: DatabaseEntry<'index'>): ModeledStatement {
  const { name } = model.column(index.columns[0] ?? '')
  return select(model.get(index.owner)?.name ?? '', inRange(model, name, index, ...WHOLE_RANGE))
}

function inRange(
  model: DatabaseModel,
  name: string,
  index: DatabaseEntry<'index'> | undefined,
  low: number,
  high: number,
): Condition {
  const filter = index?.filter ? model.column(index.filter).name : null
  const term = index?.isOnExpression ? absoluteOf(name, index.isComputed) : name
  const range = low === high ? `= ${low}` : `BETWEEN ${low} AND ${high}`
  const tokens =
    low === WHOLE_RANGE[0] ? PARITY_TOKENS : Array.from({ length: high - low + 1 }, (_, at) => low + at)
  const test = index?.isGin ? `${tokensOf(name)} && ARRAY[${tokens}]` : `${term} ${range}`
  return {
    sql: ` WHERE ${test}${filter ? ` AND ${filter} > 0` : ''}`,
    bind(current, table) {
      const column = current.named('column', name, table)
      const positive = filter && current.named('column', filter, table)
      return (row) => {
        const cell = Number(cellOf(row, column) ?? Number.NaN)
        const value = index?.isOnExpression ? Math.abs(cell) : cell
        return value >= low && value <= high && (!positive || Number(cellOf(row, positive)) > 0)
      }
    },
  }
}

/** An INSERT, and the rows that it proposes. The numbers in a column are consecutive or all the same. */
function proposal(scope: ChoiceScope, count: number, first?: number) {
  const { choices, table } = scope
  const isRandom = first === undefined
  const columns = scope.model
    .all('column', table.id)
    .filter(({ name }) => !isRandom || name === 'id' || choices.chance(85))
  const series = columns.map((column) => {
    const start =
      first ?? (count > 2 && column.name === 'id' ? 10 + choices.below(90) : scope.literal(column))
    const step = isRandom && column.name !== 'id' && choices.chance(25) ? 0 : 1
    return (at: number): ModelValue => (typeof start === 'number' ? start + at * step : start)
  })
  const tuples = Array.from({ length: count }, (_, at) => ({
    id: scope.fresh('row'),
    literals: series.map((of) => of(at)),
  }))
  const list = tuples.map(({ literals }) => `(${literals.map(sqlOf)})`)
  return {
    sql: `INSERT INTO ${table.name} (${columns.map(({ name }) => name)}) VALUES ${list}`,
    rowsIn(model: DatabaseModel, owner = model.named('table', table.name).id): Row[] {
      const defaults = model.all('column', owner).map(({ id, byDefault }) => [id, byDefault])
      const targets = columns.map(({ name }) => model.named('column', name, owner))
      return tuples.map(({ id, literals }) => {
        const given = targets.map((it, at) => [it.id, storedValue(model, it.type, literals[at] ?? null)])
        return { kind: 'row', id, name: '', owner, values: Object.fromEntries([...defaults, ...given]) }
      })
    },
  }
}

/** With `first`, all columns count up from that number. */
export function insert(scope: ChoiceScope, count: number, first?: number): ModeledStatement {
  const { sql, rowsIn } = proposal(scope, count, first)
  return {
    kind: 'write',
    sql,
    apply(execution) {
      execution.write(rowsIn(execution.model))
      return `INSERT 0 ${count}`
    },
  }
}

/** Unlike a write through the parent, this one can be a single command. The parent's policies do not apply. */
export function insertIntoPartition(scope: ChoiceScope): ModeledStatement {
  const { name, owner } = scope.any('partition', scope.table.id)
  const { sql, rowsIn } = proposal(scope, 1)
  return {
    kind: 'write',
    sql: sql.replace(/INTO \w+/, `INTO ${name}`),
    apply(execution) {
      const { model, errors } = execution
      const partition = model.named('partition', name)
      const rows = rowsIn(model, owner)
      if (rows.some((row) => partitionOf(model, row) !== partition)) errors.add('23514')
      execution.put(...rows)
    },
  }
}

function upsert(scope: ChoiceScope): ModeledStatement {
  const { sql, rowsIn } = proposal(scope, 1)
  const unique = scope.model
    .all('column', scope.table.id)
    .filter(({ id }) => uniqueIndexesOn(scope.model, id).length > 0)
  const target = scope.oneOf(unique).name
  const assigned = scope.column('id').name
  return {
    kind: 'write',
    sql: `${sql} ON CONFLICT (${target}) DO UPDATE SET ${assigned} = excluded.${assigned} RETURNING *`,
    apply(execution) {
      const { model, errors } = execution
      const [proposed] = rowsIn(model) as [Row]
      const { owner } = proposed
      const [index] = uniqueIndexesOn(model, model.named('column', target, owner).id)
      if (index === undefined) errors.add('42P10')
      const column = model.named('column', assigned, owner)
      if (index === undefined) return
      checkRows(execution, owner, [proposed])
      const key = uniqueKeyOf(model, index, proposed)
      const old = model
        .all('row', owner)
        .find((row) => key !== null && uniqueKeyOf(model, index, row) === key)
      if (!execution.allows(proposed) || (old && !execution.allows(old))) errors.add('42501')
      if (old && execution.isRepeatable && execution.searched.get(old.id) !== old) refuse('40001')
      const row = old ? withCell(old, column.id, cellOf(proposed, column)) : proposed
      execution.write([row])
      return [model.print(row, model.all('column', owner))]
    },
  }
}

function update(scope: ChoiceScope): ModeledStatement {
  const { choices, table } = scope
  const target = choices.chance(20) ? scope.column() : scope.column('id')
  const shift = target.name !== ENUM_COLUMN && choices.chance(50) ? choices.pick([1, 20, -20]) : null
  const literal = scope.literal(target)
  const where = condition(scope, shift === null ? 90 : 40)
  // A subquery makes it a query write instead of a write plan.
  const operand = scope.uses('spilling', 50)
    ? `(SELECT max(${shift}) FROM (SELECT DISTINCT n FROM generate_series(1, 20) n) s)`
    : choices.chance(25)
      ? `(SELECT ${shift})`
      : shift
  return {
    kind: 'write',
    sql: `UPDATE ${table.name} SET ${target.name} = ${shift === null ? sqlOf(literal) : `${target.name} + ${operand}`}${where.sql}`,
    apply(execution) {
      const { model } = execution
      const { id } = model.named('table', table.name)
      const rows = targetsOf(execution, id, where)
      const column = model.named('column', target.name, id)
      const constant = storedValue(model, column.type, literal)
      const next = (old: ModelValue): ModelValue =>
        shift === null ? constant : old === null ? null : Number(old) + shift
      execution.write(rows.map((row) => withCell(row, column.id, next(cellOf(row, column)))))
      // P23: batches are checked one by one, so a new value can meet an old one that a later batch would change.
      const old = new Set(rows.map((row) => cellOf(row, column)))
      const isKey = model
        .all('index', id)
        .some(({ role, columns }) => role !== 'INDEX' && columns.includes(column.id))
      // A BEFORE trigger with a statement makes each row a batch.
      const isBatched =
        rows.length > LOW_ROW_LIMIT || model.all('trigger').some(({ events }) => events.startsWith('BEFORE'))
      // A statement that fails anyway may meet the old value first, as in PostgreSQL.
      const isInOrder = isBatched || execution.errors.size > 0
      if (isKey && isInOrder && [...old].some((value) => old.has(next(value))))
        execution.permitted.add('23505').add('23503')
      return `UPDATE ${rows.length}`
    },
  }
}

function deleteFrom(name: string, where: Condition): ModeledStatement {
  return {
    kind: 'write',
    sql: `DELETE FROM ${name}${where.sql}`,
    apply(execution) {
      const rows = targetsOf(execution, execution.model.named('table', name).id, where)
      deleteRows(execution, rows)
      return `DELETE ${rows.length}`
    },
  }
}

function deleteRows(execution: ModelExecution, rows: readonly Row[]): void {
  if (rows.length === 0) return
  const before = execution.model
  execution.remove(rows)
  const { model, permitted } = execution
  const children = model.all('key').flatMap((key) => {
    const old = orphansOf(before, key)
    const orphans = orphansOf(model, key).filter((row) => !old.includes(row))
    // The order of the keys decides whether another key's cascade removes these rows in time.
    if (!key.cascades && orphans.length > 0) permitted.add('23503')
    return key.cascades ? orphans : []
  })
  deleteRows(execution, children)
  // P23: a cascade cannot always be split into batches.
  const mayCascade = model
    .all('key')
    .some((key) => key.cascades && model.column(key.parentColumn).owner === rows[0]?.owner)
  if (mayCascade && execution.changes.size > LOW_ROW_LIMIT) permitted.add('54000')
}

/** P15, P17: the newest versions of the rows that the search finds. A primary key identifies its row. */
function targetsOf(execution: ModelExecution, table: string, where: Condition): Row[] {
  const { model, searched, isRepeatable } = execution
  const holds = where.bind(model, table)
  const matches = (row: Row): boolean => holds(row) && execution.allows(row)
  const found = searched.all('row', table).filter(matches)
  // The oracle merges states that have the same values, so it cannot know of an update that has changed none.
  const isUnchanged = (row: Row): boolean => isDeepStrictEqual(model.get(row.id), row)
  if (isRepeatable) return found.every(isUnchanged) ? found : refuse('40001')
  const key = primaryKeyOf(model, table)
  const identityOf = (row: Row): string | null => (key ? uniqueKeyOf(model, key, row) : row.id)
  const identities = new Set(found.map(identityOf))
  return model.all('row', table).filter((row) => identities.has(identityOf(row)) && matches(row))
}

export function selectView(name: string): ModeledStatement {
  return {
    kind: 'query',
    sql: `SELECT * FROM ${name}`,
    apply({ model }) {
      const view = model.named('view', name)
      const columns = view.columns.map((id) => model.column(id))
      return model.all('row', view.table).map((row) => model.print(row, columns))
    },
  }
}

function draw(scope: ChoiceScope): ModeledStatement {
  const { name } = scope.any('sequence')
  const isByDefault = name === SERIAL && scope.choices.chance(40)
  return {
    kind: 'draw',
    sql: isByDefault
      ? 'INSERT INTO tickets DEFAULT VALUES RETURNING n'
      : `SELECT nextval('${name}') FROM generate_series(1, 2)`,
    apply(execution) {
      execution.drawsFrom = execution.model.named('sequence', name)
      // M16: such a transaction may not keep the sequence's lock, and a query that has sent a row cannot start again.
      const mayLoseLock = scope.features.includes('shards') && scope.changes !== null && !isByDefault
      if (mayLoseLock && execution.drawsFrom !== scope.model.named('sequence', name))
        execution.permitted.add('72000')
    },
  }
}
