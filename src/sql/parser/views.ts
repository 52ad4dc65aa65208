/** Grammar of CREATE, ALTER and DROP VIEW. */

import { SqlFailure } from '../errors/failure.ts'
import { parseTableChanges } from './alter-table.ts'
import type { CreateViewSyntax, ViewChange, ViewSyntax } from './name-syntax.ts'
import { parseOptions } from './options.ts'
import type { OptionSyntax, StatementSyntax } from './syntax.ts'
import { parseCascade, selectInto } from './tables.ts'
import { takeCreateTemporary, temporaryName } from './temporary.ts'
import type { TokenReader } from './token-reader.ts'

/** Returns null if another statement follows. */
export function parseViewStatement(reader: TokenReader): StatementSyntax | null {
  const { at } = reader
  const isReplace = reader.takeAll('create or replace view')
  if (isReplace || reader.takeAll('create view')) return parseCreateView(reader, isReplace, at)
  for (const words of ['create', 'create or replace']) {
    if (!takeCreateTemporary(reader, words, 'view')) continue
    const statement = parseCreateView(reader, words !== 'create', at)
    return { ...statement, view: temporaryName(statement.view) }
  }
  if (reader.takeAll('alter view')) {
    const ifExists = reader.takeAll('if exists')
    const view = reader.qualified('a view name')
    const hasActions =
      reader.dialect === 'postgres' &&
      ['alter', 'set', 'reset'].includes(reader.word) &&
      reader.peek() !== 'schema'
    if (hasActions) return { ...parseTableChanges(reader, at, { table: view, ifExists }), isView: true }
    return { kind: 'alter view', ifExists, view, change: parseChange(reader), at }
  }
  if (!reader.takeAll('drop view')) return null
  const ifExists = reader.takeAll('if exists')
  const views = [reader.qualified('a view name')]
  while (reader.take(',')) views.push(reader.qualified('a view name'))
  const isRestrict = reader.is('restrict')
  return { kind: 'drop view', views, ifExists, isRestrict, isCascade: parseCascade(reader), at }
}

function parseCreateView(reader: TokenReader, isReplace: boolean, at: number): CreateViewSyntax {
  const view = reader.qualified('a view name')
  const columns = reader.is('(') ? reader.names() : []
  const options = reader.dialect === 'postgres' && reader.take('with') ? parseOptions(reader) : []
  if (reader.is('with')) reader.unsupported('an option of a view', 'use the postgres dialect')
  const query = parseViewText(reader)
  if (reader.is('with')) options.push(parseCheckOption(reader))
  return { kind: 'create view', view, isReplace, options, columns, ...query, at }
}

function parseCheckOption(reader: TokenReader): OptionSyntax {
  const { at } = reader
  if (reader.dialect === 'classic') reader.unsupported('WITH CHECK OPTION', 'use the postgres dialect')
  reader.expect('with')
  const value = reader.is('check') ? 'cascaded' : reader.expectOne(['local', 'cascaded'])
  reader.expect('check')
  reader.expect('option')
  return { name: 'check_option', value, at }
}

/** AS query */
export function parseViewText(reader: TokenReader): Pick<ViewSyntax, 'query' | 'text' | 'textAt'> {
  reader.expect('as')
  const textAt = reader.at
  const query = reader.grammar.query(reader)
  if (selectInto(query) !== null) reader.unsupported('SELECT … INTO in a view', '', textAt)
  if (reader.parameters > 0) throw new SqlFailure('VIEW_PARAMETER', [], textAt)
  // The literals are part of the text, so statements that differ in them must not share this tree.
  reader.literalTokens.fill(-1)
  return { query, text: reader.between(textAt, reader.at - 1), textAt }
}

function parseChange(reader: TokenReader): ViewChange {
  if (reader.takeAll('rename to')) return { kind: 'rename', to: reader.name() }
  if (reader.takeAll('set schema')) return { kind: 'set schema', to: reader.namespace() }
  if (!reader.take('rename')) reader.unsupported(`ALTER VIEW … ${reader.word.toUpperCase()}`)
  reader.take('column')
  const column = reader.name('a column name')
  reader.expect('to')
  return { kind: 'rename column', column, to: reader.name('a column name') }
}
