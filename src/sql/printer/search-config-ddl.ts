/** DDL generation for text search configurations (F43). The statements are valid under any search path. */

import { searchObject } from '../functions/postgres/text-search/search-objects.ts'
import { TOKEN_TYPES } from '../functions/postgres/text-search/token-types.ts'
import { UNACCENT_DICTIONARY } from '../functions/postgres/unaccent.ts'
import type { Definitions } from '../schema/definition.ts'
import { installedExtension } from '../schema/extensions.ts'
import { databaseOf } from '../schema/namespace-names.ts'
import { dependenciesOf } from '../schema/object-kinds.ts'
import { ROOT_AUTHOR, type SearchConfigDefinition } from '../schema/objects.ts'
import { FIRST_OID } from '../schema/oids.ts'
import { roleText } from './access-ddl.ts'
import { atomically } from './code-ddl.ts'
import { DdlPrinter } from './expression-ddl.ts'
import { commentOn } from './table-ddl.ts'

/** Returns its statements, and the OIDs of what they need. */
export function searchConfigDdl(
  definitions: Definitions,
  config: SearchConfigDefinition,
): [statements: readonly string[], needed: readonly number[]] {
  const printer = new DdlPrinter(definitions, 'postgres')
  const target = `TEXT SEARCH CONFIGURATION ${printer.qualified(config)}`
  const extension = installedExtension(definitions, databaseOf(config.namespace), 'unaccent')
  const nameOf = (oid: number): string =>
    oid === UNACCENT_DICTIONARY.oid && extension
      ? printer.qualified(extension)
      : `pg_catalog.${searchObject('dictionary', oid).name}`
  const { owner = ROOT_AUTHOR } = config.access ?? {}
  const statements = [
    atomically([
      `CREATE ${target} (PARSER = pg_catalog."default")`,
      ...config.mappings.map(
        ({ token, dictionaries }) =>
          `ALTER ${target} ADD MAPPING FOR ${TOKEN_TYPES[token - 1]} WITH ${dictionaries.map(nameOf).join(', ')}`,
      ),
      ...(owner === ROOT_AUTHOR ? [] : [`ALTER ${target} OWNER TO ${roleText(definitions, owner)}`]),
    ]),
    ...commentOn(target, config.comment),
  ]
  return [
    statements,
    [...dependenciesOf(config).map(({ oid }) => oid), ...(owner >= FIRST_OID ? [owner] : [])],
  ]
}
