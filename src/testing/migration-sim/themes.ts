/** Themes: groups of statement generators whose objects interact. A seed with a theme uses mostly those. */
import type { ALTER_ACTIONS } from './alter-table.ts'
import { PARTITION_STATEMENTS } from './partitions.ts'
import { POLICY_STATEMENTS } from './policies.ts'
import { insertIntoPartition, type ROW_STATEMENTS, selectJoined } from './row-statements.ts'
import { createIndex, type SCHEMA_STATEMENTS } from './schema-statements.ts'
import type { MigrationFeature, WeightedGenerators } from './scope.ts'
import { SELECT_AUDIT, TRIGGER_STATEMENTS } from './triggers.ts'

type GeneratorName = keyof (typeof ROW_STATEMENTS & typeof SCHEMA_STATEMENTS & typeof ALTER_ACTIONS)

export const THEMES = {
  none: [],
  indexes: ['createIndex', 'dropIndex', 'addUnique', 'dropConstraint', 'update', 'upsert'],
  keys: ['addKey', 'validate', 'changeType', 'dropConstraint'],
  deferral: ['changeTiming', 'validate', 'load'],
  columns: ['addColumn', 'dropColumn', 'setNotNull', 'changeType', 'select', 'deleteAll', 'insert'],
  views: ['createView', 'dropColumn', 'addColumn', 'dropConstraint', 'addPrimaryKey', 'dropObject'],
  sequences: ['restartSequence', 'changeEnum', 'draw'],
} satisfies Record<string, readonly GeneratorName[]>

export type MigrationTheme = keyof typeof THEMES

/** The statements that each feature adds. */
export const FEATURE_STATEMENTS: Partial<
  Record<MigrationFeature, Partial<Record<'rows' | 'ddl', WeightedGenerators>>>
> = {
  triggers: { ddl: TRIGGER_STATEMENTS, rows: { selectAudit: [1, () => SELECT_AUDIT] } },
  gin: { ddl: { createGinIndex: [6, (scope) => createIndex(scope, true)] } },
  policies: { ddl: POLICY_STATEMENTS },
  partitions: { ddl: PARTITION_STATEMENTS, rows: { insertIntoPartition: [3, insertIntoPartition] } },
  spilling: { rows: { selectJoined: [2, selectJoined] } },
}

const PAIRED = ['triggers', 'gin', 'policies', 'partitions', 'spilling', 'shards'] as const

/** Their number shares no factor with that of the themes, so that consecutive seeds try every combination. */
export const FEATURE_SETS: readonly (readonly MigrationFeature[])[] = [
  ...Array.from({ length: 4 }, () => []),
  ...PAIRED.flatMap((first, at) => PAIRED.slice(at + 1).map((second) => [first, second])),
  PAIRED,
  // USER tables have neither policies nor partitions.
  ...(['triggers', 'gin', 'spilling'] as const).map((other) => ['shards', 'userTables', other] as const),
]

/** A kind of statement. `snapshot` begins a repeatable read transaction, and `defer` defers all constraints. */
export type DirectedStatement = GeneratorName | 'begin' | 'snapshot' | 'defer' | 'commit'

/**
 * A directed schedule, for a bug that few seeds find: rounds that are repeated in order. In each, the job runs or one
 * of two sessions sends a statement, whose objects and values the seed still chooses.
 */
export type MigrationSchedule = readonly ('job' | readonly [session: 0 | 1, statement: DirectedStatement])[]
