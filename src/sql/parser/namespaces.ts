/** Grammar of namespace statements. CREATE SCHEMA creates a namespace with PostgreSQL compatibility. */

import { parseOptions } from './options.ts'
import type { Name } from './query-syntax.ts'
import { parseRoleName } from './roles.ts'
import { isElementNext, parseSchemaElements } from './schema-elements.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

/** Called after CREATE. */
export function parseCreateNamespace(reader: TokenReader, at: number): StatementSyntax {
  const isSchema = reader.expectOne(['namespace', 'schema']) === 'schema'
  const ifNotExists = reader.takeAll('if not exists')
  const isOfRole = isSchema && reader.take('authorization')
  if (isOfRole) {
    if (reader.dialect === 'classic') reader.unsupported('AUTHORIZATION', '', reader.at - 1)
    if (['current_role', 'current_user', 'session_user'].includes(reader.word))
      reader.unsupported(`a schema that is named after ${reader.word.toUpperCase()}`, 'give its name')
  }
  const name = reader.namespace()
  const options = isSchema ? [{ name: 'compatibility', value: 'postgresql', at }] : []
  const isNamed = reader.dialect === 'postgres' && reader.take('authorization')
  const ownerAt = reader.at - Number(!isNamed)
  const owner = isNamed ? parseRoleName(reader) : isOfRole && name
  if (reader.dialect === 'postgres' && isElementNext(reader)) {
    if (ifNotExists) reader.unsupported('CREATE SCHEMA IF NOT EXISTS with elements')
    return parseSchemaElements(reader, name.text, owner ? reader.between(ownerAt, reader.at - 1) : '', at)
  }
  if (reader.take('with') || reader.take('options')) options.push(...parseOptions(reader))
  return { kind: 'create namespace', name, ifNotExists, options, ...(owner && { owner }), at }
}

/** Called after ALTER. */
export function parseAlterNamespace(reader: TokenReader, at: number): StatementSyntax {
  reader.expectOne(['namespace', 'schema'])
  const name = reader.namespace()
  if (reader.word === 'rename' || reader.word === 'owner') {
    reader.unsupported(`ALTER NAMESPACE … ${reader.word.toUpperCase()}`)
  }
  reader.expect('set')
  const position = reader.at
  if (reader.take('description')) {
    reader.take('=')
    const options = [{ name: 'description', value: reader.quoted(), at: position }]
    return { kind: 'alter namespace', name, options, at }
  }
  reader.take('options')
  return { kind: 'alter namespace', name, options: parseOptions(reader), at }
}

/** Called after DROP. */
export function parseDropNamespace(reader: TokenReader, at: number): StatementSyntax {
  reader.expectOne(['namespace', 'schema'])
  const ifExists = reader.takeAll('if exists')
  const name = reader.namespace()
  const others: Name[] = []
  while (reader.dialect === 'postgres' && reader.take(',')) others.push(reader.namespace())
  if (reader.word === ',')
    reader.unsupported(
      'dropping several namespaces at once',
      'use one DROP NAMESPACE statement for each namespace',
    )
  return {
    kind: 'drop namespace',
    name,
    ...(others.length > 0 && { others }),
    ifExists,
    isCascade: parseCascade(reader),
    at,
  }
}
