/** DDL generation for publications (D1). */

import { ALL_OPERATIONS, listedSchemas, listedTables } from '../ddl/publications.ts'
import { printName } from '../names/print-name.ts'
import type { Definitions } from '../schema/definition.ts'
import { schemaName } from '../schema/namespace-names.ts'
import { type PublicationDefinition, ROOT_AUTHOR } from '../schema/objects.ts'
import { FIRST_OID } from '../schema/oids.ts'
import { PUBLISHED } from '../schema/publications.ts'
import { roleText } from './access-ddl.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { commentOn } from './table-ddl.ts'

/** Returns its statements, and the OIDs of what they need. */
export function publicationDdl(
  definitions: Definitions,
  publication: PublicationDefinition,
): [statements: readonly string[], needed: readonly number[]] {
  const {
    name,
    database,
    isAllTables,
    operations,
    comment,
    access: { owner = ROOT_AUTHOR } = {},
  } = publication
  const printer = new DdlPrinter(definitions, 'postgres')
  const target = `PUBLICATION ${printName(name)}`
  const [tables, schemas] = [listedTables(definitions, publication), listedSchemas(definitions, publication)]
  // The order of the OIDs differs after an import.
  const members = [
    ...tables.map((table) => `TABLE ${printer.qualified(table)}`),
    ...schemas.map((schema) => `TABLES IN SCHEMA ${printName(schemaName(definitions, schema.name))}`),
  ].sort()
  const scope = isAllTables ? ' FOR ALL TABLES' : members.length === 0 ? '' : ` FOR ${members.join(', ')}`
  const published = Object.entries(PUBLISHED).flatMap(([word, bit]) => ((operations & bit) === 0 ? [] : word))
  const options = operations === ALL_OPERATIONS ? '' : ` WITH (publish = '${published.join(', ')}')`
  const statements = [
    `CREATE ${target}${scope}${options}`,
    ...commentOn(target, comment),
    ...(owner === ROOT_AUTHOR ? [] : [`ALTER ${target} OWNER TO ${roleText(definitions, owner)}`]),
  ]
  const needed = [database, owner, ...[...tables, ...schemas].map(({ oid = 0 }) => oid)]
  return [statements, needed.filter((oid) => oid >= FIRST_OID)]
}
