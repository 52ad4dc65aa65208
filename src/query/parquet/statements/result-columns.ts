/** The fixed columns of statements that report on storages and exports. */

import type { ResultColumn } from '../../../api/sql.ts'

export function columnsOf(
  columns: readonly (readonly [name: string, kind: 'text' | 'boolean' | 'bigint' | 'timestamp'])[],
): readonly ResultColumn[] {
  return columns.map(([name, kind]) => ({
    name,
    type: { kind },
    isKey: false,
    isRequired: false,
    isUnique: false,
  }))
}
