/** Grammar of the statements of PL/pgSQL that contain no others. */

import { SqlFailure } from '../errors/failure.ts'
import { TEXT } from '../parser/lexer.ts'
import { SQLSTATE_FORM, STACKED_ITEMS, statesOfCondition } from './conditions.ts'
import { withLimit } from './embedded-sql.ts'
import { CURSOR_HINT } from './parse-variables.ts'
import { invalidProgram, type ProgramReader } from './program-reader.ts'
import type { EmbeddedSql, PlAction, PlQuery, PlRaise, PlReference, PlSql } from './syntax.ts'

const LEVELS = ['debug', 'log', 'info', 'notice', 'warning', 'exception']
const RAISE_OPTIONS = 'message detail hint errcode schema table column constraint datatype'.split(' ')
const CURRENT_ITEMS = ['row_count', 'pg_context']

/** Returns the action, and PostgreSQL's name for it in the context of an error. */
export function parseAction(reader: ProgramReader): readonly [action: PlAction, name: string] {
  const { word, at } = reader
  const name = word.toUpperCase()
  reader.advance()
  switch (word) {
    case 'open':
    case 'fetch':
    case 'move':
    case 'close':
      return reader.unsupported(`${name} of a cursor in PL/pgSQL`, CURSOR_HINT)
    case 'null':
      return [{ kind: 'null' }, name]
    case 'raise':
      return [parseRaise(reader), name]
    case 'assert': {
      const condition = reader.valueUntil(';', ',')
      return [{ kind: word, condition, message: reader.take(',') ? reader.valueUntil(';') : null }, name]
    }
    case 'get': {
      const isStacked = !reader.take('current') && reader.take('stacked')
      return [parseDiagnostics(reader, isStacked), isStacked ? 'GET STACKED DIAGNOSTICS' : 'GET DIAGNOSTICS']
    }
    case 'execute':
      return [parseExecute(reader), name]
    case 'perform':
      return [
        { kind: word, query: { kind: 'static', sql: reader.valueUntil(';') }, targets: [], isStrict: false },
        name,
      ]
    case 'return': {
      const action = parseReturn(reader)
      return [action, action.kind.toUpperCase()]
    }
    case 'exit':
    case 'continue':
      return [parseExit(reader, word), name]
    case 'commit':
    case 'rollback':
      return [{ kind: word, isChained: !reader.takeAll('and no chain') && reader.takeAll('and chain') }, name]
    default:
      reader.moveTo(at)
      return [parseSql(reader), word === 'call' || word === 'do' ? name : 'SQL statement']
  }
}

function parseExit(reader: ProgramReader, kind: 'exit' | 'continue'): PlAction {
  const name = reader.is(';') || reader.is('when') ? '' : reader.anyName('a label').text
  const label = reader.findLabel(name)
  if (label === undefined && name === '')
    throw invalidProgram(`${kind.toUpperCase()} cannot be used outside a loop`)
  if (label === undefined)
    throw invalidProgram(`there is no label "${name}" attached to any block or loop enclosing this statement`)
  if (kind === 'continue' && !label.isLoop)
    throw invalidProgram(`block label "${name}" cannot be used in CONTINUE`)
  return { kind, label, operand: reader.take('when') ? reader.valueUntil(';') : null }
}

function parseReturn(reader: ProgramReader): PlAction {
  const { returns, returnsSet, isProcedure } = reader.header
  const kind = reader.take('next') ? 'return next' : reader.take('query') ? 'return query' : 'return'
  const name = kind.toUpperCase()
  if (kind !== 'return' && !returnsSet)
    throw new SqlFailure('ROUTINE_TYPE', [`cannot use ${name} in a non-SETOF function`])
  if (kind === 'return query') return { kind, query: parseQuery(reader, ';') }
  const isEndOfSet = kind === 'return' && returnsSet
  if (!isEndOfSet && returns !== 'outputs' && returns !== 'void')
    return { kind, operand: reader.valueUntil(';') }
  if (reader.is(';')) return { kind }
  if (isProcedure && returns === 'void') throw invalidProgram('RETURN cannot have a parameter in a procedure')
  const reason = isEndOfSet ? 'returning set' : returns === 'void' ? 'returning void' : 'with OUT parameters'
  throw new SqlFailure('ROUTINE_TYPE', [`${name} cannot have a parameter in function ${reason}`])
}

