/** Generators of the statements on tables, indexes, views, sequences and enums, each with its effect on the model. */
import { addUnique, alterTable, anyConstraint, plainColumn } from './alter-table.ts'
import { ddl, type ModeledStatement } from './execution.ts'
import { type DatabaseEntry, type DatabaseModel, primaryKeyOf, refuse } from './model.ts'
import {
  absoluteOf,
  type ChoiceScope,
  COLUMN_NAMES,
  ENUM_COLUMN,
  SERIAL,
  sqlOf,
  TABLE_NAMES,
  tokensOf,
  type WeightedGenerators,
} from './scope.ts'

export const CREATE_TICKETS = ddl('CREATE TABLE tickets (n serial)', (execution) =>
  execution.put(newSequence(SERIAL)),
)

export const CHECK_DATABASE: ModeledStatement = { kind: 'query', sql: 'CHECK DATABASE', apply: () => [] }

export const LIST_CONSTRAINTS: ModeledStatement = {
  kind: 'query',
  sql: `SELECT conname::text, convalidated FROM pg_constraint WHERE contype IN ('c', 'f') AND conrelid::regclass::text !~ '^partition' UNION ALL SELECT indexname::text, true FROM pg_indexes WHERE schemaname = 'public' AND tablename IN (${TABLE_NAMES.map(sqlOf)})`,
  apply: ({ model }) => [
    ...model.all('key').map(({ name, isValid }) => `${name},${isValid ? 't' : 'f'}`),
    ...[...model.all('check'), ...model.all('index')].map(({ name }) => `${name},t`),
  ],
}

export const SCHEMA_STATEMENTS = {
  createTable: [1, createTable],
  dropTable: [
    1,
    (scope) => (scope.model.all('table').length > 1 ? drop(scope, scope.table) : createTable(scope)),
  ],
  renameTable: [1, (scope) => rename(scope.table, scope.choices.pick(TABLE_NAMES))],
  renameColumn: [
    1,
    (scope) => renamePart(scope, scope.column('id', ENUM_COLUMN), scope.choices.pick(COLUMN_NAMES)),
  ],
  renameConstraint: [1, (scope) => renamePart(scope, anyConstraint(scope), scope.fresh('constraint'))],
  truncate: [1, truncate],
  createIndex: [6, createIndex],
  dropIndex: [
    3,
    (scope) =>
      drop(scope, scope.oneOf(scope.model.all('index').filter(({ role }) => role.endsWith('INDEX')))),
  ],
  createView: [2, createView],
  createSequence: [1, createSequence],
  restartSequence: [2, restartSequence],
  createEnum: [1, createEnum],
  changeEnum: [1, changeEnum],
  renameObject: [1, (scope) => rename(anyObject(scope, 'index'), scope.fresh('renamed'))],
  dropObject: [2, (scope) => drop(scope, anyObject(scope, 'view'))],
} satisfies WeightedGenerators

function anyObject(scope: ChoiceScope, further: 'index' | 'view'): DatabaseEntry {
  const kind = scope.choices.pick(['view', 'sequence', 'enum', further] as const)
  return scope.oneOf(scope.model.all(kind).filter(({ name }) => name !== SERIAL))
}

function phraseOf({ kind, name }: DatabaseEntry): string {
  return `${kind === 'enum' ? 'TYPE' : kind.toUpperCase()} ${name}`
}

function drop(scope: ChoiceScope, entry: DatabaseEntry): ModeledStatement {
  const cascade = scope.maybe(40, 'CASCADE')
  return ddl(`DROP ${phraseOf(entry)}${cascade}`, (execution) =>
    execution.drop(execution.model.named(entry.kind, entry.name), cascade !== ''),
  )
}

function rename(entry: DatabaseEntry, name: string): ModeledStatement {
  return ddl(`ALTER ${phraseOf(entry)} RENAME TO ${name}`, (execution) => {
    const found = execution.model.all(entry.kind).find((it) => it.name === entry.name)
    if (found) refuseIfInView(execution.model, found.id)
    execution.define({ ...(found ?? refuse(entry.kind === 'enum' ? '42704' : '42P01')), name })
  })
}

/** A view refers to enums and their labels by name. */
function refuseIfInView(model: DatabaseModel, type: string): void {
  if (model.all('view').some(({ columns }) => columns.some((id) => model.column(id).type === type)))
    refuse('0A000')
}

function renamePart(scope: ChoiceScope, { kind, name: old }: DatabaseEntry, name: string): ModeledStatement {
  return alterTable(scope, {
    sql: `RENAME ${kind === 'column' ? 'COLUMN' : 'CONSTRAINT'} ${old} TO ${name}`,
    apply: (execution, table) => execution.define({ ...execution.model.named(kind, old, table), name }),
  })
}

export function createTable(scope: ChoiceScope, name = scope.choices.pick(TABLE_NAMES)): ModeledStatement {
  const id = scope.fresh('table')
  const key = addUnique(scope, 'PRIMARY KEY', 'id')
  const isPartitioned = scope.features.includes('partitions') && name === TABLE_NAMES[0]
  const partitioning = isPartitioned ? ' PARTITION BY RANGE (id)' : ''
  const definition = `(id int, a int, b int, ${key.sql.replace('ADD ', '')})${partitioning}`
  return ddl(`CREATE ${scope.tableKind} ${name} ${definition}`, (execution) => {
    execution.define({ kind: 'table', id, name, owner: '', isPartitioned })
    execution.put(...['id', 'a', 'b'].map((column) => plainColumn(`${id}.${column}`, column, id)))
    key.apply(execution, id)
  })
}

