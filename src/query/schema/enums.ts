/** CREATE and ALTER TYPE. */

import { tablesUsing, viewsUsing } from '../../sql/ddl/dependencies.ts'
import {
  changedLabels,
  enumTypeOf,
  newLabels,
  tableWithEnum,
  topicWithEnum,
  typeWithEnum,
} from '../../sql/ddl/enums.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import type { Definitions } from '../../sql/schema/definition.ts'
import { usersOf } from '../../sql/schema/object-users.ts'
import type { EnumDefinition } from '../../sql/schema/objects.ts'
import { isBeingChanged } from '../../sql/schema/pending-change.ts'
import { creationNamespace } from '../../sql/schema/resolver.ts'
import type { RunnerOf } from '../call.ts'
import { waitForTable } from '../write-sets/table-wait.ts'
import { nextVersion, replaced } from './change-schema.ts'
import { changeObjects, confirmUnchanged, enumNamed } from './objects.ts'

export const createType: RunnerOf<'create type'> = (host, call, { name, labels }, done) => {
  const namespace = creationNamespace(call, name).name
  checkTypeNameFree(call.definitions, namespace, { text: name.name, at: name.at })
  const oid = call.definitions.nextOid
  const after = {
    kind: 'enum',
    oid,
    namespace,
    name: name.name,
    dialect: 'postgres',
    labels: newLabels(labels),
  } as const
  changeObjects(host, call, { objects: [{ oid, after }] }, `Type ${name.name} created`, done)
}

/** P4: the types of columns and expressions carry the labels, so their definitions change in the same step. */
export const alterType: RunnerOf<'alter type'> = (host, call, { name, change }, done) => {
  const { definitions } = call
  const old = enumNamed(call, name)
  let after: EnumDefinition = old
  if (change.kind === 'rename') {
    checkTypeNameFree(definitions, old.namespace, change.to)
    after = { ...old, name: change.to.text }
  } else if (change.kind !== 'no effect') after = { ...old, labels: changedLabels(old, change) }
  if (after.name === old.name && after.labels === old.labels)
    return confirmUnchanged(host, call, `Type ${old.name} unchanged`, done)
  const users = tablesUsing(definitions, old.oid)
  const busy = users.find(isBeingChanged)
  if (busy !== undefined) return waitForTable(host, call, busy, done)
  const type = enumTypeOf(after)
  const tables = users.map((table) => replaced(table, tableWithEnum(nextVersion(table), type)))
  const views = viewsUsing(definitions, old.oid).map((view) => ({
    ...view,
    columns: view.columns.map((column) => ({ ...column, type: typeWithEnum(column.type, type) })),
  }))
  const topics = usersOf(definitions, old.oid).flatMap((user) =>
    user.kind === 'topic' ? topicWithEnum(user, type) : [],
  )
  const objects = [after, ...views, ...topics].map((object) => ({ oid: object.oid, after: object }))
  changeObjects(host, call, { tables, objects }, `Type ${old.name} altered`, done)
}

export function checkTypeNameFree(definitions: Definitions, namespace: string, { text, at }: Name): void {
  if (definitions.member(namespace, text, 'postgres') !== null)
    throw new SqlFailure('OBJECT_EXISTS', ['type', text], at)
}
