/** ALTER TABLE with the name of a NOT NULL constraint, which sessions see from postgres_version 18 on (P29). */

import { isServedAs } from '../../protocol/postgres-versions.ts'
import { withDroppedNotNulls } from '../../sql/ddl/not-null-names.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { parentOf } from '../../sql/schema/partitions.ts'
import { lookUpRelation } from '../../sql/schema/resolver.ts'
import type { RunnerOf } from '../call.ts'

export function withNotNullNames(run: RunnerOf<'alter table'>): RunnerOf<'alter table'> {
  return (call, statement) => {
    const table = isServedAs(call.environment, 18) ? lookUpRelation(call, statement.table) : null
    if (table === null || !isTable(table)) return run(call, statement)
    return run(call, {
      ...statement,
      changes: withDroppedNotNulls(table, parentOf(call.definitions, table), statement.changes),
    })
  }
}