function truncate(scope: ChoiceScope): ModeledStatement {
  const { name } = scope.table
  const cascade = scope.maybe(40, 'CASCADE')
  return ddl(`TRUNCATE ${name}${cascade}`, (execution) => {
    const { model } = execution
    const tables = new Set([model.named('table', name).id])
    for (const table of tables) {
      for (const key of model.all('key'))
        if (model.column(key.parentColumn).owner === table) tables.add(key.owner)
      execution.remove(model.all('row', table))
      execution.replaced.push(table)
    }
    if (tables.size > 1 && !cascade) refuse('0A000')
  })
}

export function createIndex(scope: ChoiceScope, isGin = false): ModeledStatement {
  const { choices, table } = scope
  const id = scope.fresh('index')
  const role = isGin ? 'INDEX' : choices.pick(['INDEX', 'UNIQUE INDEX'] as const)
  const first = scope.columnToIndex()
  // The tokens of a GIN index are computed from numbers.
  const excluded = isGin ? [first, ENUM_COLUMN] : [first]
  const names = choices.chance(20) ? [first, scope.column(...excluded).name] : [first]
  const isOnExpression = !isGin && names.length === 1 && choices.chance(40)
  const isComputed = isOnExpression && !scope.features.includes('userTables') && choices.chance(65)
  const positive = choices.chance(20) ? scope.column(ENUM_COLUMN).name : null
  const concurrently = scope.changes ? '' : scope.maybe(50, 'CONCURRENTLY')
  const terms = `${isOnExpression ? absoluteOf(first, isComputed) : names}${scope.maybe(15, 'DESC')}`
  const keys = isGin ? `USING gin (${names.map((name) => `(${tokensOf(name)})`)})` : `(${terms})`
  const where = positive ? ` WHERE ${positive} > 0` : ''
  return ddl(`CREATE ${role}${concurrently} ${id} ON ${table.name} ${keys}${where}`, (execution) => {
    const { id: owner, isPartitioned } = execution.model.named('table', table.name)
    if (isPartitioned && concurrently) execution.errors.add('0A000')
    const idOf = (name: string): string => execution.model.named('column', name, owner).id
    const columns = names.map(idOf)
    const filter = positive && idOf(positive)
    const partOf = filter ? [...columns, filter] : columns
    execution.put({
      kind: 'index',
      id,
      name: id,
      owner,
      role,
      columns,
      partOf,
      isOnExpression,
      isComputed,
      isGin,
      filter,
    })
  })
}

function createView(scope: ChoiceScope): ModeledStatement {
  const id = scope.fresh('view')
  const from = scope.table.name
  const grouping = scope.maybe(40, 'GROUP BY id')
  const names = [...(grouping ? ['id'] : []), scope.column('id').name]
  return ddl(`CREATE VIEW ${id} AS SELECT ${names} FROM ${from}${grouping}`, (execution) => {
    const { model } = execution
    const table = model.named('table', from).id
    const columns = names.map((name) => model.named('column', name, table).id)
    const needs = grouping ? [...columns, (primaryKeyOf(model, table) ?? refuse('42803')).id] : columns
    execution.put({ kind: 'view', id, name: id, owner: '', table, columns, needs })
  })
}

function newSequence(id: string): DatabaseEntry<'sequence'> {
  return { kind: 'sequence', id, name: id, owner: '', series: id, start: 1 }
}

function createSequence(scope: ChoiceScope): ModeledStatement {
  const id = scope.fresh('sequence')
  return ddl(`CREATE SEQUENCE ${id}`, (execution) => execution.put(newSequence(id)))
}

function restartSequence(scope: ChoiceScope): ModeledStatement {
  const { name } = scope.any('sequence')
  const series = scope.fresh('series')
  const start = 1 + scope.choices.below(4)
  const sql =
    name === SERIAL && start === 1
      ? 'TRUNCATE tickets RESTART IDENTITY'
      : `ALTER SEQUENCE ${name} RESTART WITH ${start}`
  return ddl(sql, (execution) => execution.put({ ...execution.model.named('sequence', name), series, start }))
}

export function createEnum(scope: ChoiceScope): ModeledStatement {
  const id = scope.fresh('enum')
  const label = scope.fresh('label')
  return ddl(`CREATE TYPE ${id} AS ENUM ('${label}')`, (execution) =>
    execution.put(
      { kind: 'enum', id, name: id, owner: '' },
      { kind: 'label', id: label, name: label, owner: id },
    ),
  )
}

function changeEnum(scope: ChoiceScope): ModeledStatement {
  const type = scope.any('enum')
  const old = scope.any('label', type.id).name
  const name = scope.fresh('label')
  const isNew = scope.choices.chance(60)
  const action = isNew ? `ADD VALUE '${name}' BEFORE '${old}'` : `RENAME VALUE '${old}' TO '${name}'`
  return ddl(`ALTER TYPE ${type.name} ${action}`, (execution) => {
    const labels = execution.model.all('label', execution.model.named('enum', type.name).id)
    const label = labels.find((it) => it.name === old) ?? refuse('22023')
    if (!isNew) refuseIfInView(execution.model, label.owner)
    execution.put({ ...label, name, id: isNew ? name : label.id })
  })
}
