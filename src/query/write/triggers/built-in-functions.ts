/** The code of the built-in trigger functions (F22). Their arguments name columns, and do not follow renames. */

import type { Meter } from '../../../protocol/cost-meter.ts'
import { isBeforeRow } from '../../../sql/binder/fired-triggers.ts'
import { SqlFailure } from '../../../sql/errors/failure.ts'
import type { LongWork } from '../../../sql/expression/long-calls.ts'
import { checkArgumentLength } from '../../../sql/functions/costs.ts'
import { FUNCTION } from '../../../sql/functions/function-numbers.ts'
import type { TextSearchConfig } from '../../../sql/functions/postgres/text-search/configurations.ts'
import { vectorOfParts } from '../../../sql/functions/postgres/text-search/documents.ts'
import { findConfig } from '../../../sql/functions/postgres/text-search/find-config.ts'
import { parseObjectName } from '../../../sql/names/object-name.ts'
import { BUILT_IN_TRIGGERS, builtInTriggerName } from '../../../sql/schema/built-in-triggers.ts'
import type { ColumnDefinition, TriggerDefinition } from '../../../sql/schema/definition.ts'
import type { NameResolution } from '../../../sql/schema/resolver.ts'
import { isIdentical } from '../../../sql/types/compare.ts'
import { builtinOf } from '../../../sql/types/postgres/builtin-types.ts'
import type { EventTriggers, RowFields } from './event-triggers.ts'

/** The types that a column may have, by how the error describes them. */
const TYPES = {
  tsvector: ['tsvector'],
  regconfig: ['regconfig', 'oid'],
  'a character': ['text', 'varchar', 'citext'],
}

/** Returns the row to store, or null to skip it. Throws SqlFailure. */
export function* fireBuiltIn(
  trigger: TriggerDefinition,
  event: EventTriggers,
  oldRow: RowFields | null,
  newRow: RowFields | null,
  scope: NameResolution,
  meter: Meter | undefined,
): LongWork<RowFields | null> {
  if (newRow === null || !isBeforeRow(trigger)) throw misused(trigger, 'must fire before a row is stored')
  if (trigger.routine !== BUILT_IN_TRIGGERS.suppress_redundant_updates_trigger)
    return yield* withSearchVector(trigger, event, newRow, scope, meter)
  if (oldRow === null) throw misused(trigger, 'must fire only on UPDATE')
  const isRedundant = event.columns.every(
    ({ generated }, at) => generated !== undefined || isIdentical(oldRow[at] ?? null, newRow[at] ?? null),
  )
  return isRedundant ? null : newRow
}

function misused({ routine }: TriggerDefinition, rule: string): SqlFailure {
  return new SqlFailure('TRIGGER_MISUSED', [builtInTriggerName(routine) ?? '', rule])
}

/** An update that assigns none of the text columns keeps its vector. */
function* withSearchVector(
  trigger: TriggerDefinition,
  event: EventTriggers,
  row: RowFields,
  scope: NameResolution,
  meter: Meter | undefined,
): LongWork<RowFields> {
  const [vectorName = '', configName = '', ...textNames] = trigger.args
  if (textNames.length === 0)
    throw misused(trigger, 'requires a tsvector column, a configuration and at least one text column')
  const { columns, operation, assigned } = event
  const target = columnIndex(columns, vectorName, 'tsvector')
  const config =
    trigger.routine === BUILT_IN_TRIGGERS.tsvector_update_trigger
      ? qualifiedConfig(scope, configName)
      : findConfig(scope, configInColumn(columns, configName, row))
  const sources = textNames.map((name) => columnIndex(columns, name, 'a character'))
  if (operation === 'UPDATE' && !sources.some((at) => assigned.includes(columns[at]?.id ?? 0))) return row
  const texts = sources.map((at) => `${row[at] ?? ''}`)
  checkArgumentLength(
    texts.reduce((sum, { length }) => sum + length, 0),
    FUNCTION.toTsvector,
  )
  return row.with(target, yield* vectorOfParts(config, texts, meter, 0))
}

function columnIndex(columns: readonly ColumnDefinition[], name: string, type: keyof typeof TYPES): number {
  const column = columns.find((each) => each.name === name)
  if (column === undefined) throw new SqlFailure('UNKNOWN_COLUMN', [name, ''])
  if (TYPES[type].includes(builtinOf(column.type)?.name ?? '')) return columns.indexOf(column)
  throw new SqlFailure('SEARCH_COLUMN_TYPE', [name, type])
}

function qualifiedConfig(scope: NameResolution, name: string): TextSearchConfig {
  if (parseObjectName(name).namespace !== '') return findConfig(scope, name)
  throw new SqlFailure('INVALID_ARGUMENT', [
    `text search configuration name "${name}" must be schema-qualified`,
  ])
}

function configInColumn(columns: readonly ColumnDefinition[], name: string, row: RowFields): number {
  const oid = row[columnIndex(columns, name, 'regconfig')]
  if (typeof oid !== 'number') throw new SqlFailure('NULL_CONFIGURATION', [name])
  return oid
}
