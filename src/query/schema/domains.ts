/** CREATE and ALTER DOMAIN (F10). */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { EXTENDED_TYPES_LEVEL } from '../../protocol/cluster-versions.ts'
import { tablesUsing } from '../../sql/ddl/dependencies.ts'
import { checkCopiedBytes, withDomainCopies } from '../../sql/ddl/domain-columns.ts'
import { alteredDomain, newDomain } from '../../sql/ddl/domains.ts'
import { withChange } from '../../sql/ddl/schema-draft.ts'
import { domainNamed } from '../../sql/ddl/type-names.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import { nextVersion } from '../../sql/schema/definition.ts'
import { allUsersOf } from '../../sql/schema/object-users.ts'
import type { DomainDefinition } from '../../sql/schema/objects.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { refusal } from '../runtime/outcome.ts'
import { waitForTable } from '../write-sets/table-wait.ts'
import { ddlContext, replaced } from './change-schema.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'
import { inSchemaTransaction } from './own-transaction.ts'

export const createDomain: RunnerOf<'create domain'> = (call, statement) => {
  if (call.environment.clusterVersion < EXTENDED_TYPES_LEVEL) throw refusal('UPGRADING')
  const after = newDomain(statement, call, ddlContext(call, null))
  return changeObjects(call, { objects: [{ oid: after.oid, after }] }, `Domain ${after.name} created`)
}

/** The domain and the copies in all tables change in one transaction, which validates their rows under locks. */
export const alterDomain: RunnerOf<'alter domain'> = (given, { name, change }) => {
  const run = (call: StatementCall): Pauses<StatementResult> => {
    const old = domainNamed(call, name)
    const after = alteredDomain(old, change, call, ddlContext(call, null))
    if (after === old) return confirmUnchanged(call, `Domain ${old.name} unchanged`)
    return replaceDomain(call, after)
  }
  return inSchemaTransaction(given, run)
}

export function replaceDomain(call: StatementCall, after: DomainDefinition): Pauses<StatementResult> {
  const { definitions } = call
  // The domains that are based on it are replaced by themselves, which locks them against new columns.
  const domains = [
    after,
    ...allUsersOf(definitions, [after.oid]).filter(({ kind, oid }) => kind === 'domain' && oid !== after.oid),
  ]
  const objects = domains.map((domain) => ({ oid: domain.oid, after: domain }))
  const users = [...new Set(domains.flatMap(({ oid }) => tablesUsing(definitions, oid)))]
  const busy = users.find(isBeingChanged)
  if (busy !== undefined) return waitForTable(call, busy)
  const changed = must(withChange(definitions, { objects }), 'schema with the domain')
  checkCopiedBytes(users, changed, 'sqlSchemaBytes')
  const tables = users.map((table) =>
    replaced(table, withDomainCopies(nextVersion(table), changed, 'of old columns')),
  )
  return changeObjects(call, { tables, objects }, `Domain ${after.name} altered`)
}
