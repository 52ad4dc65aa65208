/** The standard information_schema tables. They also describe the system tables. */

import type { Actor } from '../../api/actor.ts'
import { CATALOG } from '../../sql/functions/context-functions.ts'
import { defaultText, standardTypeName } from '../../sql/printer/describe.ts'
import { roleName } from '../../sql/privileges/role-names.ts'
import type { RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import {
  type ColumnDefinition,
  type Definitions,
  foreignKeysOf,
  type IndexDefinition,
  liveColumns,
  ownChecks,
  primaryKeyName,
  type TableDefinition,
} from '../../sql/schema/definition.ts'
import type { KeyTiming } from '../../sql/schema/definition-parts.ts'
import { isDeclaredUnique } from '../../sql/schema/index-keys.ts'
import { ROOT_AUTHOR, type ViewDefinition } from '../../sql/schema/objects.ts'
import type { TypeKind } from '../../sql/types/sql-type.ts'
import { allows, isService } from '../privileges/holders.ts'
import { maySee } from '../privileges/object-access.ts'
import type { SystemRow, SystemRows } from './system-row.ts'

export const informationSchemaTables = {
  /** Below `service`, a namespace needs a visible table or a privilege of its own. */
  *schemata({ definitions, actor }) {
    for (const [schema_name, found] of readable(definitions, actor)) {
      const namespace = definitions.namespace(schema_name)
      const isGranted = (privileges: RolePrivileges): boolean =>
        namespace !== null && privileges.onSchema(namespace) !== 0
      const schema_owner = roleName(definitions, namespace?.access?.owner ?? ROOT_AUTHOR)
      if (found.length > 0 || allows(actor, isService, isGranted))
        yield { catalog_name: CATALOG, schema_name, schema_owner }
    }
  },

  *tables({ definitions, actor }) {
    for (const table of allTables(definitions, actor)) {
      const table_type =
        table.kind === 'system' ? 'SYSTEM VIEW' : table.materialized ? 'MATERIALIZED VIEW' : 'BASE TABLE'
      yield { ...namesOf(table), table_type, is_insertable_into: table_type === 'BASE TABLE' ? 'YES' : 'NO' }
    }
    for (const view of allViews(definitions, actor))
      yield { ...namesOf(view), table_type: 'VIEW', is_insertable_into: 'NO' }
  },

  *columns({ definitions, actor }) {
    for (const table of allTables(definitions, actor)) {
      for (const [at, column] of liveColumns(table).entries())
        yield {
          ...namesOf(table),
          ...columnRow(column, at),
          column_default: defaultText(column, table, definitions),
        }
    }
    for (const view of allViews(definitions, actor)) {
      for (const [at, column] of view.columns.entries())
        yield { ...namesOf(view), ...columnRow({ ...column, isNullable: true, maxLength: 0 }, at) }
    }
  },

  *table_constraints({ definitions, actor }) {
    for (const table of allTables(definitions, actor)) {
      for (const { name, columns: ids, timing } of uniqueKeysOf(table)) {
        const constraint_type = ids === table.primaryKey ? 'PRIMARY KEY' : 'UNIQUE'
        yield { ...constraintOf(table, name), constraint_type, ...timingColumns(timing) }
      }
      for (const { name, state } of ownChecks(table))
        if (state === 'ready' || state === 'not valid')
          yield { ...constraintOf(table, name), constraint_type: 'CHECK', ...timingColumns() }
      for (const { name, timing } of foreignKeysOf(table))
        yield { ...constraintOf(table, name), constraint_type: 'FOREIGN KEY', ...timingColumns(timing) }
    }
  },

  *key_column_usage({ definitions, actor }) {
    for (const table of allTables(definitions, actor)) {
      for (const key of [...uniqueKeysOf(table), ...foreignKeysOf(table)]) {
        for (const [position, id] of key.columns.entries()) {
          const column = table.columns.find((each) => each.id === id)
          const column_name = column?.name ?? null
          yield { ...constraintOf(table, key.name), column_name, ordinal_position: position + 1 }
        }
      }
    }
  },
} as const satisfies Readonly<Record<string, SystemRows>>

/** The precision of the binary types, in bits. */
export const BITS: Readonly<Partial<Record<TypeKind, number>>> = {
  smallint: 16,
  int: 32,
  bigint: 64,
  real: 24,
  double: 53,
}
const PRECISIONS: typeof BITS = { ...BITS, float: 24 }
const TIMES: readonly TypeKind[] = ['timestamp', 'datetime', 'time']
const TIME_DIGITS = 6

/** The tables that `actor` may see, grouped by namespace. */
function* readable(
  definitions: Definitions,
  actor: Actor,
): Generator<readonly [namespace: string, tables: readonly TableDefinition[]]> {
  const names = definitions.namespaces.map(({ name }) => name)
  for (const name of [...names, 'system', 'information_schema']) {
    yield [name, definitions.tablesOf(name).filter((table) => maySee(actor, definitions, table))]
  }
}

function* allTables(definitions: Definitions, actor: Actor): Generator<TableDefinition> {
  for (const [, found] of readable(definitions, actor)) yield* found
}

function* allViews(definitions: Definitions, actor: Actor): Generator<ViewDefinition> {
  for (const view of definitions.objects)
    if (view.kind === 'view' && maySee(actor, definitions, view)) yield view
}

function namesOf({ namespace, name }: TableDefinition | ViewDefinition): SystemRow {
  return { table_catalog: CATALOG, table_schema: namespace, table_name: name }
}

function columnRow(
  { name, type, isNullable, maxLength }: Pick<ColumnDefinition, 'name' | 'type' | 'isNullable' | 'maxLength'>,
  at: number,
): SystemRow {
  const isDecimal = type.kind === 'decimal'
  return {
    column_name: name,
    ordinal_position: at + 1,
    is_nullable: isNullable ? 'YES' : 'NO',
    data_type: standardTypeName(type),
    character_maximum_length: maxLength === 0 ? null : maxLength,
    numeric_precision: isDecimal ? type.precision : (PRECISIONS[type.kind] ?? null),
    numeric_scale: isDecimal ? type.scale : type.kind.endsWith('int') ? 0 : null,
    datetime_precision: TIMES.includes(type.kind) ? TIME_DIGITS : null,
  }
}

/** The primary key, named as in PostgreSQL, and the unique indexes that could be constraints. */
function uniqueKeysOf(
  table: TableDefinition,
): readonly Pick<IndexDefinition, 'name' | 'columns' | 'timing'>[] {
  const unique = table.indexes.filter(
    (index) =>
      isDeclaredUnique(index) && index.state === 'ready' && (index.keys ?? index.predicate) === undefined,
  )
  const primary = { name: primaryKeyName(table), columns: table.primaryKey }
  return table.primaryKey.length === 0 ? unique : [primary, ...unique]
}

function constraintOf(table: TableDefinition, name: string): SystemRow {
  return {
    constraint_catalog: CATALOG,
    constraint_schema: table.namespace,
    constraint_name: name,
    ...namesOf(table),
  }
}

/** The columns of table_constraints that tell when a constraint is checked. */
export function timingColumns(timing: KeyTiming = 'immediate'): SystemRow {
  return {
    is_deferrable: timing === 'immediate' ? 'NO' : 'YES',
    initially_deferred: timing === 'deferred' ? 'YES' : 'NO',
  }
}
