/** ANALYZE and VACUUM. ANALYZE waits until this node has sampled the committed rows of the tables (O1). */

import { findRelation } from '../../sql/binder/find-table.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { QualifiedName } from '../../sql/names/object-name.ts'
import { isTable } from '../../sql/schema/definition.ts'
import { canonicalDatabase, databaseOf } from '../../sql/schema/namespace-names.ts'
import { withPartitions } from '../../sql/schema/partitions.ts'
import { lookUpIndex, lookUpPrimaryKey, lookUpRelation } from '../../sql/schema/resolver.ts'
import { isOtherTemporary } from '../../sql/schema/temporary.ts'
import { authorizeNamedUse } from '../authorization.ts'
import type { RunnerOf } from '../call.ts'
import { sharesDatabase } from '../privileges/holders.ts'
import { mayUse } from '../privileges/object-access.ts'
import { wait } from '../runtime/driver.ts'
import { message } from '../runtime/outcome.ts'
import { readBarrier } from '../waits.ts'

export const analyze: RunnerOf<'vacuum' | 'analyze'> = function* (call, statement) {
  const { hosts, clock } = call.host
  const { definitions, environment, actor, options, control } = call
  // For this role, a hidden table must fail like a missing one.
  if (!sharesDatabase(actor, canonicalDatabase(environment.database)))
    for (const name of statement.tables) authorizeNamedUse(actor, call, { name, use: 'read' })
  const isIndex = (name: QualifiedName): boolean =>
    lookUpRelation(call, name) === null && (lookUpIndex(call, name) ?? lookUpPrimaryKey(call, name)) !== null
  const named = statement.tables.flatMap((name) => (isIndex(name) ? [] : findRelation(call, name)))
  const result = message(statement.kind.toUpperCase())
  if (!statement.analyzes) return result
  const database = canonicalDatabase(environment.database)
  const all =
    statement.tables.length > 0
      ? named.filter(isTable).flatMap((table) => withPartitions(definitions, table))
      : definitions.tables.filter(
          ({ namespace }) => databaseOf(namespace) === database && !isOtherTemporary(environment, namespace),
        )
  // As in PostgreSQL, a table that the user may not maintain is skipped, and so is any other kind of relation.
  const tables = [...new Set(all)].filter(
    (table) => table.kind === 'shared' && mayUse(actor, definitions, table, { use: 'alter' }),
  )
  yield* readBarrier(hosts.meta.group, options)
  for (const { id } of tables.reverse()) {
    if (control.failure !== null) throw control.failure
    if (options.session.closed || clock.monotonicMs() >= options.deadlineMs)
      throw new SqlFailure('QUERY_TIMEOUT')
    yield* wait((done) => hosts.statistics.analyze(id, done))
  }
  return result
}
