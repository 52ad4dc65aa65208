/** Trigger DDL (F1): computes the definition of a table with a new, renamed, enabled or disabled trigger. */

import { limits } from '../../protocol/limits.ts'
import { defineTriggerCondition } from '../binder/trigger-condition.ts'
import { notSupported, SqlFailure } from '../errors/failure.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { forRelation } from '../names/qualifiers.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { CreateTriggerSyntax, TableChange } from '../parser/syntax.ts'
import { BUILT_IN_TRIGGERS } from '../schema/built-in-triggers.ts'
import {
  type Definitions,
  foreignKeysOf,
  hasTransitionTables,
  type TableDefinition,
  type TriggerDefinition,
  triggersOf,
  withTriggers,
} from '../schema/definition.ts'
import { PG_CATALOG } from '../schema/namespace-names.ts'
import type { NameResolution } from '../schema/resolver.ts'
import { PSEUDO_TYPES } from '../schema/routine-signature.ts'
import { inputKey, lookUpRoutines } from '../schema/routines.ts'
import { isViewTable } from '../schema/view-table.ts'
import { columnOfRelation } from './columns.ts'
import type { TableDdlContext } from './constraints.ts'
import { isConstraintName } from './default-names.ts'

export function findTrigger(table: TableDefinition, { text }: Name): TriggerDefinition | undefined {
  return triggersOf(table).find(({ name }) => name === text)
}

/** Throws SqlFailure if there is none. */
export function triggerNamed(table: TableDefinition, name: Name): TriggerDefinition {
  const found = findTrigger(table, name)
  if (found !== undefined) return found
  throw new SqlFailure('UNKNOWN_TRIGGER', [name.text, table.name], name.at)
}

/** Puts `trigger` in the place of `old`. Either may be absent. Throws SqlFailure. */
export function withTrigger(
  table: TableDefinition,
  old: TriggerDefinition | undefined,
  trigger?: TriggerDefinition,
): TableDefinition {
  const others = triggersOf(table).filter((each) => each !== old)
  if (trigger === undefined) return withTriggers(table, others)
  if (others.some(({ name }) => name === trigger.name))
    throw new SqlFailure('TRIGGER_EXISTS', [trigger.name, table.name])
  if (trigger.constraintTiming && isConstraintName(withTriggers(table, others), trigger.name, 'postgres'))
    throw new SqlFailure('CONSTRAINT_EXISTS', [trigger.name, forRelation(table)])
  if (others.length >= limits.sqlTriggers)
    throw new SqlFailure('SCHEMA_LIMIT', ['triggers on a table', `${limits.sqlTriggers}`, 'sqlTriggers'])
  return withTriggers(
    table,
    [...others, trigger].sort((a, b) => Buffer.from(a.name).compare(Buffer.from(b.name))),
  )
}

/** A replaced trigger keeps its OID and its comment, and is enabled again. Throws SqlFailure. */
export function withCreatedTrigger(
  table: TableDefinition,
  statement: CreateTriggerSyntax,
  author: number,
  ddl: TableDdlContext,
): TableDefinition {
  const { name, timing, level, events, args, condition: written, at } = statement
  checkRelationKind(statement, table)
  if (level === 'row' && events.includes('truncate'))
    throw new SqlFailure('NOT_SUPPORTED', ['a TRUNCATE trigger FOR EACH ROW', 'use FOR EACH STATEMENT'], at)
  checkTransitionTables(statement, table)
  const { oldTable, newTable, constraintTiming } = statement
  const old = statement.isReplace ? findTrigger(table, name) : undefined
  if (old?.isInherited || old?.constraintTiming)
    throw new SqlFailure('TRIGGER_NOT_REPLACEABLE', [
      name.text,
      table.name,
      old.isInherited ? 'child' : 'constraint',
    ])
  const texts = triggersOf(table).flatMap((each) =>
    each === old ? [] : [each.condition?.source, ...each.args],
  )
  if ([...texts, written?.text, ...args].join().length > limits.sqlTriggerLength)
    throw new SqlFailure(
      'SCHEMA_LIMIT',
      ["characters in a table's triggers", `${limits.sqlTriggerLength}`, 'sqlTriggerLength'],
      at,
    )
  const condition = written && defineTriggerCondition(statement, written, table, ddl.definitions, ddl)
  const routine = triggerFunction({ ...ddl, environment: ddl.inputs.environment }, statement.routine)
  const columns: number[] = []
  for (const column of statement.columns) {
    const { id } = columnOfRelation(table, column, 'postgres')
    if (columns.includes(id)) throw new SqlFailure('SAME_COLUMN', [column.text], column.at)
    columns.push(id)
  }
  const { condition: _old, ...kept }: Partial<TriggerDefinition> = old ?? {}
  const own = {
    name: name.text,
    timing,
    level,
    events,
    columns,
    routine,
    args,
    author,
    oldTable,
    newTable,
    constraintTiming,
  }
  return withTrigger(table, old, { ...kept, ...own, ...(condition && { condition }), mode: 'origin' })
}

