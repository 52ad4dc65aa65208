/** The set-returning functions that list partitions (F23). */

import type { CatalogLookup } from '../../expression/catalog-lookup.ts'
import type { StatementContext } from '../../expression/expression.ts'
import { BOOLEAN, type SqlType } from '../../types/sql-type.ts'
import { signature } from '../function.ts'
import { defineSet, type SetFunction } from '../set-function.ts'

const REGCLASS: SqlType = { kind: 'oid', variant: 'regclass' }
const TREE_COLUMNS = {
  relid: REGCLASS,
  parentrelid: REGCLASS,
  isleaf: BOOLEAN,
  level: { kind: 'int' },
} as const
const TREE_FIELDS = Object.entries(TREE_COLUMNS).map(([name, type]) => ({ name, type }))

export function partitionSets(
  lookupOf: (context: StatementContext) => CatalogLookup,
): readonly SetFunction[] {
  return [
    defineSet(
      'pg_partition_ancestors',
      'regclass -> regclass',
      ([oid]: [number], _call, _spend, context) => {
        const tree = lookupOf(context).partitionTree(oid)
        return tree === null ? [] : tree.parent === null ? [[oid]] : [[oid], [tree.parent]]
      },
      { columns: ['relid'] },
    ),
    defineSet(
      'pg_partition_tree',
      [signature('regclass -> record', () => ({ kind: 'record', fields: TREE_FIELDS }))],
      ([oid]: [number], _call, _spend, context) => {
        const tree = lookupOf(context).partitionTree(oid)
        if (tree === null) return []
        return [
          [oid, tree.parent, tree.parent !== null, 0],
          ...tree.children.map((child) => [child, oid, true, 1]),
        ]
      },
      { columns: Object.keys(TREE_COLUMNS) },
    ),
  ]
}
