/** Grammar of CREATE, ALTER and DROP EXTENSION. */

import { AVAILABLE_EXTENSIONS, isOptionalExtension, isStoredExtension } from '../schema/extensions.ts'
import { parseValue } from './options.ts'
import type { Name } from './query-syntax.ts'
import { withoutEffect } from './schema-objects.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

export function parseExtensionStatement(reader: TokenReader): StatementSyntax {
  const { at, word } = reader
  reader.moveTo(at + 2)
  if (word === 'create') return parseCreate(reader, at)
  return word === 'alter' ? parseAlter(reader, at) : parseDrop(reader, at)
}

function parseAvailableName(reader: TokenReader): Name {
  const name = reader.name('an extension name')
  if (AVAILABLE_EXTENSIONS.has(name.text)) return name
  const hint = `the available extensions are ${[...AVAILABLE_EXTENSIONS.keys()].join(', ')}`
  return reader.unsupported(`the extension ${name.text}`, hint, name.at)
}

function parseCreate(reader: TokenReader, at: number): StatementSyntax {
  const ifNotExists = reader.takeAll('if not exists')
  const name = parseAvailableName(reader)
  let namespace = ''
  reader.take('with')
  while (!reader.isEnd()) {
    const option = reader.expectOne(['schema', 'version', 'cascade'])
    if (option === 'schema' && isStoredExtension(name.text)) namespace = reader.namespace().text
    else if (option !== 'cascade') parseValue(reader)
  }
  return { kind: 'create extension', name: { namespace, name: name.text, at: name.at }, ifNotExists, at }
}

function parseAlter(reader: TokenReader, at: number): StatementSyntax {
  const name = parseAvailableName(reader)
  const schema = reader.takeAll('set schema') ? reader.namespace() : null
  if (schema === null) {
    if (reader.is('add') || reader.is('drop')) reader.unsupported('changing the members of an extension')
    reader.expect('update')
    if (reader.take('to')) parseValue(reader)
  }
  if (!isStoredExtension(name.text)) return withoutEffect('ALTER EXTENSION', at)
  return { kind: 'alter extension', name, schema, at }
}

function parseDrop(reader: TokenReader, at: number): StatementSyntax {
  const ifExists = reader.takeAll('if exists')
  const written: Name[] = []
  do written.push(ifExists ? reader.name('an extension name') : parseAvailableName(reader))
  while (reader.take(','))
  const isCascade = parseCascade(reader)
  const isBuiltIn = ({ text }: Name): boolean =>
    isOptionalExtension(text) || (AVAILABLE_EXTENSIONS.has(text) && !isStoredExtension(text))
  if (isCascade && written.some(isBuiltIn)) reader.unsupported('DROP EXTENSION … CASCADE')
  const names = written.filter(({ text }) => isStoredExtension(text))
  if (names.length === 0) return withoutEffect('DROP EXTENSION', at)
  return { kind: 'drop extension', names, ifExists, isCascade, at }
}
