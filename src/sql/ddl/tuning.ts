/**
 * Tuning (P26): the settings of PostgreSQL's storage for tables and columns. Only the replica identity has an effect,
 * but migration tools compare them all, so they are kept from cluster version 18 on.
 */

import type { SqlEnvironment } from '../environment.ts'
import { SqlFailure } from '../errors/failure.ts'
import { matchName } from '../names/name-match.ts'
import { ofRelation } from '../names/qualifiers.ts'
import { UNLOGGED } from '../parser/options.ts'
import type { Name } from '../parser/query-syntax.ts'
import type { OptionSyntax, TuningSyntax } from '../parser/syntax.ts'
import { type IndexDefinition, isPrimaryKeyName, type TableDefinition } from '../schema/definition.ts'
import type { ColumnTuning, TableTuning } from '../schema/definition-parts.ts'
import { declaredIndex } from '../schema/gateway-expressions.ts'
import { isDeclaredUnique, isDeferrable } from '../schema/index-keys.ts'
import { columnNamed } from './columns.ts'
import { between, type KnownParameters, SWITCH, withParameters } from './relation-parameters.ts'

const INT_MAX = 2 ** 31 - 1

/** A table has these for itself, and with the prefix `toast.` for its long values. */
const VACUUM_PARAMETERS: KnownParameters = {
  autovacuum_enabled: SWITCH,
  autovacuum_freeze_max_age: between(100_000, 2e9),
  autovacuum_freeze_min_age: between(0, 1e9),
  autovacuum_freeze_table_age: between(0, 2e9),
  autovacuum_multixact_freeze_max_age: between(10_000, 2e9),
  autovacuum_multixact_freeze_min_age: between(0, 1e9),
  autovacuum_multixact_freeze_table_age: between(0, 2e9),
  autovacuum_vacuum_cost_delay: between(0, 100),
  autovacuum_vacuum_cost_limit: between(1, 10_000),
  autovacuum_vacuum_insert_scale_factor: between(0, 100),
  autovacuum_vacuum_insert_threshold: between(-1, INT_MAX),
  autovacuum_vacuum_max_threshold: between(-1, INT_MAX),
  autovacuum_vacuum_scale_factor: between(0, 100),
  autovacuum_vacuum_threshold: between(0, INT_MAX),
  log_autovacuum_min_duration: between(-1, INT_MAX),
  vacuum_index_cleanup: [...SWITCH, 'auto'],
  vacuum_max_eager_freeze_failure_rate: between(0, 1),
  vacuum_truncate: SWITCH,
}
const TABLE_PARAMETERS: KnownParameters = {
  ...VACUUM_PARAMETERS,
  ...Object.fromEntries(Object.entries(VACUUM_PARAMETERS).map(([name, values]) => [`toast.${name}`, values])),
  autovacuum_analyze_scale_factor: between(0, 100),
  autovacuum_analyze_threshold: between(0, INT_MAX),
  fillfactor: between(10, 100),
  parallel_workers: between(0, 1024),
  toast_tuple_target: between(128, 8160),
  user_catalog_table: SWITCH,
}
const COLUMN_PARAMETERS: KnownParameters = {
  n_distinct: between(-1, Number.MAX_VALUE),
  n_distinct_inherited: between(-1, Number.MAX_VALUE),
}

export function keepsTuning({ dialect }: SqlEnvironment): boolean {
  return dialect === 'postgres'
}

/** Whether the option of a table is one of PostgreSQL's, rather than one of ours. */
export function isTuning({ name }: OptionSyntax): boolean {
  return name === UNLOGGED || Object.hasOwn(TABLE_PARAMETERS, name)
}

export function withoutTuning(
  options: readonly OptionSyntax[],
  { dialect }: SqlEnvironment,
): readonly OptionSyntax[] {
  return dialect === 'classic' ? options : options.filter((option) => !isTuning(option))
}

/** Undefined if nothing is set, so that a reset restores the definition as it was. */
function merged<Tuning extends object>(old: Tuning | undefined, changes: Tuning): Tuning | undefined {
  const set = Object.entries({ ...old, ...changes }).filter(
    ([, value]) => value !== undefined && value !== false && value.length !== 0,
  )
  return set.length === 0 ? undefined : (Object.fromEntries(set) as Tuning)
}

function withTuning(table: TableDefinition, changes: TableTuning): TableDefinition {
  const { tuning: old, ...rest } = table
  const tuning = merged(old, changes)
  return tuning === undefined ? rest : { ...rest, tuning }
}

