/** Builders of table definitions for tests, with defaults for everything that a test does not specify. */

import type { ColumnDefinition, TableDefinition } from '../../sql/schema/definition.ts'

export function columnOf(id: number, changes: Partial<ColumnDefinition> = {}): ColumnDefinition {
  return {
    id,
    name: `c${id}`,
    type: { kind: 'text' },
    earlier: [],
    isNullable: true,
    default: null,
    addedIn: 1,
    initial: null,
    maxLength: 0,
    isAlwaysGenerated: false,
    droppedIn: 0,
    ...changes,
  }
}

/** Columns have the ids 1, 2, 3 …; the first is the primary key. */
export function tableOf(
  columns: readonly Partial<ColumnDefinition>[],
  changes: Partial<TableDefinition> = {},
): TableDefinition {
  return {
    id: 7,
    namespace: 'app',
    name: 't',
    kind: 'shared',
    version: 1,
    columns: columns.map((column, i) => columnOf(i + 1, column)),
    primaryKey: [1],
    indexes: [],
    checks: [],
    options: {
      storage: 'local',
      flushRows: 0,
      flushSeconds: 0,
      deletedRetentionHours: 720,
      accessLevel: 'private',
      compression: '',
      ttlSeconds: 0,
    },
    floorSeq: 0,
    expiredSeq: 0,
    createdMs: 0,
    updatedMs: 0,
    ...changes,
  }
}
