/** Generators of the actions of ALTER TABLE, each with its effect on the model. */
import type { ModelExecution, ModeledStatement } from './execution.ts'
import { cellOf, type DatabaseEntry, primaryKeyOf, refuse, uniqueIndexesOn, withCell } from './model.ts'
import {
  type ChoiceScope,
  COLUMN_NAMES,
  ENUM_COLUMN,
  sqlOf,
  storedValue,
  type WeightedGenerators,
} from './scope.ts'

export interface ModelAction {
  readonly sql: string
  apply(execution: ModelExecution, table: string): void
}

type Column = DatabaseEntry<'column'>

export const DEFERRED = 'DEFERRABLE INITIALLY DEFERRED'
export const NOT_DEFERRABLE = 'NOT DEFERRABLE'
const TIMINGS = [NOT_DEFERRABLE, NOT_DEFERRABLE, 'DEFERRABLE', DEFERRED, DEFERRED]

/** In the order in which one statement performs them. */
export const ALTER_ACTIONS = {
  dropConstraint: [3, dropConstraint],
  dropColumn: [2, dropColumn],
  dropNotNull: [1, (scope) => alterColumn(scope.column('id'), 'DROP NOT NULL', { isNotNull: false })],
  changeType: [3, changeType],
  addColumn: [3, addColumn],
  setNotNull: [1, (scope) => alterColumn(scope.column('id'), 'SET NOT NULL', { isNotNull: true })],
  setDefault: [1, setDefault],
  addPrimaryKey: [1, (scope) => addUnique(scope, 'PRIMARY KEY', 'id')],
  addUnique: [3, (scope) => addUnique(scope, 'UNIQUE', scope.columnToIndex())],
  addCheck: [2, addCheck],
  addKey: [4, addKey],
  validate: [2, validate],
  changeTiming: [3, changeTiming],
} satisfies WeightedGenerators<ModelAction>

export function alterTable(
  { table: { name } }: ChoiceScope,
  ...actions: readonly ModelAction[]
): ModeledStatement {
  return {
    kind: 'ddl',
    sql: `ALTER TABLE ${name} ${actions.map(({ sql }) => sql).join(', ')}`,
    apply(execution) {
      const { id } = execution.model.named('table', name)
      for (const action of actions) execution.attempt(() => action.apply(execution, id))
    },
  }
}

export function anyConstraint(scope: ChoiceScope): DatabaseEntry {
  const { model, table } = scope
  const indexes = model.all('index', table.id).filter(({ role }) => !role.endsWith('INDEX'))
  return scope.oneOf([...indexes, ...model.all('check', table.id), ...model.all('key', table.id)])
}

function dropConstraint(scope: ChoiceScope): ModelAction {
  const { kind, name } = anyConstraint(scope)
  const cascade = scope.maybe(30, 'CASCADE')
  return {
    sql: `DROP CONSTRAINT ${name}${cascade}`,
    apply(execution, table) {
      const constraint = execution.model.named(kind, name, table)
      if (constraint === primaryKeyOf(execution.model, table)) execution.replaced.push(table)
      execution.drop(constraint, cascade !== '')
    },
  }
}

function dropColumn(scope: ChoiceScope): ModelAction {
  const { name } = scope.column('id')
  const cascade = scope.maybe(30, 'CASCADE')
  return {
    sql: `DROP COLUMN ${name}${cascade}`,
    apply: (execution, table) => execution.drop(execution.model.named('column', name, table), cascade !== ''),
  }
}

function alterColumn({ name }: Column, clause: string, change: Partial<Column>): ModelAction {
  return {
    sql: `ALTER ${name} ${clause}`,
    apply: (execution, table) =>
      execution.put({ ...execution.model.named('column', name, table), ...change }),
  }
}

function setDefault(scope: ChoiceScope): ModelAction {
  const byDefault = scope.choices.chance(25) ? null : scope.number()
  const clause = byDefault === null ? 'DROP DEFAULT' : `SET DEFAULT ${byDefault}`
  return alterColumn(scope.column('id', ENUM_COLUMN), clause, { byDefault })
}

function changeType(scope: ChoiceScope): ModelAction {
  // Most foreign keys reference `id`.
  const name = scope.choices.chance(50) ? 'id' : scope.column(ENUM_COLUMN).name
  const type = scope.choices.pick(['int', 'bigint', 'bigint', 'numeric'])
  const shift = scope.choices.pick([0, 0, 1, -3, 20])
  return {
    sql: `ALTER ${name} TYPE ${type}${shift === 0 ? '' : ` USING ${name} + ${shift}`}`,
    apply(execution, table) {
      const { model } = execution
      const column = model.named('column', name, table)
      const refusals = execution[type === column.type ? 'permitted' : 'errors']
      if (model.entries.some(({ kind, needs }) => kind !== 'key' && needs?.includes(column.id)))
        refusals.add('0A000')
      if (name === 'id' && model.get<'table'>(table)?.isPartitioned) execution.errors.add('42P16')
      execution.put({ ...column, type })
      execution.replaced.push(table)
      if (shift === 0) return
      const rows = model.all('row', table).filter((row) => cellOf(row, column) !== null)
      execution.put(...rows.map((row) => withCell(row, column.id, Number(cellOf(row, column)) + shift)))
    },
  }
}

