/** Grammar of the statements of PL/pgSQL that contain no others. */

import { SqlFailure } from '../errors/failure.ts'
import { TEXT } from '../parser/lexer.ts'
import { SQLSTATE_FORM, STACKED_ITEMS, statesOfCondition } from './conditions.ts'
import { withLimit } from './embedded-sql.ts'
import { invalidProgram, type ProgramParser } from './program-parser.ts'
import type { EmbeddedSql, PlAction, PlQuery, PlRaise, PlReference, PlSql } from './syntax.ts'

const LEVELS = ['debug', 'log', 'info', 'notice', 'warning', 'exception']
const RAISE_OPTIONS = 'message detail hint errcode schema table column constraint datatype'.split(' ')
const CURRENT_ITEMS = ['row_count', 'pg_context']

/** Returns the action, and PostgreSQL's name for it in the context of an error. */
export function parseAction(parser: ProgramParser): readonly [action: PlAction, name: string] {
  const { reader } = parser
  const { word, at } = reader
  const name = word.toUpperCase()
  reader.advance()
  switch (word) {
    case 'null':
      return [{ kind: 'null' }, name]
    case 'raise':
      return [parseRaise(parser), name]
    case 'assert': {
      const condition = parser.valueUntil(';', ',')
      return [{ kind: word, condition, message: reader.take(',') ? parser.valueUntil(';') : null }, name]
    }
    case 'get': {
      const isStacked = !reader.take('current') && reader.take('stacked')
      return [parseDiagnostics(parser, isStacked), isStacked ? 'GET STACKED DIAGNOSTICS' : 'GET DIAGNOSTICS']
    }
    case 'execute':
      return [parseExecute(parser), name]
    case 'perform':
      return [
        { kind: word, query: { kind: 'static', sql: parser.valueUntil(';') }, targets: [], isStrict: false },
        name,
      ]
    case 'return': {
      const action = parseReturn(parser)
      return [action, action.kind.toUpperCase()]
    }
    case 'exit':
    case 'continue':
      return [parseExit(parser, word), name]
    case 'commit':
    case 'rollback':
      return [{ kind: word, isChained: !reader.takeAll('and no chain') && reader.takeAll('and chain') }, name]
    default:
      reader.moveTo(at)
      return [parseSql(parser), word === 'call' || word === 'do' ? name : 'SQL statement']
  }
}

function parseExit(parser: ProgramParser, kind: 'exit' | 'continue'): PlAction {
  const { reader } = parser
  const name = reader.is(';') || reader.is('when') ? '' : reader.anyName('a label').text
  const label = parser.findLabel(name)
  if (label === undefined && name === '')
    throw invalidProgram(`${kind.toUpperCase()} cannot be used outside a loop`)
  if (label === undefined)
    throw invalidProgram(`there is no label "${name}" attached to any block or loop enclosing this statement`)
  if (kind === 'continue' && !label.isLoop)
    throw invalidProgram(`block label "${name}" cannot be used in CONTINUE`)
  return { kind, label, operand: reader.take('when') ? parser.valueUntil(';') : null }
}

function parseReturn(parser: ProgramParser): PlAction {
  const { reader } = parser
  const { returns, returnsSet, isProcedure } = parser.header
  const kind = reader.take('next') ? 'return next' : reader.take('query') ? 'return query' : 'return'
  const name = kind.toUpperCase()
  if (kind !== 'return' && !returnsSet)
    throw new SqlFailure('ROUTINE_TYPE', [`cannot use ${name} in a non-SETOF function`])
  if (kind === 'return query') return { kind, query: parseQuery(parser, ';') }
  const isEndOfSet = kind === 'return' && returnsSet
  if (!isEndOfSet && returns !== 'outputs' && returns !== 'void')
    return { kind, operand: parser.valueUntil(';') }
  if (reader.is(';')) return { kind }
  if (isProcedure && returns === 'void') throw invalidProgram('RETURN cannot have a parameter in a procedure')
  const reason = isEndOfSet ? 'returning set' : returns === 'void' ? 'returning void' : 'with OUT parameters'
  throw new SqlFailure('ROUTINE_TYPE', [`${name} cannot have a parameter in function ${reason}`])
}

