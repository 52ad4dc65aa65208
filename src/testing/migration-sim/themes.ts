/** Themes: groups of statement generators whose objects interact. A seed with a theme uses mostly those. */
import type { ALTER_ACTIONS } from './alter-table.ts'
import type { ROW_STATEMENTS } from './row-statements.ts'
import type { SCHEMA_STATEMENTS } from './schema-statements.ts'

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

/** A kind of statement. `snapshot` begins a repeatable read transaction, and `defer` defers all constraints. */
export type DirectedStatement = GeneratorName | 'begin' | 'snapshot' | 'defer' | 'commit'

/**
 * A directed schedule, for a bug that few seeds find: rounds that are repeated in order. In each, the job runs or one
 * of two sessions sends a statement, whose objects and values the seed still chooses.
 */
export type MigrationSchedule = readonly ('job' | readonly [session: 0 | 1, statement: DirectedStatement])[]
