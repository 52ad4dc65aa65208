/** Grammar of CREATE, ALTER and DROP TEXT SEARCH CONFIGURATION (F43). */

import { SqlFailure } from '../errors/failure.ts'
import { parseObjectName, type QualifiedName } from '../names/object-name.ts'
import { TEXT } from './lexer.ts'
import { parseRoleName } from './roles.ts'
import type { SearchConfigChange } from './search-config-syntax.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'

/** Each item is looked up without a pause. */
const ITEMS_MAX = 100

/** Returns null, and consumes nothing, if another statement follows. */
export function parseSearchConfigStatement(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  if (!['create', 'alter', 'drop'].includes(word) || !reader.takeAll(`${word} text search configuration`))
    return null
  if (word === 'drop') {
    const ifExists = reader.takeAll('if exists')
    const names = listOf(reader, () => reader.qualified('a name'))
    return { kind: 'drop search config', names, ifExists, isCascade: parseCascade(reader), at }
  }
  const name = reader.qualified('a name')
  if (word === 'create') {
    reader.expect('(')
    const option = reader.expectOne(['parser', 'copy']) as 'parser' | 'copy'
    reader.expect('=')
    const source = parseSource(reader)
    reader.expect(')')
    return { kind: 'create search config', name, option, source, at }
  }
  if (reader.takeAll('owner to'))
    return {
      kind: 'owner',
      target: { kind: 'search config', name },
      ifExists: false,
      to: parseRoleName(reader),
      at,
    }
  return { kind: 'alter search config', name, change: parseChange(reader), at }
}

function parseSource(reader: TokenReader): QualifiedName {
  const { at } = reader
  if (reader.kind === TEXT) return { ...parseObjectName(reader.quoted()), at }
  return reader.take('default') ? { namespace: '', name: 'default', at } : reader.qualified('a name')
}

function parseChange(reader: TokenReader): SearchConfigChange {
  if (reader.takeAll('rename to')) return { kind: 'rename', to: reader.name() }
  if (reader.takeAll('set schema')) return { kind: 'set schema', to: reader.namespace() }
  const kind = reader.expectOne(['add', 'alter', 'drop']) as 'add' | 'alter' | 'drop'
  reader.expect('mapping')
  const ifExists = kind === 'drop' && reader.takeAll('if exists')
  const isForAll = kind === 'alter' && reader.is('replace')
  if (!isForAll) reader.expect('for')
  const tokens = isForAll ? [] : listOf(reader, () => reader.anyName('a token type'))
  if (kind === 'drop') return { kind, tokens, ifExists }
  const dictionary = (): QualifiedName => reader.qualified('a dictionary')
  const from = kind === 'alter' && reader.take('replace') ? dictionary() : null
  reader.expect('with')
  return from === null
    ? { kind, tokens, dictionaries: listOf(reader, dictionary) }
    : { kind: 'replace', tokens, from, to: dictionary() }
}

function listOf<Item>(reader: TokenReader, parseItem: () => Item): Item[] {
  const items = [parseItem()]
  while (reader.take(','))
    if (items.push(parseItem()) > ITEMS_MAX)
      throw new SqlFailure('NOT_SUPPORTED', [`a list of more than ${ITEMS_MAX} names here`, ''], reader.at)
  return items
}
