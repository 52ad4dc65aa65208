/** CREATE and ALTER for enums, composite types and domains (F10). */

import type { StatementResult } from '../../api/sql.ts'
import { must } from '../../lib/assert.ts'
import { withAttributes } from '../../sql/ddl/composite-types.ts'
import { tablesUsing, viewsUsing } from '../../sql/ddl/dependencies.ts'
import { checkCopiedBytes, hasInnerDomains, withDomainCopies } from '../../sql/ddl/domain-columns.ts'
import { alteredDomain, newDomain } from '../../sql/ddl/domains.ts'
import {
  changedLabels,
  domainWithEnum,
  enumTypeOf,
  newLabels,
  topicWithEnum,
  typeWithEnum,
} from '../../sql/ddl/enums.ts'
import { withChange } from '../../sql/ddl/schema-draft.ts'
import { tableWithTypes, withCurrentTypeNames } from '../../sql/ddl/type-copies.ts'
import { domainNamed, newTypeName, userTypeNamed, withTypeName } from '../../sql/ddl/type-names.ts'
import { columnStoring, hasSameAttributes } from '../../sql/ddl/type-users.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Pauses } from '../../sql/expression/pauses.ts'
import type { UserTypeChange } from '../../sql/parser/object-syntax.ts'
import { allUsersOf, usersOf } from '../../sql/schema/object-users.ts'
import type {
  CompositeDefinition,
  DomainDefinition,
  EnumDefinition,
  UserTypeDefinition,
} from '../../sql/schema/objects.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { ddlContext, nextVersions, requireIdle } from './change-schema.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'
import { inSchemaTransaction } from './own-transaction.ts'

export const createType: RunnerOf<'create type'> = (call, statement) => {
  const named = newTypeName(call, statement.name)
  const after: UserTypeDefinition =
    'labels' in statement
      ? { kind: 'enum', ...named, labels: newLabels(statement.labels) }
      : withAttributes(
          { kind: 'composite', ...named, columns: [], lastId: 0 },
          statement.attributes.map((attribute) => ({ kind: 'add', ...attribute })),
          call,
        )
  return changeObjects(call, { objects: [{ oid: after.oid, after }] }, `Type ${after.name} created`)
}

export const alterType: RunnerOf<'alter type'> = (call, { name, change }) => {
  const old = userTypeNamed(call, name)
  const after = alteredType(call, old, change)
  if (after === old) return confirmUnchanged(call, `Type ${old.name} unchanged`)
  if (after.kind === 'domain') return replaceDomain(call, after)
  if (after.kind === 'enum') return replaceEnum(call, old, after)
  const isCascade = change.kind === 'attributes' && change.isCascade
  return replaceComposite(call, old as CompositeDefinition, after, isCascade)
}

/** The columns of the type carry its names. checkTypeUsers() refuses other changes while there are any. */
function* replaceComposite(
  call: StatementCall,
  old: CompositeDefinition,
  after: CompositeDefinition,
  isCascade: boolean,
): Pauses<StatementResult> {
  const { definitions } = call
  const objects = [{ oid: after.oid, after }]
  const users = hasSameAttributes(old, after)
    ? tablesUsing(definitions, old.oid).filter((table) => columnStoring(table, old.oid))
    : []
  const changed =
    users.length === 0 ? definitions : must(withChange(definitions, { objects }), 'schema with the type')
  const tables = yield* nextVersions(call, users, (next) => withCurrentTypeNames(next, changed))
  return yield* changeObjects(call, { tables, objects }, `Type ${old.name} altered`, isCascade)
}

function alteredType(
  call: StatementCall,
  type: UserTypeDefinition,
  change: UserTypeChange,
): UserTypeDefinition {
  if (change.kind === 'attributes') {
    if (type.kind === 'composite') return withAttributes(type, change.changes, call)
    throw new SqlFailure('NO_SUCH_RELATION', [type.name])
  }
  if (change.kind !== 'add value' && change.kind !== 'rename value') return withTypeName(type, change, call)
  if (type.kind !== 'enum') throw new SqlFailure('WRONG_OBJECT_KIND', [type.name, 'an enum', ''])
  const labels = changedLabels(type, change)
  return labels === type.labels ? type : { ...type, labels }
}

/** P4: the types of columns and expressions carry the labels, so their definitions change in the same step. */
function* replaceEnum(
  call: StatementCall,
  old: UserTypeDefinition,
  after: EnumDefinition,
): Pauses<StatementResult> {
  const { definitions } = call
  const users = tablesUsing(definitions, old.oid)
  const type = enumTypeOf(after)
  const tables = yield* nextVersions(call, users, (next) =>
    tableWithTypes(next, (each) => typeWithEnum(each, type)),
  )
  const views = viewsUsing(definitions, old.oid).map((view) => ({
    ...view,
    columns: view.columns.map((column) => ({ ...column, type: typeWithEnum(column.type, type) })),
  }))
  const topics = usersOf(definitions, old.oid).flatMap((user) =>
    user.kind === 'topic' ? topicWithEnum(user, type) : [],
  )
  const domains = allUsersOf(definitions, [old.oid, ...users.flatMap(({ oid }) => oid ?? [])]).flatMap(
    (user) => (user.kind === 'domain' ? domainWithEnum(user, type) : []),
  )
  const objects = [after, ...domains, ...views, ...topics].map((one) => ({ oid: one.oid, after: one }))
  return yield* changeObjects(call, { tables, objects }, `Type ${old.name} altered`)
}

export const createDomain: RunnerOf<'create domain'> = (call, statement) => {
  const after = newDomain(statement, call, ddlContext(call, null))
  return changeObjects(call, { objects: [{ oid: after.oid, after }] }, `Domain ${after.name} created`)
}

/** The domain and the copies in all tables change in one transaction, which validates their rows under locks. */
export const alterDomain: RunnerOf<'alter domain'> = (given, { name, change }) =>
  inSchemaTransaction(given, (call) => {
    const old = domainNamed(call, name)
    const after = alteredDomain(old, change, call, ddlContext(call, null))
    return after === old ? confirmUnchanged(call, `Domain ${old.name} unchanged`) : replaceDomain(call, after)
  })

function* replaceDomain(call: StatementCall, after: DomainDefinition): Pauses<StatementResult> {
  const { definitions } = call
  // The domains that are based on it are replaced by themselves, which locks them against new columns.
  const domains = [
    after,
    ...allUsersOf(definitions, [after.oid]).filter(({ kind, oid }) => kind === 'domain' && oid !== after.oid),
  ]
  const objects = domains.map((domain) => ({ oid: domain.oid, after: domain }))
  const users = [...new Set(domains.flatMap(({ oid }) => tablesUsing(definitions, oid)))]
  yield* requireIdle(call, users)
  const changed = must(withChange(definitions, { objects }), 'schema with the domain')
  checkCopiedBytes(users, changed, 'sqlSchemaBytes')
  const tables = yield* nextVersions(call, users, (next) =>
    withDomainCopies(
      hasInnerDomains(next) ? withCurrentTypeNames(next, changed) : next,
      changed,
      'of old columns',
    ),
  )
  return yield* changeObjects(call, { tables, objects }, `Domain ${after.name} altered`)
}
