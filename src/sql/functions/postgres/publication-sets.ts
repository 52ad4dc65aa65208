/** The set-returning function with which subscribers list the tables of publications (D7). */

import { SqlFailure } from '../../errors/failure.ts'
import type { CatalogLookup } from '../../expression/catalog-lookup.ts'
import type { StatementContext } from '../../expression/expression.ts'
import type { Value } from '../../types/value.ts'
import { declaredType, signature } from '../function.ts'
import { defineSet, type SetFunction } from '../set-function.ts'

/** It is the only one that takes VARIADIC and an array. */
export const PUBLICATION_TABLES = 'pg_get_publication_tables'

const COLUMNS = { pubid: 'oid', relid: 'oid', attrs: 'int2vector', qual: 'pg_node_tree' }
const STEPS = { publication: 20_000, table: 2_000 }

export function publicationTables(lookupOf: (context: StatementContext) => CatalogLookup): SetFunction {
  const fields = Object.entries(COLUMNS).map(([name, type]) => ({ name, type: declaredType(type) }))
  return defineSet(
    PUBLICATION_TABLES,
    ['text* -> record', 'text[] -> record'].map((text) =>
      signature(text, () => ({ kind: 'record', fields })),
    ),
    function* (names: readonly Value[], _call, spend, context) {
      for (const name of names.flat()) {
        if (name === null) throw new SqlFailure('UNKNOWN_OBJECT', ['publication', 'NULL'])
        const rows = lookupOf(context).publicationTables(name as string)
        spend(STEPS.publication + STEPS.table * rows.length)
        yield* rows
      }
    },
    { columns: Object.keys(COLUMNS) },
  )
}
