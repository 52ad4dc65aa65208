/** Grammar of ALTER TABLE, in PostgreSQL's and KalamDB's syntax. */

import { isConstraintNext, parseColumn, parseConstraint, parseDefault } from './columns.ts'
import { parseOptions, parseValue } from './options.ts'
import type { Name } from './query-syntax.ts'
import type { StatementSyntax, TableChange } from './syntax.ts'
import { parseCascade } from './tables.ts'
import type { TokenReader } from './token-reader.ts'
import { parseType } from './types.ts'

/** Called after ALTER. */
export function parseAlterTable(reader: TokenReader, at: number): StatementSyntax {
  if (reader.word !== 'table') reader.advance()
  reader.expect('table')
  const ifExists = reader.takeAll('if exists')
  reader.take('only')
  const table = reader.qualified()
  const changes: TableChange[] = []
  do changes.push(parseChange(reader))
  while (reader.take(','))
  return { kind: 'alter table', table, ifExists, changes, at }
}

function parseChange(reader: TokenReader): TableChange {
  const { at, word } = reader
  reader.advance()
  switch (word) {
    case 'add':
      return parseAdd(reader, at)
    case 'drop':
      return parseDrop(reader, at)
    case 'rename':
      return parseRename(reader, at)
    case 'modify': {
      reader.take('column')
      const column = reader.name('a column name')
      return { kind: 'column type', column, type: parseType(reader), isNullable: parseNullable(reader), at }
    }
    case 'alter':
      return parseAlterColumn(reader, at)
    case 'set':
      return parseSet(reader, at)
    case 'create':
      return reader.unsupported('ALTER TABLE … CREATE INDEX', 'use CREATE INDEX name ON table (column)', at)
    case 'owner':
    case 'enable':
    case 'disable':
    case 'attach':
    case 'detach':
    case 'validate':
    case 'inherit':
    case 'cluster':
    case 'reset':
    case 'replica':
    case 'force':
    case 'no':
      return reader.unsupported(`ALTER TABLE … ${word.toUpperCase()}`, '', at)
  }
  reader.moveTo(at)
  reader.expectOne(['add', 'drop', 'rename', 'alter', 'modify', 'set'])
  return reader.fail()
}

function parseNullable(reader: TokenReader): boolean | null {
  if (reader.takeAll('not null')) return false
  return reader.take('null') ? true : null
}

function parseAdd(reader: TokenReader, at: number): TableChange {
  if (isConstraintNext(reader)) {
    const constraint = parseConstraint(reader)
    if (reader.takeAll('not valid')) reader.unsupported('NOT VALID')
    return { kind: 'add constraint', constraint, at }
  }
  reader.take('column')
  const ifNotExists = reader.takeAll('if not exists')
  return { kind: 'add column', column: parseColumn(reader), ifNotExists, at }
}

function parseDrop(reader: TokenReader, at: number): TableChange {
  if (reader.take('constraint')) {
    const ifExists = reader.takeAll('if exists')
    const name = reader.name('a constraint name')
    parseCascade(reader)
    return { kind: 'drop constraint', name, ifExists, at }
  }
  if (reader.word === 'index' && reader.kindAt() !== 0) {
    reader.unsupported('ALTER TABLE … DROP INDEX', 'use DROP INDEX name', at)
  }
  reader.take('column')
  const ifExists = reader.takeAll('if exists')
  const column = reader.name('a column name')
  parseCascade(reader)
  return { kind: 'drop column', column, ifExists, at }
}

function parseRename(reader: TokenReader, at: number): TableChange {
  if (reader.take('to')) return { kind: 'rename table', to: reader.name(), at }
  if (reader.word === 'constraint') reader.unsupported('RENAME CONSTRAINT')
  reader.take('column')
  const column = reader.name('a column name')
  reader.expect('to')
  return { kind: 'rename column', column, to: reader.name('a column name'), at }
}

function parseAlterColumn(reader: TokenReader, at: number): TableChange {
  reader.take('column')
  const column = reader.name('a column name')
  if (reader.take('type') || reader.takeAll('set data type')) {
    const type = parseType(reader)
    if (reader.word === 'using') reader.unsupported('ALTER COLUMN … USING')
    return { kind: 'column type', column, type, isNullable: null, at }
  }
  const isSet = reader.expectOne(['set', 'drop', 'type']) === 'set'
  return parseColumnChange(reader, column, isSet, at)
}

function parseColumnChange(reader: TokenReader, column: Name, isSet: boolean, at: number): TableChange {
  if (reader.takeAll('not null')) return { kind: 'nullable', column, isNullable: !isSet, at }
  if (reader.word !== 'default') {
    for (const word of ['statistics', 'storage', 'compression', 'generated', 'identity', 'expression', '(']) {
      if (reader.word === word)
        reader.unsupported(`ALTER COLUMN … ${isSet ? 'SET' : 'DROP'} ${word.toUpperCase()}`)
    }
  }
  reader.expect('default')
  return { kind: 'default', column, value: isSet ? parseDefault(reader) : null, at }
}

function parseSet(reader: TokenReader, at: number): TableChange {
  if (reader.take('tblproperties') || reader.word === '(')
    return { kind: 'options', options: parseOptions(reader), at }
  if (reader.takeAll('access level')) {
    return { kind: 'options', options: [{ name: 'access_level', value: parseValue(reader), at }], at }
  }
  return reader.unsupported(`ALTER TABLE … SET ${reader.word.toUpperCase()}`, '', at)
}
