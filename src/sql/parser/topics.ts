/** Grammar of CREATE, ALTER, CLEAR and DROP TOPIC. */

import type { QualifiedName } from '../names/object-name.ts'
import { parseWritten } from './indexes.ts'
import { parseOptions } from './options.ts'
import type { OptionSyntax, TopicChange, TopicSourceName, TopicStatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

/** Returns null if another statement follows. */
export function parseTopicStatement(reader: TokenReader): TopicStatementSyntax | null {
  const { at } = reader
  const readName = (): QualifiedName => reader.qualified('a topic name')
  if (reader.takeAll('create topic')) {
    const ifNotExists = reader.takeAll('if not exists')
    const name = readName()
    const partitions = reader.take('partitions') ? reader.integer('a number of partitions') : 1
    return { kind: 'create topic', name, ifNotExists, partitions, options: parseWithOptions(reader), at }
  }
  if (reader.takeAll('alter topic'))
    return { kind: 'alter topic', name: readName(), change: parseChange(reader), at }
  if (reader.takeAll('clear topic')) return { kind: 'clear topic', name: readName(), at }
  if (!reader.takeAll('drop topic')) return null
  return { kind: 'drop topic', ifExists: reader.takeAll('if exists'), name: readName(), at }
}

function parseChange(reader: TokenReader): TopicChange {
  if (reader.takeAll('add source')) {
    const source = parseSourceName(reader)
    const filter = reader.take('where') ? parseWritten(reader) : null
    // The filter's literals are part of its text, so statements that differ in them must not share this tree.
    reader.literalTokens.fill(-1)
    return { kind: 'add source', ...source, filter, options: parseWithOptions(reader) }
  }
  if (reader.takeAll('drop source')) return { kind: 'drop source', ...parseSourceName(reader) }
  if (reader.takeAll('set retention with')) return { kind: 'set retention', options: parseOptions(reader) }
  if (reader.takeAll('clear retention')) return { kind: 'clear retention' }
  return reader.fail('ADD SOURCE, DROP SOURCE, SET RETENTION WITH or CLEAR RETENTION is expected')
}

function parseSourceName(reader: TokenReader): TopicSourceName {
  const table = reader.qualified()
  reader.expect('on')
  return { table, op: reader.expectOne(['insert', 'update', 'delete']) as TopicSourceName['op'] }
}

function parseWithOptions(reader: TokenReader): readonly OptionSyntax[] {
  return reader.take('with') ? parseOptions(reader) : []
}
