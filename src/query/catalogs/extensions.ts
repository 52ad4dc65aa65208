/**
 * Extensions. The functions of uuid-ossp work without CREATE EXTENSION. PostgreSQL needs the extension before it can
 * restore a definition that calls one, so it is also listed while there is such a definition.
 */

import { UUID_FUNCTIONS } from '../../sql/functions/postgres/uuids.ts'
import { isTable, liveColumns } from '../../sql/schema/definition.ts'
import { AVAILABLE_EXTENSIONS, EXTENSION_NAMES } from '../../sql/schema/extensions.ts'
import { indexExpressions } from '../../sql/schema/index-keys.ts'
import { isMaterialized, queryView } from '../../sql/schema/materialized-views.ts'
import { PG_CATALOG, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { LAST_OID } from '../../sql/schema/oids.ts'
import { lookUpNamespace } from '../../sql/schema/resolver.ts'
import { cached } from '../runtime/cached.ts'
import type { SystemRow } from '../system/system-row.ts'
import { shownOwner } from './access.ts'
import type { ObjectDescription } from './descriptions.ts'
import { type CatalogObjects, type CatalogOwner, ROOT_OID } from './objects.ts'

const PLPGSQL_OID = 13_559
/** pg_dump skips an extension with the OID of a built-in object. This one is the last that an object could get. */
const UUID_OSSP_OID = LAST_OID

/** The namespace in which uuid-ossp appears. */
export function extensionNamespace(objects: CatalogObjects): string {
  return (
    objects.extension('uuid-ossp')?.namespace ??
    lookUpNamespace(objects.reader, PUBLIC_SCHEMA)?.name ??
    PG_CATALOG
  )
}

export function* extensionRows(objects: CatalogObjects): Generator<SystemRow> {
  const row = (oid: number, extname: string, namespace: string): SystemRow => {
    return {
      oid,
      extname,
      extowner: ROOT_OID,
      extnamespace: objects.namespaceOid(namespace),
      extversion: AVAILABLE_EXTENSIONS.get(extname)?.version ?? null,
    }
  }
  yield row(PLPGSQL_OID, 'plpgsql', PG_CATALOG)
  for (const name of EXTENSION_NAMES) {
    const found = objects.extension(name)
    if (found !== null && objects.maySee(found))
      yield { ...row(found.oid, name, found.namespace), extowner: shownOwner(found), extrelocatable: true }
  }
  if (objects.extension('uuid-ossp') === null && usesUuidFunctions(objects))
    yield { ...row(UUID_OSSP_OID, 'uuid-ossp', extensionNamespace(objects)), extrelocatable: true }
}

/** Each installed extension has the comment that it comes with. */
export function extensionDescriptions(objects: CatalogObjects): ObjectDescription[] {
  return Array.from(extensionRows(objects), ({ oid, extname }) => {
    const text = AVAILABLE_EXTENSIONS.get(`${extname}`)?.comment ?? ''
    return { catalog: 'pg_extension', oid: Number(oid), column: 0, text }
  })
}

export function* availableExtensionRows(objects: CatalogObjects): Generator<SystemRow> {
  const installed = new Set(Array.from(extensionRows(objects), ({ extname }) => extname))
  for (const [name, { version, comment }] of AVAILABLE_EXTENSIONS)
    yield { name, default_version: version, installed_version: installed.has(name) ? version : null, comment }
}

/** An application may have defined such a function itself, and then the extension would be in its way. */
function usesUuidFunctions(objects: CatalogObjects): boolean {
  const routines = [...objects.routines()]
  const named = [...objects.members(), ...routines].flatMap(uuidFunctionsIn)
  return named.some((name) => !routines.some((routine) => routine.name === name))
}

const uuidFunctionsIn = cached((owner: CatalogOwner): readonly string[] => {
  const text = textsOf(owner).join(' ').toLowerCase()
  return UUID_FUNCTIONS.filter((name) => new RegExp(`\\b${name}\\b`).test(text))
})

function textsOf(owner: CatalogOwner): readonly (string | undefined)[] {
  if (owner.kind === 'routine') return [owner.body, ...owner.parameters.map((each) => each.default)]
  if (owner.kind === 'view') return [owner.text]
  if (owner.kind === 'domain')
    return [owner.default?.source, ...owner.checks.map(({ condition }) => condition.source)]
  if (!isTable(owner)) return []
  const stored = [
    ...liveColumns(owner).map((column) => column.generated ?? column.default),
    ...owner.checks.map(({ condition }) => condition),
    ...owner.indexes.flatMap(indexExpressions),
  ]
  return [...stored.map((each) => each?.source), isMaterialized(owner) ? queryView(owner).text : undefined]
}
