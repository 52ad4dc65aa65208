/** Grammar of the session statements of the `postgres` dialect: BEGIN, SET, RESET, SHOW, DISCARD and the like. */

import type { QualifiedName } from '../names/object-name.ts'
import { parseConnectionAction } from './connection-statements.ts'
import { parseCopy } from './copy.ts'
import { TEXT } from './lexer.ts'
import { parseDotted, parseOptions, parseValue } from './options.ts'
import { parseRoutineAction } from './routines.ts'
import type { SessionAction, SettingChange } from './session-syntax.ts'
import { isListShown } from './sessions.ts'
import type { StatementSyntax } from './syntax.ts'
import type { TokenReader } from './token-reader.ts'

const UNITS = ['year', 'month', 'day', 'hour', 'minute', 'second']
const VACUUM_WORDS = ['full', 'freeze', 'verbose', 'analyze', 'analyse']

/** Settings that have a syntax of their own. */
const PHRASES: Readonly<Record<string, string>> = {
  'time zone': 'timezone',
  'transaction isolation level': 'transaction_isolation',
  'session authorization': 'session_authorization',
}

/** Returns null, and consumes nothing, if the next statement is not one of these. */
export function parseSessionStatement(reader: TokenReader): StatementSyntax | null {
  const { at, word } = reader
  if (word === 'begin' || word === 'start') {
    reader.advance()
    if (word === 'start') reader.expect('transaction')
    else if (!reader.take('transaction')) reader.take('work')
    return { kind: 'begin', modes: parseModes(reader, '', true), at }
  }
  const parsed = parseAction(reader)
  return parsed && { ...parsed, at }
}

function parseAction(reader: TokenReader): SessionAction | null {
  switch (reader.word) {
    case 'set':
      return ['constraints', 'namespace'].includes(reader.peek()) ? null : parseSet(reader)
    case 'reset':
      return reader.peek() === 'consumer' ? null : parseReset(reader)
    case 'show':
      return isListShown(reader.peek()) ? null : parseShow(reader)
    case 'copy':
      return parseCopy(reader)
    case 'discard':
      return parseDiscard(reader)
    case 'deallocate':
      reader.advance()
      reader.take('prepare')
      if (reader.take('all')) return { kind: 'deallocate', name: null }
      return { kind: 'deallocate', name: reader.name().text }
    case 'vacuum':
    case 'analyze':
    case 'analyse':
      return parseMaintenance(reader)
    default:
      return parseConnectionAction(reader) ?? parseRoutineAction(reader)
  }
}

/** The modes of a transaction, as changes to the settings whose names start with `prefix`. */
function parseModes(reader: TokenReader, prefix: string, isLocal: boolean): SettingChange[] {
  const changes: SettingChange[] = []
  const add = (name: string, value: string): void => {
    changes.push({ name: `${prefix}transaction_${name}`, values: [value], isLocal })
  }
  while (!reader.isEnd()) {
    if (reader.takeAll('isolation level')) {
      if (reader.take('read')) add('isolation', `read ${reader.expectOne(['committed', 'uncommitted'])}`)
      else if (reader.take('repeatable')) add('isolation', `repeatable ${reader.expectOne(['read'])}`)
      else add('isolation', reader.expectOne(['serializable']))
    } else if (reader.take('read')) add('read_only', `${reader.expectOne(['only', 'write']) === 'only'}`)
    else if (reader.takeAll('not deferrable')) add('deferrable', 'off')
    else if (reader.take('deferrable')) add('deferrable', 'on')
    else reader.expect('isolation')
    reader.take(',')
  }
  return changes
}

