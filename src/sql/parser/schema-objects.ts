/** Grammar of the statements about sequences and index names, and of DROP TYPE and DROP DOMAIN. */

import type { SequenceChange } from './object-syntax.ts'
import { parseOptions, parseValue, takeTablespace } from './options.ts'
import { parseSequenceOptions } from './sequence-options.ts'
import type { StatementSyntax } from './syntax.ts'
import { parseCascade, parseTables } from './tables.ts'
import { takeCreateTemporary, temporaryName } from './temporary.ts'
import type { TokenReader } from './token-reader.ts'

/** Returns null if another statement follows. */
export function parseObjectStatement(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  if (reader.dialect !== 'postgres') return null
  const isTemporary = takeCreateTemporary(reader, 'create', 'sequence')
  if (isTemporary || reader.takeAll('create sequence') || reader.takeAll('create unlogged sequence')) {
    const ifNotExists = reader.takeAll('if not exists')
    const written = reader.qualified('a sequence name')
    const name = isTemporary ? temporaryName(written) : written
    return { kind: 'create sequence', name, ifNotExists, settings: parseSequenceOptions(reader), at }
  }
  if (reader.takeAll('alter sequence')) {
    const ifExists = reader.takeAll('if exists')
    const name = reader.qualified('a sequence name')
    return { kind: 'alter sequence', name, ifExists, change: parseSequenceChange(reader), at }
  }
  if (reader.takeAll('alter index')) {
    const ifExists = reader.takeAll('if exists')
    const name = reader.qualified('an index name')
    // P26: a statistics target has no effect.
    if (reader.takeAll('alter column') && reader.peek(2) === 'statistics') {
      reader.integer()
      reader.takeAll('set statistics')
      parseValue(reader)
      return withoutEffect('ALTER INDEX', at)
    }
    if (reader.takeAll('attach partition'))
      return { kind: 'attach index', parent: name, partition: reader.qualified(), ifExists, at }
    if (takeTablespace(reader, 'set tablespace'))
      return { kind: 'alter index', name, ifExists, to: { parameters: [], isReset: false }, at }
    const isReset = reader.is('reset')
    if (reader.peek(1) === '(' && (reader.take('set') || reader.take('reset')))
      return { kind: 'alter index', name, ifExists, to: { parameters: parseOptions(reader), isReset }, at }
    if (!reader.takeAll('rename to')) reader.unsupported(`ALTER INDEX … ${reader.word.toUpperCase()}`)
    return { kind: 'alter index', name, ifExists, to: reader.name(), at }
  }
  for (const kind of ['drop sequence', 'drop type', 'drop domain'] as const) {
    if (!reader.takeAll(kind)) continue
    const ifExists = reader.takeAll('if exists')
    return { kind, ifExists, names: parseTables(reader), isCascade: parseCascade(reader), at }
  }
  return null
}

function parseSequenceChange(reader: TokenReader): SequenceChange {
  if (reader.takeAll('rename to')) return { kind: 'rename', to: reader.name() }
  if (reader.takeAll('set schema')) return { kind: 'set schema', to: reader.namespace() }
  if (reader.takeAll('set logged') || reader.takeAll('set unlogged')) return { kind: 'options', options: {} }
  if (reader.is('set')) reader.unsupported(`ALTER SEQUENCE … SET ${reader.peek().toUpperCase()}`)
  if (reader.isEnd()) reader.fail('an option is expected')
  return { kind: 'options', options: parseSequenceOptions(reader) }
}

export function withoutEffect(tag: string, at: number): StatementSyntax {
  return { kind: 'no effect', tag, at }
}