export function parseCondition({ reader }: ProgramParser): NonNullable<PlRaise['condition']> {
  const { text } = reader.anyName('an exception condition')
  if (text !== 'sqlstate') return { name: text, states: statesOfCondition(text) }
  const name = reader.quoted()
  if (!SQLSTATE_FORM.test(name)) throw invalidProgram('invalid SQLSTATE code')
  return { name, states: [name] }
}

function parseRaise(parser: ProgramParser): PlAction {
  const { reader } = parser
  if (reader.is(';')) return { kind: 'raise again' }
  const level = LEVELS.includes(reader.word) ? reader.expectOne(LEVELS) : 'exception'
  const parts = reader.kind === TEXT ? splitMessage(reader.quoted()) : null
  const condition = parts === null && !reader.is('using') ? parseCondition(parser) : null
  const args: EmbeddedSql[] = []
  while (parts !== null && reader.take(',')) args.push(parser.valueUntil(';', ',', 'using'))
  if (parts !== null && args.length !== parts.length - 1)
    throw invalidProgram(`too ${args.length < parts.length ? 'few' : 'many'} parameters specified for RAISE`)
  const options: [string, EmbeddedSql][] = []
  while (reader.take(options.length === 0 ? 'using' : ',')) {
    const name = reader.expectOne(RAISE_OPTIONS)
    reader.expectOne(['=', ':='])
    options.push([name, parser.valueUntil(';', ',')])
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

function parseDiagnostics(parser: ProgramParser, isStacked: boolean): PlAction {
  const { reader } = parser
  reader.expect('diagnostics')
  const items: [PlReference, string][] = []
  do {
    const target = parser.target()
    reader.expectOne(['=', ':='])
    items.push([
      target,
      reader.expectOne(isStacked ? [...STACKED_ITEMS.keys(), 'pg_context'] : CURRENT_ITEMS),
    ])
  } while (reader.take(','))
  return { kind: 'diagnostics', items }
}

/** The query of FOR or RETURN QUERY. */
export function parseQuery(parser: ProgramParser, end: string): PlQuery {
  const { reader } = parser
  if (!reader.take('execute')) return { kind: 'static', sql: parser.embed(parser.textUntil(end)) }
  parser.hasQueries = true
  return { kind: 'dynamic', text: parser.valueUntil(end, 'using'), using: parseUsing(parser, end) }
}

function parseExecute(parser: ProgramParser): PlSql {
  parser.hasQueries = true
  const text = parser.valueUntil(';', 'into', 'using')
  const before = parseInto(parser)
  const using = parseUsing(parser, ';', 'into')
  const into = before.targets.length > 0 ? before : parseInto(parser)
  return { kind: 'sql', query: { kind: 'dynamic', text, using }, ...into }
}

function parseUsing(parser: ProgramParser, ...ends: string[]): EmbeddedSql[] {
  const { reader } = parser
  const values: EmbeddedSql[] = []
  while (reader.take(values.length === 0 ? 'using' : ',')) values.push(parser.valueUntil(...ends, ','))
  return values
}

function parseSql(parser: ProgramParser): PlSql {
  const { reader } = parser
  const { at } = reader
  parser.textUntil(';', 'into')
  while (reader.is('into') && ['insert', 'merge'].includes(reader.peek(-1))) {
    reader.advance()
    parser.textUntil(';', 'into')
  }
  let text = reader.between(at, reader.at - 1)
  const { targets, isStrict } = parseInto(parser)
  if (!reader.is(';')) text += ` ${parser.textUntil(';')}`
  const sql = parser.embed(text, (parsed) =>
    targets.length > 0 ? withLimit(parsed, isStrict ? 2 : 1) : parsed,
  )
  return { kind: 'sql', query: { kind: 'static', sql }, targets, isStrict }
}

function parseInto(parser: ProgramParser): Pick<PlSql, 'isStrict' | 'targets'> {
  const { reader } = parser
  if (!reader.take('into')) return { isStrict: false, targets: [] }
  return { isStrict: reader.take('strict'), targets: parser.targets() }
}
