/** DDL for the ways in which a cluster differs from a new one, although no object of its schema stands for them. */

import { DEFAULT_DATABASE } from '../environment.ts'
import { clusterSettingsOf } from '../privileges/stored-settings.ts'
import type { Definitions } from '../schema/definition.ts'
import { isDefaultPublic, namespaceName, PUBLIC_SCHEMA } from '../schema/namespace-names.ts'
import { DEFAULT_DATABASE_OID } from '../schema/oids.ts'
import type { ObjectDdl } from './ddl-objects.ts'
import { settingClause } from './routine-text.ts'

const COMMON = { oid: 0, namespace: '', dialect: 'postgres', isClassic: false, warning: '' } as const

/** It must follow the databases. Each new one has the schema `public`, in which users could again create objects. */
export function* clusterDdl(definitions: Definitions): Generator<ObjectDdl> {
  const created = definitions.objects.filter(({ kind }) => kind === 'database')
  for (const { oid, name: database } of [{ oid: DEFAULT_DATABASE_OID, name: DEFAULT_DATABASE }, ...created]) {
    const name = namespaceName(database, PUBLIC_SCHEMA)
    if (database === DEFAULT_DATABASE && isDefaultPublic(definitions)) continue
    if (definitions.namespace(name, 'postgres') !== null) continue
    const statements = [`DROP SCHEMA IF EXISTS ${PUBLIC_SCHEMA}`]
    yield { ...COMMON, kind: 'dropped schema', name, database, statements, dependsOn: [oid] }
  }
  const statements = clusterSettingsOf(definitions).map((one) => `ALTER ROLE ALL${settingClause(one)}`)
  if (statements.length > 0)
    yield { ...COMMON, kind: 'settings', name: 'ALL', database: DEFAULT_DATABASE, statements, dependsOn: [] }
}