function addColumn(scope: ChoiceScope): ModelAction {
  const { choices } = scope
  const enumType = choices.chance(25) ? scope.any('enum') : null
  const name = enumType ? ENUM_COLUMN : choices.pick(COLUMN_NAMES)
  const literal = choices.chance(70) ? scope.literal({ name, type: enumType?.id ?? 'int' }) : null
  const notNull = scope.maybe(40, 'NOT NULL')
  const id = scope.fresh('column')
  return {
    sql: `ADD ${name} ${enumType?.name ?? 'int'}${notNull}${literal === null ? '' : ` DEFAULT ${sqlOf(literal)}`}`,
    apply(execution, owner) {
      const column = { ...plainColumn(id, name, owner), isNotNull: notNull !== '' }
      execution.attempt(() => execution.define(column))
      const type = enumType ? execution.model.named('enum', enumType.name).id : 'int'
      const initial = storedValue(execution.model, type, literal)
      execution.put({ ...column, type, initial, byDefault: initial, needs: enumType ? [type] : [] })
    },
  }
}

export function plainColumn(id: string, name: string, owner: string): Column {
  return {
    kind: 'column',
    id,
    name,
    owner,
    type: 'int',
    initial: null,
    byDefault: null,
    isNotNull: name === 'id',
  }
}

export function addUnique(scope: ChoiceScope, role: 'UNIQUE' | 'PRIMARY KEY', column: string): ModelAction {
  const id = scope.fresh('unique')
  return {
    sql: `ADD CONSTRAINT ${id} ${role} (${column})`,
    apply(execution, owner) {
      const columns = [execution.model.named('column', column, owner).id]
      if (role === 'PRIMARY KEY') {
        if (primaryKeyOf(execution.model, owner)) refuse('42P16')
        execution.replaced.push(owner)
      }
      execution.put({
        kind: 'index',
        id,
        name: id,
        owner,
        role,
        columns,
        partOf: columns,
        isOnExpression: false,
        filter: null,
      })
    },
  }
}

function addCheck(scope: ChoiceScope): ModelAction {
  const id = scope.fresh('check')
  const { name } = scope.column(ENUM_COLUMN)
  const forbidden = scope.number()
  return {
    sql: `ADD CONSTRAINT ${id} CHECK (${name} <> ${forbidden})`,
    apply(execution, owner) {
      const column = execution.model.named('column', name, owner).id
      execution.put({ kind: 'check', id, name: id, owner, column, partOf: [column], forbidden })
    },
  }
}

export function addKey(scope: ChoiceScope): ModelAction {
  const id = scope.fresh('key')
  const { name } = scope.column('id', ENUM_COLUMN)
  const mayBeOwn = scope.choices.chance(30)
  const target = scope.oneOf(
    scope.model
      .all('column')
      .filter(
        (it) => (mayBeOwn || it.owner !== scope.table.id) && uniqueIndexesOn(scope.model, it.id).length > 0,
      ),
  )
  const parent = scope.model.get(target.owner)?.name ?? ''
  const cascade = scope.maybe(30, 'ON DELETE CASCADE')
  const timing = scope.choices.pick(TIMINGS)
  const notValid = scope.maybe(25, 'NOT VALID')
  return {
    sql: `ADD CONSTRAINT ${id} FOREIGN KEY (${name}) REFERENCES ${parent} (${target.name})${cascade} ${timing}${notValid}`,
    apply(execution, owner) {
      const { model } = execution
      const column = execution.attempt(() => model.named('column', name, owner).id)
      const parentColumn = model.named('column', target.name, model.named('table', parent).id).id
      const indexes = uniqueIndexesOn(model, parentColumn)
      const index = indexes[0] ?? refuse('42830')
      if (column === undefined) return
      const dependencies = { owner, partOf: [column], needs: [parentColumn, index.id] }
      const options = { timing, cascades: cascade !== '', isValid: !notValid }
      execution.put({ kind: 'key', id, name: id, column, parentColumn, ...dependencies, ...options })
    },
  }
}

function validate(scope: ChoiceScope): ModelAction {
  const { name } = scope.oneOf(scope.model.all('key', scope.table.id).filter(({ isValid }) => !isValid))
  return {
    sql: `VALIDATE CONSTRAINT ${name}`,
    apply: (execution, owner) =>
      execution.put({ ...execution.model.named('key', name, owner), isValid: true }),
  }
}

function changeTiming(scope: ChoiceScope): ModelAction {
  const key = scope.any('key', scope.table.id)
  const timing = scope.choices.pick(TIMINGS.filter((each) => each !== key.timing))
  return {
    sql: `ALTER CONSTRAINT ${key.name} ${timing}`,
    apply: (execution, table) => execution.put({ ...execution.model.named('key', key.name, table), timing }),
  }
}