function parseSet(reader: TokenReader): SessionAction {
  reader.advance()
  const isScope = !['=', 'to', '.', 'authorization', 'characteristics'].includes(reader.peek())
  const isLocal = isScope && !reader.take('session') && reader.take('local')
  const change = (name: string, values: readonly string[] | null): SessionAction => ({
    kind: 'set parameter',
    changes: [{ name, values, isLocal }],
  })
  if (reader.takeAll('session characteristics as transaction'))
    return { kind: 'set parameter', changes: parseModes(reader, 'default_', isLocal) }
  if (reader.takeAll('transaction snapshot')) {
    if (isLocal) reader.unsupported('SET LOCAL TRANSACTION SNAPSHOT')
    if (reader.kind !== TEXT) reader.fail('write the name of the snapshot in single quotes')
    return { kind: 'set snapshot', name: reader.quoted() }
  }
  if (reader.take('transaction')) return { kind: 'set parameter', changes: parseModes(reader, '', true) }
  if (reader.takeAll('time zone')) {
    if (reader.take('interval')) return parseOffset(reader, isLocal)
    return change('timezone', reader.take('local') ? null : parseValues(reader))
  }
  if (reader.takeAll('session authorization')) return change('session_authorization', parseValues(reader))
  if (reader.takeAll('xml option')) return change('xmloption', parseValues(reader))
  const name = parseDotted(reader)
  if (reader.take('=') || reader.take('to') || name === 'role') return change(name, parseValues(reader))
  if (name === 'names') return change('client_encoding', reader.isEnd() ? null : parseValues(reader))
  if (name === 'schema' && reader.kind === TEXT) return change('search_path', [reader.quoted()])
  if (reader.takeAll('from current')) reader.unsupported('SET … FROM CURRENT')
  if (name === 'catalog') reader.unsupported('SET CATALOG', 'connect to the other database')
  return reader.fail('write SET name = value')
}

function parseOffset(reader: TokenReader, isLocal: boolean): SessionAction {
  const interval = reader.quoted()
  let unit = UNITS.includes(reader.word) ? reader.expectOne(UNITS) : 'second'
  if (reader.take('to')) unit = reader.expectOne(UNITS)
  return { kind: 'set offset', interval, unit, isLocal }
}

function parseValues(reader: TokenReader): string[] | null {
  if (reader.take('default')) return null
  const values: string[] = []
  do {
    reader.take('+')
    values.push(parseValue(reader))
  } while (reader.take(','))
  return values
}

function parseName(reader: TokenReader): string {
  const phrase = Object.keys(PHRASES).find((words) => reader.takeAll(words))
  return phrase === undefined ? parseDotted(reader) : (PHRASES[phrase] as string)
}

function parseReset(reader: TokenReader): SessionAction {
  reader.advance()
  if (reader.take('all')) return { kind: 'reset all' }
  return { kind: 'reset parameter', changes: [{ name: parseName(reader), values: null, isLocal: false }] }
}

function parseShow(reader: TokenReader): SessionAction {
  reader.advance()
  return reader.take('all') ? { kind: 'show all' } : { kind: 'show parameter', name: parseName(reader) }
}

function parseDiscard(reader: TokenReader): SessionAction {
  reader.advance()
  const what = reader.expectOne(['all', 'plans', 'sequences', 'temp', 'temporary'])
  return {
    kind: what === 'all' || what === 'plans' || what === 'sequences' ? `discard ${what}` : 'discard temp',
  }
}

/** P26: of the options and columns, only ANALYZE has an effect. */
function parseMaintenance(reader: TokenReader): SessionAction {
  const kind = reader.word === 'vacuum' ? 'vacuum' : 'analyze'
  reader.advance()
  // The options are separated from their values by spaces, which parseOptions() accepts.
  const words = reader.is('(') ? parseOptions(reader).map(({ name }) => name) : []
  for (; VACUUM_WORDS.includes(reader.word); reader.advance()) words.push(reader.word)
  const tables: QualifiedName[] = []
  while (!reader.isEnd() && (tables.length === 0 || reader.take(','))) {
    tables.push(reader.qualified())
    if (reader.is('(')) reader.names()
  }
  return { kind, tables, analyzes: [kind, ...words].some((word) => /^analy[sz]e$/.test(word)) }
}
