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
