/** Grammar of storage, flush and job statements, in KalamDB's syntax. */

import type { QualifiedName } from '../names/object-name.ts'
import { TEXT, WORD } from './lexer.ts'
import { parseValue } from './options.ts'
import type { Name } from './query-syntax.ts'
import type { OptionSyntax, StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** Storages may be named in single quotes, too. */
function parseId(reader: TokenReader): Name {
  const { at } = reader
  return reader.kind === TEXT ? { text: reader.quoted(), at } : reader.name('a storage name')
}

/** Called after CREATE or ALTER. */
export function parseStorage(
  reader: TokenReader,
  kind: 'create storage' | 'alter storage',
  at: number,
): StatementSyntax {
  reader.expect('storage')
  const ifNotExists = kind === 'create storage' && reader.takeAll('if not exists')
  const name = parseId(reader)
  const options: OptionSyntax[] = []
  while (!reader.isEnd()) {
    reader.take('set')
    const position = reader.at
    if (reader.kind !== WORD) reader.fail("an option is expected, such as PATH '…'")
    const option = reader.anyName().text
    reader.take('=')
    options.push({ name: option, value: parseValue(reader), at: position })
  }
  return { kind, name, ifNotExists, options, at }
}

/** Called after DROP. */
export function parseDropStorage(reader: TokenReader, at: number): StatementSyntax {
  reader.expect('storage')
  const ifExists = reader.takeAll('if exists')
  return { kind: 'drop storage', name: parseId(reader), ifExists, at }
}

/** STORAGE FLUSH …, STORAGE CHECK …, STORAGE COMPACT … */
export function parseStorageWork(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('storage')
  const work = reader.expectOne(['flush', 'check', 'compact'])
  if (work === 'flush') return { kind: 'flush', ...parseTables(reader), isOld: false, at }
  if (work === 'compact') return { kind: 'compact', ...parseTables(reader), at }
  const storage = parseId(reader).text
  return { kind: 'check storage', storage, isExtended: reader.take('extended'), at }
}

/** FLUSH TABLE t, FLUSH ALL TABLES. */
export function parseFlush(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('flush')
  return { kind: 'flush', ...parseTables(reader), isOld: true, at }
}

/** TABLE t, or ALL [TABLES] [IN n] */
function parseTables(reader: TokenReader): {
  readonly table: QualifiedName | null
  readonly namespace: string
} {
  if (reader.expectOne(['table', 'all']) === 'table') return { table: reader.qualified(), namespace: '' }
  reader.take('tables')
  return { table: null, namespace: parseIn(reader) }
}

/** [IN [NAMESPACE] n] */
export function parseIn(reader: TokenReader): string {
  if (!reader.take('in') && !reader.take('from')) return ''
  if (reader.peek() !== ';' && reader.kindAt() !== 0) reader.take('namespace')
  return reader.namespace().text
}

/** EXPORT USER DATA */
export function parseExport(reader: TokenReader): StatementSyntax {
  const { at } = reader
  for (const word of ['export', 'user', 'data']) reader.expect(word)
  return { kind: 'export user data', at }
}

/** KILL JOB 'id', KILL LIVE QUERY 'id' */
export function parseKill(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('kill')
  if (reader.expectOne(['job', 'live']) === 'live') {
    reader.expect('query')
    return { kind: 'kill live', query: parseId(reader).text, at }
  }
  return { kind: 'kill job', job: parseId(reader).text, at }
}