function checkRelationKind(statement: CreateTriggerSyntax, table: TableDefinition): void {
  const { timing, level, events, columns, condition, at } = statement
  const isView = isViewTable(table)
  const needsTable =
    (level === 'row' && timing !== 'instead') || events.includes('truncate') || hasTransitionTables(statement)
  if (isView ? needsTable : timing === 'instead')
    throw new SqlFailure(
      'WRONG_OBJECT_KIND',
      [table.name, isView ? 'a table' : 'a view', ''],
      statement.table.at,
    )
  if (timing === 'instead' && (level !== 'row' || condition !== null || columns.length > 0))
    throw notSupported('an INSTEAD OF trigger with WHEN or columns, or without FOR EACH ROW', '', at)
}

function checkTransitionTables(statement: CreateTriggerSyntax, table: TableDefinition): void {
  const { oldTable, newTable, timing, level, events, columns, at } = statement
  if (!hasTransitionTables(statement)) return
  const invalid = (message: string): SqlFailure => new SqlFailure('INVALID_DEFINITION', [message], at)
  const refused = (trigger: string): SqlFailure => notSupported(`a transition table for ${trigger}`, '', at)
  if (level === 'row' && (table.partitioning ?? table.partitionOf))
    throw refused('a row trigger on a partitioned table or a partition')
  if (timing !== 'after') throw invalid('transition table name can only be specified for an AFTER trigger')
  if (events.includes('truncate')) throw refused('a TRUNCATE trigger')
  if (events.length > 1) throw refused('a trigger with more than one event')
  if (columns.length > 0) throw refused('a trigger with a column list')
  if (newTable !== undefined && events.includes('delete'))
    throw invalid('NEW TABLE can only be specified for an INSERT or UPDATE trigger')
  if (oldTable !== undefined && events.includes('insert'))
    throw invalid('OLD TABLE can only be specified for a DELETE or UPDATE trigger')
  if (oldTable === newTable) throw invalid('OLD TABLE name and NEW TABLE name cannot be the same')
}

/** Returns its OID. */
function triggerFunction(resolution: NameResolution, name: QualifiedName): number {
  const shown = name.namespace === '' ? name.name : `${name.namespace}.${name.name}`
  if (name.namespace === 'pg_temp')
    throw new SqlFailure('NOT_SUPPORTED', ['a temporary function in a trigger', ''], name.at)
  const found = lookUpRoutines(resolution, name).find((routine) => inputKey(routine) === '')
  if (found?.typeOid === PSEUDO_TYPES.trigger) return found.oid
  if (found !== undefined)
    throw new SqlFailure('INVALID_DEFINITION', [`function ${shown} must return type trigger`], name.at)
  const builtIn = Object.entries(BUILT_IN_TRIGGERS).find(([each]) => each === name.name)
  if (builtIn !== undefined && ['', PG_CATALOG].includes(name.namespace)) return builtIn[1]
  throw new SqlFailure('UNKNOWN_QUALIFIED_FUNCTION', [`${shown}()`], name.at)
}

/** F7: PostgreSQL enforces foreign keys with triggers, so ALL concerns them too. Throws SqlFailure. */
export function withTriggerMode(
  table: TableDefinition,
  { target, mode }: Extract<TableChange, { readonly kind: 'trigger mode' }>,
  definitions: Definitions,
): TableDefinition {
  const chosen = typeof target === 'string' ? triggersOf(table) : [triggerNamed(table, target)]
  const triggers = triggersOf(table).map((each) =>
    chosen.includes(each) && each.mode !== mode ? { ...each, mode } : each,
  )
  if (target !== 'all') return withTriggers(table, triggers)
  const { defersKeys: _old, ...rest } = withTriggers(table, triggers)
  const hasKeys = foreignKeysOf(table).length + definitions.tablesReferencing(table.oid ?? 0).length > 0
  return mode === 'disabled' && hasKeys ? { ...rest, defersKeys: true } : rest
}