export function parseCondition(reader: ProgramReader): NonNullable<PlRaise['condition']> {
  const { text } = reader.anyName('an exception condition')
  if (text !== 'sqlstate') return { name: text, states: statesOfCondition(text) }
  const name = reader.quoted()
  if (!SQLSTATE_FORM.test(name)) throw invalidProgram('invalid SQLSTATE code')
  return { name, states: [name] }
}

function parseRaise(reader: ProgramReader): PlAction {
  if (reader.is(';')) return { kind: 'raise again' }
  const level = LEVELS.includes(reader.word) ? reader.expectOne(LEVELS) : 'exception'
  const parts = reader.kind === TEXT ? splitMessage(reader.quoted()) : null
  const condition = parts === null && !reader.is('using') ? parseCondition(reader) : null
  const args: EmbeddedSql[] = []
  while (parts !== null && reader.take(',')) args.push(reader.valueUntil(';', ',', 'using'))
  if (parts !== null && args.length !== parts.length - 1)
    throw invalidProgram(`too ${args.length < parts.length ? 'few' : 'many'} parameters specified for RAISE`)
  const options: [string, EmbeddedSql][] = []
  while (reader.take(options.length === 0 ? 'using' : ',')) {
    const name = reader.expectOne(RAISE_OPTIONS)
    reader.expectOne(['=', ':='])
    options.push([name, reader.valueUntil(';', ',')])
  }
  return { kind: 'raise', level, condition, parts, args, options }
}

/** The texts between the placeholders of RAISE. */
function splitMessage(format: string): string[] {
  const parts = ['']
  for (const piece of format.split(/(%%?)/)) {
    if (piece === '%') parts.push('')
    else parts[parts.length - 1] += piece === '%%' ? '%' : piece
  }
  return parts
}

function parseDiagnostics(reader: ProgramReader, isStacked: boolean): PlAction {
  reader.expect('diagnostics')
  const items: [PlReference, string][] = []
  do {
    const target = reader.target()
    reader.expectOne(['=', ':='])
    items.push([
      target,
      reader.expectOne(isStacked ? [...STACKED_ITEMS.keys(), 'pg_context'] : CURRENT_ITEMS),
    ])
  } while (reader.take(','))
  return { kind: 'diagnostics', items }
}

/** The query of FOR or RETURN QUERY. */
export function parseQuery(reader: ProgramReader, end: string): PlQuery {
  if (!reader.take('execute')) return { kind: 'static', sql: reader.embed(reader.textUntil(end)) }
  reader.hasQueries = true
  return { kind: 'dynamic', text: reader.valueUntil(end, 'using'), using: parseUsing(reader, end) }
}

function parseExecute(reader: ProgramReader): PlSql {
  reader.hasQueries = true
  const text = reader.valueUntil(';', 'into', 'using')
  const before = parseInto(reader)
  const using = parseUsing(reader, ';', 'into')
  const into = before.targets.length > 0 ? before : parseInto(reader)
  return { kind: 'sql', query: { kind: 'dynamic', text, using }, ...into }
}

function parseUsing(reader: ProgramReader, ...ends: string[]): EmbeddedSql[] {
  const values: EmbeddedSql[] = []
  while (reader.take(values.length === 0 ? 'using' : ',')) values.push(reader.valueUntil(...ends, ','))
  return values
}

function parseSql(reader: ProgramReader): PlSql {
  const { at } = reader
  reader.textUntil(';', 'into')
  while (reader.is('into') && ['insert', 'merge'].includes(reader.peek(-1))) {
    reader.advance()
    reader.textUntil(';', 'into')
  }
  let text = reader.between(at, reader.at - 1)
  const { targets, isStrict } = parseInto(reader)
  if (!reader.is(';')) text += ` ${reader.textUntil(';')}`
  const sql = reader.embed(text, (parsed) =>
    targets.length > 0 ? withLimit(parsed, isStrict ? 2 : 1) : parsed,
  )
  return { kind: 'sql', query: { kind: 'static', sql }, targets, isStrict }
}

function parseInto(reader: ProgramReader): Pick<PlSql, 'isStrict' | 'targets'> {
  if (!reader.take('into')) return { isStrict: false, targets: [] }
  return { isStrict: reader.take('strict'), targets: reader.targets() }
}
