/** Links into the Tables page. */
import { MAIN_DATABASE, type Relation, type RelationLink, type RelationName } from '../../model/catalog.ts'
import { type RowFilter, whereParam } from '../../model/row-query.ts'
import { cellOf, type SeenRow } from '../../model/rows.ts'
import { hrefOf } from '../../ui/route.ts'

export function tableHref(
  database: string,
  name?: RelationName,
  more: Readonly<Record<string, string | undefined>> = {},
): string {
  const db = database === MAIN_DATABASE && name !== undefined ? undefined : database
  return hrefOf('tables', { db, schema: name?.schema, table: name?.table, ...more })
}

/** A link to the rows at the other end of a foreign key, or null if the row's part of the key has a NULL. */
export function linkedRowsHref(
  database: string,
  relation: Relation,
  row: SeenRow,
  link: RelationLink,
): string | null {
  const values = link.columns.map((name) => cellOf(relation, row, name))
  if (values.includes(null)) return null
  const filters = link.otherColumns.map((name, at): RowFilter => [name, '=', values[at] as string])
  return tableHref(database, link, { where: whereParam(filters) })
}
