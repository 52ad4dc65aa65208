/** Grammar of CREATE, ALTER and DROP PUBLICATION (D1). */

import { limits } from '../../protocol/limits.ts'
import type { QualifiedName } from '../names/object-name.ts'
import { schemaLimit } from '../schema/schema-change.ts'
import { parseOptions } from './options.ts'
import type { PublicationChange, PublicationMembers } from './publication-syntax.ts'
import type { Name } from './query-syntax.ts'
import { parseRoleName } from './roles.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

const NAME = 'a publication name'

/** Returns null, and consumes nothing, if another statement follows. */
export function parsePublicationStatement(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  if (!['create', 'alter', 'drop'].includes(word) || !reader.takeAll(`${word} publication`)) return null
  if (word === 'drop') {
    const ifExists = reader.takeAll('if exists')
    const names = [reader.name(NAME)]
    while (reader.take(',')) checkCount(reader, names.push(reader.name(NAME)))
    parseCascade(reader)
    return { kind: 'drop publication', names, ifExists, at }
  }
  const name = reader.name(NAME)
  if (word === 'create') {
    const isAllTables = reader.takeAll('for all tables')
    const members = !isAllTables && reader.take('for') ? parseMembers(reader) : { tables: [], schemas: [] }
    const options = reader.take('with') ? parseOptions(reader) : []
    return { kind: 'create publication', name, isAllTables, members, options, at }
  }
  if (!reader.takeAll('owner to')) return { kind: 'alter publication', name, change: parseChange(reader), at }
  return {
    kind: 'owner',
    target: { kind: 'publication', name },
    ifExists: false,
    to: parseRoleName(reader),
    at,
  }
}

function parseChange(reader: TokenReader): PublicationChange {
  if (reader.takeAll('rename to')) return { kind: 'rename', to: reader.name(NAME) }
  const kind = reader.expectOne(['add', 'set', 'drop']) as 'add' | 'set' | 'drop'
  return kind === 'set' && reader.is('(')
    ? { kind: 'options', options: parseOptions(reader) }
    : { kind, members: parseMembers(reader) }
}

/** A name without TABLE or TABLES IN SCHEMA is of the same kind as the one before it. */
function parseMembers(reader: TokenReader): PublicationMembers {
  const tables: QualifiedName[] = []
  const schemas: (Name | null)[] = []
  let list: unknown = null
  do {
    if (reader.take('table')) list = tables
    else if (reader.takeAll('tables in schema')) list = schemas
    if (list === tables) tables.push(parseTable(reader))
    else if (list === schemas) schemas.push(reader.take('current_schema') ? null : reader.namespace())
    else reader.fail('TABLE or TABLES IN SCHEMA is expected')
    checkCount(reader, tables.length + schemas.length)
  } while (reader.take(','))
  return { tables, schemas }
}

/** Without inheritance, ONLY and * make no difference. */
function parseTable(reader: TokenReader): QualifiedName {
  const isOnly = reader.take('only')
  const isEnclosed = isOnly && reader.take('(')
  const table = reader.qualified()
  if (isEnclosed) reader.expect(')')
  if (!isOnly) reader.take('*')
  if (reader.is('(')) reader.unsupported('a column list in a publication', 'publish all columns of the table')
  if (reader.is('where')) reader.unsupported('a row filter in a publication', 'publish all rows of the table')
  return table
}

/** Each name is looked up without a pause. */
function checkCount(reader: TokenReader, count: number): void {
  if (count > limits.sqlTables) throw schemaLimit('names in one list', 'sqlTables', reader.at)
}