/** Undefined removes all settings of the primary key's index. */
export function withKeyTuning(table: TableDefinition, changes: TableTuning['primaryKey']): TableDefinition {
  return withTuning(table, { primaryKey: changes && merged(table.tuning?.primaryKey, changes) })
}

/** Sets or resets those of the options that are PostgreSQL's. Throws SqlFailure. */
export function withTuningOptions(
  table: TableDefinition,
  options: readonly OptionSyntax[],
  isReset: boolean,
  environment: SqlEnvironment,
): TableDefinition {
  // PostgreSQL could not restore a partitioned table that has any.
  if (!keepsTuning(environment) || table.partitioning !== undefined) return table
  const given = options.filter((option) => isTuning(option) && option.name !== UNLOGGED)
  return withTuning(table, {
    parameters: withParameters(table.tuning?.parameters ?? [], given, isReset, TABLE_PARAMETERS),
    ...(options.some(({ name }) => name === UNLOGGED) && { isUnlogged: true }),
  })
}

/** Throws SqlFailure. */
export function withTuningAction(
  table: TableDefinition,
  setting: TuningSyntax | undefined,
  environment: SqlEnvironment,
): TableDefinition {
  if (setting === undefined || !keepsTuning(environment)) return table
  switch (setting.kind) {
    case 'persistence':
      return table.partitioning || table.materialized
        ? table
        : withTuning(table, { isUnlogged: setting.isUnlogged })
    case 'cluster':
      return withMarkedIndex(table, 'isClustered', setting.index)
    case 'replica identity':
      return withTuning(withMarkedIndex(table, 'isReplicaIdentity', setting.index), {
        replicaIdentity: setting.identity,
      })
    case 'column':
      return withColumnTuning(table, setting.column, () => setting.tuning)
    case 'column options':
      return withColumnTuning(table, setting.column, ({ parameters = [] }) => ({
        parameters: withParameters(parameters, setting.options, setting.isReset, COLUMN_PARAMETERS),
      }))
  }
}

function withColumnTuning(
  table: TableDefinition,
  name: Name,
  change: (old: ColumnTuning) => ColumnTuning,
): TableDefinition {
  const column = columnNamed(table.columns, name, 'postgres', ofRelation(table))
  const tuning = merged(column.tuning, change(column.tuning ?? {}))
  return { ...table, columns: table.columns.map((each) => (each === column ? { ...column, tuning } : each)) }
}

/** At most one index of a table has each mark. Those of a partitioned table have none, since partitions copy them. */
function withMarkedIndex(
  table: TableDefinition,
  mark: 'isClustered' | 'isReplicaIdentity',
  name: Name | null,
): TableDefinition {
  const isKey = name !== null && isPrimaryKeyName(table, name.text)
  const index = name && matchName(table.indexes, name.text, 'postgres')
  if (name !== null && !isKey && index === null)
    throw new SqlFailure('UNKNOWN_OBJECT', ['index', name.text], name.at)
  if (mark === 'isReplicaIdentity' && index !== null) checkIdentityIndex(table, index, name?.at)
  if (table.partitioning !== undefined) return table
  const indexes = table.indexes.map((each) =>
    each === index || each[mark] ? { ...each, [mark]: each === index || undefined } : each,
  )
  return withKeyTuning({ ...table, indexes }, { [mark]: isKey })
}

/** D1: its columns must identify every row at all times. Throws SqlFailure. */
function checkIdentityIndex(table: TableDefinition, stored: IndexDefinition, at?: number): void {
  const index = declaredIndex(table, stored)
  const { name, keys = [], predicate, state } = index
  const refuse = (kind: string): never => {
    throw new SqlFailure('UNFIT_IDENTITY_INDEX', [kind, name], at)
  }
  if (!isDeclaredUnique(index) || index.isExclusion)
    throw new SqlFailure('WRONG_OBJECT_KIND', [name, 'a unique index', ''], at)
  if (isDeferrable(stored)) refuse('non-immediate')
  if (keys.some(({ expression }) => expression !== undefined)) refuse('expression')
  if (predicate !== undefined) refuse('partial')
  if (state === 'failed') refuse('invalid')
  const nullable = table.columns.find(({ id, isNullable }) => isNullable && index.columns.includes(id))
  if (nullable !== undefined) throw new SqlFailure('NULLABLE_IDENTITY', [name, nullable.name], at)
}
