/**
 * Extensions. The function of uuid-ossp is built in, so CREATE EXTENSION stores nothing. PostgreSQL needs the extension
 * before it can restore a definition that calls the function, so it is listed while there is such a definition.
 */

import { isTable, liveColumns, type NamespaceMember } from '../../sql/schema/definition.ts'
import { AVAILABLE_EXTENSIONS, EXTENSION_NAMES, installedExtension } from '../../sql/schema/extensions.ts'
import { PG_CATALOG, PUBLIC_SCHEMA } from '../../sql/schema/namespace-names.ts'
import { LAST_OID } from '../../sql/schema/oids.ts'
import { lookUpNamespace } from '../../sql/schema/resolver.ts'
import type { SystemRow } from '../system/system-row.ts'
import { shownOwner } from './access.ts'
import type { ObjectDescription } from './descriptions.ts'
import { type CatalogObjects, cached, ROOT_OID } from './objects.ts'

export const UUID_FUNCTION = 'uuid_generate_v4'
const PLPGSQL_OID = 13_559
/** pg_dump skips an extension with the OID of a built-in object. This one is the last that an object could get. */
const UUID_OSSP_OID = LAST_OID

/** The namespace in which uuid-ossp appears. */
export function extensionNamespace({ reader }: CatalogObjects): string {
  return lookUpNamespace(reader, PUBLIC_SCHEMA)?.name ?? PG_CATALOG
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
  const { definitions, environment } = objects.reader
  for (const name of EXTENSION_NAMES) {
    const found = installedExtension(definitions, environment.database, name)
    if (found !== null && objects.maySee(found))
      yield { ...row(found.oid, name, found.namespace), extowner: shownOwner(found), extrelocatable: true }
  }
  if ([...objects.members()].some(callsUuidFunction))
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

const callsUuidFunction = cached((member: NamespaceMember): boolean => {
  const texts = isTable(member)
    ? liveColumns(member).map((column) => column.default?.source ?? '')
    : member.kind === 'view'
      ? [member.text]
      : []
  return texts.some((text) => text.toLowerCase().includes(UUID_FUNCTION))
})
