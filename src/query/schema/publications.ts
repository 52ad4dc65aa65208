/** CREATE, ALTER and DROP PUBLICATION (D1). The privileges on the publication itself are checked with its change. */

import { findRelation } from '../../sql/binder/find-table.ts'
import {
  ALL_OPERATIONS,
  listedSchemas,
  listedTables,
  lookUpPublication,
  operationsOf,
  publicationNamed,
  publicationNamespace,
  publishableSchema,
  publishableTable,
} from '../../sql/ddl/publications.ts'
import { SqlFailure } from '../../sql/errors/failure.ts'
import type { PublicationChange, PublicationMembers } from '../../sql/parser/publication-syntax.ts'
import type { Name } from '../../sql/parser/query-syntax.ts'
import { OWNERSHIP, type RolePrivileges } from '../../sql/privileges/role-privileges.ts'
import type { TableDefinition } from '../../sql/schema/definition.ts'
import { databaseOid, isBuiltInTemplate, schemaName } from '../../sql/schema/namespace-names.ts'
import type { PublicationDefinition } from '../../sql/schema/objects.ts'
import type { RunnerOf, StatementCall } from '../call.ts'
import { type DeniedRole, deniedRole, objectDenial } from '../privileges/denials.ts'
import { allows, isAdministrator } from '../privileges/holders.ts'
import { changeObjects, confirmUnchanged } from './objects.ts'

export const createPublication: RunnerOf<'create publication'> = (call, statement) => {
  const { name, isAllTables, members, options } = statement
  const { definitions, environment } = call
  const database = databaseOid(definitions, environment.database)
  if (database === 0) throw new SqlFailure('UNKNOWN_DATABASE', [environment.database])
  if (isBuiltInTemplate(definitions, environment.database)) throw new SqlFailure('BUILT_IN_TEMPLATE')
  if (isAllTables) requireAdministrator(call, 'create FOR ALL TABLES publication')
  checkNameFree(call, name)
  const empty: PublicationDefinition = {
    kind: 'publication',
    oid: definitions.nextOid,
    namespace: publicationNamespace(environment.database),
    name: name.text,
    dialect: 'postgres',
    database,
    tables: [],
    namespaces: [],
    isAllTables,
    operations: operationsOf(options, ALL_OPERATIONS),
  }
  if (members.schemas.length > 0) requireAdministrator(call, 'create FOR TABLES IN SCHEMA publication')
  const after = withMembers(call, empty, 'add', members)
  return changeObjects(call, { objects: [{ oid: after.oid, after }] }, `Publication ${name.text} created`)
}

export const alterPublication: RunnerOf<'alter publication'> = (call, { name, change }) => {
  const old = publicationNamed(call, name)
  requireOwner(call, old, name.at)
  const objects = [{ oid: old.oid, after: altered(call, old, change) }]
  return changeObjects(call, { objects }, `Publication ${name.text} altered`)
}

export const dropPublication: RunnerOf<'drop publication'> = (call, { names, ifExists }) => {
  const oids = new Set(
    names.flatMap(
      (name) => (ifExists ? lookUpPublication(call, name.text) : publicationNamed(call, name))?.oid ?? [],
    ),
  )
  if (oids.size === 0)
    return confirmUnchanged(call, `publication "${names[0]?.text}" does not exist, skipping`)
  const objects = Array.from(oids, (oid) => ({ oid, after: null }))
  return changeObjects(call, { objects }, `Dropped ${oids.size} publication(s)`)
}

function altered(
  call: StatementCall,
  old: PublicationDefinition,
  change: PublicationChange,
): PublicationDefinition {
  if (change.kind === 'options') return { ...old, operations: operationsOf(change.options, old.operations) }
  if (change.kind === 'rename') {
    checkNameFree(call, change.to)
    return { ...old, name: change.to.text }
  }
  const { kind, members } = change
  const hasSchemas = members.schemas.length > 0
  if (hasSchemas && kind !== 'drop') requireAdministrator(call, 'add or set schemas')
  if (old.isAllTables)
    throw new SqlFailure('PUBLISHES_ALL_TABLES', [old.name, hasSchemas ? 'Schemas' : 'Tables'])
  return kind === 'drop' ? withoutMembers(call, old, members) : withMembers(call, old, kind, members)
}

/** SET needs no privilege on the tables that stay. */
function withMembers(
  call: StatementCall,
  old: PublicationDefinition,
  kind: 'add' | 'set',
  members: PublicationMembers,
): PublicationDefinition {
  const { definitions } = call
  const known = new Set([...old.tables, ...old.namespaces])
  const refuseKnown = (noun: string, name: string): void => {
    if (kind === 'add') throw new SqlFailure('ALREADY_PUBLISHED', [noun, name, old.name])
  }
  const tables = members.tables.map((name) => {
    const table = publishableTable(call, name)
    if (known.has(table.oid ?? 0)) refuseKnown('relation', table.name)
    else requireOwner(call, table, name.at)
    return table
  })
  const schemas = members.schemas.map((name) => {
    const schema = publishableSchema(call, name)
    if (known.has(schema.oid ?? 0)) refuseKnown('schema', schemaName(definitions, schema.name))
    return schema
  })
  return {
    ...old,
    tables: oidsOf(kind === 'add' ? [...listedTables(definitions, old), ...tables] : tables),
    namespaces: oidsOf(kind === 'add' ? [...listedSchemas(definitions, old), ...schemas] : schemas),
  }
}

function withoutMembers(
  call: StatementCall,
  old: PublicationDefinition,
  members: PublicationMembers,
): PublicationDefinition {
  const { definitions } = call
  const known = new Set([...old.tables, ...old.namespaces])
  const gone = new Set<number | undefined>()
  for (const name of members.tables) {
    const { oid = 0, name: shown } = findRelation(call, name)
    if (!known.has(oid)) throw new SqlFailure('NOT_PUBLISHED', [`relation "${shown}" is`], name.at)
    gone.add(oid)
  }
  for (const name of members.schemas) {
    const { oid = 0, name: namespace } = publishableSchema(call, name)
    if (!known.has(oid))
      throw new SqlFailure('NOT_PUBLISHED', [
        `tables from schema "${schemaName(definitions, namespace)}" are`,
      ])
    gone.add(oid)
  }
  return {
    ...old,
    tables: oidsOf(listedTables(definitions, old)).filter((oid) => !gone.has(oid)),
    namespaces: oidsOf(listedSchemas(definitions, old)).filter((oid) => !gone.has(oid)),
  }
}

function oidsOf(members: readonly { readonly oid?: number }[]): number[] {
  return [...new Set(members.flatMap(({ oid }) => oid ?? []))].sort((a, b) => a - b)
}

function checkNameFree(call: StatementCall, { text, at }: Name): void {
  if (lookUpPublication(call, text) !== null) throw new SqlFailure('OBJECT_EXISTS', ['publication', text], at)
}

function requireAdministrator({ actor }: StatementCall, what: string): void {
  if (!isAdministrator(actor.role)) throw new SqlFailure('SUPERUSER_ONLY', [what])
}

function requireOwner(
  { actor }: StatementCall,
  object: TableDefinition | PublicationDefinition,
  at: number,
): void {
  const owns = (privileges: RolePrivileges): boolean => (privileges.onNamed(object) & OWNERSHIP) !== 0
  if (allows(actor, isAdministrator, owns)) return
  // Without holders, only an administrator gets as far as the runner.
  throw objectDenial(deniedRole(actor, isAdministrator, owns) as DeniedRole, object, OWNERSHIP, at)
}
