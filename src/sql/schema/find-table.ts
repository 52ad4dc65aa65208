/** Table lookup: resolves a table name, with suggestions if it is unknown. */

import { nearestWord } from '../../lib/suggest.ts'
import { SqlFailure } from '../errors/failure.ts'
import { printName } from '../expression/print.ts'
import type { Name, QualifiedName } from '../parser/query-syntax.ts'
import type { Catalogue, TableDefinition } from './definition.ts'

/** The most names that an unknown name is compared with. Each comparison takes a few microseconds. */
const COMPARED = 500

/**
 * `namespace` is the default for unqualified names. Throws SqlFailure if there is no such table. If the statement names
 * `columns`, the hint can be a CREATE TABLE with them.
 */
export function findTable(
  catalogue: Catalogue,
  namespace: string,
  name: QualifiedName,
  columns: readonly Name[] = [],
): TableDefinition {
  const searched = name.namespace === '' ? namespace : name.namespace
  const table = catalogue.table(searched, name.name)
  if (table !== null) return table
  const near = nearestTable(catalogue, searched, name.name)
  const made =
    columns.length === 0 ? '' : createTableHint(`${printName(searched)}.${printName(name.name)}`, columns)
  const advice = near === null ? made : `did you mean ${near}?`
  throw new SqlFailure('TABLE_NOT_FOUND', [searched, name.name, advice], name.at)
}

/** The most similar name in the namespace, or else the same name in another namespace; otherwise null. */
function nearestTable(catalogue: Catalogue, namespace: string, name: string): string | null {
  const others = catalogue.tablesOf(namespace).slice(0, COMPARED)
  const near = nearestWord(
    name,
    others.map((table) => table.name),
  )
  if (near !== null) return `${printName(namespace)}.${printName(near)}`
  const other = catalogue.namespaces.find((one) => catalogue.table(one.name, name) !== null)
  return other === undefined ? null : `${printName(other.name)}.${printName(name)}`
}

function createTableHint(name: string, columns: readonly Name[]): string {
  const others = columns.filter(({ text }) => text.toLowerCase() !== 'id')
  const key = 'id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID()'
  const list = [key, ...others.map(({ text }) => `${printName(text)} TEXT`)].join(', ')
  return `create it with CREATE TABLE ${name} (${list})`
}
