/** Grammar of session and introspection statements: transactions, SET, SHOW, USE and DESCRIBE. */

import { END, TEXT } from './lexer.ts'
import { parseDotted, parseValue } from './options.ts'
import { parseIn } from './storages.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** COMMIT, END, ROLLBACK, ABORT. */
export function parseTransaction(reader: TokenReader): StatementSyntax {
  const { at, word } = reader
  reader.advance()
  if (!reader.take('transaction')) reader.take('work')
  if (reader.takeAll('and chain')) reader.unsupported('AND CHAIN', 'use BEGIN to start the next transaction')
  reader.takeAll('and no chain')
  return { kind: word === 'commit' || word === 'end' ? 'commit' : 'rollback', at }
}

/** SET TRANSACTION changes nothing in `classic`, where only BEGIN can ask for less than serializable. */
function parseModes(reader: TokenReader): void {
  while (!reader.isEnd()) {
    if (reader.takeAll('isolation level')) {
      if (reader.take('read')) reader.expectOne(['committed', 'uncommitted'])
      else if (reader.take('repeatable')) reader.expect('read')
      else reader.expect('serializable')
    } else if (reader.takeAll('read only')) reader.unsupported('READ ONLY')
    else if (!reader.takeAll('read write') && !reader.takeAll('not deferrable')) reader.expect('isolation')
    reader.take(',')
  }
}

/** Parses a user name, quoted or not, and returns its index as a literal, so that all users share one plan. */
export function parseActor(reader: TokenReader): number {
  if (reader.kind === TEXT) reader.input()
  else {
    const { text, at } = reader.name('a user name')
    reader.constant({ kind: 'text', text }, at)
  }
  return reader.literals.length - 1
}

export function parseUse(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('use')
  return parseNamespace(reader, at)
}

function parseNamespace(reader: TokenReader, at: number): StatementSyntax {
  if (reader.peek() !== ';' && reader.kindAt() !== END) reader.take('namespace')
  return { kind: 'use namespace', name: reader.namespace(), at }
}

/** PostgreSQL's name for the default namespace setting. */
const SEARCH_PATH = 'search_path'

/** SET name = value, SET name TO value; RESET name is SET name TO DEFAULT. */
export function parseSet(reader: TokenReader): StatementSyntax {
  const { at, word } = reader
  reader.advance()
  if (word === 'reset') {
    const name = parseDotted(reader)
    if (name === SEARCH_PATH) return { kind: 'use namespace', name: { text: 'default', at }, at }
    return { kind: 'set', name, value: 'default', at }
  }
  if (reader.word === 'namespace' && reader.peek() !== '=' && reader.peek() !== 'to') {
    reader.advance()
    return parseNamespace(reader, at)
  }
  if (!reader.take('session')) reader.take('local')
  if (reader.takeAll('characteristics as transaction') || reader.take('transaction')) {
    parseModes(reader)
    return { kind: 'set', name: 'transaction', value: 'serializable', at }
  }
  const isZone = reader.takeAll('time zone')
  const name = isZone ? 'timezone' : parseDotted(reader)
  if (!isZone && !reader.take('=') && !reader.take('to') && name !== 'names') {
    reader.fail('write SET name = value')
  }
  const first = reader.at
  const values = [parseValue(reader)]
  while (reader.take(',')) values.push(parseValue(reader))
  if (name === SEARCH_PATH) {
    const [text = ''] = values
    if (values.length > 1) {
      reader.unsupported(
        'search_path with several namespaces',
        'refer to tables in other namespaces as namespace.table',
        first,
      )
    }
    return { kind: 'use namespace', name: { text, at: first }, at }
  }
  return { kind: 'set', name, value: values.join(', '), at }
}

const SHOWN: Readonly<Record<string, string>> = {
  tables: 'tables',
  namespaces: 'namespaces',
  schemas: 'namespaces',
  databases: 'namespaces',
  storages: 'storages',
  manifest: 'manifest',
  all: 'all',
}

/** Whether SHOW with this word lists objects, and not settings. */
export function isListShown(word: string): boolean {
  const others = ['columns', 'indexes', 'stats', 'create', 'export', 'consumer']
  return (word !== 'all' && Object.hasOwn(SHOWN, word)) || others.includes(word)
}

export function parseShow(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expect('show')
  const { word } = reader
  const isLast = reader.peek() === ';' || reader.kindAt() === END
  if ((word === 'columns' || word === 'indexes') && !isLast) {
    reader.advance()
    reader.expectOne(['from', 'in'])
    return { kind: 'show', what: word, table: reader.qualified(), namespace: '', at }
  }
  if (word === 'stats' && !isLast) {
    reader.advance()
    reader.expect('for')
    reader.expect('table')
    return { kind: 'show', what: word, table: reader.qualified(), namespace: '', at }
  }
  if (Object.hasOwn(SHOWN, word)) {
    reader.advance()
    const namespace = word === 'tables' ? parseIn(reader) : ''
    return { kind: 'show', what: SHOWN[word] ?? word, table: null, namespace, at }
  }
  if (reader.take('export')) return { kind: 'show export', at }
  if (word === 'create') reader.unsupported('SHOW CREATE', 'use DESCRIBE TABLE', at)
  const what = reader.takeAll('time zone')
    ? 'timezone'
    : reader.takeAll('transaction isolation level')
      ? 'transaction_isolation'
      : parseDotted(reader)
  return { kind: 'show', what, table: null, namespace: '', at }
}

/** DESCRIBE [TABLE] t [HISTORY] */
export function parseDescribe(reader: TokenReader): StatementSyntax {
  const { at } = reader
  reader.expectOne(['describe', 'desc'])
  reader.take('table')
  const table = reader.qualified()
  return { kind: 'describe', table, isHistory: reader.take('history'), at }
}
