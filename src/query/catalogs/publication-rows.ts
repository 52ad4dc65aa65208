/** The rows of pg_publication and the catalogs of its members (D1), and the answers of their functions. */

import { isServedAs } from '../../protocol/postgres-versions.ts'
import { listedSchemas, listedTables, publicationNamed } from '../../sql/ddl/publications.ts'
import { securableOf } from '../../sql/privileges/securable.ts'
import { isTable, type TableDefinition } from '../../sql/schema/definition.ts'
import { canonicalDatabase } from '../../sql/schema/namespace-names.ts'
import type { PublicationDefinition } from '../../sql/schema/objects.ts'
import { withPartitions } from '../../sql/schema/partitions.ts'
import { identityIndexOf, isPublishable, PUBLISHED, publicationsOf } from '../../sql/schema/publications.ts'
import { schemasOf } from '../../sql/schema/resolver.ts'
import type { Value } from '../../sql/types/value.ts'
import { hasReplication, sharesDatabase } from '../privileges/holders.ts'
import type { SystemRow } from '../system/system-row.ts'
import {
  type CatalogColumn,
  type CatalogObjects,
  columnsOf,
  FIRST_DEFAULT_OID,
  indexesOf,
} from './objects.ts'

/** A table or schema that a publication names. */
interface PublicationMember {
  /** It is unique in its catalog, but another schema may number the same member differently. */
  readonly oid: number
  readonly publication: number
  readonly member: number
}

export function shownPublications({ reader }: CatalogObjects): readonly PublicationDefinition[] {
  const database = canonicalDatabase(reader.environment.database)
  return hasReplication(reader.actor) || sharesDatabase(reader.actor, database)
    ? publicationsOf(reader.definitions, database)
    : []
}

export function publicationMembers(objects: CatalogObjects, kind: 'table' | 'schema'): PublicationMember[] {
  const { definitions } = objects.reader
  const schemas = new Set(kind === 'schema' ? objects.namespaces() : [])
  const membersOf = (publication: PublicationDefinition): readonly { readonly oid?: number }[] =>
    kind === 'table'
      ? listedTables(definitions, publication).filter((table) => objects.maySee(table))
      : listedSchemas(definitions, publication).filter(({ name }) => schemas.has(name))
  return shownPublications(objects)
    .flatMap((publication) => membersOf(publication).map(({ oid = 0 }) => [publication.oid, oid] as const))
    .map(([publication, member], at) => ({ oid: FIRST_DEFAULT_OID + at, publication, member }))
}

/** The tables whose changes it sends. A partitioned table stands for its partitions. */
function publishedTables(objects: CatalogObjects, publication: PublicationDefinition): TableDefinition[] {
  const { definitions } = objects.reader
  const schemas = publication.isAllTables
    ? schemasOf(objects.reader)
    : listedSchemas(definitions, publication)
  const named = [
    ...listedTables(definitions, publication),
    ...schemas.flatMap(({ name }) => definitions.tablesOf(name)),
  ]
  return [...new Set(named.flatMap((table) => withPartitions(definitions, table)))].filter(
    (table) => isPublishable(table) && table.partitioning === undefined && objects.maySee(table),
  )
}

/** Generated columns are never sent, but PostgreSQL 15 lists them. */
function listedColumns({ reader }: CatalogObjects, table: TableDefinition): readonly CatalogColumn[] {
  const columns = columnsOf({ member: table })
  return isServedAs(reader.environment, 16) ? columns.filter(({ generated }) => !generated) : columns
}

export const PUBLICATION_ROWS = {
  pg_publication: (objects) =>
    shownPublications(objects).map((publication) => ({
      oid: publication.oid,
      pubname: publication.name,
      pubowner: securableOf(publication).owner,
      puballtables: publication.isAllTables,
      ...Object.fromEntries(
        Object.entries(PUBLISHED).map(([name, bit]) => [`pub${name}`, (publication.operations & bit) !== 0]),
      ),
      pubgencols: 'n',
    })),
  pg_publication_namespace: (objects) =>
    publicationMembers(objects, 'schema').map(({ oid, publication, member }) => ({
      oid,
      pnpubid: publication,
      pnnspid: member,
    })),
  pg_publication_rel: (objects) =>
    publicationMembers(objects, 'table').map(({ oid, publication, member }) => ({
      oid,
      prpubid: publication,
      prrelid: member,
    })),
  *pg_publication_tables(objects) {
    for (const publication of shownPublications(objects))
      for (const table of publishedTables(objects, publication))
        yield {
          pubname: publication.name,
          schemaname: objects.schemaName(table.namespace),
          tablename: table.name,
          attnames: listedColumns(objects, table).map(({ name }) => name),
        }
  },
} satisfies Record<string, (objects: CatalogObjects) => Iterable<SystemRow>>

/** The rows of pg_get_publication_tables() for one publication. Throws SqlFailure. */
export function publicationTableRows(objects: CatalogObjects, name: string): (readonly Value[])[] {
  const { reader } = objects
  const publication = publicationNamed(reader, { text: name, at: -1 }, shownPublications(objects))
  const hasColumns = isServedAs(reader.environment, 16)
  return publishedTables(objects, publication).map((table) => [
    publication.oid,
    table.oid ?? 0,
    hasColumns ? listedColumns(objects, table).map(({ id }) => id) : null,
    null,
  ])
}

export function isPublishableRelation(objects: CatalogObjects, oid: number): boolean | null {
  const relation = objects.relation(oid)
  if (relation === undefined) return null
  return relation.kind === 'r' && isTable(relation.member) && isPublishable(relation.member)
}

export function identityIndexOid(objects: CatalogObjects, oid: number): number | null {
  const table = objects.relation(oid)?.member
  if (table?.oid !== oid || !isTable(table)) return null
  const identity = identityIndexOf(table)
  return indexesOf(table).find(({ id }) => id === identity?.id)?.oid ?? null
}
